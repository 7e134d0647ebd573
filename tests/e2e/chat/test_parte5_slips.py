#!/usr/bin/python3
"""Parte 5: a server that has a wrong folder or setting waits or exits, and says what to do. A refused start
spoils no later one, and its advice works."""

import json
import shutil
import sys
from pathlib import Path

from chat import Chat, addresses_of
from chat_steps import create_ana_and_geral, give_up, post, posts_in
from chat_volume import SharedChat
from ordem import wait_until
from ports import hold_port
from tap import main

SECRET = "a secret that has more than 32 bytes"
PASSWORDS = "start this server with ACCOUNTS=passwords"


def folder_of(chat, number):
    return Path(chat.folder, f"data-server{number}")


def wait_until_it_waits(server, names):
    """Returns the event in which the server names these servers."""

    def events():
        return [event for event in server.events("elect") if event.get("server") == names]

    return wait_until(events, server.events)[-1]


def post_when_possible(client, text):
    def is_acknowledged():
        return client.ask("publish", user="ana", channel="geral", message=text)["status"] == "OK"

    wait_until(is_acknowledged, "a primary")


def wait_for_refusal(client, words):
    def is_refused():
        answer = client.ask("login", user="ana")
        assert answer["status"] == "erro", answer
        return words in answer["description"]

    wait_until(is_refused, words)


def wait_for_promise(folder):
    """A server that has started in an empty folder stores this file at the end of its recovery."""
    wait_until(Path(folder, "epoch.json").exists, f"epoch.json in {folder}")


def restart_with(chat, count, *numbers):
    """Stops all servers, and starts these with the first `count` names in SERVERS."""
    for server in chat.servers.values():
        server.kill()
    chat.settings["SERVERS"] = addresses_of(chat.held[:count])
    for number in numbers:
        chat.launch_server(number)


# ---- a lost folder ----


def post_without_server3(chat, client):
    """Afterwards, all servers are down."""
    for number in chat.servers:
        wait_for_promise(folder_of(chat, number))
    create_ana_and_geral(client)
    chat.kill(3)
    post(client, "at server1 and server2")
    chat.servers[1].kill()
    chat.servers[2].kill()


def test_a_backup_that_has_lost_its_folder_counts_only_after_it_has_met_all_servers():
    with Chat() as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.kill(2)
        post(client, "at server1 and server3")
        chat.servers[3].kill()
        shutil.rmtree(folder_of(chat, 3))

        chat.start_server(3)
        assert "give-up" in wait_until_it_waits(chat.servers[3], "server2")["reason"]
        wait_for_refusal(client, "until server3 has recovered its data; it waits for: server2")
        assert not (folder_of(chat, 3) / "epoch.json").exists()

        status, output = give_up(chat, "server2")
        assert status == 0 and output.startswith("server3 no longer waits for server2."), output
        post_when_possible(client, "later")
        assert posts_in(chat.same_data()) == ["at server1 and server3", "later"]
        wait_until(lambda: "counts now" in str(chat.servers[3].events("connect")), "the end of the wait")


def test_a_primary_that_has_lost_its_folder_waits_for_the_server_with_the_last_post():
    with Chat() as chat, chat.client() as client:
        post_without_server3(chat, client)
        shutil.rmtree(folder_of(chat, 1))

        chat.start_server(1)
        chat.start_server(3)
        wait_for_refusal(client, "until server1 has recovered its data; it waits for: server2")
        chat.start_server(2)
        post_when_possible(client, "later")
        assert posts_in(chat.same_data()) == ["at server1 and server2", "later"]


def restart_an_empty_server1_without_server3(chat, client):
    for number in chat.servers:
        wait_for_promise(folder_of(chat, number))
    create_ana_and_geral(client)
    post(client, "first")
    chat.same_data()
    for server in chat.servers.values():
        server.kill()
    shutil.rmtree(folder_of(chat, 1))

    chat.start_server(1)
    chat.start_server(2)
    wait_for_refusal(client, "until server1 has recovered its data; it waits for: server3")


def test_an_empty_server_answers_no_read_if_a_peer_has_the_chat():
    with Chat() as chat, chat.client() as client:
        restart_an_empty_server1_without_server3(chat, client)
        answers = [client.ask("history", channel="geral") for _ in range(6)]
        assert "does not exist" not in str(answers) and "first" in str(answers), answers


def test_one_give_up_ends_both_the_recovery_and_the_takeover():
    with Chat(QUORUM="none") as chat, chat.client() as client:
        restart_an_empty_server1_without_server3(chat, client)
        status, output = give_up(chat, "server3")
        assert status == 0 and output.count("no longer waits") == 1, output
        post_when_possible(client, "later")
        assert posts_in(chat.same_data()) == ["first", "later"]


def test_an_old_copy_without_its_epoch_loses_no_post():
    """operating.md restores a folder in this way."""
    with Chat() as chat, chat.client() as client:
        wait_for_promise(folder_of(chat, 2))
        copy = shutil.copytree(folder_of(chat, 2), Path(chat.folder, "copy"))
        post_without_server3(chat, client)
        shutil.rmtree(folder_of(chat, 2))
        copy.rename(folder_of(chat, 2))
        (folder_of(chat, 2) / "epoch.json").unlink()

        chat.start_server(2)
        chat.start_server(3)
        wait_for_refusal(client, "until server2 has recovered its data; it waits for: server1")
        chat.start_server(1)
        post_when_possible(client, "later")
        assert posts_in(chat.same_data()) == ["at server1 and server2", "later"]


def long_an_empty_server_does_not_stop_a_majority_that_serves():
    with Chat(5) as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.kill(5)
        chat.servers[1].kill()
        post_when_possible(client, "at three servers")
        shutil.rmtree(folder_of(chat, 1))

        chat.start_server(1)
        wait_until_it_waits(chat.servers[1], "server5")
        post_when_possible(client, "beside the empty one")
        assert chat.primary() == 2


# ---- an earlier folder ----


def test_a_server_that_returns_to_an_earlier_folder_recovers_again():
    with Chat() as chat, chat.client() as client:
        wait_for_promise(folder_of(chat, 2))
        chat.kill(2)
        chat.start_server(2, DATA_DIR=f"{chat.folder}/elsewhere")
        wait_for_promise(f"{chat.folder}/elsewhere")
        post_without_server3(chat, client)

        chat.start_server(2)
        chat.start_server(3)
        wait_for_refusal(client, "until server2 has recovered its data; it waits for: server1")
        assert "has run in another folder" in str(chat.servers[2].events("connect"))
        chat.start_server(1)
        post_when_possible(client, "later")
        assert posts_in(chat.same_data()) == ["at server1 and server2", "later"]


def test_a_start_in_a_wrong_folder_that_misses_a_server_spoils_no_later_start():
    with Chat() as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.kill(3)
        chat.servers[2].kill()
        chat.start_server(2, DATA_DIR=f"{chat.folder}/elsewhere")
        wait_until_it_waits(chat.servers[2], "server3")
        chat.servers[2].kill()

        chat.start_server(2)
        post_when_possible(client, "without server3")


# ---- other SERVERS ----


def test_a_shorter_list_counts_only_after_a_post():
    with Chat() as chat, chat.client() as client:
        post_without_server3(chat, client)
        restart_with(chat, 1, 1)
        chat.servers[1].expect_refusal("one server at a time, at all servers, and post in between")
        restart_with(chat, 2, 1)
        wait_until_it_waits(chat.servers[1], "server2")
        restart_with(chat, 1, 1)
        chat.servers[1].expect_refusal("SERVERS lacks more than one of them")

        restart_with(chat, 2, 1, 2)
        post_when_possible(client, "with 2")
        restart_with(chat, 1, 1)
        post_when_possible(client, "with 1")
        assert posts_in(chat.data(1)) == ["at server1 and server2", "with 2", "with 1"]


def test_a_shorter_list_does_not_count_while_the_other_servers_have_the_old_one():
    with Chat() as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.kill(3)
        chat.servers[1].kill()
        chat.start_server(1, SERVERS=addresses_of(chat.held[:2]))
        wait_until(chat.servers[1].leads, chat.servers[1].events)
        post_when_possible(client, "with 2")
        restart_with(chat, 1, 1)
        chat.servers[1].expect_refusal("SERVERS lacks more than one of them")


def long_servers_that_were_removed_wait_for_the_one_that_has_continued_alone():
    with Chat() as chat, chat.client() as client:
        create_ana_and_geral(client)
        restart_with(chat, 2, 1, 2)
        post_when_possible(client, "with 2")
        wait_until(lambda: "server3" not in (folder_of(chat, 2) / "epoch.json").read_text(), "the new list")
        restart_with(chat, 1, 1)
        post_when_possible(client, "with 1")

        restart_with(chat, 3, 2, 3)
        wait_for_refusal(client, "it waits for: server1")
        chat.start_server(1)
        post_when_possible(client, "with 3")
        assert posts_in(chat.same_data()) == ["with 2", "with 1", "with 3"]


def test_a_single_server_grows_into_three():
    with Chat(servers=1) as chat, chat.client() as client:
        create_ana_and_geral(client)
        post(client, "alone")
        chat.held += [hold_port(), hold_port()]
        restart_with(chat, 3, 2, 3, 1)
        post_when_possible(client, "with 3")
        assert posts_in(chat.same_data()) == ["alone", "with 3"]


def test_a_start_with_the_longer_list_of_another_chat_does_not_lock_the_folder():
    with Chat(servers=1) as home, home.client() as client, Chat() as school, school.client() as classmate:
        create_ana_and_geral(client)
        create_ana_and_geral(classmate)
        home.servers[1].kill()
        school.kill(1)
        school.launch_server(1, DATA_DIR=str(folder_of(home, 1)))
        school.servers[1].expect_refusal("holds another chat's data")

        home.start_server(1)
        post_when_possible(client, "at home")


# ---- a lost setting ----


def test_a_server_without_servers_exits_if_its_chat_has_others():
    with Chat(QUORUM="none") as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.kill(2)
        chat.servers[3].kill()
        post(client, "alone")
        assert chat.in_sync_set(1) == ["server1"]
        chat.servers[1].kill()

        chat.launch_server(1, SERVERS="", SERVER_PORT="0")
        chat.servers[1].expect_refusal("has the servers server1,server2,server3")
        chat.start_server(1)
        post_when_possible(client, "with SERVERS")
        assert posts_in(chat.data(1)) == ["alone", "with SERVERS"]


def test_a_server_exits_in_the_folder_of_another_unless_that_lacks_its_epoch():
    """Otherwise server2 and server3 would be a majority, with two copies of a log that lacks the post."""
    with Chat() as chat, chat.client() as client:
        post_without_server3(chat, client)
        shutil.rmtree(folder_of(chat, 2))
        shutil.copytree(folder_of(chat, 3), folder_of(chat, 2))
        chat.launch_server(2)
        chat.servers[2].expect_refusal("is the folder of server3, but NODE_ID is server2")

        (folder_of(chat, 2) / "epoch.json").unlink()
        for number in 2, 3, 1:
            chat.start_server(number)
        post_when_possible(client, "later")
        assert posts_in(chat.same_data()) == ["at server1 and server2", "later"]


def test_a_single_server_restarts_without_servers():
    with Chat(servers=1) as chat, chat.client() as client:
        create_ana_and_geral(client)
        chat.servers[1].kill()
        chat.start_server(1, SERVERS="", SERVER_PORT="0")
        post(client, "again")


def test_a_server_without_accounts_exits_if_it_has_or_receives_a_password():
    with Chat(ACCOUNTS="passwords", JWT_SECRET=SECRET) as chat, chat.client(5000) as client:
        assert client.ask("register", user="ana", password="a good password")["status"] == "sucesso"
        chat.same_data()
        chat.kill(3)
        chat.launch_server(3, ACCOUNTS="")
        chat.servers[3].expect_refusal(PASSWORDS)
        assert chat.servers[3].events("ready") == []

        shutil.rmtree(folder_of(chat, 3))
        chat.launch_server(3, ACCOUNTS="")
        chat.servers[3].expect_refusal(PASSWORDS)
        chat.start_server(3)
        assert "register" in [change["type"] for change in chat.same_data()]
        assert chat.alive() == ["server1", "server2", "server3"]


def test_a_server_on_a_volume_exits_without_accounts_or_without_coordination():
    with SharedChat(servers=1, ACCOUNTS="passwords") as chat, chat.client(5000) as client:
        assert client.ask("register", user="ana", password="a good password")["status"] == "sucesso"
        chat.servers[1].stop()
        chat.start_server(1, ready=False, ACCOUNTS="").expect_refusal(PASSWORDS)
        chat.start_server(1, ready=False, COORDINATION="").expect_refusal("with COORDINATION=lease")
        chat.start_server(1)
        assert client.ask("login", user="ana", password="a good password")["status"] == "sucesso"


def test_a_server_that_has_lost_all_settings_of_its_volume_begins_no_second_chat():
    lost = {"COORDINATION": "", "DATA_DIR": "", "SERVERS": "", "SERVER_PORT": "0"}
    with SharedChat(servers=1) as chat:
        chat.servers[1].stop()
        chat.start_server(1, ready=False, **lost).expect_refusal("set COORDINATION=lease")
        chat.start_server(1, **lost | {"COORDINATION": "bully"}).stop()
        chat.start_server(1, **lost)  # it has a chat of its own now


# ---- a refused start changes nothing ----


def files_in(folder):
    """Leaves out the logs."""
    return {
        path: path.is_file() and path.read_bytes()
        for path in Path(folder).rglob("*")
        if path.suffix != ".jsonl"
    }


def test_no_refused_start_changes_a_file_and_the_right_start_has_all_posts():
    with Chat(2, ACCOUNTS="passwords", JWT_SECRET=SECRET) as chat, chat.client(5000) as client:
        password = {"user": "ana", "password": "a good password"}
        assert client.ask("register", **password)["status"] == "sucesso"
        for process in *chat.servers.values(), chat.reference:
            process.kill()
        own, other = chat.settings["SERVERS"].split(",")
        strangers = "ana=127.0.0.1:1,beto=127.0.0.1:2"
        refusals = [
            ("server", {"SERVERS": "", "SERVER_PORT": "0"}, "with the chat's SERVERS"),
            ("server", {"SERVERS": other}, "SERVERS does not list it"),
            ("server", {"SERVERS": f"{own},{other},{strangers}", "ACCOUNTS": ""}, PASSWORDS),
            ("server", {"SERVERS": f"{own},{other},{strangers}", "JWT_SECRET": ""}, "JWT_SECRET is not set"),
            ("server", {"DATA_DIR": str(folder_of(chat, 2))}, "correct NODE_ID or DATA_DIR"),
            ("server", {"COORDINATION": "lease"}, "with COORDINATION=bully"),
            ("server", {"COORDINATION": "lease", "DATA_DIR": "shared", "VOLUME_ID": "1"}, "VOLUME_ID is"),
            ("reference", {"SERVERS": strangers}, "correct SERVERS, or delete that file"),
        ]
        before = files_in(chat.folder)
        for role, settings, advice in refusals:
            name = {"NODE_ID": "server1"} if role == "server" else {}
            chat.start(role, **name | settings).expect_refusal(advice)
            assert files_in(chat.folder) == before, settings

        chat.reference = chat.start("reference").ready()
        chat.start_server(1)
        chat.start_server(2)
        assert client.ask("login", **password)["status"] == "sucesso"


def test_a_folder_without_names_gets_none_from_a_refused_start():
    """Version 2.0.0 stored only the epoch."""
    with Chat(2, ACCOUNTS="passwords", JWT_SECRET=SECRET) as chat:
        wait_for_promise(folder_of(chat, 2))
        chat.kill(2)
        promise = folder_of(chat, 2) / "epoch.json"
        promise.write_text(json.dumps({"epoch": json.loads(promise.read_text())["epoch"]}))
        chat.servers[1].kill()
        chat.launch_server(1, DATA_DIR=str(folder_of(chat, 2)), JWT_SECRET="")
        chat.servers[1].expect_refusal("JWT_SECRET is not set")
        chat.start_server(2)


def test_the_first_server_leaves_once_the_ranks_are_deleted():
    with Chat() as chat, chat.client() as client:
        create_ana_and_geral(client)
        post(client, "with server1")
        for process in *chat.servers.values(), chat.reference:
            process.kill()
        chat.settings["SERVERS"] = chat.settings["SERVERS"].split(",", 1)[1]
        chat.start("reference").expect_refusal("correct SERVERS, or delete that file")

        Path(chat.folder, "data-reference", "ranks.txt").unlink()
        chat.reference = chat.start("reference").ready()
        chat.start_server(2)
        chat.start_server(3)
        post_when_possible(client, "without it")
        assert posts_in(chat.same_data()) == ["with server1", "without it"]


if __name__ == "__main__":
    main(sys.modules[__name__], shares=2)
