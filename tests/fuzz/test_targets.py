# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every decoder accepts its recorded corpus, and handles any other input with its own error and in bounded time."""

from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.fuzz.mutation import mutated
from tests.fuzz.targets import TARGETS
from tests.harness.effort import assert_cheap

CORPUS = Path(__file__).parent / "corpus"
_DECODER_CPU_SECONDS = 2


def corpus_of(name: str) -> list[bytes]:
    return [path.read_bytes() for path in sorted((CORPUS / name).iterdir())]


def test_fuzz_targets_and_corpus_directories_match_one_to_one() -> None:
    assert {path.name for path in CORPUS.iterdir()} == set(TARGETS)


@pytest.mark.parametrize("name", TARGETS)
def test_decoder_accepts_every_sample_of_its_fuzz_corpus(name: str) -> None:
    found = {path.name: TARGETS[name](path.read_bytes()) for path in sorted((CORPUS / name).iterdir())}
    assert found
    assert all(found.values()), found


@pytest.mark.parametrize("name", TARGETS)
def test_decoder_accepts_or_cleanly_rejects_mutated_input(name: str) -> None:
    target = TARGETS[name]

    @settings(settings.get_profile("fuzz"))
    @given(mutated(corpus_of(name)) | st.binary(max_size=400))
    def take(data: bytes) -> None:
        assert_cheap(lambda: target(data), _DECODER_CPU_SECONDS)

    take()
