"""Steps that several tests of the chat take: they create users, publish, and check the stored posts."""

import os
import subprocess
import threading

from ordem import LIMIT, program, wait_until


def create_at_once(chat):
    """Twenty clients create the same channel while the leader dies. Exactly one of them succeeds."""
    answers = []

    def create():
        with chat.client() as client:
            answers.append(client.ask("channel", channel="geral"))

    with chat.client() as client:  # before its first OK, the primary tells the backups that they are in sync
        assert client.ask("login", user="ana")["status"] == "sucesso"
    creators = [threading.Thread(target=create) for _ in range(20)]
    for creator in creators:
        creator.start()
    chat.kill(chat.leader())
    for creator in creators:
        creator.join()
    assert sorted(answer["status"] for answer in answers) == ["erro"] * 19 + ["sucesso"], answers


def fill(client):
    """Creates the users ana and rui, and the channel geral."""
    assert client.ask("login", user="ana")["status"] == "sucesso"
    assert client.ask("login", user="rui", packed=False)["status"] == "sucesso"
    assert client.ask("channel", channel="geral")["status"] == "sucesso"


def create_ana_and_geral(client):
    assert client.ask("login", user="ana")["status"] == "sucesso"
    assert client.ask("channel", channel="geral")["status"] == "sucesso"


def post(client, text, **more):
    """Publishes a message of ana in the channel geral, and expects the answer OK."""
    answer = client.ask("publish", user="ana", channel="geral", message=text, **more)
    assert answer["status"] == "OK", answer


def publish_many(client, first, count):
    for number in range(first, first + count):
        post(client, str(number))


def posts_in(changes):
    """Returns the texts of the publications among these changes."""
    return [change["body"] for change in changes if change["type"] == "publish"]


def texts(history):
    """Returns the texts in an answer to `history`."""
    return [item["message"] for item in history["messages"]]


def check_all(chat, count):
    """Checks that every live server has the first `count` messages of publish_many, once and in order."""
    data = chat.same_data()
    assert posts_in(data) == [str(i) for i in range(count)]
    assert [change["seq"] for change in data] == list(range(1, len(data) + 1))


def wait_for_posts(bots):
    """Waits until each bot has got a dozen more acknowledgements."""
    for bot in bots:
        goal = len(bot.acknowledged()) + 12
        wait_until(lambda: len(bot.acknowledged()) >= goal, "more posts of a bot")


def give_up(chat, *names):
    """Runs `parte5 give-up` for these servers. Returns its exit status and output."""
    done = subprocess.run(
        [program("parte5"), "give-up", *names],
        capture_output=True,
        text=True,
        timeout=LIMIT,
        env=os.environ | {"SERVERS": chat.settings["SERVERS"]},
    )
    return done.returncode, done.stdout + done.stderr
