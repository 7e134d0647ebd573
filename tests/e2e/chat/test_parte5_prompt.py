#!/usr/bin/python3
"""Parte 5: the answers of our client to a person or a script at its prompt."""

import sys

from chat import Chat
from chat_prompt import Prompt, typed
from chat_steps import check_all, fill
from ordem import wait_until
from tap import main


# Tier: edit
def test_our_client_runs_each_command_in_both_encodings():
    with Chat() as chat:
        for encoding in ("messagepack", "json"):
            name = encoding
            shown, status = typed(
                chat,
                f"login {name}",
                f"create c-{name}",
                f"join c-{name}",
                f"pub c-{name} ol\u00e1,  mundo",
                f"history c-{name}",
                f"msg {name} to myself",
                "history",
                "channels",
                "leave c-" + name,
                "",
                "HELP",
                "time",
                "quit",
                "users",
                ENCODING=encoding,
            )
            assert status == 0 and shown[:3] == ["OK"] * 3, shown

            # The message is shown in the history, and perhaps also when it was published.
            assert shown.count(f"[c-{name}] {name}: ol\u00e1,  mundo") in (1, 2), shown
            assert f"[{name}] {name}: to myself" in shown and f"c-{name}" in shown
            assert "json" not in shown  # lines after quit are ignored

        shown, status = typed(
            chat, "pub x y", "fly", "login", "login a/b", "login ana", "pub nowhere x", "msg eva x"
        )
        assert status == 1, shown
        assert shown == [
            "log in first: type login NAME",
            'no such command "fly": help shows the commands',
            "an argument is missing: type login NAME",
            "refused: user: holds a path separator",
            "OK",
            "refused: channel nowhere does not exist",
            "refused: user eva does not exist",
        ], shown


def test_our_client_shows_its_topics_and_no_topic_with_the_same_prefix():
    with Chat() as chat, chat.client() as client, Prompt(chat) as prompt:
        fill(client)
        client.ask("channel", channel="geral2")
        prompt.expect("login eva", "OK")
        prompt.expect("join geral", "OK")

        def is_subscribed():
            client.ask("publish", user="ana", channel="geral", message="first")
            return "[geral] ana: first" in prompt.shown

        wait_until(is_subscribed, "the subscription")

        client.ask("publish", user="ana", channel="geral2", message="not for eva")
        client.ask("message", src="ana", dst="rui", message="not for eva")
        client.ask("message", src="ana", dst="eva", message="\u001b[2Jfor eva")
        wait_until(lambda: "[eva] ana: ?[2Jfor eva" in prompt.shown, lambda: prompt.shown)
        assert not any("not for" in line for line in prompt.shown)
        assert prompt.leave() == 0


def test_our_client_asks_again_while_the_primary_is_replaced():
    with Chat() as chat, chat.client() as client:
        fill(client)
        chat.kill(chat.leader())
        shown, status = typed(
            chat, "login ana", *(f"pub geral {i}" for i in range(20)), REQUEST_TIMEOUT_MS="3000"
        )
        assert status == 0 and shown == ["OK"] * 21, shown
        check_all(chat, 20)


def test_our_client_gives_up_without_an_answer():
    with Chat() as chat:
        for server in chat.servers.values():
            server.kill()
        shown, status = typed(chat, "login ana", REQUEST_TIMEOUT_MS="20")
        assert status == 1 and shown == ["no answer: try again later"]


if __name__ == "__main__":
    main(sys.modules[__name__])
