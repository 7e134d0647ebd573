"""A TCP relay that stands in for the network in front of a member of Paxos."""

import contextlib
import socket
import threading
import time

CHUNK = 16384


class Link:
    """Forwards connections from `address` to a member.

    All connections share `rate`, in bytes a second; None is unlimited. Each direction takes another `delay`
    seconds. While `firewall` is true, the link closes new connections and keeps the old ones. `carried`
    counts the bytes in both directions."""

    def __init__(self, member):
        self.rate, self.delay, self.firewall, self.carried = None, 0, False, 0
        self._port = member.port
        self._wire = threading.Lock()
        self._free_at = 0.0
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._relay, args=[self._listener.accept()[0]], daemon=True).start()

    def _relay(self, near):
        with near, contextlib.suppress(OSError):
            if self.firewall:
                return
            with socket.create_connection(("127.0.0.1", self._port)) as far:
                answers = threading.Thread(target=self._copy, args=[far, near], daemon=True)
                answers.start()
                self._copy(near, far)
                answers.join()

    def _copy(self, source, target):
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while chunk := source.recv(CHUNK):
                time.sleep(self._reserve(len(chunk)) + self.delay)
                target.sendall(chunk)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def _reserve(self, size):
        """Returns the seconds until these bytes have crossed the link."""
        with self._wire:
            now = time.monotonic()
            self.carried += size
            self._free_at = max(self._free_at, now) + (size / self.rate if self.rate else 0)
            return self._free_at - now


@contextlib.contextmanager
def links_to(cluster, role):
    """Yields a link for each member of a role. The other members use the links, and the test does not."""
    with contextlib.ExitStack() as stack:
        links = [stack.enter_context(contextlib.closing(Link(member))) for member in cluster.members[role]]
        cluster.settings[f"{role.upper()}S"] = ",".join(link.address for link in links)
        yield links
