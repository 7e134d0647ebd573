#!/usr/bin/python3
"""Tests refused connections, TLS and slow brokers. The link logs each cause once, and never the password."""

import contextlib
import os
import select
import shutil
import socket
import ssl
import struct
import subprocess
import sys
import threading
import time

from amqp import Probe, certificate, unique
from ordem import LIMIT, program, scratch_folder, wait_until
from ports import reserved_port
from rabbitmq import shared_broker
from tap import main

# ---- refusals ----


def refusal(url, **settings):
    """Returns the one line that a link logs if it never connects, and checks that no output has the
    password."""
    with Probe(url, "exchange:any", SHOW_ATTEMPTS="yes", **settings) as probe:
        probe.wait_for("state disconnected")
        probe.ping()
        probe.wait_for("attempt", 4)  # so three have failed
        probe.leave()

        assert len(probe.log("connect")) == 1, probe.log()
        assert probe.lines("state connected") == []
        everything = "".join(probe.lines()) + probe.screen() + str(probe.log())
        assert "secret" not in everything, everything
        return probe.log("connect")[0]["message"]


def test_a_wrong_password_is_reported():
    line = refusal(f"amqp://guest:secret@127.0.0.1:{shared_broker().port}")
    assert line.startswith('the broker refuses user "guest": ACCESS_REFUSED'), line


def test_an_unknown_virtual_host_is_reported():
    line = refusal(shared_broker().url + "/elsewhere")
    assert "vhost elsewhere not found" in line, line


def test_a_closed_port_is_reported():
    with reserved_port() as port:
        assert refusal(f"amqp://guest:secret@127.0.0.1:{port}") == "no connection: Connection refused"


def test_an_unknown_host_is_reported():
    # The resolver rejects this name without asking a server.
    line = refusal("amqp://guest:secret@-nosuch.invalid")
    assert line.startswith("no address is known for -nosuch.invalid"), line


def test_tls_to_a_plain_port_is_reported():
    line = refusal(f"amqps://guest:secret@localhost:{shared_broker().port}", AMQP_CA_FILE=certificate().ca)
    assert line.startswith("TLS refused: the handshake failed"), line


def test_a_ca_file_without_certificates_is_reported():
    line = refusal(f"amqps://guest:secret@localhost:{shared_broker().port}", AMQP_CA_FILE=__file__)
    assert line == f"TLS refused: AMQP_CA_FILE {__file__[:100]} contains no PEM certificates", line


def test_a_server_that_does_not_speak_amqp_is_reported():
    with CannedServer(b"HTTP/1.1 400 Bad Request\r\n\r\n") as server:
        line = refusal(f"amqp://guest:secret@127.0.0.1:{server.port}")
        assert line == "the server does not speak AMQP 0-9-1 (does the port need amqps://?)", line
    with CannedServer(b"") as server:
        line = refusal(f"amqp://guest:secret@127.0.0.1:{server.port}")
        assert line.startswith("the broker hung up during the login"), line


def test_a_wrong_url_ends_the_program_and_hides_the_password():
    with Probe("amqp://guest:secret@host:nonsense", "exchange:any") as probe:
        assert probe.process.wait(LIMIT) == 1
        assert 'AMQP_URL is "amqp://guest:***@host:nonsense": the port is not a number' in probe.screen()
        assert "secret" not in probe.screen()


# ---- names ----


def test_the_second_address_of_a_name_is_tried_if_the_first_is_silent():
    queue = unique("q")
    with socket.create_server(("127.0.0.1", 0), backlog=0) as silent, contextlib.ExitStack() as waiting:
        for _ in range(4):  # fill the backlog, so that the next connect gets no answer
            caller = waiting.enter_context(socket.socket())
            caller.setblocking(False)
            caller.connect_ex(silent.getsockname())
        with Probe(shared_broker().url, f"queue:{queue}", FIRST_PORT=str(silent.getsockname()[1])) as probe:
            probe.connected()
            probe.leave()


def test_a_name_that_never_resolves_does_not_block_the_next_broker():
    """amqp_probe's own getaddrinfo handles both names."""
    for host in ("127.0.0.1", "-slow.invalid"):
        with Probe(
            f"amqp://-dead.invalid,amqps://-dead.invalid,amqp://{host}:{shared_broker().port}", "exchange:any"
        ) as probe:
            probe.connected()
            assert "-dead.invalid: the name service does not answer" in probe.lines("state")[0]
            probe.leave()


# ---- TLS ----


class CannedServer:
    """Sends fixed bytes to each client and disconnects."""

    def __init__(self, reply):
        self.reply = reply
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.thread.join()
        self.listener.close()

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                connection, _ = self.listener.accept()
                self.answer(connection)

    def answer(self, connection):
        with contextlib.suppress(OSError), connection:
            connection.recv(8)
            connection.sendall(self.reply)


class Proxy(CannedServer):
    """Forwards each connection to the shared broker. `on_request` sees the client's bytes first, and
    `edit_answer` may change the broker's."""

    def __init__(self, on_request=lambda piece: None, edit_answer=lambda piece: piece):
        self.on_request = on_request
        self.edit_answer = edit_answer
        self.broker = shared_broker()
        super().__init__(b"")

    def wrap(self, connection):
        return connection

    def answer(self, connection):
        threading.Thread(target=self.carry, args=(connection,), daemon=True).start()

    def carry(self, connection):
        with (
            contextlib.suppress(OSError),
            self.wrap(connection) as outer,
            socket.create_connection(("127.0.0.1", self.broker.port)) as inner,
        ):
            while True:
                # select() does not see bytes that TLS has decrypted already.
                has_buffered_bytes = outer is not connection and outer.pending()
                readable = [outer] if has_buffered_bytes else select.select([outer, inner], [], [])[0]
                for source in readable:
                    piece = source.recv(65536)
                    if not piece:
                        return
                    if source is outer:
                        self.on_request(piece)
                        inner.sendall(piece)
                    else:
                        outer.sendall(self.edit_answer(piece))


class TlsProxy(Proxy):
    """A broker with TLS."""

    def __init__(self, keys):
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(keys.certificate, keys.key)
        super().__init__()

    def wrap(self, connection):
        return self.context.wrap_socket(connection, server_side=True)


def test_tls_works_with_a_trusted_authority():
    queue = unique("q")
    with (
        TlsProxy(certificate()) as proxy,
        Probe(
            f"amqps://localhost:{proxy.port}",
            f"queue:{queue}",
            f"consume:{queue}",
            AMQP_CA_FILE=certificate().ca,
        ) as probe,
    ):
        probe.connected()
        probe.type(f"publish - {queue} 1 2000 2000")
        probe.wait_for("got", 2000)
        assert probe.bodies() == list(range(1, 2001))
        probe.type(f"publish - {queue} 2001 2 12000000")  # more than the socket takes at once
        assert [line.split(" ")[2] for line in probe.wait_for("got", 2002)[2000:]] == ["size=12000000"] * 2
        probe.leave()


def test_tls_checks_the_certificate_of_an_ip_address():
    keys = certificate("127.0.0.1")
    with (
        TlsProxy(keys) as proxy,
        Probe(f"amqps://127.0.0.1:{proxy.port}", "exchange:" + unique("ex"), AMQP_CA_FILE=keys.ca) as probe,
    ):
        probe.connected()
        probe.leave()

    with TlsProxy(certificate()) as proxy:
        line = refusal(f"amqps://guest:secret@127.0.0.1:{proxy.port}", AMQP_CA_FILE=certificate().ca)
        assert line.startswith("TLS refused: the broker's certificate is not for the address 127.0.0.1"), line


def test_tls_refuses_an_untrusted_authority():
    with TlsProxy(certificate()) as proxy:
        line = refusal(
            f"amqps://guest:secret@localhost:{proxy.port}", AMQP_CA_FILE=certificate("elsewhere").ca
        )
        assert line.startswith("TLS refused: no trusted authority has signed"), line


def test_tls_refuses_a_certificate_for_another_host():
    with TlsProxy(certificate("elsewhere")) as proxy:
        line = refusal(
            f"amqps://guest:secret@localhost:{proxy.port}", AMQP_CA_FILE=certificate("elsewhere").ca
        )
        assert line == "TLS refused: the broker's certificate is not for the name localhost", line


def test_tls_refuses_an_expired_certificate():
    keys = certificate(days=0)  # expires in the second in which it is made
    time.sleep(1)
    with TlsProxy(keys) as proxy:
        line = refusal(f"amqps://guest:secret@localhost:{proxy.port}", AMQP_CA_FILE=keys.ca)
        assert line == "TLS refused: the broker's certificate is not valid: certificate has expired", line


class TlsListener(CannedServer):
    """Completes TLS handshakes, answers with bytes that are not AMQP, and records how each connection
    ends."""

    def __init__(self, keys, verify_mode=ssl.CERT_NONE):
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(keys.certificate, keys.key)
        self.context.verify_mode = verify_mode
        self.context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
        self.endings = []
        super().__init__(b"HTTP/1.1 400 Bad Request\r\n\r\n")

    def answer(self, connection):
        with connection, connection.dup() as plain:
            try:
                with self.context.wrap_socket(
                    connection, server_side=True, suppress_ragged_eofs=False
                ) as tls:
                    tls.recv(8)
                    tls.sendall(self.reply)
                    self.endings.append("close_notify" if tls.recv(1) == b"" else "more data")
            except OSError as error:
                self.endings.append(repr(error))

            # Unread bytes would reset the connection, and discard an alert.
            with contextlib.suppress(OSError):
                while plain.recv(4096):
                    pass


def test_a_demand_for_a_client_certificate_is_reported():
    with TlsListener(certificate(), ssl.CERT_REQUIRED) as server:
        line = refusal(f"amqps://guest:secret@localhost:{server.port}", AMQP_CA_FILE=certificate().ca)
        assert line.startswith("TLS refused: the broker requires a client certificate"), line


def test_tls_ends_with_close_notify():
    with (
        TlsListener(certificate()) as server,
        Probe(f"amqps://localhost:{server.port}", "exchange:any", AMQP_CA_FILE=certificate().ca),
    ):
        endings = wait_until(lambda: server.endings, "the end of a connection")
        assert endings[0] == "close_notify", endings


def test_the_systems_authorities_are_read_only_at_the_start():
    with scratch_folder() as folder, TlsListener(certificate()) as server:
        authorities = shutil.copy(certificate().ca, folder)
        with Probe(f"amqps://localhost:{server.port}", "exchange:any", SSL_CERT_FILE=authorities) as probe:
            probe.wait_for("state disconnected")
            os.unlink(authorities)
            attempts = len(server.endings)
            wait_until(lambda: len(server.endings) >= attempts + 3, "further attempts")
            assert not any("TLS refused" in line for line in probe.lines("state")), probe.lines()


# ---- slow brokers ----


def test_a_link_waits_for_a_broker_that_needs_seven_seconds_for_a_request():
    """A cluster with an unreachable member needs that long to create a quorum queue."""
    lock = unique("lock")

    def delay(piece):
        if lock.encode() in piece:
            time.sleep(7)

    with (
        Proxy(delay) as proxy,
        Probe(f"amqp://127.0.0.1:{proxy.port}", f"lock:{lock}", AMQP_HEARTBEAT="60") as probe,
    ):
        states = wait_until(
            lambda: [line for line in probe.lines("state") if "login" not in line], "an answer or a time-out"
        )
        assert states[0].startswith("state connected"), states
        probe.leave()


def test_a_broker_that_falls_silent_during_the_steps_is_noticed():
    queue = unique("q")
    finished = threading.Event()

    def fall_silent(piece):
        if queue.encode() in piece:
            finished.wait()

    with (
        Proxy(fall_silent) as proxy,
        Probe(f"amqp://127.0.0.1:{proxy.port}", f"queue:{queue}", AMQP_HEARTBEAT="1") as probe,
    ):
        wait_until(
            lambda: any("silent for 2 s" in line for line in probe.lines("state disconnected")), probe.lines
        )
        probe.leave()
        finished.set()


def test_a_history_that_is_wrongly_reported_as_empty_is_read_again():
    """A quorum queue reports a wrong count after its leader has died. A sequencer that believed it would
    reuse numbers."""
    queue = unique("q")
    declare_ok = bytes([0, 50, 0, 11, len(queue)]) + queue.encode()  # the number of messages follows
    recovered = threading.Event()

    def hide_messages(piece):
        if recovered.is_set():
            return piece
        return piece.replace(declare_ok + (3).to_bytes(4, "big"), declare_ok + bytes(4))

    with Probe(shared_broker().url, f"queue:{queue}") as publisher:
        publisher.type(f"publish - {queue} 1 3 10")
        publisher.wait_for("done", 3)
    with (
        Proxy(edit_answer=hide_messages) as proxy,
        Probe(f"amqp://127.0.0.1:{proxy.port}", f"look:{queue}") as probe,
    ):
        assert probe.wait_for("state")[0].startswith("state disconnected"), probe.lines()
        recovered.set()
        probe.connected()
        assert probe.bodies("look") == [1, 2, 3]


# ---- a broker that allows only durable queues ----

PERMISSION = "deprecated_features.permit.transient_nonexcl_queues = true"


def refuse_the_queue(piece):
    """Replaces queue.declare-ok by the connection.close of RabbitMQ 4.3."""
    reason = b"INTERNAL_ERROR - Feature `transient_nonexcl_queues` is deprecated.\n"
    close = struct.pack(">HHHB", 10, 50, 541, len(reason)) + reason + struct.pack(">HH", 50, 10)
    is_declare_ok = piece[7:11] == struct.pack(">HH", 50, 11)
    return struct.pack(">BHI", 1, 0, len(close)) + close + b"\xce" if is_declare_ok else piece


def test_a_short_program_names_the_remedies_for_a_refused_non_durable_queue():
    with Proxy(edit_answer=refuse_the_queue) as proxy:
        settings = {"AMQP_URL": f"amqp://127.0.0.1:{proxy.port}", "QUEUE_SUFFIX": unique("")}
        done = subprocess.run(
            [program("parte3-short"), "sequencer"],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=LIMIT,
            env=os.environ | settings | {"AMQP_DURABLE": "no"},
        )
    assert done.returncode == 1 and "AMQP_DURABLE" in done.stderr and PERMISSION in done.stderr, done


def test_a_link_names_the_remedies_for_a_refused_non_durable_queue():
    with (
        Proxy(edit_answer=refuse_the_queue) as proxy,
        Probe(f"amqp://127.0.0.1:{proxy.port}", "queue:" + unique("q"), AMQP_DURABLE="no") as probe,
    ):
        line = wait_until(lambda: probe.log("connect"), "the refusal")[0]["message"]
        assert "AMQP_DURABLE" in line and PERMISSION in line, line
        probe.leave()


# ThreadSanitizer: a thread looks up names.
if __name__ == "__main__":
    main(sys.modules[__name__])
