# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

.DEFAULT_GOAL := help
.PHONY: help demo test test-all long khepri ansible kubernetes extended faults soak systemd releases bench fuzz molecule integration gates \
	build docs lint unit system setup constraints clean

# The tests of a file share its servers. They wait more than they work, so there are three workers for each core.
SIDE_BY_SIDE = --numprocesses $$((3 * $$(nproc))) --dist loadfile --no-loadscope-reorder
# The slowest files come first, so that all workers end together.
RABBITMQ = tests/system/test_rabbitmq.py tests/system/test_rabbitmq_doubt.py
SLOWEST = $(RABBITMQ) tests/faults/test_members.py tests/system/test_schedule_awx.py tests/system/test_role_tasks.py
SYSTEM = $(SLOWEST) $(filter-out $(SLOWEST),$(wildcard tests/faults/test_*.py tests/system/test_*.py tests/system/[a-z]*/))
MAIN = not long and not extended and not booted
OLDEST = 2.19
NEWEST = 2.22

help: ## This list
	@sed -n 's/^\([a-z-]*\): ## /  make \1\t/p' $(firstword $(MAKEFILE_LIST)) | expand -t 20

demo: ## Watch a split cluster of real Erlang nodes being healed, in under a minute
	@scripts/setup demo
	@scripts/demo

test: ## Lint, types, unit tests, and the main path of every driver and strategy on real servers
	@scripts/setup test
	@{ .venv/nox/bin/nox -s lint && scripts/test-kubernetes-main; } >.build/lint.log 2>&1 </dev/null & \
	CORES=$${CORES:-newest} scripts/test -m "$(MAIN)" --hypothesis-profile=brief $(SIDE_BY_SIDE) tests/system tests/fuzz tests/unit; tested=$$?; \
	wait $$!; linted=$$?; cat .build/lint.log; exit $$((tested | linted))

test-all: ## All that .ci/run leaves out, as root: the oldest ansible-core in full, other releases, booted systemd, long fuzzing
	@failed=; run() { env "$$@" || failed="$$failed; $$*"; }; \
	run CORES=$(OLDEST) $(MAKE) test; \
	run CORES=$(OLDEST) $(MAKE) long; \
	run CORES=$(OLDEST) $(MAKE) molecule; \
	run $(MAKE) extended; \
	run MARKS= $(MAKE) kubernetes; \
	run $(MAKE) integration; \
	run $(MAKE) gates; \
	run $(MAKE) releases; \
	run $(MAKE) systemd; \
	run CORES=$(NEWEST) $(MAKE) fuzz; \
	[ -z "$$failed" ] || { echo "These failed$$failed" >&2; exit 1; }

long: ## The system tests beyond the main paths, and the faults: all in which a member or data is at stake
	@scripts/setup test
	@CORES=$${CORES:-newest} scripts/test -m "(long or faults) and not extended" $(SIDE_BY_SIDE) $(SYSTEM)

khepri: ## The tests of the driver rabbitmq with RabbitMQ 4.2 from conda-forge, which keeps its members in Khepri
	@scripts/setup test
	@TEST_KHEPRI=1 CORES=$${CORES:-newest} scripts/with-conda rabbitmq-server=4.2 scripts/test --numprocesses 3 --dist loadfile --no-loadscope-reorder \
		$(RABBITMQ) tests/system/test_rabbitmq_disks.py tests/system/test_member_tables.py tests/faults/test_rabbitmq.py

ansible: ## The main paths that touch Ansible, with each ansible-core
	@scripts/setup test
	@scripts/test -m "$(MAIN) and not core" $(SIDE_BY_SIDE) tests/system

kubernetes: ## The strategy kubernetes, the inventory and the role schedule with a real API server, or in the cluster of TEST_KUBECONFIG
	@scripts/setup test
	@scripts/with-kubernetes scripts/test -m "$${MARKS-not extended}" --numprocesses $$(nproc) tests/system/kubernetes_credentials \
		tests/system/test_kubernetes*.py tests/system/test_inventory_cache.py tests/system/test_schedule_kubernetes*.py

extended: ## Slow tests in which no member is at stake: whole lives of schedules, the Elixir guide, each benchmark once
	@scripts/setup test
	@scripts/test -m extended --numprocesses $$(nproc) tests/system

faults: ## Break sources, members and controllers, and count the healthy links that are lost: none
	@scripts/setup test
	@CORES=$${CORES:-newest} scripts/test $(SIDE_BY_SIDE) tests/faults

soak: ## Random faults on real etcd and RabbitMQ clusters; SYSTEMS, SEEDS (1 to 8) and STEPS (25 for each seed) choose them
	@scripts/setup test
	@scripts/soak $${SYSTEMS:-etcd rabbitmq} --seeds $${SEEDS:-$$(seq 8)} --steps $${STEPS:-25} --jobs $$(nproc)

systemd: ## The role schedule on a Debian that is booted in a container, as root
	@scripts/setup test
	@command -v debootstrap >/dev/null && command -v systemd-nspawn >/dev/null || scripts/install-packages debootstrap systemd-container
	@scripts/test -m booted tests/system/test_schedule_booted.py

releases: ## The tests of each server with other releases, from conda-forge and, as root, Debian 13; SUITES names some
	@scripts/setup test
	@scripts/releases $(SUITES)

bench: ## What it costs beside what else there is; makes the table of the docs, in an hour of a quiet machine
	@scripts/setup test
	@PYTHONPATH=.:.build/collections .venv/ansible-$(NEWEST)/bin/python -m tests.benchmarks; missed=$$?; \
	PYTHONPATH=. .venv/ansible-$(NEWEST)/bin/python -m tests.benchmarks.page && exit $$missed

fuzz: ## Every decoder at length, FUZZ_EXAMPLES inputs each (10000)
	@scripts/setup test
	@FUZZ_EXAMPLES=$${FUZZ_EXAMPLES:-10000} scripts/test --timeout 0 --numprocesses $$(nproc) tests/fuzz

molecule: ## Each role on real nodes, from nothing to healed and back to nothing
	@scripts/setup test
	@.venv/nox/bin/nox -s $$(printf 'molecule-%s ' $${CORES:-$(OLDEST) $(NEWEST)})

integration: ## Modules and plugins on real nodes, by ansible-test
	@scripts/setup test
	@.venv/nox/bin/nox -s $$(printf 'integration-%s ' $${CORES:-$(OLDEST) $(NEWEST)})

docs: ## The docsite, in .build/docs
	@scripts/setup test
	@.venv/nox/bin/nox -s docs

gates: ## Every other check of the field: ansible-test, ansible-lint, galaxy-importer, licences, workflows …
	@scripts/setup test
	@scripts/gates

build: ## The release tarball, in .build/release
	@scripts/setup test
	@.venv/nox/bin/nox -s build

lint: ## Style, types and import layers
	@scripts/setup test
	@.venv/nox/bin/nox -s lint

unit: ## The tests that need no server
	@scripts/setup test
	@scripts/test tests/unit

system: ## The system tests of make test
	@scripts/setup test
	@CORES=$${CORES:-newest} scripts/test -m "$(MAIN)" $(SIDE_BY_SIDE) tests/system

setup: ## Install what the tests need, and do nothing else
	@scripts/setup test

constraints: ## Renew tests/constraints, the releases of all that the tests install
	@scripts/setup test
	@scripts/constraints

clean: ## Remove all that the other targets made in this directory
	rm -rf .venv .build .pytest_cache .hypothesis .ruff_cache .mypy_cache
	find . -name __pycache__ -prune -exec rm -rf {} +
