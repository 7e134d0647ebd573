#!/usr/bin/python3
"""The compositions of Parte 5: users at terminals, bots, and the fault tests of the original systems.

The leading server is stopped or killed. The same command must then work again, and no data may be lost.

Prints TAP. `make test-docker` runs it. It is skipped without Docker and Compose v2.
"""

import json
import re
import socket
import sys

from containers import (
    CTRL_P_CTRL_Q,
    ENTER,
    ENVIRONMENT,
    PATIENCE,
    PROJECT,
    Composition,
    Terminal,
    check,
    eventually,
    main,
    plain,
    run,
    state,
)

SERVERS = ["chat_server1", "chat_server2", "chat_server3"]
BOTS = [f"{PROJECT}-bot-1", f"{PROJECT}-bot-2"]
PROMPT = "chat> "
ENVIRONMENT["LOG_LEVEL"] = "debug"  # the lab's judge needs the debug lines
TRIES = 60  # how often a user repeats a command that got no answer
PASSWORD = "a good password"
COMMON = ["chat_broker", "chat_proxy", *SERVERS, "chat_client", *BOTS]
REPLICATED = Composition("parte5-chat", [*COMMON, "chat_reference"])
SHARED = Composition("parte5-chat", COMMON, "docker-compose.ha.yml")


# ---- logs, ports and files of the containers ----


def log_of(container):
    """Returns the container's log since its last start."""
    return plain(run("docker", "logs", container)[1]).rsplit(" start ", 1)[-1]


def leader():
    """Returns the leading server according to the logs, or None if there is none."""
    for container in SERVERS:
        turns = re.findall(r" (?:elect|step_down) .*\bstate=(\S+)", log_of(container))
        if turns and turns[-1] == "leads" and state(container).get("Running"):
            return container
    return None


def acknowledged_by_bot(composition):
    """Returns the number of OK answers that each bot has received, by the bot's name."""
    return {
        name: sum(event.get("status") == "ok" for event in events)
        for name, events in composition.events("complete").items()
        if name.startswith("bot-")
    }


def speaks_zmtp(port):
    try:
        with socket.create_connection(("127.0.0.1", port), PATIENCE) as connection:
            connection.settimeout(PATIENCE)
            return connection.recv(1) == b"\xff"
    except OSError:
        return False


def lines_of(container, *files):
    """Returns the sorted lines of these files in the container's /data."""
    status, output = run("docker", "exec", container, "sh", "-c", "cd /data && cat " + " ".join(files))
    return sorted(output.splitlines()) if status == 0 else [container, output]


# ---- a person ----


class Person(Terminal):
    """A user at the prompt of the client, which shows an answer for each line."""

    def __init__(self, *command):
        super().__init__(PROMPT, *command)

    def expect(self, line, wanted, what=None):
        """Types the line and expects `wanted`. Repeats it after "no answer" or "no primary"."""
        for _ in range(TRIES):
            before = len(plain(self.text))
            self.keys(line + ENTER)
            seen = eventually(
                lambda: re.search(
                    f"{wanted}|no answer|no primary", plain(self.text)[before:].replace(PROMPT, ""), re.M
                )
            )
            if not seen or seen[0] not in ("no answer", "no primary"):
                break

        return check(
            f"{line}: {what or wanted.removeprefix('^')}",
            seen and seen[0] not in ("no answer", "no primary"),
            repr(self.text[-1000:]),
        )


# ---- the failover tests ----


def check_setup(composition):
    for container in ("chat_broker", "chat_proxy", "chat_server1", "chat_client", BOTS[0]):
        composition.runs_unprivileged(container, "parte5")
    silent = [port for port in (5555, 5558) if not speaks_zmtp(port)]
    check("the ports for clients are published on this machine", not silent, silent)

    check("one server leads", eventually(leader), [log_of(container)[-500:] for container in SERVERS])


def bots_go_on(composition, what, count=2):
    """Checks that each bot receives a few more OK answers."""
    before = acknowledged_by_bot(composition)
    after = {}

    def more():
        nonlocal after
        after = acknowledged_by_bot(composition)
        return len(after) >= count and all(number > before.get(name, 0) + 2 for name, number in after.items())

    check(f"{what}: {count} bots talk", eventually(more, 1), (before, after))


def people_talk(ana, enter):
    check("docker compose run --rm client: a prompt", ana.waits_for_prompt(), repr(ana.text[-500:]))
    enter(ana, "ana")
    ana.expect("create sala", "^OK")
    ana.expect("users", "^ana")
    ana.expect("channels", "^sala")

    with Person("attach", "chat_client") as rui:
        check(
            "docker attach chat_client: Enter shows the prompt", rui.waits_for_prompt(), repr(rui.text[-500:])
        )

        enter(rui, "rui")
        rui.expect("join sala", "^OK")
        ana.expect("pub sala olá, João", "^OK")
        check(
            "a member of the channel sees the message above the prompt",
            rui.sees(r"\[sala\] ana: olá, João\n"),
            repr(rui.text[-500:]),
        )
        ana.expect("msg rui só para você", "^OK")
        check(
            "a private message reaches its receiver",
            rui.sees(r"\(private\) ana to rui: só para você\n"),
            repr(rui.text[-500:]),
        )

        rui.keys(CTRL_P_CTRL_Q)
        check(
            "Ctrl-P Ctrl-Q leaves the client running",
            rui.ends() is not None and state("chat_client").get("Running") is True,
            state("chat_client"),
        )


def send_note(person, number):
    """Sends one more note, and checks that the history shows every note exactly once."""
    person.expect(f"msg ana note {number}", "^OK")
    person.expect(
        "history",
        "\n".join(rf"\(private\) ana to ana: note {i}" for i in range(1, number + 1)),
        f"all {number} notes",
    )


def survives_stop(composition, person, container, how, number):
    """Stops or kills a server. Checks that commands work while it is down and after its restart."""
    led = container == leader()
    run("docker", *how, container)
    what = f"docker {' '.join(how)} {container}" + (" (leads)" if led else "")
    check(what, eventually(lambda: state(container).get("Running") is False), state(container))

    send_note(person, number)
    if led:
        check("another server leads", eventually(lambda: leader() not in (None, container)), leader())

    run("docker", "start", container)
    check(
        f"docker start {container}: healthy again",
        eventually(lambda: composition.is_healthy(container)),
        state(container),
    )


def servers_are_stopped(composition, person):
    """Stops each server with SIGTERM, the leader first, and then kills the leader with SIGKILL.

    Returns the number of the last note."""
    eventually(leader)
    for number, container in enumerate(sorted(SERVERS, key=lambda container: container != leader()), 1):
        survives_stop(composition, person, container, ["stop"], number)
    survives_stop(composition, person, eventually(leader) or SERVERS[0], ["kill", "--signal", "KILL"], 4)
    return 4


def check_verdicts(composition):
    """Checks that no acknowledged message was lost. The bots must be stopped first."""
    status, output = composition.judge()
    check(
        "docker compose run --rm compare: all holds",
        status == 0 and re.search(r"✓ nothing acknowledged lost +[1-9]", output) and "✗" not in output,
        output[-3000:],
    )


def check_shutdown(composition):
    status, output, exits, killed = composition.down("--volumes")
    check(
        "docker compose down: all containers exit with status 0, without SIGKILL",
        status == 0 and not killed and set(exits.values()) == {"0"},
        (output[-2000:], exits),
    )
    composition.leaves_nothing()


# ---- the replicated chat ----


def log_in(person, name):
    person.expect(f"login {name}", "^OK")


def clocks_are_set():
    """Checks that server 2, whose clock is wrong on purpose, corrects it."""
    seen = {}

    def corrected():
        seen.update(REPLICATED.events("clock"))
        return [event for event in seen.get("server2", []) if event.get("state") == "corrected"]

    check("every ten messages the clocks of the servers are set", eventually(corrected, 1), seen)


def servers_are_equal():
    """Stops the bots, and checks that all servers hold the same data."""
    run("docker", "stop", *BOTS, f"{PROJECT}-bot-3")
    seen = {}

    def equal():
        for container in SERVERS:
            seen[container] = lines_of(
                container, "users.json", "channels.json", "publications.json", "messages.json"
            )
        return len({json.dumps(lines) for lines in seen.values()}) == 1

    check(
        "all servers have the same data on their disks", eventually(equal), json.dumps(seen, indent=1)[-3000:]
    )


def replicated(composition):
    check_setup(composition)
    with Person(*composition.command("run", "--rm", "client")[1:]) as ana:
        people_talk(ana, log_in)
        bots_go_on(composition, "from the start")
        clocks_are_set()
        number = servers_are_stopped(composition, ana)
        survives_stop(composition, ana, "chat_reference", ["kill", "--signal", "KILL"], number + 1)
        survives_stop(composition, ana, "chat_proxy", ["kill", "--signal", "KILL"], number + 2)
        run("docker", "kill", "--signal", "KILL", "chat_broker")
        run("docker", "start", "chat_broker")
        send_note(ana, number + 3)
        status, output = composition.compose(
            "up", "--detach", "--no-build", "--no-recreate", "--scale", "bot=3"
        )
        check("docker compose up --no-build --scale bot=3", status == 0, output)

        bots_go_on(composition, "after all that", 3)
        ana.keys("quit" + ENTER)
        check("quit ends the client with status 0", ana.ends() == 0, repr(ana.text[-500:]))

    servers_are_equal()
    check_verdicts(composition)
    check_shutdown(composition)


# ---- the highly available chat ----


def register(person, name):
    for line in (f"register {name}", f"login {name}"):
        person.expect(line, "password: $", "asks for the password")
        if line.startswith("register"):
            person.expect(PASSWORD, "again: $", "asks for it again")
        person.expect(PASSWORD, "^OK", "taken")
    check("the password is not shown", PASSWORD not in plain(person.text), repr(person.text[-500:]))


def survives_pause(person, number):
    """Pauses the leader past its lease. Another server must lead, and the old leader must then follow."""
    container = eventually(leader) or SERVERS[0]
    awake = next(other for other in SERVERS if other != container)
    before = json.loads(lines_of(awake, "leader.lock")[0])
    run("docker", "pause", container)
    check(
        f"docker pause {container} (leads): it sleeps",
        state(container).get("Paused") is True,
        state(container),
    )
    check(
        "the next reign has a higher number",
        eventually(
            lambda: json.loads((lines_of(awake, "leader.lock") + ["{}"])[0]).get("fence", 0) > before["fence"]
        ),
        before,
    )

    send_note(person, number)
    run("docker", "unpause", container)
    check(
        "docker unpause: it steps down",
        eventually(lambda: "step_down" in log_of(container).rsplit("state=leads", 1)[-1]),
        log_of(container)[-1000:],
    )
    send_note(person, number + 1)


def volume_is_removed(composition):
    """The servers must not begin an empty chat in place of the lost one."""
    composition.compose("down")
    run("docker", "volume", "rm", f"{PROJECT}_election-data")
    composition.compose("up", "--detach", "server1")
    noticed = eventually(lambda: "the volume is gone" in log_of(SERVERS[0]))
    check(
        "without its data volume, a server waits and writes nothing",
        noticed and run("docker", "exec", SERVERS[0], "ls", "-A", "/data") == (0, ""),
        log_of(SERVERS[0]),
    )


def down_with_an_open_client(composition):
    """The client keeps the volume `group` from being deleted. That must not keep a new chat from starting."""
    client = f"{PROJECT}-open-client"
    composition.compose("run", "--detach", "--name", client, "client")
    composition.compose("down", "--volumes")
    run("docker", "rm", "--force", client)
    composition.compose("up", "--detach", "server1")
    check(
        "after down -v with an open client, a new chat begins",
        eventually(lambda: "state=leads" in log_of(SERVERS[0])),
        log_of(SERVERS[0]),
    )


def shared(composition):
    check_setup(composition)
    with Person(*composition.command("run", "--rm", "client")[1:]) as ana:
        people_talk(ana, register)
        bots_go_on(composition, "from the start")
        number = servers_are_stopped(composition, ana)
        survives_pause(ana, number + 1)
        bots_go_on(composition, "after all that")
        ana.keys("quit" + ENTER)
        check("quit ends the client with status 0", ana.ends() == 0, repr(ana.text[-500:]))

    run("docker", "stop", *BOTS)
    check_verdicts(composition)
    notes = [line for line in lines_of(SERVERS[0], "mensagens.json") if '"note ' in line]
    check("the volume has every note once", len(notes) == number + 2 == len(set(notes)), notes)

    names = lines_of(SERVERS[0], "usuarios.json")
    check(
        "the volume has only hashes of passwords",
        len(names) >= 4 and not any(PASSWORD in name for name in names),
        names,
    )

    status, output = composition.compose("run", "--rm", "-T", "demo")
    check("the demo works with accounts, too", status == 0 and "stored both posts" in output, output)
    volume_is_removed(composition)
    down_with_an_open_client(composition)
    check_shutdown(composition)


def second_file_replaces_the_first(_):
    status, output = SHARED.compose("up", "--detach")
    check("the second file finds no orphan", status == 0 and "orphan" not in output, output[-3000:])
    status, output = SHARED.compose("down", "--volumes")
    is_left = f"{PROJECT}_group" in run("docker", "volume", "ls", "--quiet")[1].split()
    check("its down -v removes the volume group", status == 0 and not is_left, output)


if __name__ == "__main__":
    sys.exit(main((REPLICATED, replicated), (SHARED, shared), (REPLICATED, second_file_replaces_the_first)))
