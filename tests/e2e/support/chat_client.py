"""Clients of the chat that share no code with ours: they use pyzmq and msgpack."""

import json
import time
import uuid

import msgpack
import zmq

from ordem import LIMIT, TimeOut

context = zmq.Context()
context.linger = 0


class Socket:
    """A plain libzmq socket."""

    def __init__(self, kind, endpoint, *topics):
        self.socket = context.socket(kind)
        self.socket.linger = 0
        self.socket.rcvtimeo = self.socket.sndtimeo = LIMIT * 1000
        for topic in topics:
            self.socket.subscribe(topic.encode())
        self.socket.connect(endpoint)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close(0)

    def ask(self, service, packed=True, **data):
        """Sends a request in MessagePack or JSON. Returns the data of the answer, which must have the same
        encoding."""
        message = {"service": service, "data": {"timestamp": int(time.time() * 1000), "clock": 1} | data}
        self.socket.send(msgpack.packb(message) if packed else json.dumps(message).encode())
        return self.answer(packed, service)

    def answer(self, packed, service):
        """Receives an answer, checks its envelope, and returns its data."""
        raw = self.socket.recv()
        answer = msgpack.unpackb(raw) if packed else json.loads(raw)
        assert answer["service"] == service, answer
        assert answer["data"]["timestamp"] > 0 and answer["data"]["clock"] > 0, answer
        return answer["data"]


class Client(Socket):
    """Asks again after a time-out, on a new socket, with the same request id."""

    def __init__(self, endpoint, patience_ms):
        super().__init__(zmq.REQ, endpoint)
        self.endpoint = endpoint
        self.socket.rcvtimeo = self.patience_ms = patience_ms

    def ask(self, service, packed=True, **data):
        data = {"request_id": str(uuid.uuid4())} | data
        deadline = time.monotonic() + LIMIT
        while True:
            try:
                answer = super().ask(service, packed, **data)
                if "no primary" not in answer.get("description", answer.get("message", "")):
                    return answer
            except zmq.Again:
                self.socket.close(0)
                super().__init__(zmq.REQ, self.endpoint)
                self.socket.rcvtimeo = self.patience_ms
            if time.monotonic() > deadline:
                raise TimeOut(f"waited in vain: an answer to {service}")
            time.sleep(0.02)
