#!/usr/bin/python3
"""Members of a release and of this version replace each other one by one, while clients keep writing.

Each test runs with the oldest release and with the latest. It builds their programs from the Git history,
below build/released/, unless ORDEM_RELEASED names the folder of other programs.
"""

import contextlib
import functools
import os
import subprocess
import sys

import ordem
import replica_group
from chat import Chat
from chat_prompt import run_client
from chat_steps import posts_in
from chat_volume import SharedChat
from ordem import BUILD, LIMIT, program, wait_until
from parte1_group import Group
from paxos import Cluster
from rabbitmq import shared_broker
from released import ARCHIVES, build_old_clone, for_each_release
from tap import main

OLDEST, *_, LATEST = ARCHIVES
PROGRAMS = ["parte1", "parte2", "parte3", "parte4", "parte5", "paxos"]


@functools.cache
def old_build(commit):
    return os.environ.get("ORDEM_RELEASED") or f"{build_old_clone(commit, *PROGRAMS)}/build"


@contextlib.contextmanager
def version(commit, old):
    """Inside this context, tests start the old programs if `old` is true, and otherwise the current ones."""
    before = ordem.BUILD
    ordem.BUILD = old_build(commit) if old else BUILD
    try:
        yield
    finally:
        ordem.BUILD = before


def replace_all(commit, members, replace, check):
    """Replaces the members one by one with the new version, then in the same order with the old one."""
    for old in (False, True):
        for member in members:
            with version(commit, old):
                replace(member)
            check(f"{member} is {'old' if old else 'new'}")


@for_each_release([OLDEST, LATEST])
def long_old_and_new_nodes_multicast(commit):
    with Group() as group:
        nodes, sent = {}, []

        def replace(name):
            if name in nodes:
                nodes[name].kill()
            nodes[name] = group.start(name)

        def check(what):
            for name, node in nodes.items():
                sent.append(("SET", "x", f"{what}, says {name}"))
                node.type(f"SET x {sent[-1][2]}")
                wait_until(lambda: all(sent[-1] in node.delivered() for node in nodes.values()), sent[-1])

        with version(commit, True):
            for name in ("node1", "node2", "node3"):
                replace(name)
        replace_all(commit, list(nodes), replace, check)


def replicas_together(commit, part, roles):
    """Mixes old and new members of part 2, 3 or 4. `roles` maps each member's name to its role.

    In Parte 4 the first member accepts writes. In the other parts, all do except the sequencer."""
    with replica_group.Store(part, shared_broker()) as group:
        with version(commit, True):
            members = {name: group.start(name, role) for name, role in roles.items()}
        replicas = [member for member in members.values() if member.role != "sequencer"]
        writers = replicas[:1] if part == "parte4" else replicas
        expected = {}

        def check(what):
            for writer in writers:
                reply = writer.set(f"by {writer.name}", what)
                assert reply["status"] == "ok", (what, reply)
                expected[f"by {writer.name}"] = what

            if part != "parte2":  # in parte2, a restarted node loses its data
                wait_until(
                    lambda: all(replica.store() == expected for replica in replicas),
                    lambda: (what, [replica.store() for replica in replicas]),
                )
            else:
                wait_until(
                    lambda: all(replica.get(key) == what for replica in replicas for key in expected), what
                )

        check("all are old")
        replace_all(commit, list(members), lambda name: members[name].restart(), check)


@for_each_release([OLDEST, LATEST])
def long_old_and_new_nodes_of_parte2_work_together(commit):
    replicas_together(commit, "parte2", {"node1": "node", "node2": "node", "node3": "node"})


@for_each_release([OLDEST, LATEST])
def long_old_and_new_members_of_parte3_work_together(commit):
    replicas_together(
        commit, "parte3", {"sequencer": "sequencer", "node1": "node", "node2": "node", "node3": "node"}
    )


@for_each_release([OLDEST, LATEST])
def long_old_and_new_members_of_parte4_work_together(commit):
    replicas_together(
        commit, "parte4", {"leader": "leader", "follower1": "follower", "follower2": "follower"}
    )


@for_each_release([OLDEST, LATEST])
def long_old_and_new_members_of_paxos_work_together(commit):
    with Cluster(proposers=2, acceptors=3, learners=2, stores=2, USE_CLUSTER_STORE="true") as cluster:
        written = {}

        def check(what):
            written[f"key {len(written)}"] = what
            cluster.write(list(written)[-1], what)
            assert cluster.propose({"operation": "PRINT"})[1]["snapshot"] == written, what

            for old in (True, False):
                with version(commit, old):
                    done = subprocess.run(
                        [program("paxos"), "client", "--target", cluster.environment()["PROPOSERS"]],
                        input=f"SET by-client {what}\nGET by-client\n",
                        capture_output=True,
                        text=True,
                        timeout=LIMIT,
                    )
                assert done.returncode == 0 and what in done.stdout.splitlines()[-1], (what, done)
            written["by-client"] = what

        members = {member.name: member for member in cluster.all()}

        def replace(name):
            members[name].kill()
            check(f"without {name}")
            cluster.start(members[name])

        with version(commit, True):
            cluster.start()
        check("all are old")
        replace_all(commit, list(members), replace, check)


def output_of(chat, *lines):
    """Types the lines into the chat's client, and returns its output."""
    return run_client("\n".join(lines) + "\n", **chat.addresses()).stdout.splitlines()


def talk(commit, chat, history, what, login):
    """An old and a new client each publish a message, and must see all messages in the history."""
    for old in (True, False):
        with version(commit, old):
            text = f"{what}, says {'an old' if old else 'a new'} client"
            history.append(f"[sala] ana: {text}")
            shown = output_of(chat, *login, f"pub sala {text}", "history sala")
        assert shown[-len(history) :] == history, (shown, history)


@for_each_release([OLDEST, LATEST])
def long_old_and_new_servers_of_the_chat_work_together(commit):
    with version(commit, True):
        chat = Chat()
    with chat:
        history = []

        def replace(name):
            if name in ("broker", "proxy", "reference"):
                chat.restart(name)
            else:
                chat.servers[int(name[-1])].kill()
                talk(commit, chat, history, f"without {name}", ["login ana"])
                chat.start_server(int(name[-1]))

        def check(what):
            wait_until(chat.strongest_leads, "the first server leads, and all follow it")
            chat.same_data()  # a server that was just started is read, too, and may be behind
            talk(commit, chat, history, what, ["login ana"])
            assert [f"[sala] ana: {text}" for text in posts_in(chat.same_data())] == history

        output_of(chat, "login ana", "create sala")
        check("all are old")
        replace_all(commit, ["server1", "server2", "server3", "broker", "proxy", "reference"], replace, check)


@for_each_release([OLDEST, LATEST])
def long_the_procedure_for_upgrading_a_chat_keeps_every_post(commit):
    """Follows the numbered steps of docs/upgrading.md: to this version, and back."""
    with version(commit, True):
        chat = Chat()
    with chat:
        history = []

        def post(text):
            history.append(text)
            shown = output_of(chat, "login ana", f"pub sala {text}", "history sala")
            assert shown[-len(history) :] == [f"[sala] ana: {each}" for each in history], shown

        def has_begun_an_epoch(number):
            last_post = [change for change in chat.data(number) if change["type"] == "publish"][-1]
            return any(
                each.get("epoch", 0) > last_post["epoch"] for each in chat.servers[number].events("elect")
            )

        def start_servers(numbers):
            for number in numbers:
                chat.start_server(number)
            wait_until(chat.strongest_leads, "the first server leads, and all follow it")

        output_of(chat, "login ana", "create sala")
        for old in True, False:
            with version(commit, old):
                chat.servers[3].kill()
                post(f"without server3, {old}")
                start_servers([3])
                if old and commit == OLDEST:  # such a server may answer reads while it is still behind
                    chat.same_data()
                post(f"the last one, {old}")
                assert posts_in(chat.same_data()) == history

                chat.broker.stop()
                chat.servers[1].stop()
                for number in 2, 3:  # the worst case: each has the time to begin an epoch
                    wait_until(lambda: has_begun_an_epoch(number), f"server{number} is elected")
                    chat.servers[number].stop()
                chat.reference.stop()
                chat.proxy.stop()

            with version(commit, not old):
                chat.restart("reference")
                chat.restart("proxy")
                start_servers([3, 2, 1])
                chat.restart("broker")
                post(f"the first one, {old}")
                assert posts_in(chat.same_data()) == history


@for_each_release([OLDEST, LATEST])
def long_old_and_new_servers_share_a_volume(commit):
    with version(commit, True):
        chat = SharedChat(ACCOUNTS="passwords")
    with chat:
        history = []

        def check(what):
            talk(commit, chat, history, what, ["login ana a good password"])

        def replace(number):
            chat.kill(number)
            check(f"without server{number}")
            chat.start_server(number)

        output_of(chat, "register ana a good password", "login ana a good password", "create sala")
        replace_all(commit, list(chat.servers), replace, check)


if __name__ == "__main__":
    main(sys.modules[__name__])
