"""A small HTTP server that stands in for a member of Paxos."""

import http.server
import json
import threading


class FakeMember:
    """Answers each POST with the result of answer(path, body), and keeps (path, body) in `requests`.

    With `listens=False` the port refuses connections until the test calls listen()."""

    def __init__(self, answer=lambda path, body: {}, listens=True):
        self.requests = []
        requests = self.requests

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                requests.append((self.path, body))
                reply = json.dumps(answer(self.path, body), separators=(",", ":")).encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(reply)))
                self.end_headers()
                self.wfile.write(reply)

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler, bind_and_activate=False)
        self.server.handle_error = lambda *_: None  # tests kill the member at the other end
        self.server.server_bind()
        self.address = f"127.0.0.1:{self.server.server_port}"
        self.thread = threading.Thread(target=self.server.serve_forever, daemon=True)
        if listens:
            self.listen()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.thread.is_alive():
            self.server.shutdown()
        self.server.server_close()

    def listen(self):
        self.server.server_activate()
        self.thread.start()

    def bodies(self, path):
        """Returns the bodies of the requests for one path."""
        return [body for requested, body in self.requests if requested == path]
