#!/usr/bin/python3
"""Parte 5: a server that has lost its folder or a setting waits or exits, and says what to do."""

import shutil
import sys
from pathlib import Path

from chat import Chat, addresses_of
from chat_steps import create_ana_and_geral, give_up, post, posts_in
from chat_volume import SharedChat
from ordem import wait_until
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


# ---- a lost folder ----


def post_without_server3(chat, client):
    """Afterwards, all servers are down."""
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
        assert client.ask("login", user="ana")["status"] == "erro"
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
        wait_until(lambda: "acknowledged last: server2" in str(client.ask("login", user="ana")), "a refusal")
        chat.start_server(2)
        post_when_possible(client, "later")
        assert posts_in(chat.same_data()) == ["at server1 and server2", "later"]


def test_an_old_copy_without_its_epoch_loses_no_post():
    """operating.md restores a folder in this way."""
    with Chat() as chat, chat.client() as client:
        copy = shutil.copytree(folder_of(chat, 2), Path(chat.folder, "copy"))
        post_without_server3(chat, client)
        shutil.rmtree(folder_of(chat, 2))
        copy.rename(folder_of(chat, 2))
        (folder_of(chat, 2) / "epoch.json").unlink(missing_ok=True)

        chat.start_server(2)
        chat.start_server(3)
        wait_until(lambda: "acknowledged last: server1" in str(client.ask("login", user="ana")), "a refusal")
        chat.start_server(1)
        post_when_possible(client, "later")
        assert posts_in(chat.same_data()) == ["at server1 and server2", "later"]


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


def test_a_server_exits_if_servers_lacks_two_of_its_peers_and_accepts_one_removal_at_a_time():
    with Chat() as chat, chat.client() as client:
        post_without_server3(chat, client)
        chat.launch_server(3, SERVERS=f"server3=127.0.0.1:{chat.ports[2]}")
        chat.servers[3].expect_refusal("SERVERS lacks more than one of them")

        for count in 2, 1:
            chat.settings["SERVERS"] = addresses_of(chat.held[:count])
            for number in range(1, count + 1):
                chat.start_server(number)
            post_when_possible(client, f"with {count}")
            for number in range(1, count + 1):
                chat.servers[number].kill()
        assert posts_in(chat.data(1)) == ["at server1 and server2", "with 2", "with 1"]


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


def test_a_server_on_a_volume_exits_without_accounts_or_without_coordination():
    with SharedChat(servers=1, ACCOUNTS="passwords") as chat, chat.client(5000) as client:
        assert client.ask("register", user="ana", password="a good password")["status"] == "sucesso"
        chat.servers[1].stop()
        chat.start_server(1, ready=False, ACCOUNTS="").expect_refusal(PASSWORDS)
        chat.start_server(1, ready=False, COORDINATION="").expect_refusal("with COORDINATION=lease")


def test_a_server_that_has_lost_all_settings_of_its_volume_begins_no_second_chat():
    lost = {"COORDINATION": "", "DATA_DIR": "", "SERVERS": "", "SERVER_PORT": "0"}
    with SharedChat(servers=1) as chat:
        chat.servers[1].stop()
        chat.start_server(1, ready=False, **lost).expect_refusal("set COORDINATION=lease")
        chat.start_server(1, **lost | {"COORDINATION": "bully"}).stop()
        chat.start_server(1, **lost)  # it has a chat of its own now


if __name__ == "__main__":
    main(sys.modules[__name__])
