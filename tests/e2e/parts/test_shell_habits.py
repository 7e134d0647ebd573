#!/usr/bin/python3
"""Each program with a prompt, under each habit of a shell, on a real pseudo-terminal.

The program works, or it ends with a message. It leaves no process, and restores the terminal's modes."""

import contextlib
import os
import shlex
import signal
import sys
import termios
import uuid
from pathlib import Path
from typing import NamedTuple

import parte1_group
import short_group
from chat import Chat
from logs import read_log
from ordem import alive, program, scratch_folder, wait_until
from ports import reserved_port
from pseudo_terminal import PseudoTerminal
from tap import main

CTRL_C, CTRL_D, CTRL_Z = b"\x03", b"\x04", b"\x1a"
NO_COMMANDS = b"standard input holds no commands"
SHELL_PROMPT = b"shell$ "
BASH = ["/bin/bash", "--norc", "--noediting", "-i"]  # its `fg` sends no signal to a running job
DASH = ["/bin/dash", "-i"]  # it does not restore the terminal's modes after Ctrl-Z


class Program(NamedTuple):
    command: list
    settings: dict
    greeting: bytes  # in its standard output, once it reads the keyboard
    line: bytes
    answer: bytes
    under_nohup: bytes = b"ready"  # what it prints without a keyboard; it then ends only after NO_COMMANDS
    is_short: bool = False


class Shell(PseudoTerminal):
    """An interactive shell in an empty folder, which starts one program."""

    def __init__(self, tested, folder, command=BASH, **settings):
        self.tested, self.folder = tested, Path(folder)
        self.marker = f"HABIT={uuid.uuid4()}"
        own = {"PS1": SHELL_PROMPT.decode(), "HISTFILE": "", "ENV": "", "TERM": "xterm"}
        super().__init__(command, os.environ | tested.settings | own | settings)
        self.read(SHELL_PROMPT)
        self.run(f"cd {folder}")
        self.modes = termios.tcgetattr(self.descriptor)

    def __exit__(self, *_):
        for pid in alive(self.marker):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        super().__exit__()

    def run(self, line):
        self.type(line.encode() + b"\n")
        return self.read(SHELL_PROMPT)

    def start(self, habit="{}"):
        self.type(f"{self.marker} {habit.format(shlex.join(self.tested.command))}\n".encode())

    def file(self, name):
        path = self.folder / name
        return path.read_bytes() if path.exists() else b""

    def await_file(self, name, text):
        wait_until(lambda: self.shows(b"\0") or text in self.file(name), lambda: (text, self.file(name)))

    def ask(self):
        """Types the program's line, and returns the screen up to the answer."""
        self.type(self.tested.line + b"\r")
        return self.read(self.tested.answer)

    def expect_background(self):
        """The second line waits in the terminal during the sleep. The job must neither take it nor stop."""
        self.type(b"sleep 0.3\njobs; echo $((6 * 7)) jobs\n")
        jobs = self.read(b"42 jobs")
        self.read(SHELL_PROMPT)
        assert b"Running" in jobs and termios.tcgetattr(self.descriptor) == self.modes, jobs

    def to_foreground(self):
        self.type(b"fg\n")
        wait_until(lambda: os.tcgetpgrp(self.descriptor) != self.pid, "the job is in the foreground")

    def await_end(self):
        wait_until(lambda: not alive(self.marker), "the end of the program")

    def leave(self, key=CTRL_C):
        self.type(key)
        screen = self.read(SHELL_PROMPT)
        self.await_end()
        assert termios.tcgetattr(self.descriptor) == self.modes
        return screen


# ---- the habits ----


def pipe(shell):
    shell.start("{} | tee out")
    shell.read(shell.tested.greeting)
    shell.ask()
    shell.leave(CTRL_D)
    assert shell.tested.answer in shell.file("out") and b"\x1b" not in shell.file("out"), shell.file("out")


def pipe_without_enter(shell):
    """The first Ctrl-D passes the line on, and the second ends the input."""
    shell.start("{} | tee out")
    shell.read(shell.tested.greeting)
    shell.leave(shell.tested.line + CTRL_D + CTRL_D)
    assert shell.tested.answer in shell.file("out"), shell.file("out")


def own_session(shell):
    shell.start("setsid {} > out 2>&1")
    shell.read(SHELL_PROMPT)
    shell.await_file("out", shell.tested.greeting)
    shell.type(b"sleep 1\necho $((6 * 7)) keys\n")  # the second line waits in the terminal
    shell.read(b"42 keys")


def file(shell):
    shell.start("{} > out")
    shell.await_file("out", shell.tested.greeting)
    shell.type(shell.tested.line + b"\r")
    shell.await_file("out", shell.tested.answer)
    shell.leave()
    assert b"\x1b" not in shell.file("out"), shell.file("out")


def grep(shell):
    shell.start("{} 2>&1 | grep .")
    shell.read(shell.tested.greeting)
    shell.ask()
    shell.leave()


def head(shell):
    """A short program notices the closed pipe at its next answer."""
    shell.start("{} | (head -1; exec <&-; echo closed)")
    if shell.tested.is_short:
        wait_until(lambda: shell.shows(b"\nclosed"), "the end of head")
        shell.type(b":\r")  # harmless for the shell, if the greeting has already hit the closed pipe
    shell.read(b"because its output was closed")
    shell.leave(b"")


def background(shell):
    shell.start("{} > out 2>&1 &")
    shell.read(SHELL_PROMPT)
    shell.await_file("out", shell.tested.greeting)
    shell.expect_background()
    shell.to_foreground()
    shell.type(shell.tested.line + b"\r")
    shell.await_file("out", shell.tested.answer)
    shell.leave()


def background_on_the_screen(shell):
    shell.start("{} &")
    shell.read(shell.tested.greeting)
    shell.expect_background()
    shell.to_foreground()
    shell.ask()
    shell.leave()


def nohup(shell):
    shell.start("nohup {} &")
    shell.await_file("nohup.out", shell.tested.under_nohup)
    if shell.tested.under_nohup != NO_COMMANDS:
        shell.read(SHELL_PROMPT)
        shell.run("kill -HUP %1")
        shell.expect_background()
        shell.run("kill %1")
    shell.await_end()


def suspend(shell):
    shell.start()
    shell.read(shell.tested.greeting)
    for stays_stopped in True, False:
        shell.ask()
        shell.type(CTRL_Z)
        shell.read(SHELL_PROMPT)
        assert termios.tcgetattr(shell.descriptor) == shell.modes
        if not stays_stopped:
            shell.run("bg")
            shell.expect_background()
        shell.to_foreground()
    shell.ask()
    shell.leave()


def kill_in_the_background(shell):
    shell.start()
    shell.read(shell.tested.greeting)
    shell.type(CTRL_Z)
    shell.read(SHELL_PROMPT)
    shell.run("kill %1")
    shell.await_end()
    assert termios.tcgetattr(shell.descriptor) == shell.modes


def ctrl_d(shell):
    shell.start()
    shell.read(shell.tested.greeting)
    shell.ask()
    shell.leave(CTRL_D)


def close_terminal(shell, habit):
    log = shell.folder / "log.jsonl"
    shell.start(f"LOG_FILE={log} {habit}")
    shell.read(shell.tested.greeting)
    shell.ask()
    shell.hang_up()
    shell.await_end()
    assert len(read_log(log, "stop")) == len(read_log(log, "start")), shell.file("log.jsonl")


def closed_terminal(shell):
    """The kernel sends SIGCONT when the shell exits. That can discard the SIGSTOP of LeakSanitizer, which
    then waits forever. So the next habit, which has no shell, checks for leaks."""
    close_terminal(shell, "LSAN_OPTIONS=detect_leaks=0 {}")


def closed_terminal_after_exec(shell):
    close_terminal(shell, "exec {}")


def dumb_terminal(shell):
    shell.start("TERM=dumb {}")
    screen = shell.read(shell.tested.greeting) + shell.ask() + shell.leave()
    assert b"\x1b" not in screen, screen


HABITS = [pipe, pipe_without_enter, file, grep, head, background, background_on_the_screen, nohup, suspend]
HABITS += [kill_in_the_background, ctrl_d, closed_terminal, closed_terminal_after_exec, dumb_terminal]


def try_habits(tested, habits=HABITS):
    for habit in habits:
        print(f"# {shlex.join(tested.command)}: {habit.__name__}", flush=True)
        with scratch_folder() as folder, Shell(tested, folder, DASH if habit is suspend else BASH) as shell:
            habit(shell)


# ---- the programs ----

STORE_HELP = b"HELP", b"SET <key> <value>"
GET = b"GET x", b"x = null"


def node_of(group):
    return Program([program("parte1")], group.environment(), b"type HELP", *GET)


def test_parte1():
    with parte1_group.Group() as group:
        try_habits(node_of(group))


def test_the_short_parte1():
    with parte1_group.Group() as group:
        try_habits(Program([program("parte1-short")], group.environment(), b"or EXIT", *GET, is_short=True))


def long_the_clients():
    with reserved_port() as port:
        nowhere = f"127.0.0.1:{port}"
        for part in "parte2", "parte3", "parte4", "paxos":
            command = [program(part), "client", "--target", nowhere]
            try_habits(Program(command, {}, b"type HELP", *STORE_HELP, NO_COMMANDS))
        settings = {"BROKER": nowhere, "PROXY": nowhere}
        try_habits(
            Program([program("parte5"), "client"], settings, b"type help", b"help", b"login", NO_COMMANDS)
        )


def long_the_other_short_programs():
    for part, role, greeting, line, answer in (
        ("parte2", [], b"or EXIT", *GET),
        ("parte3", [], b"or EXIT", *GET),
        ("parte4", ["leader"], b"or EXIT", *GET),
        ("paxos", ["node1"], b"or EXIT", *GET),
        ("parte5", ["server2"], b"Type CUT", b"what", b"understands only"),
    ):
        with short_group.Group(part) as group:
            command = [*group.enter, program(f"{part}-short"), *role]
            try_habits(Program(command, group.settings, greeting, line, answer, is_short=True))


def long_the_short_chats_client():
    """Each client has a channel of its own, so the history holds no earlier post."""
    with short_group.Group("parte5") as group:
        for role in "broker", "proxy", "server1":
            group.short(role, role)
        command = [*group.enter, "sh", "-c", 'CHANNEL=c$$ NODE_ID=ana exec "$0"', program("parte5-short")]
        try_habits(Program(command, group.settings, b"is a post", b"hello", b'ana: "hello"', is_short=True))


def long_the_client_of_paxos_as_a_service():
    """Only its log shows that it is ready, so the log joins its standard output."""
    with reserved_port() as port:
        settings = {"NODE_ID": "1", "PROPOSERS": f"127.0.0.1:{port}"}
        command = ["sh", "-c", 'PORT=0 PAGE_PORT=0 exec "$0" client 2>&1', program("paxos")]
        habits = [habit for habit in HABITS if habit is not head]  # its message would go into the closed pipe
        try_habits(Program(command, settings, b"the page is on port", *STORE_HELP), habits)


def long_lab_broker():
    """It starts slowly, and prints only when asked. So only job control is tried."""
    command = [program("lab"), "broker", "--port", "0"]
    try_habits(Program(command, {}, b"AMQP_URL=", b"folder", b"folder /"), [background, suspend, own_session])


def long_lab_play():
    with scratch_folder() as folder:
        command = [program("lab"), "play", "parte1"]
        try_habits(Program(command, {"HOME": folder}, b"is running", *GET, b"is running"))


def long_the_prompt_of_compose():
    with parte1_group.Group() as group, scratch_folder() as shared:
        settings = {"LAB_GROUP_DIR": shared}
        group.start("node1", PROMPT_FIFO=f"{shared}/node1.fifo", **settings)
        try_habits(Program([program("lab"), "prompt"], settings, b"keeps running", *GET, NO_COMMANDS))


# ---- what only some programs do ----


def test_a_node_in_the_background_replicates_and_outlives_its_terminal():
    for name in "parte1", "parte1-short":
        with parte1_group.Group() as group, scratch_folder() as folder:
            with Shell(node_of(group)._replace(command=[program(name)]), folder) as shell:
                shell.start("LOG_FILE=log {} > out 2>&1 &")
                shell.read(SHELL_PROMPT)
                shell.await_file("log", b'"ready"')
                shell.expect_background()
                shell.run("disown")
                shell.hang_up()
                shell.wait()
                for count in range(1, 4):
                    group.send(parte1_group.command())
                    wait_until(lambda: len(read_log(f"{folder}/log", "deliver")) == count, "a delivery")
                assert not read_log(f"{folder}/log", "stop")


def test_a_line_that_the_kernel_has_cut_is_refused():
    with parte1_group.Group() as group, scratch_folder() as folder, Shell(node_of(group), folder) as shell:
        shell.start("{} | cat")
        shell.read(b"type HELP")
        shell.type(b"SET x " + b"v" * 5000 + b"\r")
        shell.read(b"the line is longer than")
        shell.ask()


def test_a_password_stays_hidden_when_the_output_is_a_pipe():
    with Chat(1, ACCOUNTS="passwords") as chat, scratch_folder() as folder:
        settings = {
            "BROKER": chat.broker.address("CLIENTS_PORT"),
            "PROXY": chat.proxy.address("CLIENTS_PORT"),
        }
        with Shell(Program([program("parte5"), "client"], settings, b"", b"", b""), folder, DASH) as shell:
            shell.start("{} | tee out")
            shell.read(b"type help")
            shell.type(b"register ana\r")
            screen = shell.read(b"password: ")
            shell.type(CTRL_Z)
            shell.read(SHELL_PROMPT)
            assert termios.tcgetattr(shell.descriptor) == shell.modes
            shell.to_foreground()
            for question in b"password: ", b"again: ":
                screen += shell.read(question)
                shell.type(b"correct horse\r")
            shell.await_file("out", b"OK")
            screen += shell.leave()
            assert b"horse" not in screen + shell.file("out"), screen


if __name__ == "__main__":
    main(sys.modules[__name__])
