#!/usr/bin/python3
"""What a person reads after a wrong argument, at the wrong terminal, or at a client whose server is down."""

import os
import re
import subprocess
import sys

from ordem import LIMIT, program, scratch_folder
from ports import hold_port
from pseudo_terminal import PseudoTerminal
from tap import main


def test_a_server_names_its_client_when_a_line_is_typed():
    with scratch_folder() as folder, hold_port() as held:
        nowhere = f"127.0.0.1:{held.getsockname()[1]}"
        settings = {"NODE_ID": "1", "DATA_DIR": folder, "AMQP_URL": f"amqp://{nowhere}", "PROPOSERS": nowhere}
        settings |= dict.fromkeys(("RPC_PORT", "PORT", "CLIENTS_PORT", "SERVERS_PORT"), "0")
        for part, role, client in (
            ("parte2", "node", r"client --target localhost:[1-9]\d*"),
            ("paxos", "acceptor", f"client --target {nowhere}"),
            ("parte5", "broker", "client"),
        ):
            with PseudoTerminal([program(part), role], os.environ | settings) as terminal:
                terminal.type(b"SET y 1\n")
                terminal.read(b"In another terminal, run:\r\n")
                assert re.fullmatch(rf"  \S*{part} {client}\r\n", terminal.read(b"\n").decode())


def test_a_client_names_the_cause_and_the_fate_of_a_write_in_one_sentence():
    with hold_port() as held:
        nowhere = f"127.0.0.1:{held.getsockname()[1]}"
        for part in ("parte2", "paxos"):
            command = [program(part), "client", "--target", nowhere, "--timeout", "1"]
            with PseudoTerminal(command, os.environ | {"TERM": "dumb"}) as terminal:
                for line, fate in ((b"SET x 1\n", "; nothing was written"), (b"GET x\n", "")):
                    terminal.read(b"> ")
                    terminal.type(line)
                    terminal.read(b"error: ")
                    sentence = terminal.read(b"\n").decode().strip()
                    assert re.fullmatch(
                        f"{nowhere}( cannot be reached)?: connection refused{fate}", sentence
                    ), sentence


def test_a_portuguese_client_names_the_cause_in_portuguese():
    with hold_port() as held:
        nowhere = f"127.0.0.1:{held.getsockname()[1]}"
        for part in ("parte2", "paxos"):
            command = [program(part), "client", "--target", nowhere, "--timeout", "1"]
            environment = os.environ | {"TERM": "dumb", "LC_ALL": "pt_BR.UTF-8"}
            piped = subprocess.run(
                command, input=b"GET x\n", env=environment, capture_output=True, timeout=LIMIT
            )
            with PseudoTerminal(command, environment) as terminal:
                terminal.type(b"GET x\n")
                terminal.read(b"erro: ")
                for sentence in (piped.stdout, terminal.read(b"\n")):
                    assert "foi recusada".encode() in sentence and b"cannot" not in sentence, sentence


def test_a_wrong_command_line_ends_with_its_cause_on_one_screen():
    for line, cause in (
        ("parte1 nod", 'unexpected argument "nod"'),
        ("parte2 node --verbose", 'unknown option "--verbose"'),
        ("parte3 sequencer now", 'unexpected argument "now"'),
        ("parte4 lider", 'unknown role "lider"'),
        ("parte4 client --traget localhost:1", 'unknown option "--traget"'),
        ("parte4 client --target", "--target needs a value"),
        ("parte5", "name a role, as an argument or in ROLE"),
        ("parte5 servidor", 'unknown role "servidor"'),
        ("parte5 bot --encoding", "--encoding needs a value"),
        ("parte5 give-up", "give-up needs a value"),
        ("paxos aceptor", 'unknown role "aceptor"'),
        ("paxos learner 2", 'unexpected argument "2"'),
        ("paxos client --traget localhost:1", 'unknown option "--traget"'),
        ("paxos members --from a", "--to needs a value"),
    ):
        part, *arguments = line.split()
        done = subprocess.run([program(part), *arguments], capture_output=True, text=True, timeout=LIMIT)
        lines = done.stderr.splitlines()
        assert done.returncode == 2 and lines[0].startswith("usage:") and len(lines) < 24, done
        assert lines[-1].startswith(part) and lines[-1].endswith(f": {cause}"), done


if __name__ == "__main__":
    main(sys.modules[__name__])
