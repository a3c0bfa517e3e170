# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A program for the driver ``external`` that manages etcd, whose members are added before they start."""

import json
import re
import socket
import sys


def call(node, path, **content):
    body = json.dumps(content)
    with socket.create_connection((node["host"], 2379)) as connection:
        connection.sendall(f"POST /{path} HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        text = connection.makefile().read().partition("\n\n")[2]
    return text if path == "metrics" else json.loads(text)


def commit(node):
    return "code" not in call(node, "v3/maintenance/alarm", action="GET")


def read(node):
    status = call(node, "v3/maintenance/status")
    own, confirmed = status["header"]["member_id"], "leader" in status and commit(node)
    members = [
        {
            "id": one["ID"],
            "address": one["peerURLs"][0].split("/")[2].partition(":")[0],
            "voter": "isLearner" not in one,
            "learner": "isLearner" in one,
            "started": "name" in one,
        }
        for one in call(node, "v3/cluster/member/list").get("members", ())
    ]
    peers = {str(int(one, 16)) for one in re.findall(r'active_peers{.*Remote="(\w+)"} [1-9]', call(node, "metrics"))}
    return {
        "cluster": status["header"]["cluster_id"],
        "id": own,
        "members": members,
        "confirmed": confirmed,
        "leader": status.get("leader"),
        "position": int(status["raftAppliedIndex"]),
        "unreachable": sorted({one["id"] for one in members} - peers - {own}),
        "operations": ["add", "promote", "remove", "settle"],
        "add_before_start": True,
    }


def change(operation, node, member):
    if operation == "settle":
        return {"outcome": "done" if commit(member or node) else "unknown"}
    new = {"peerURLs": [f"http://{member['host']}:2380"], "isLearner": True}
    reply = call(node, f"v3/cluster/member/{operation}", **(new if operation == "add" else {"ID": member["id"]}))
    if "header" in reply:
        return {"outcome": "done"}
    return {"outcome": "retry" if re.search("unhealthy|in sync", reply["message"]) else "unknown"}


if __name__ == "__main__":
    request = json.load(sys.stdin)
    operation, node = request["operation"], request["node"]
    try:
        reply = read(node) if operation == "read" else change(operation, node, request["member"])
    except ConnectionRefusedError as error:
        reply = {"error": str(error), "refused": True}
    print(json.dumps({"protocol": 1, **reply}))
