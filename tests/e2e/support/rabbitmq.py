"""Gives a test a RabbitMQ: a private one, one for its file, or the one that all tests share."""

import atexit
import contextlib
import functools
import json
import os
import re
import subprocess
import uuid

from ordem import LIMIT, program, wait_until


class Broker:
    """A private RabbitMQ (`lab broker`), which a test may kill or pause. Several nodes form a cluster."""

    def __init__(self, nodes=1, command=(program("lab"), "broker"), **popen_options):
        port = [] if "--port" in command else ["--port", "0"]  # some tests expect no broker at port 5672
        self.process = subprocess.Popen(
            [*command, *port, "--nodes", str(nodes)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            **popen_options,
        )
        self.url = self._answer("AMQP_URL=").removeprefix("AMQP_URL=")
        self.urls = self.url.split(",")
        self.ports = [int(url.rsplit(":", 1)[1]) for url in self.urls]
        self.port = self.ports[0]
        self.folder = self._ask("folder")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def _answer(self, expected):
        line = self.process.stdout.readline().rstrip("\n")
        if not line.startswith(expected):
            output = line or self.process.communicate()[1]
            raise AssertionError(f"lab broker: {output}")
        return line

    def _ask(self, line, expected=None):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()
        return self._answer(expected or line).partition(" ")[2]

    def kill(self, node=1):
        """Sends SIGKILL, and waits until the process has exited."""
        self._ask(f"kill {node}", "killed")

    def restart(self, node=1):
        """Starts a killed node with its old files and port, and waits until it answers."""
        self._ask(f"start {node}", "started")

    def pause(self, node=1):
        self._ask(f"pause {node}", "paused")

    def resume(self, node=1):
        self._ask(f"resume {node}", "resumed")

    def control(self, *arguments, node=1):
        """Runs rabbitmqctl, and returns its output."""
        done = subprocess.run(
            [os.path.join(self.folder, "rabbitmqctl"), "--quiet", *arguments],
            capture_output=True,
            text=True,
            timeout=LIMIT,
            env=os.environ | {"RABBITMQ_NODENAME": f"rabbit@127.0.0.{node}"},
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def evaluate(self, expression, node=1):
        """Evaluates an Erlang expression at a node. `rabbitmqctl eval` would start a virtual machine."""
        with open(os.path.join(self.folder, "rabbitmqctl"), encoding="utf-8") as script:
            port = re.search(r"-erl_epmd_port (\d+)", script.read())[1]
        with open(os.path.join(self.folder, ".erlang.cookie"), encoding="utf-8") as file:
            cookie = file.read()
        caller = f"test{uuid.uuid4().hex}"  # concurrent calls need different names

        done = subprocess.run(
            ["erl_call", "-address", f"127.0.0.{node}:{port}", "-c", cookie, "-e", "-h", caller],
            input=expression + ".\n",
            capture_output=True,
            text=True,
            timeout=LIMIT,
        )
        assert done.returncode == 0 and done.stdout.startswith("{ok, "), (expression, done)
        return done.stdout

    def sync_metadata(self):
        """Flushes queues and bindings to disk. RabbitMQ 3 writes them late, so kill -9 can lose them."""
        for node in range(1, len(self.urls) + 1):
            self.evaluate("catch mnesia:sync_log()", node)

    @contextlib.contextmanager
    def silenced(self, *queues):
        """Suspends the processes of these quorum queues. They confirm nothing; the broker stays healthy."""
        names = ", ".join(f"'%2F_{queue}'" for queue in queues)
        self.evaluate(f"[sys:suspend(Name) || Name <- [{names}]]")
        try:
            yield
        finally:
            self.evaluate(f"[sys:resume(Name) || Name <- [{names}]]")

    def forget_queue(self, queue):
        """Deletes a quorum queue without cancelling its consumer, as a cluster can after a restart."""
        self.evaluate(f"ok = ra:force_delete_server(quorum_queues, {{'%2F_{queue}', node()}})")
        name = f'rabbit_misc:r(<<"/">>, queue, <<"{queue}">>)'
        self.evaluate(  # older versions take the name, and newer ones the queue
            f"{{ok, Queue}} = rabbit_amqqueue:lookup({name}),"
            f' [catch rabbit_amqqueue:internal_delete(Each, <<"test">>) || Each <- [Queue, {name}]], ok'
        )
        assert "not_found" in self.evaluate(f"rabbit_amqqueue:lookup({name})")

    def list_queues(self, *columns, node=1):
        """Returns a dictionary with these columns for each queue."""
        return json.loads(self.control("list_queues", "--formatter", "json", *columns, node=node))

    def count_messages(self, ending=""):
        """Counts the messages in each queue whose name has this ending, unacknowledged ones included.

        It asks only these queues, because those of other tests may be starting, and have no count yet. It
        leaves out a queue that the broker deletes meanwhile."""
        answer = self.evaluate(
            'lists:flatten([io_lib:format("~s ~b ", [Name, Count])'
            ' || Queue <- rabbit_amqqueue:list(<<"/">>),'
            " {resource, _, _, Name} <- [amqqueue:get_name(Queue)],"
            f' lists:suffix("{ending}", binary_to_list(Name)),'
            " [{messages, Count}] <- [catch rabbit_amqqueue:info(Queue, [messages])]])"
        )
        words = re.findall(r"[^\s\"]+", answer.removeprefix("{ok, ").removesuffix("}"))
        return {name: int(count) for name, count in zip(words[::2], words[1::2])}

    def stop(self):
        if self.process.poll() is None:
            self.process.stdin.close()
            self.process.wait(LIMIT)
        self.process.stdout.close()
        self.process.stderr.close()


class SharedBroker(Broker):
    """The broker that tests/run started for all tests. No test may kill or reconfigure it."""

    def __init__(self, url, folder):
        self.url, self.folder = url, folder
        self.urls = [url]
        self.port = int(url.rsplit(":", 1)[1])
        self.ports = [self.port]


@functools.cache
def file_broker():
    """Returns one broker for all tests of a file, and starts it at the first call. Tests may kill it."""
    broker = Broker()
    atexit.register(broker.stop)
    return broker


@functools.cache
def shared_broker():
    """Returns the broker of tests/run, or the file's own broker if tests/run started none.

    Tests give their queues and exchanges unique names, and do not change the broker itself."""
    path = os.environ.get("ORDEM_BROKER")
    if not path:
        return file_broker()

    # tests/run writes the file when the broker answers.
    wait_until(lambda: os.path.exists(path), "RabbitMQ to start")
    with open(path, encoding="utf-8") as file:
        description = json.load(file)
    assert "error" not in description, description["error"]
    return SharedBroker(**description)
