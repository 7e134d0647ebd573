"""One system on several machines, with a client on each that keeps writing."""

import concurrent.futures
import contextlib
import itertools
import os
import re
import shutil
import signal
import threading
import time
from pathlib import Path

from logs import read_log
from machines import Laptop, classroom
from ordem import LIMIT, scratch_folder, wait_until

DATA_FOLDERS = ("data", "build/data")


def has_started(member):
    """True if the member is ready, or says why it is not."""
    events = read_log(member.log)
    return any(event["event"] == "ready" or event["level"] != "info" for event in events)


def data_folder_of(line):
    settings = dict(re.findall(r"(\w+)=(\S+)", line))
    return settings.get("DATA_DIR", f"data/{settings['NODE_ID']}")


def copy_folders(names, source, target):
    for name in names:
        if (source / name).exists():
            shutil.copytree(source / name, target / name, symlinks=True)


class Writer(threading.Thread):
    """Types a few writes each second into one client, and records those that are acknowledged."""

    def __init__(self, room, machine):
        super().__init__(daemon=True)
        self.room = room
        self.client = room.launch(machine, room.system.clients[machine.index])
        self.acknowledged = []
        self.last_answer = ""
        self.start()

    def type(self, line):
        print(line, file=self.client.stdin, flush=True)
        self.last_answer = self.client.stdout.readline()
        return self.room.system.is_acknowledged(self.last_answer)

    def run(self):
        system = self.room.system
        has_written = False
        with contextlib.suppress(OSError, ValueError):  # the room has closed the pipes
            while self.client.poll() is None:
                time.sleep(0.25)
                if self.room.is_idle:
                    continue
                if not has_written:
                    for line in system.greeting:
                        self.type(line)
                word = self.room.new_word()
                has_written = self.type(system.write_line(word))
                if has_written:
                    self.acknowledged.append(word)
                    self.room.acknowledged.append(word)

    def stop(self):
        self.client.kill()
        self.join()
        with contextlib.suppress(BrokenPipeError):
            self.client.stdin.close()


class Room(contextlib.ExitStack):
    """Each machine also gets its `index`, its running `members`, and its `writer`."""

    def __init__(self, system, group="ours"):
        super().__init__()
        self.system, self.group = system, group
        self.exports = dict(system.exports)
        self.new_addresses = {}  # they replace the page's addresses in commands and settings
        self.numbers = itertools.count(1)
        self.spare_numbers = itertools.count(100)  # for the addresses of further machines
        self.acknowledged = []
        self.logs = {}  # the command line of each member that ever ran, by the path of its log
        self.broker = None
        self.last_stop = 0  # the number of the next word when a machine was last stopped
        self.is_idle = False
        self.stage = "the start"  # for the message of a failure
        self.checked = {}  # the sizes of the logs at the last check

    def open(self):
        self.machines = self.enter_context(classroom(range(10, 10 + len(self.system.members))))
        for index, machine in enumerate(self.machines):
            machine.index, machine.members, machine.writer = index, [], None
            machine.excused = set()  # the writes that its replica may lack
            self.callback(self.stop, machine)
            self.mount_volume(machine)
        self.start_broker()
        self.start(*self.machines)

    def new_word(self):
        return f"{self.group}-{next(self.numbers)}"

    def words_before_last_stop(self):
        return {f"{self.group}-{number}" for number in range(self.last_stop)}

    def others(self, machine):
        return [each for each in self.machines if each is not machine]

    @contextlib.contextmanager
    def idle(self):
        """No client begins a write during the `with` block."""
        was_idle, self.is_idle = self.is_idle, True
        yield
        self.is_idle = was_idle

    # ---- processes ----

    def launch(self, machine, line):
        line = " ".join([*(f"{name}={value}" for name, value in self.exports.items()), line])
        for old, new in self.new_addresses.items():
            line = line.replace(old, new)
        return machine.start(line)

    def ask(self, machine, lines):
        """Types these lines into a new client, and returns its output."""
        client = self.launch(machine, self.system.clients[machine.index])
        return client.communicate("\n".join(lines) + "\n", 5 * LIMIT)[0]

    def start_broker(self):
        """Starts a RabbitMQ without data, in place of the running one."""
        if self.broker:
            self.broker.communicate("", LIMIT)
        if self.system.broker:
            self.broker = self.launch(self.machines[0], self.system.broker)
            self.exports["AMQP_URL"] = self.broker.stdout.readline().strip().removeprefix("AMQP_URL=")
            assert self.exports["AMQP_URL"].startswith("amqp://ordem:"), self.exports

    def start_members(self, machine, order=iter):
        """Starts the missing members one after the other, as people do."""
        running = [self.logs[member.log] for member in machine.members if member.poll() is None]
        for line in order(self.system.members[machine.index]):
            if line not in running:
                member = self.launch(machine, line)
                machine.members.append(member)
                self.logs[member.log] = line
                wait_until(lambda: has_started(member), f"the start of {line}")

    def start(self, *machines, order=iter):
        """Starts the members, and then the clients."""
        for machine in machines:
            self.start_members(machine, order)
        for machine in machines:
            machine.writer = Writer(self, machine)

    def stop(self, machine, survivor=None):
        """Kills the machine's members and its client. RabbitMQ and the `survivor` keep running."""
        if machine.writer:
            machine.writer.stop()
        for member in machine.members:
            if member is not survivor:
                member.kill()
                member.wait()
        machine.members = [member for member in machine.members if member is survivor]
        machine.writer = None
        self.last_stop = next(self.numbers)

    def last_member(self, machine):
        """The process of the machine's last command: a replica, a proposer or a server."""
        line = self.system.members[machine.index][-1]
        return next(member for member in reversed(machine.members) if self.logs[member.log] == line)

    @contextlib.contextmanager
    def members_paused(self, machine):
        for member in machine.members:
            member.send_signal(signal.SIGSTOP)
        yield
        for member in machine.members:
            member.send_signal(signal.SIGCONT)

    def add_namesake(self, machine):
        """Returns a new machine that runs the same members as this one, without its data or a client."""
        namesake = self.enter_context(Laptop(machine.switch, next(self.spare_numbers)))
        namesake.index, namesake.members, namesake.writer = machine.index, [], None
        self.callback(self.stop, namesake)
        self.mount_volume(namesake)
        self.start_members(namesake)
        return namesake

    def write_burst(self, machine, count, clients=40):
        """Many clients write at full speed, until that many writes are acknowledged."""
        system = self.system

        def write_share(missing):
            while missing > 0:
                words = [self.new_word() for _ in range(missing)]
                output = self.ask(machine, [*system.greeting, *map(system.write_line, words)])
                answers = zip(words, output.splitlines()[len(system.greeting) :], strict=True)
                written = [word for word, answer in answers if system.is_acknowledged(answer)]
                assert written, output[:500]
                self.acknowledged.extend(written)
                missing -= len(written)

        with concurrent.futures.ThreadPoolExecutor(clients) as pool:
            list(pool.map(write_share, [count // clients] * clients))

    # ---- files ----

    def mount_volume(self, machine):
        if self.system.shared_folder:
            volume = machine.switch.folder / "volume"
            volume.mkdir(exist_ok=True)
            mount_point = machine.folder / self.system.shared_folder
            mount_point.parent.mkdir(exist_ok=True)
            mount_point.symlink_to(volume)

    def erase_data(self, machine):
        for name in DATA_FOLDERS:
            shutil.rmtree(machine.folder / name, ignore_errors=True)

    def erase_data_of_stopped_members(self, machine):
        """A shared volume stays."""
        running = [self.logs[member.log] for member in machine.members]
        kept = [machine.folder / data_folder_of(line) for line in running]
        for name in DATA_FOLDERS:
            for folder in (machine.folder / name).glob("*"):
                if folder not in kept and not folder.is_symlink():
                    shutil.rmtree(folder)

    def back_up_data(self, machine):
        """Copies the folders of a stopped machine, but not a shared volume. Returns the copy."""
        backup = self.enter_context(scratch_folder())
        copy_folders(DATA_FOLDERS, machine.folder, Path(backup))
        return Path(backup)

    def restore_data(self, machine, backup):
        self.erase_data(machine)
        copy_folders(DATA_FOLDERS, backup, machine.folder)

    def replace_data(self, machine, source):
        """Gives the machine a copy of the data of `source`, a machine of another room."""
        self.erase_data(machine)
        names = [self.system.shared_folder] if self.system.shared_folder else DATA_FOLDERS
        copy_folders(names, source.folder, machine.folder)

    # ---- logs ----

    def log_sizes(self):
        return {path: os.path.getsize(path) for path in self.logs}

    def logged_since(self, sizes):
        """What the members have logged since their logs had these sizes, and the writers' last answers."""
        parts = (Path(path).read_bytes()[sizes.get(path, 0) :] for path in self.logs)
        answers = [machine.writer.last_answer for machine in self.machines if machine.writer]
        return b"".join(parts).decode(errors="replace") + "".join(answers)

    def last_warnings(self):
        lines = []
        for path, command in self.logs.items():
            log = Path(path).read_text(errors="replace").splitlines()
            lines += [command, *[line for line in log if '"level":"info"' not in line][-4:]]
        return "\n".join(lines)
