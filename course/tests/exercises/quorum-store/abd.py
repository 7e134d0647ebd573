"""The algorithm of Attiya, Bar-Noy and Dolev, for several writers. A version is [number, id of the write]."""

from ordem import Node

EMPTY = [[0, ""], None]


class Store(Node):
    def on_start(self):
        self.open = {}

    def on_message(self, sender, body):
        if body["type"] == "get":
            self.send(sender, {"type": "get-ok", "id": body["id"], "copy": self.load(body["key"], EMPTY)})
        elif body["type"] == "set":
            if body["copy"][0] > self.load(body["key"], EMPTY)[0]:
                self.save(body["key"], body["copy"])
            self.send(sender, {"type": "set-ok", "id": body["id"]})
        elif body["id"] in self.open:
            self.on_reply(sender, body, self.open[body["id"]])

    def on_request(self, body):
        self.begin_phase(body, {"type": "get"})

    def begin_phase(self, request, message):
        message.update(id=request["id"], key=request["key"])
        self.open[request["id"]] = {"request": request, "message": message, "replies": {}}
        self.send_to_all(message)

    def send_to_all(self, message):
        for node in self.nodes:
            self.send(node, message)
        self.set_timer("retry", 200)

    def on_timer(self, name):
        for operation in self.open.values():
            self.send_to_all(operation["message"])

    def on_reply(self, sender, body, operation):
        request, message, replies = operation["request"], operation["message"], operation["replies"]
        if body["type"] != message["type"] + "-ok":
            return
        replies[sender] = body
        if 2 * len(replies) <= len(self.nodes):
            return
        if message["type"] == "set":
            self.answer(request, message["copy"][1])
            return
        version, value = max((reply["copy"] for reply in replies.values()), key=lambda copy: copy[0])
        if request["type"] != "read":
            version, value = [version[0] + 1, request["id"]], request.get("value")
        self.begin_phase(request, {"type": "set", "copy": [version, value]})

    def answer(self, request, value):
        del self.open[request["id"]]
        self.output({"type": "answer", "id": request["id"], "value": value})
