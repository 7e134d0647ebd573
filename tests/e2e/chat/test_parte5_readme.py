#!/usr/bin/python3
"""The chat's pages: their commands print what they show, and their tables match the program."""

import glob
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import uuid
from pathlib import Path

from chat import read_changes
from chat_steps import posts_in
from logs import read_log
from ordem import LIMIT, ROOT, environment_without, program, scratch_folder, wait_until
from ports import hold_port
from repository_copy import type_in
from tap import main

PART = os.path.join(ROOT, "parte5-chat")
DATA = "build/by-hand/data"
SERVERS = {"server1", "server2", "server3"}

# The default ports on which each role listens, and to which it connects. The tests replace them by free ones.
PORTS = {
    "broker": {"CLIENTS_PORT": 5555, "SERVERS_PORT": 5556},
    "proxy": {"CLIENTS_PORT": 5558, "SERVERS_PORT": 5557},
    "reference": {"REFERENCE_PORT": 5559},
}
ADDRESSES = {
    "server": {"BROKER": 5556, "PROXY": 5557, "REFERENCE": 5559},
    "client": {"BROKER": 5555, "PROXY": 5558},
    "bot": {"BROKER": 5555, "PROXY": 5558},
}


def read(name):
    with open(os.path.join(PART, name), encoding="utf-8") as file:
        return file.read()


def section(title):
    pages = read("protocol.md") + "\n## " + read("operating.md")
    return pages.split(f"\n## {title}\n", 1)[1].split("\n## ", 1)[0]


def typed_lines(session):
    return [line.removeprefix("chat> ") for line in session if line.startswith("chat> ")]


def printed_lines(session):
    return [line for line in session if not line.startswith("chat> ")]


def blocks(text, kind):
    return [
        block.splitlines()
        for name, block in re.findall(r"^```(\w*)\n(.*?)^```$", text, re.S | re.M)
        if name == kind
    ]


class Terminals:
    """Runs each command of a page in its own terminal, in an empty folder with the program in build/."""

    def __init__(self):
        self.folder = tempfile.mkdtemp(prefix="ordem-test-")
        os.mkdir(os.path.join(self.folder, "build"))
        for name in ("parte5", "lab"):
            os.symlink(program(name), os.path.join(self.folder, "build", name))
        self.held = {port: hold_port() for port in range(5555, 5563)}
        self.ports = {port: holder.getsockname()[1] for port, holder in self.held.items()}
        self.exported = environment_without("NET_", "LOG_", "NODE_ID", "DATA_DIR")
        self.processes = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process, _ in self.processes:
            process.kill()
            process.wait()
        for holder in self.held.values():
            holder.close()
        shutil.rmtree(self.folder, ignore_errors=True)

    def with_free_ports(self, line):
        return re.sub(r"127\.0\.0\.1:(\d+)", lambda match: f"127.0.0.1:{self.ports[int(match[1])]}", line)

    def settings(self, role):
        ports = {name: str(self.ports[port]) for name, port in PORTS.get(role, {}).items()}
        addresses = {name: f"127.0.0.1:{self.ports[port]}" for name, port in ADDRESSES.get(role, {}).items()}
        return ports | addresses

    def log_file_of(self, line):
        named = re.search(r"LOG_FILE=(\S+)", line)
        return os.path.join(self.folder, named[1] if named else f"{uuid.uuid4()}.jsonl")

    def type(self, line):
        """Starts a command of the page, and returns when its process is ready. An `export` applies to all
        later commands."""
        if line.startswith("export "):
            self.exported |= dict(word.split("=", 1) for word in self.with_free_ports(line).split()[1:])
            return
        if line.startswith("rm "):
            subprocess.run(line, shell=True, cwd=self.folder, check=True)
            return
        role = line.split()[-1]
        log = self.log_file_of(line)
        process = subprocess.Popen(
            ["bash", "-c", "exec env " + line],
            cwd=self.folder,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            env=self.exported | self.settings(role) | {"LOG_FILE": log},
        )
        self.processes.append((process, log))
        wait_until(lambda: read_log(log, "ready") or process.poll() is not None, line)
        assert process.poll() is None, line

    def session(self, lines, **settings):
        """Types these lines at the client's prompt, and returns its output. The client retries for as long as
        a test may wait."""
        done = subprocess.run(
            [program("parte5"), "client"],
            input="".join(line + "\n" for line in lines),
            text=True,
            capture_output=True,
            timeout=LIMIT,
            env=self.exported | self.settings("client") | {"REQUEST_TIMEOUT_MS": str(LIMIT * 50)} | settings,
        )
        assert (done.returncode, done.stderr) == (0, ""), done
        return done.stdout.splitlines()

    def stop_all(self):
        while self.processes:
            process, _ = self.processes[-1]
            process.terminate()
            process.wait(LIMIT)
            self.processes.pop()

    def leader(self):
        """The process whose log says that it leads."""
        for process, log in self.processes:
            turns = read_log(log, "elect") + read_log(log, "step_down")
            latest = max(turns, key=lambda turn: turn["ts"], default={})
            if process.poll() is None and latest.get("state") == "leads":
                return process
        return None

    def name_of(self, process):
        """Returns the node name in the log of that process."""
        return next(read_log(log)[0]["node"] for other, log in self.processes if other is process)


def test_the_first_session_of_the_readme_works():
    page = read("README.md").split("\n### Without Docker\n")[1]
    with scratch_folder() as folder:
        done = subprocess.run(
            [program("lab"), *blocks(page, "sh")[0][-1].split()[1:], "--out", os.path.join(folder, "run")],
            input="\n".join(blocks(page, "")[0]) + "\n",
            capture_output=True,
            text=True,
            timeout=3 * LIMIT,
            env=os.environ | {"REQUEST_TIMEOUT_MS": "3000"},
        )
    assert re.findall(r"\[sala\] ana: (.*)", done.stdout) == ["bom dia", "de novo"], done


def wait_for_posts(terminals, servers, posts):
    for name in servers:
        file = os.path.join(terminals.folder, DATA, name, "publications.json")
        wait_until(lambda: posts <= set(posts_in(read_changes(file))), f"{posts} on the disk of {name}")


def follow_recipe(terminals):
    """Starts the processes of the first recipe, and types its session."""
    *members, client = blocks(section("Start the processes"), "sh")[0]
    session = blocks(section("Start the processes"), "")[0]
    for line in members:
        terminals.type(line)

    # Until a server has a change from the primary, it may answer with stale data.
    files = [Path(terminals.folder, DATA, name, "users.json") for name in SERVERS]
    wait_until(lambda: all(file.stat().st_size for file in files), "a change on the disk of each server")
    shown = terminals.session(typed_lines(session), LOG_FILE=terminals.log_file_of(client))
    assert shown == printed_lines(session), shown
    wait_for_posts(terminals, SERVERS, {"bom dia"})


def kill_primary(terminals):
    """Checks that the chat continues, and returns the name of the killed server."""
    primary = wait_until(terminals.leader, "a primary")
    primary.kill()
    name = terminals.name_of(primary)

    terminals.session(["login ana", "pub sala de novo"])
    wait_for_posts(terminals, SERVERS - {name}, {"bom dia", "de novo"})
    history = terminals.session(["login ana", "history sala"])
    found = [line for line in history if "ana" in line]
    assert found == ["[sala] ana: bom dia", "[sala] ana: de novo"], history
    return name


def stop_and_judge(terminals, options=""):
    (compare,) = blocks(section("Start the processes"), "sh")[1]
    terminals.stop_all()
    status, output = type_in(terminals.folder, f"{compare} {options}")
    assert status == 0 and re.search(r"✓ nothing acknowledged lost +[1-9]", output), output


def test_the_recipe_gets_a_verdict_twice_and_after_a_kill():
    with Terminals() as terminals:
        for _ in range(2):
            follow_recipe(terminals)
            stop_and_judge(terminals)
        follow_recipe(terminals)
        stop_and_judge(terminals, f"--killed {kill_primary(terminals)}")


def test_the_recipe_gets_a_verdict_with_a_bot_and_a_restart():
    with Terminals() as terminals:
        follow_recipe(terminals)
        terminals.type(blocks(section("Watch the logs"), "sh")[0][0])
        name = kill_primary(terminals)

        bot, _ = terminals.processes[-1]
        bot.terminate()
        bot.wait(LIMIT)
        recipe = blocks(section("Start the processes"), "sh")[0]
        terminals.type(next(line for line in recipe if line.startswith(f"NODE_ID={name}")))
        files = [Path(terminals.folder, DATA, server, "publications.json") for server in SERVERS]
        wait_until(lambda: len({file.read_bytes() for file in files}) == 1, "equal disks")
        stop_and_judge(terminals)


def test_the_terminals_of_a_shared_volume_run_as_the_page_says():
    terminals_of, _, shared = blocks(section("Start the processes"), "sh")
    session = blocks(section("Start the processes"), "")[1]
    with Terminals() as terminals:
        for _ in range(2):
            terminals.stop_all()
            for line in [line for line in terminals_of if re.search("^rm |broker|proxy", line)] + shared:
                terminals.type(line)
            shown = terminals.session(typed_lines(session))
            assert shown == printed_lines(session), shown

        def owner():
            with open(os.path.join(terminals.folder, DATA, "shared/leader.lock"), encoding="utf-8") as file:
                return json.load(file)["owner"]

        def known_leader():
            leader = terminals.leader()
            return leader if leader is not None and terminals.name_of(leader) == owner() else None

        first = wait_until(known_leader, "a leader, whose name is in the file")
        first.kill()
        again = terminals.session([session[2].removeprefix("chat> "), "channels"])
        assert again == ["OK", "sala"], again
        assert owner() != terminals.name_of(first)


def test_messagepack_is_as_much_shorter_as_the_page_says():
    typed = blocks(section("Start the processes"), "sh")[0]
    rows = re.findall(r"^\| `([^`]+)`[^|]* \| (\d+) \| (\d+) \|", section("What MessagePack saves"), re.M)
    assert len(rows) >= 3, rows

    with Terminals() as terminals:
        for line in typed:
            if re.search("^rm |broker|proxy|export|reference|server", line):
                terminals.type(line)
        terminals.session(["login ana", "create geral"])
        sizes = []

        for encoding in ("messagepack", "json"):
            log = os.path.join(terminals.folder, encoding + ".jsonl")
            terminals.session([row[0] for row in rows], ENCODING=encoding, LOG_FILE=log, LOG_LEVEL="debug")
            sent = {line["service"]: line["bytes"] for line in read_log(log, "send")}
            commands = [line.split()[0] for line, _, _ in rows]
            sizes.append([sent["publish" if command == "pub" else command] for command in commands])

    for (line, packed, text), found_packed, found_text in zip(rows, *sizes):
        # The number of digits of the Lamport clock varies.
        context = (line, found_packed, found_text)
        assert 0 <= found_packed - int(packed) <= 4 and 0 <= found_text - int(text) <= 4, context


# ---- the tables ----


def fields_of(code):
    """The names that an expression of chat_message_table.c stands for."""
    source = read("wire/chat_message_table.c")
    names = dict(re.findall(r'X\(([A-Z_]+), "(\w+)", FIELD_', read("wire/chat_message_table.h")))
    for name, value in re.findall(r"#define (\w+) +\((.*)\)", source)[::-1]:
        code = re.sub(rf"\b{name}\b", value, code)
    return {names[bit] for bit in re.findall(r"BIT\((\w+)\)", code)}


def services():
    """Returns the required and the allowed fields of each service, in the request and in the answer."""
    declared = set(re.findall(r"^    (SERVICE_\w+)", read("wire/chat_message.h"), re.M)) - {"SERVICE_COUNT"}
    source = read("wire/chat_message_table.c")
    rows = re.findall(r'case (SERVICE_\w+):\s+return \(struct service\)\{"(\w+)"(.*?)\};', source, re.S)
    assert {service for service, _, _ in rows} == declared - {"SERVICE_ERROR"} and len(rows) > 25

    def masks_of(code):
        values = dict(re.findall(r"\.(\w+) =([^,]*)", code))
        masks = ("request", "request_optional", "answer", "answer_optional")
        return [fields_of(values.get(mask, "")) for mask in masks]

    return {name: masks_of(code) for _, name, code in rows}


def documented_fields():
    """Returns for each service the fields in each cell of its row on the page."""
    table = {}
    for line in section("Messages").splitlines():
        if line.startswith("| `"):
            first, *cells = re.split(r" *\| *", line.strip("| "))
            for service in re.findall(r"`(\w+)`", first):
                table[service] = [set(re.findall(r"`(\w+\??)`", cell)) for cell in cells]
    return table


def with_question_marks(fields):
    return {field + "?" for field in fields}


def test_the_tables_of_messages_are_those_of_the_program():
    table = documented_fields()
    common = fields_of("REPLICATION")  # the page lists these fields once
    for service, (required, optional, answered, may_be_answered) in services().items():
        cells = table[service] + [set()]
        if service.startswith("replicate_"):
            cells, required = [cells[0] - common], required - common
        if service in ("publication", "private_message", "private_notice", "servers"):
            cells = cells[1:]  # the first cell names the topic

        assert cells[0] == required | with_question_marks(optional), (service, cells, required, optional)
        if answered or may_be_answered:
            assert cells[1] == answered | with_question_marks(may_be_answered), (service, cells, answered)


def test_every_setting_is_in_the_help():
    found = set()
    for name in glob.glob("**/*.c", root_dir=PART, recursive=True):
        found |= set(re.findall(r'config_\w+\("([A-Z_]+)"', read(name)))
        found |= set(re.findall(r'process_read_\w+\([^,]+,\s+"([A-Z_]+)"', read(name)))
        found |= set(re.findall(r'"([A-Z]+_PORT)"', read(name)))
    assert len(found) > 15, found

    for language in ("C.UTF-8", "pt_BR.UTF-8"):
        environment = os.environ | {"LC_ALL": language, "LANG": language}
        usage = subprocess.check_output([program("parte5"), "server", "--help"], text=True, env=environment)
        assert found <= set(re.findall(r"[A-Z_]+", usage)) and max(map(len, usage.splitlines())) <= 80, usage


# No sanitizer: other tests reach the same code in C.
if __name__ == "__main__":
    main(sys.modules[__name__])
