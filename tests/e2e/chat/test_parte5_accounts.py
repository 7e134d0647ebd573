#!/usr/bin/python3
"""Parte 5 with passwords: logins, tokens, and secrets that must never be shown."""

import base64
import hashlib
import hmac
import json
import os
import resource
import signal
import sys
import threading
import time
import uuid
from pathlib import Path

import msgpack
import zmq

from chat import Chat, addresses_of
from chat_client import Socket
from chat_process import Process
from chat_prompt import Prompt, run_client, typed
from chat_steps import post, texts, wait_for_posts
from ordem import LIMIT, program, wait_until
from ports import hold_port
from pseudo_terminal import PseudoTerminal
from tap import main

SECRET = "a secret that has 32 characters!"
PASSWORD = "o segredo da ana"

# By default the broker answers a request itself after 10 s. On a busy machine, hashes can take longer.
PATIENT_BROKER = {"REQUEST_TIMEOUT_MS": "60000"}


def encode(raw):
    return base64.urlsafe_b64encode(raw).rstrip(b"=").decode()


def token_of(user, algorithm="HS256", secret=SECRET, **claims):
    """Returns a token that this test signs itself, independently of the server's library."""
    claims = {"user": user, "iat": int(time.time()), "exp": int(time.time()) + 3600} | claims
    head = {"alg": algorithm, "typ": "JWT"}
    signed = ".".join(encode(json.dumps(part).encode()) for part in (head, claims))
    if algorithm == "none":
        return signed + "."
    return signed + "." + encode(hmac.new(secret.encode(), signed.encode(), hashlib.sha256).digest())


def chat_with_passwords(servers=3, **settings):
    return Chat(servers, **({"ACCOUNTS": "passwords", "JWT_SECRET": SECRET, "LOG_LEVEL": "debug"} | settings))


def register_and_log_in(client, user, password=PASSWORD):
    """Registers and logs in; returns the token."""
    answer = client.ask("register", user=user, password=password)
    assert answer["status"] == "sucesso", answer
    answer = client.ask("login", user=user, password=password)
    assert answer["status"] == "sucesso", answer
    return answer["token"]


def reason(answer):
    """Checks that the answer is a refusal, and returns its text."""
    assert answer["status"] == "erro" and "token" not in answer, answer
    return answer.get("description") or answer["message"]


def guess_until_delayed(client, user):
    """Guesses passwords until the server imposes a delay. Returns the earlier answers."""
    reasons = set()
    while True:
        why = reason(client.ask("login", user=user, password="a guess"))
        if "too many wrong passwords: try again in " in why:
            return reasons
        reasons.add(why)


def test_a_user_registers_logs_in_and_uses_every_service():
    with chat_with_passwords() as chat, chat.client() as client, chat.subscriber("geral") as subscriber:
        ana = register_and_log_in(client, "ana")
        head, claims = (json.loads(base64.urlsafe_b64decode(part + "==")) for part in ana.split(".")[:2])
        assert head["alg"] == "HS256" and claims["user"] == "ana"
        assert claims["exp"] - claims["iat"] == 8 * 3600
        for packed in (True, False):
            assert client.ask("login", packed, user="ana", password=PASSWORD)["token"].count(".") == 2
        assert reason(client.ask("register", user="ana", password="x")) == "user ana exists already"

        rui = register_and_log_in(client, "rui", "outra")
        assert client.ask("channel", channel="geral", token=ana)["status"] == "sucesso"
        # The token names the user.
        assert client.ask("subscribe", channel="geral", token=rui)["status"] == "sucesso"

        def is_received():  # its subscription may not have arrived yet
            answer = client.ask("publish", False, user="ana", channel="geral", message="oi", token=ana)
            assert answer["status"] == "OK"
            return subscriber.socket.poll(50)

        wait_until(is_received, "the publication")
        assert client.ask("message", src="rui", dst="ana", message="secret", token=rui)["status"] == "OK"
        assert client.ask("users", token=rui)["users"] == ["ana", "rui"]
        assert client.ask("time", token=rui)["time"] > 1700000000000
        for selection in ({"user": "ana"}, {}):
            assert texts(client.ask("history", token=ana, **selection)) == ["secret"]

        message = msgpack.unpackb(subscriber.socket.recv_multipart()[1])["data"]
        assert message["user"] == "ana" and "token" not in message


def test_a_request_needs_the_token_of_its_user():
    with chat_with_passwords(1) as chat, chat.client() as client:
        ana, bia = register_and_log_in(client, "ana"), register_and_log_in(client, "bia")
        assert client.ask("channel", channel="geral", token=ana)["status"] == "sucesso"
        publication = {"user": "ana", "channel": "geral", "message": "as ana"}
        bad = [
            None,
            "",
            "nonsense",
            ana[:-1],
            ana[: ana.rindex(".") + 1],
            ana + "A",
            token_of("ana", "none"),
            token_of("ana", "none") + ana.split(".")[2],
            token_of("ana", "RS256"),
            token_of("ana", "HS512"),
            token_of("ana", secret="b" * 32),
            token_of("ana", exp=int(time.time()) - 1),
            token_of("ana", exp="never"),
            token_of("ana", exp=None),
            token_of(7),
            token_of("a/b"),
        ]
        for token in bad:
            answer = client.ask("publish", **publication, token=token)
            assert reason(answer) == "no valid token: log in", token
        for token in (ana * 20, 7, [ana], {"token": ana}):
            assert "token" in reason(client.ask("publish", **publication, token=token))
        for service, data in (
            ("users", {}),
            ("channels", {}),
            ("time", {}),
            ("history", {"channel": "geral"}),
            ("channel", {"channel": "other"}),
            ("subscribe", {"channel": "geral", "user": "ana"}),
            ("leave", {"channel": "geral", "user": "ana"}),
            ("message", {"src": "ana", "dst": "bia", "message": "x"}),
        ):
            assert reason(client.ask(service, **data)) == "no valid token: log in", service
        for service, data in (
            ("publish", publication),
            ("message", {"src": "ana", "dst": "bia", "message": "as ana"}),
            ("history", {"user": "ana"}),
            ("subscribe", {"channel": "geral", "user": "ana"}),
            ("leave", {"channel": "geral", "user": "ana"}),
            ("channel", {"channel": "c", "user": "ana"}),
        ):
            assert reason(client.ask(service, **data, token=bia)) == "the token is another user's", service

        # A valid token from another implementation.
        assert client.ask("publish", **publication, token=token_of("ana"))["status"] == "OK"
        assert texts(client.ask("history", channel="geral", token=bia)) == ["as ana"]


def test_a_private_message_reaches_only_its_receiver():
    with (
        chat_with_passwords() as chat,
        chat.client() as client,
        chat.subscriber("") as stranger,
        Prompt(chat, hints=True, REQUEST_TIMEOUT_MS="5000") as bia,
    ):
        ana = register_and_log_in(client, "ana")
        register_and_log_in(client, "bia")
        bia.expect(f"login bia {PASSWORD}", "OK")
        sent = []

        def next_publication():  # the subscription may not have arrived yet
            sent.append(f"only for bia {len(sent)}")
            assert client.ask("message", src="ana", dst="bia", message=sent[-1], token=ana)["status"] == "OK"
            frames = stranger.socket.recv_multipart() if stranger.socket.poll(200) else None
            return frames if frames and frames[0] != b"servers" else None

        topic, body = wait_until(next_publication, "a publication")
        notice = msgpack.unpackb(body)
        assert (topic, notice["service"]) == (b"bia", "private_notice"), notice
        assert set(notice["data"]) == {"dst", "timestamp", "clock"}, notice
        wait_until(lambda: bia.shown == ["OK"] + [f"[bia] ana: {text}" for text in sent], lambda: bia.shown)


def test_a_repeated_registration_needs_the_same_password():
    with chat_with_passwords(1, **PATIENT_BROKER) as chat, chat.client(LIMIT * 1000) as client:
        first = {"user": "ana", "password": PASSWORD, "request_id": str(uuid.uuid4())}
        for _ in range(2):
            assert client.ask("register", **first)["status"] == "sucesso"
        for service, data in (
            ("register", first | {"password": "another"}),
            ("register", first | {"user": "bia"}),
            ("login", first),
        ):
            assert "a different write has used this id" in reason(client.ask(service, **data)), data
        assert [change["type"] for change in chat.data(1)] == ["reign", "register"]


def test_a_wrong_user_and_a_wrong_password_get_one_answer_and_guesses_are_slowed_down():
    with chat_with_passwords(1, **PATIENT_BROKER) as chat, chat.client(LIMIT * 1000) as client:
        register_and_log_in(client, "ana")
        for data in ({}, {"password": ""}, {"password": None}):
            assert reason(client.ask("login", user="ana", **data)) == "a password is needed"
            assert reason(client.ask("login", user="nobody", **data)) == "a password is needed"

        def reasons_for(user):  # names with the same hash share a delay
            return wait_until(lambda: guess_until_delayed(client, user), "a guess that is checked")

        assert reasons_for("nobody") == reasons_for("ana") == {"wrong user or password"}

        def right_one_is_held_back():
            answer = client.ask("login", user="ana", password=PASSWORD)
            if answer["status"] == "erro":
                assert "try again in" in reason(answer)
                return True
            guess_until_delayed(client, "ana")
            return False

        wait_until(right_one_is_held_back, "even the right password has to wait")
        wait_until(
            lambda: client.ask("login", user="ana", password=PASSWORD)["status"] == "sucesso", "a login"
        )
        oversized = client.ask("login", user="ana", password=PASSWORD, junk="x" * 20000)
        assert reason(oversized).startswith("far more than")
        assert client.ask("login", user="eva", password="x")["status"] == "erro"
        assert client.ask("users", token=token_of("ana"))["users"] == ["ana"]  # a login creates no account


def test_concurrent_guesses_are_slowed_down_too():
    with chat_with_passwords(1, **PATIENT_BROKER) as chat, chat.client() as client:
        register_and_log_in(client, "ana")
        with Socket(zmq.DEALER, chat.broker.endpoint("CLIENTS_PORT")) as crowd:
            for i in range(12):
                data = {"user": "ana", "password": "a guess", "request_id": str(uuid.uuid4())}
                crowd.socket.send_multipart([b"", msgpack.packb({"service": "login", "data": data})])
            reasons = []
            for i in range(12):
                crowd.socket.recv()
                reasons.append(reason(crowd.answer(True, "login")))
        assert reasons.count("wrong user or password") >= 4, reasons
        assert any("try again in" in why for why in reasons), reasons


def test_a_login_that_is_repeated_while_it_waits_is_answered():
    with (
        chat_with_passwords(1, **PATIENT_BROKER) as chat,
        chat.client() as client,
        Socket(zmq.DEALER, chat.broker.endpoint("CLIENTS_PORT")) as crowd,
    ):
        register_and_log_in(client, "ana")
        data = {"user": "ana", "password": PASSWORD, "request_id": str(uuid.uuid4())}
        question = msgpack.packb({"service": "login", "data": data})
        for _ in range(30):
            crowd.socket.send_multipart([b"", question])

        crowd.socket.recv()
        assert crowd.answer(True, "login")["token"]
        before = len(chat.data(1))
        assert client.ask("login", **data)["token"]  # the password of a repeated request is checked again
        assert "token" not in client.ask("login", **(data | {"password": "a guess"}))
        assert len(chat.data(1)) == before
        assert "token" not in client.ask("login", **(data | {"user": "bia"}))


def test_tokens_accounts_and_bots_outlive_the_primary():
    with (
        chat_with_passwords() as chat,
        chat.client() as client,
        chat.start("bot", BOT_INTERVAL_MS="10", **chat.addresses()) as bot,
    ):
        ana = register_and_log_in(client, "ana")
        # The bot publishes in a channel that it has created.
        wait_until(bot.acknowledged, "a bot that publishes")
        # Its first login fails, which is no fault. Only a busy machine may cause a warning.
        for warning in bot.events("discard"):
            assert warning["message"] == "no answer" or "no primary" in warning["reason"], warning
        chat.kill(chat.leader())
        for i in range(5):
            post(client, str(i), token=ana)
        assert client.ask("login", user="ana", password=PASSWORD)["token"]

        with chat.client(LIMIT * 1000) as patient:  # a retry would count as one more guess
            assert reason(patient.ask("login", user="ana", password="a guess")) == "wrong user or password"
        wait_for_posts([bot])


def test_registrations_survive_a_change_of_the_primary():
    with chat_with_passwords() as chat:
        names = [f"user{i}" for i in range(6)]
        chat.wait_until_in_sync()
        with chat.client() as client:  # meanwhile each backup learns that it is in sync
            tokens = {names[0]: register_and_log_in(client, names[0])}

        def ask_for(name):
            with chat.client() as client:
                tokens[name] = register_and_log_in(client, name)

        def reigns(server):
            return sum(event.get("state") == "leads" for event in server.events("elect"))

        first = chat.leader()
        reigns_before = {n: reigns(server) for n, server in chat.servers.items()}
        step_downs_before = len(chat.servers[first].events("step_down"))
        threads = [threading.Thread(target=ask_for, args=(name,), daemon=True) for name in names[1:]]
        for thread in threads:
            thread.start()
        chat.servers[first].process.send_signal(signal.SIGSTOP)  # it may be hashing passwords right now

        def successors():
            return [
                n for n, server in chat.servers.items() if n != first and reigns(server) > reigns_before[n]
            ]

        wait_until(successors, "another primary")
        chat.servers[first].process.send_signal(signal.SIGCONT)
        wait_until(
            lambda: len(chat.servers[first].events("step_down")) > step_downs_before,
            "the old primary to step down",
        )
        wait_until(lambda: len(tokens) == len(names), lambda: tokens)

        with chat.client() as client:
            for name in names:
                assert sorted(client.ask("users", token=tokens[name])["users"]) == names

        registered = [change["user"] for change in chat.same_data() if change["type"] == "register"]
        assert sorted(registered) == names  # once each


def test_no_log_contains_a_password_a_token_or_a_hash():
    with chat_with_passwords() as chat, chat.client() as client:
        token = register_and_log_in(client, "ana")
        for packed in (True, False):
            client.ask("login", packed, user="ana", password="a guess")
            client.ask(
                "login",
                packed,
                user="ana",
                password="\ud83d".encode("utf-16", "surrogatepass").decode("latin-1"),
            )
            client.ask("register", packed, user="a/b", password=PASSWORD)
            client.ask("register", packed, user="rui", password=PASSWORD * 100)
            client.ask("users", packed, token=token + "x")
            client.ask("users", packed, token=token)
            client.ask("publish", packed, user="ana", channel="a/b", message="x", token=token)

        chat.kill(chat.leader())
        client.ask("login", user="ana", password=PASSWORD)
        for process in (*chat.servers.values(), chat.reference, chat.proxy, chat.broker):
            process.kill()

        hashes = [change["body"] for change in chat.data(1) if change["type"] == "register"]
        assert len(hashes) == 1 and hashes[0].startswith("$argon2id$")
        secrets = [PASSWORD, SECRET, "a guess", "argon2", *token.split("."), *hashes[0].split("$")[-2:]]
        logs = ""
        for process in (*chat.servers.values(), chat.reference, chat.proxy, chat.broker):
            with open(process.log, encoding="utf-8") as file:
                logs += file.read() + "".join(process.screen)
        assert '"event":"elect"' in logs
        assert [secret for secret in secrets if secret in logs] == []


def test_the_secret_of_a_single_server_is_a_file_of_its_own():
    with chat_with_passwords(1, JWT_SECRET="") as chat, chat.client() as client:
        token = register_and_log_in(client, "ana")
        path = os.path.join(chat.folder, "data-server1", "jwt_secret")
        assert os.stat(path).st_mode & 0o777 == 0o600 and os.path.getsize(path) == 65

        chat.servers[1].stop()
        chat.start_server(1)
        assert client.ask("users", token=token)["users"] == ["ana"]

        chat.servers[1].stop()
        for mode, content in ((0o644, None), (0o600, "short\n")):
            os.chmod(path, mode)
            if content:
                with open(path, "w", encoding="ascii") as file:
                    file.write(content)
            chat.start("server", NODE_ID="server1").expect_refusal("jwt_secret cannot be used")


def test_invalid_settings_of_accounts_are_refused():
    with hold_port() as one, hold_port() as another:
        right = {"NODE_ID": "server1", "SERVERS": addresses_of([one]), "ACCOUNTS": "passwords"}
        two = addresses_of([one, another])
        for settings, name in (
            ({"ACCOUNTS": "maybe"}, "ACCOUNTS"),
            ({"JWT_SECRET": "x" * 31}, "JWT_SECRET"),
            ({"TOKEN_HOURS": "0"}, "TOKEN_HOURS"),
            ({"SERVERS": two}, "JWT_SECRET is not set"),
        ):
            process = Process("server", **(right | settings))
            process.expect_refusal(name)
            assert not any("xxx" in line for line in process.screen)


# ---- our own client and bot ----


# On a busy machine, a hash outlasts ten default time-outs.
PATIENT_CLIENT = {"REQUEST_TIMEOUT_MS": "4000"}


def test_our_client_logs_in_from_a_script():
    with chat_with_passwords(1) as chat:
        shown, status = typed(
            chat,
            f"register ana {PASSWORD}",
            f"login ana {PASSWORD}",
            "create geral",
            "pub geral oi",
            "history geral",
            "users",
            **PATIENT_CLIENT,
        )
        assert status == 0 and shown == ["OK"] * 4 + ["[geral] ana: oi", "ana"], shown

        shown, status = typed(
            chat,
            "users",
            "register ana",
            "register ana x",
            "login ana",
            "login ana x",
            "login bia x",
            "join geral",
            "login ana " + PASSWORD,
            "users",
            **PATIENT_CLIENT,
        )
        assert status == 1, shown
        assert shown == [
            "log in first: type login NAME",
            "an argument is missing: type register NAME PASSWORD",
            "refused: user ana already exists",
            "refused: this chat requires a password",
            "refused: wrong user or password",
            "refused: wrong user or password",
            "log in first: type login NAME",
            "OK",
            "ana",
        ], shown

    with Chat(1) as chat:  # without accounts, the server ignores a password
        shown, status = typed(chat, "register ana x", "login ana", "login ana x", "users", **PATIENT_CLIENT)
        assert status == 1, shown
        assert shown == ["refused: this chat has no passwords: just log in", "OK", "OK", "ana"], shown
        done = run_client(
            'login Ana Silva\nlogin\u00a0"Rui Lima"\u00a0\nusers\n', **chat.addresses(), **PATIENT_CLIENT
        )
        assert done.stderr.count("you are") == done.stderr.count("you are Ana:") == 1, done
        assert "Rui Lima" in done.stdout.splitlines(), done


def test_our_client_takes_the_servers_time():
    with Chat(1) as chat:
        shown, status = typed(chat, "time", "sync_time", "login ana", **PATIENT_CLIENT)
        assert status == 0 and int(shown[0]) > 1700000000000, shown
        words = shown[1].split()
        # Client and server share one clock.
        assert words[1:5] == ["ms,", "give", "or", "take"] and abs(float(words[0])) <= float(words[5]), shown


def on_a_terminal(chat):
    environment = os.environ | chat.addresses() | PATIENT_CLIENT | {"TERM": "xterm"}
    return PseudoTerminal([program("parte5"), "client"], environment)


def test_the_prompt_hides_a_password_and_keeps_it_out_of_its_history():
    with chat_with_passwords(1) as chat, on_a_terminal(chat) as terminal:
        shown = terminal.read(b"chat> ")
        terminal.type(b"register ana\n")
        shown += terminal.read(b"password: ")
        terminal.type("sxgred\x7f\x7f\x7f\x7f\x7fegr\u00e3\x7fedo\n".encode())  # with errors, erased
        shown += terminal.read(b"again: ")
        terminal.type(b"segrado\n")
        shown += terminal.read(b"the passwords differ")
        terminal.type(b"segredo\nsegredo\n")
        shown += terminal.read(b"OK")
        terminal.type(b"login ana\nsegredo\nusers\n")  # typed before the client asks for the password
        shown += terminal.read(b"password: ") + terminal.read(b"OK") + terminal.read(b"ana\r\n")

        with chat.client() as client:

            def send_to_ana(text):
                client.ask("message", src="ana", dst="ana", message=text, token=token_of("ana"))

            def is_received():  # its subscription may not have arrived yet
                send_to_ana("probe")
                return terminal.shows(b"(private) ana to ana: probe")

            wait_until(is_received, lambda: terminal.unread)
            send_to_ana("the last one")
            shown += terminal.read(b"(private) ana to ana: the last one")
            terminal.type(b"login ana\n")
            shown += terminal.read(b"password: ")
            send_to_ana("meanwhile")

        # The client redraws the typed text.
        shown += terminal.read(b"(private) ana to ana: meanwhile") + terminal.read(b"password: ")
        terminal.type(b"wrong\x15segredo\n")
        shown += terminal.read(b"OK")
        terminal.type(b"login ana\n")
        shown += terminal.read(b"password: ")
        terminal.type(b"another\n")
        shown += terminal.read(b"refused: wrong user or password")
        terminal.type(b"login ana segredo!\n")
        shown += terminal.read(b"type only the name")

        for _ in range(20):  # goes through the whole history
            terminal.type(b"\x1b[A")
        terminal.type(b"\x15help\n")
        shown += terminal.read(b"logs you in")
        terminal.type(b"login ana\n")
        shown += terminal.read(b"password: ")
        terminal.type(b"\x04")  # Ctrl-D quits
        assert terminal.wait() == 0
        assert b"segr" not in shown.replace(b"login ana segredo!", b"") and b"another" not in shown


def test_a_client_and_a_bot_log_in_again_when_their_tokens_become_invalid():
    def start_bot(number, **settings):
        settings |= chat.addresses() | PATIENT_CLIENT
        return chat.start(
            "bot", NODE_ID=f"bot{number}", BOT_SEED=str(number), BOT_INTERVAL_MS="10", **settings
        )

    with (
        chat_with_passwords(1) as chat,
        start_bot(1) as first_bot,
        start_bot(2, BOT_PASSWORD=PASSWORD) as second_bot,
        Prompt(chat, **PATIENT_CLIENT) as prompt,
    ):
        bots = first_bot, second_bot
        prompt.expect(f"register ana {PASSWORD}", "OK")
        prompt.expect(f"login ana {PASSWORD}", "OK")
        wait_for_posts(bots)

        # The server restarts with another secret. The bots log in again by themselves.
        chat.servers[1].kill()
        chat.settings["JWT_SECRET"] = secret = "another secret, with which nothing before was signed"
        chat.start_server(1)
        wait_for_posts(bots)

        prompt.expect("pub geral oi", "your login has expired: log in again")
        prompt.expect("pub geral oi", "log in first: type login NAME")
        prompt.expect("register rui another", "OK")
        prompt.expect("login rui another", "OK")
        prompt.expect("pub geral oi", "OK")

        # The client now shows the private messages of rui, and no longer those of ana.
        with chat.client() as friend:
            token = token_of("ana", secret=secret)

            def shows_message_for_rui():
                for name in ("ana", "rui"):
                    friend.ask("message", src="ana", dst=name, message="for you alone", token=token)
                return "[rui] ana: for you alone" in prompt.shown

            wait_until(shows_message_for_rui, lambda: prompt.shown)
        assert not any(line.startswith("[ana]") for line in prompt.shown), prompt.shown

        assert prompt.leave() == 1
        for bot in bots:
            bot.stop()
        logs = "".join(Path(bot.log).read_text(encoding="utf-8") for bot in bots)
        assert '"event":"complete"' in logs and PASSWORD not in logs


# No sanitizer: sanitizers need an unlimited address space.
def test_a_lack_of_memory_is_no_wrong_password():
    with (
        Chat(servers=1, ACCOUNTS="passwords", MALLOC_ARENA_MAX="1", **PATIENT_BROKER) as chat,
        chat.client(patience_ms=LIMIT * 1000) as client,
    ):
        assert client.ask("register", user="ana", password="right")["status"] == "sucesso"
        pid = chat.servers[1].process.pid
        with open(f"/proc/{pid}/statm") as file:
            size = int(file.read().split()[0]) * resource.getpagesize()

        before = resource.prlimit(pid, resource.RLIMIT_AS)
        resource.prlimit(pid, resource.RLIMIT_AS, (size + 32 * 2**20, before[1]))  # a hash needs 64 MiB
        for _ in range(6):
            answer = client.ask("login", user="ana", password="right")
            assert answer["description"] == "no memory for that at this moment", answer

        resource.prlimit(pid, resource.RLIMIT_AS, before)
        assert client.ask("login", user="ana", password="right")["status"] == "sucesso"


# ThreadSanitizer: threads hash passwords.
if __name__ == "__main__":
    main(sys.modules[__name__])
