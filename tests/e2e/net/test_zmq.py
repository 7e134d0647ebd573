#!/usr/bin/python3
"""Tests our ZeroMQ sockets (common/net/zmq/) against Python's binding of libzmq."""

import json
import os
import socket
import subprocess
import sys
import threading
import time

import zmq

from ordem import LIMIT, SUPPORT, Skip, TimeOut, program, scratch_folder, succeeds, wait_until
from ports import reserved_port
from tap import main

context = zmq.Context()
context.linger = 0

# These tests measure memory, so AddressSanitizer must not keep freed blocks.
ENVIRONMENT = os.environ | {"ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=1"}


class Probe:
    """One socket of ours, in a process of its own."""

    def __init__(self, kind, how="bind", endpoint="tcp://127.0.0.1:*", **options):
        settings = [f"{name}={value}" for name, value in options.items()]
        self.process = subprocess.Popen(
            [program("tests/tools/zmq_probe"), kind, how, endpoint, *settings],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            env=ENVIRONMENT,
        )
        self.lines = []
        self.has_more = threading.Condition()
        threading.Thread(target=self.listen, daemon=True).start()
        self.endpoint = f"tcp://127.0.0.1:{self.next('port')}"

    def listen(self):
        for line in self.process.stdout:
            with self.has_more:
                self.lines.append(json.loads(line))
                self.has_more.notify()

    def take_line(self, key):
        """Waits for the next line that has this key, removes it, and returns it. Other lines stay."""
        deadline = time.monotonic() + LIMIT
        with self.has_more:
            while True:
                for i, line in enumerate(self.lines):
                    if key in line:
                        return self.lines.pop(i)
                if not self.has_more.wait(deadline - time.monotonic()):
                    raise TimeOut(f"no {key}: {self.lines[:5]}")

    def next(self, key):
        return self.take_line(key)[key]

    def command(self, command):
        self.process.stdin.write(command + "\n")
        self.process.stdin.flush()

    def counters(self):
        self.command("counters")
        return self.take_line("malformed")

    def close(self):
        self.process.stdin.close()
        assert self.process.wait(LIMIT) == 0, self.process.stderr.read()

    def memory(self):
        """Returns the resident memory in KiB."""
        with open(f"/proc/{self.process.pid}/status") as file:
            return int(next(line for line in file if line.startswith("VmRSS")).split()[1])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        self.process.stdin.close()
        self.process.stderr.close()


class Peer:
    """A plain libzmq socket."""

    def __init__(self, kind, endpoint=None, **options):
        self.socket = context.socket(kind)
        self.socket.linger = 0
        self.socket.rcvtimeo = self.socket.sndtimeo = LIMIT * 1000
        for name, value in options.items():
            setattr(self.socket, name, value)
        if endpoint:
            self.socket.connect(endpoint)
        else:
            self.endpoint = f"tcp://127.0.0.1:{self.socket.bind_to_random_port('tcp://127.0.0.1')}"

    def send(self, *frames):
        self.socket.send_multipart([frame.encode() if isinstance(frame, str) else frame for frame in frames])

    def receive(self):
        return [frame.decode() for frame in self.socket.recv_multipart()]

    def has_nothing_yet(self, ms=100):
        return self.socket.poll(ms) == 0

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close(0)


def wait_for_subscription(probe, topic, subscriber):
    """Publishes until the subscriber receives a message, so its subscription has arrived. Then discards the
    messages."""
    while subscriber.has_nothing_yet(10):
        probe.command(f"send {topic} first")
    probe.command(f"send {topic} last")
    while subscriber.receive() != [topic, "last"]:
        pass


def test_localhost_is_found_where_only_ipv4_or_only_ipv6_listens():
    for address in ("127.0.0.1", "[::1]"):
        with context.socket(zmq.REP) as server:
            server.ipv6, server.rcvtimeo = 1, LIMIT * 1000
            with Probe(
                "req", "connect", f"tcp://localhost:{server.bind_to_random_port(f'tcp://{address}')}"
            ) as probe:
                probe.command("send hello")
                assert server.recv() == b"hello", address


def test_localhost_is_found_where_only_ipv6_listens_later():
    with reserved_port() as port, Probe("dealer", "connect", f"tcp://localhost:{port}") as probe:
        probe.command("send hello")
        with Peer(zmq.DEALER, ipv6=1) as server:
            server.socket.bind(f"tcp://[::1]:{port}")
            assert server.receive() == ["hello"]


# Tier: edit
def test_router_and_rep_answer_requests():
    for kind in ("router", "rep"):
        with Probe(kind, echo=1) as probe, Peer(zmq.REQ, probe.endpoint) as client:
            for i in range(3):
                client.send("question", str(i), "")
                assert client.receive() == ["question", str(i), ""]
            probe.close()


def test_dealer_and_req_send_requests():
    with Peer(zmq.REP) as server:
        for kind in ("req", "dealer"):
            with Probe(kind, "connect", server.endpoint) as probe:
                probe.command("send hello" if kind == "req" else "send - hello")
                assert server.receive() == ["hello"]
                server.send("world", "2")
                assert probe.next("frames") == (["world", "2"] if kind == "req" else ["", "world", "2"])
                probe.close()


def test_a_request_that_was_not_answered_may_be_repeated():
    with Probe("req", "connect", "tcp://127.0.0.1:1") as probe, Peer(zmq.REP) as server:
        probe.command("send first")
        probe.command("disconnect tcp://127.0.0.1:1")
        probe.command(f"connect {server.endpoint}")
        probe.command("send again")
        while server.receive() != ["again"]:
            server.send("late")

        server.send("yes")
        while probe.next("frames") != ["yes"]:
            pass


# Tier: edit
def test_publications_reach_their_subscribers():
    for kind in ("pub", "xpub"):
        with Probe(kind) as probe, Peer(zmq.SUB, probe.endpoint) as ana, Peer(zmq.SUB, probe.endpoint) as rui:
            ana.socket.subscribe(b"geral")
            rui.socket.subscribe(b"")
            wait_for_subscription(probe, "geral", ana)
            wait_for_subscription(probe, "rui", rui)

            probe.command("send other 1")
            probe.command("send geral 2")
            assert ana.receive() == ["geral", "2"]
            assert rui.receive() == ["other", "1"] and rui.receive() == ["geral", "2"]
            probe.close()


def test_a_subscriber_receives_only_its_topics():
    with Peer(zmq.XPUB) as publisher, Probe("sub", "connect", publisher.endpoint) as probe:
        probe.command("subscribe geral")
        assert publisher.socket.recv() == b"\1geral"
        publisher.send("other", "0")
        publisher.send("geral", "1")
        assert probe.next("frames") == ["geral", "1"]
        probe.command("unsubscribe geral")
        assert publisher.socket.recv() == b"\0geral"


def test_xsub_and_xpub_pass_subscriptions_on():
    with Probe("xpub") as probe, Peer(zmq.SUB, probe.endpoint) as subscriber:
        subscriber.socket.subscribe(b"geral")
        assert probe.next("frames") == ["\1geral"]
    with Peer(zmq.XPUB) as publisher, Probe("xsub", "connect", publisher.endpoint) as probe:
        probe.command("send \1geral")
        assert publisher.socket.recv() == b"\1geral"
        publisher.send("geral", "1")
        assert probe.next("frames") == ["geral", "1"]


def test_frames_of_any_kind_arrive_as_they_were_sent():
    with Probe("rep", echo=1) as probe, Peer(zmq.REQ, probe.endpoint) as client:
        for frames in ([b""], [b"", b""], [b"\0\1\xff" * 100], [os.urandom(1 << 20), b"", b"x"], [b"x"] * 16):
            client.send(*frames)
            assert client.socket.recv_multipart() == frames


def test_a_message_of_too_many_frames_is_thrown_away():
    with Probe("dealer", echo=1) as probe, Peer(zmq.DEALER, probe.endpoint) as peer:
        peer.send(*["x"] * 17)
        peer.send(*["x"] * 5000)
        peer.send(*["y"] * 16)
        assert peer.receive() == ["y"] * 16
        assert probe.counters()["malformed"] == 2


def test_an_oversized_frame_disconnects_only_its_sender():
    with (
        Probe("router", echo=1, frame_max=1000) as probe,
        Peer(zmq.DEALER, probe.endpoint) as good,
        Peer(zmq.DEALER, probe.endpoint) as bad,
    ):
        good.send("x" * 1000)
        assert good.receive() == ["x" * 1000]
        bad.send("x" * 1001)
        while bad.has_nothing_yet():
            bad.send("after")  # perhaps lost with the connection; then on a new one
        assert bad.receive() == ["after"]

        good.send("still there")
        assert good.receive() == ["still there"]
        probe.counters()  # waits until the probe has printed all earlier lines
        assert {line["frames"][-1] for line in probe.lines} == {1000, "after", "still there"}


def test_unsent_messages_are_queued_up_to_a_limit():
    with Probe("dealer", waiting_max=3) as probe:
        for _ in range(3):
            probe.command("send waits")
            assert probe.next("sent")

        probe.command("send refused")
        assert not probe.next("sent") and probe.counters()["refused"] == 1
        with Peer(zmq.DEALER, probe.endpoint) as peer:
            assert [peer.receive() for _ in range(3)] == [["waits"]] * 3
            assert probe.counters()["waiting"] == 0
            probe.command("send there")
            assert peer.receive() == ["there"]
            assert probe.counters()["sent"] == 4


def test_queued_messages_keep_their_order():
    """libzmq's queues are short here and often full. A sender that once misses that there is room
    sends no more. That happens once in some ten thousand messages."""
    for high_water in [1000] + 4 * [2]:
        with Probe("dealer", waiting_max=100000, high_water=high_water) as probe:
            probe.command("flood 20000 8")
            assert probe.next("flooded") == 20000
            with Peer(zmq.DEALER, probe.endpoint, rcvhwm=high_water) as peer:
                for i in range(20000):
                    assert peer.receive()[0].split()[0] == str(i)


def test_a_send_to_an_absent_peer_or_out_of_turn_fails():
    with Probe("router") as probe:
        probe.command("send nobody - hello")
        assert not probe.next("sent") and probe.counters()["unreachable"] == 1

    with Probe("rep") as probe:
        probe.command("send unasked")
        assert not probe.next("sent")
        with Peer(zmq.REQ, probe.endpoint) as client:
            client.send("question")
            assert probe.next("frames") == ["question"]
            probe.command("send answer")
            assert client.receive() == ["answer"]


def test_a_message_that_arrives_during_a_send_is_received():
    """A send consumes libzmq's signal for incoming messages. If the socket is not polled after a send, this
    test hangs."""
    with (
        Probe("dealer", high_water=1000000, waiting_max=100000) as ours,
        Peer(zmq.DEALER, ours.endpoint) as peer,
    ):
        ours.command("quiet")
        for burst in range(5):
            ours.command("flood 20000 10")
            for _ in range(20000):
                peer.socket.send(peer.socket.recv())
            wait_until(lambda: ours.counters()["received"] == (burst + 1) * 20000, "echoes")


def test_two_of_our_sockets_exchange_a_flood():
    with (
        Probe("router", echo=1) as server,
        Probe("dealer", "connect", server.endpoint, waiting_max=100000) as client,
    ):
        server.command("quiet")
        client.command("quiet")
        client.command("flood 30000 20")
        wait_until(
            lambda: client.counters()["received"] + server.counters()["refused"] == 30000, client.counters
        )
        assert server.counters()["received"] == 30000


def test_a_flood_does_not_starve_other_peers():
    with (
        Probe("router", echo=1) as probe,
        Peer(zmq.DEALER, probe.endpoint, sndtimeo=100) as flooder,
        Peer(zmq.REQ, probe.endpoint) as client,
    ):
        probe.command("quiet")
        stopping = threading.Event()

        def flood():
            while not stopping.is_set():
                try:
                    flooder.send(b"x" * 100)  # and reads no answer
                except zmq.Again:
                    pass

        thread = threading.Thread(target=flood)
        thread.start()
        try:
            wait_until(lambda: probe.counters()["received"] > 5000, "the flood")
            for i in range(100):
                client.send(str(i))
                assert client.receive() == [str(i)]
            before = probe.counters()["received"]  # the probe still answers commands
            wait_until(lambda: probe.counters()["received"] > before, "more of the flood")
        finally:
            stopping.set()
            thread.join()


def test_a_peer_that_does_not_read_costs_bounded_memory():
    with (
        Probe("router", echo=1, high_water=100) as probe,
        Peer(zmq.DEALER, probe.endpoint, rcvhwm=1, rcvbuf=4096) as deaf,
        Peer(zmq.REQ, probe.endpoint) as client,
    ):
        probe.command("quiet")
        before = probe.memory()
        for _ in range(3000):
            deaf.send(b"x" * 50000)  # 150 MB
        wait_until(lambda: probe.counters()["received"] == 3000, probe.counters)

        counters = probe.counters()
        assert counters["refused"] > 0 and counters["sent"] + counters["refused"] == 3000
        assert probe.memory() - before < 60000

        client.send("still there")
        assert client.receive() == ["still there"]


def test_only_a_subscriber_that_does_not_read_loses_messages():
    with (
        Probe("xpub", high_water=100) as probe,
        Peer(zmq.SUB, probe.endpoint) as good,
        Peer(zmq.SUB, probe.endpoint, rcvhwm=1, rcvbuf=4096) as deaf,
    ):
        for peer in (good, deaf):
            peer.socket.subscribe(b"")
        probe.next("frames")
        before = probe.memory()
        wait_for_subscription(probe, "geral", good)

        for _ in range(100):  # 50 at a time: below the reader's high-water mark
            probe.command("flood 50 20000 t")
            for i in range(50):
                topic, body = good.receive()
                assert topic == "t" and body.split()[0] == str(i)
        assert probe.counters()["overflowed"] >= 1
        assert probe.memory() - before < 60000


def test_a_closing_socket_lingers_for_its_unsent_messages():
    with Probe("dealer", "connect", "tcp://127.0.0.1:1", linger_ms=50) as probe:
        probe.command("flood 500 10")  # there is no receiver
        probe.next("flooded")
        probe.close()
        assert probe.next("closed")

    with Probe("dealer", linger_ms=LIMIT * 1000) as probe, Peer(zmq.DEALER, probe.endpoint) as peer:
        peer.send("here")
        probe.next("frames")
        probe.command("flood 500 10")
        probe.close()  # lingers until the peer has all messages
        assert [peer.receive()[0].split()[0] for _ in range(500)] == [str(i) for i in range(500)]


def test_foreign_protocols_do_not_disturb_a_router():
    with Probe("router", echo=1) as probe, Peer(zmq.REQ, probe.endpoint) as client:
        port = int(probe.endpoint.rsplit(":", 1)[1])
        for i in range(500):
            with socket.create_connection(("127.0.0.1", port)) as stranger:
                stranger.sendall([b"", b"GET / HTTP/1.1\r\n\r\n", b"\xff" * 64, os.urandom(200)][i % 4])
        client.send("still there")
        assert client.receive() == ["still there"]


def test_an_invalid_endpoint_is_refused():
    for how, endpoint, error in (
        ("bind", "nonsense", "config"),
        ("connect", "http://x:1", "config"),
        ("bind", "tcp://127.0.0.1:99999", "config"),
        ("connect", "tcp://127.0.0.1", "config"),
        ("connect", "tcp://127.0.0.1:-1", "config"),
        ("bind", "ipc:///tmp/x", "config"),
        ("connect", "tcp://127.0.0.1:*", "config"),
        ("bind", "tcp://192.0.2.1:*", "network"),
    ):
        run = subprocess.run(
            [program("tests/tools/zmq_probe"), "router", how, endpoint],
            input="",
            capture_output=True,
            text=True,
            timeout=LIMIT,
        )
        assert run.returncode == 1 and run.stderr.startswith(error + ": "), run.stderr

    with Probe("router") as probe:
        run = subprocess.run(
            [program("tests/tools/zmq_probe"), "router", "bind", probe.endpoint],
            input="",
            capture_output=True,
            text=True,
            timeout=LIMIT,
        )
        assert run.stderr == f"network: cannot use {probe.endpoint}: Address already in use\n"


def use_own_names(folder, hosts):
    """Replaces the hosts file, and makes 127.0.0.1 the name server. Needs mount and network namespaces."""
    for name, text in (
        ("hosts", hosts),
        ("host.conf", "multi on"),
        ("nsswitch.conf", "hosts: files dns"),
        ("resolv.conf", "nameserver 127.0.0.1\noptions timeout:30 attempts:5"),
    ):
        with open(os.path.join(folder, name), "w") as file:
            file.write(text + "\n")
        subprocess.run(["mount", "--bind", os.path.join(folder, name), f"/etc/{name}"], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def names_with_a_silent_name_server(folder):
    use_own_names(folder, "127.0.0.2 peer")
    with (
        socket.socket(type=socket.SOCK_DGRAM) as name_server,
        Peer(zmq.DEALER) as first,
        Peer(zmq.DEALER) as moved,
    ):
        name_server.bind(("127.0.0.1", 53))
        name_server.settimeout(LIMIT)
        first.socket.bind("tcp://127.0.0.2:5560")
        moved.socket.bind("tcp://127.0.0.3:5560")
        with Probe("dealer", "connect", "tcp://dead:5560") as probe:
            assert b"dead" in name_server.recv(512)
            probe.command("send early")
            probe.command("connect tcp://peer:5560")
            assert first.receive() == ["early"]

            # Overwrite the file in place, so that the name is never missing.
            with open(os.path.join(folder, "hosts"), "r+") as hosts:
                hosts.write("127.0.0.3")
            moved.send("new address")
            assert probe.next("frames") == ["new address"]

            probe.command("disconnect tcp://peer:5560")
            wait_until(
                lambda: not any(peer.socket.poll(0, zmq.POLLOUT) for peer in (first, moved)),
                "both peers to be disconnected",
            )
            probe.close()  # the look-up of "dead" is still running


def a_name_with_three_addresses(folder):
    use_own_names(folder, "127.0.0.2 peer\n127.0.0.3 peer\n::1 peer")
    with Probe("dealer", "connect", "tcp://peer:5560") as probe:
        probe.command("send early")
        for number, address in enumerate(("127.0.0.3", "[::1]", "127.0.0.2")):
            with Peer(zmq.DEALER, ipv6=1) as server:
                server.socket.bind(f"tcp://{address}:5560")
                if number == 0:
                    assert server.receive() == ["early"]
                server.send(address)
                assert probe.next("frames") == [address]
        probe.close()


def an_unknown_name(folder):
    """Load can only lengthen the pauses between look-ups, so this test cannot fail on a slow machine."""
    use_own_names(folder, "")
    with socket.socket(type=socket.SOCK_DGRAM) as name_server:
        name_server.bind(("127.0.0.1", 53))
        name_server.settimeout(LIMIT)
        with Probe("dealer", "connect", "tcp://unknown.invalid.:5560"):
            started, questions = time.monotonic(), 0
            while time.monotonic() < started + 2:
                question, asker = name_server.recvfrom(512)
                name_server.sendto(question[:2] + b"\x81\x83" + question[4:], asker)  # no such name
                questions += 1
            lookups = questions / 2  # one question for IPv4, and one for IPv6
            assert lookups <= 5 + (time.monotonic() - started), questions


def run_isolated(function):
    """Runs function(folder) in mount and network namespaces of its own."""
    isolated = ["unshare", "--user", "--map-root-user", "--mount", "--net"]
    trial = (
        "ip link set lo up && for f in hosts host.conf nsswitch.conf resolv.conf; "
        "do mount --bind /etc/$f /etc/$f || exit; done"
    )

    if not succeeds(*isolated, "sh", "-c", trial):
        raise Skip("needs ip, and the right to make mount and network namespaces")
    with scratch_folder() as folder:
        subprocess.run(
            [
                *isolated,
                sys.executable,
                "-Bc",
                f"import test_zmq; test_zmq.{function.__name__}({folder!r})",
            ],
            env=os.environ | {"PYTHONPATH": f"{os.path.dirname(os.path.abspath(__file__))}:{SUPPORT}"},
            check=True,
        )


def test_a_name_that_does_not_resolve_delays_no_other_peer():
    run_isolated(names_with_a_silent_name_server)


def test_every_address_of_a_name_is_tried():
    run_isolated(a_name_with_three_addresses)


def test_an_unknown_name_is_looked_up_about_once_a_second():
    run_isolated(an_unknown_name)


if __name__ == "__main__":
    main(sys.modules[__name__])
