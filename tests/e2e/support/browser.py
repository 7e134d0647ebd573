"""Drives a headless Chromium through chromedriver, with a WebDriver client in plain Python."""

import atexit
import base64
import ctypes
import functools
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile

from ordem import BUILD, LIMIT, Skip, TimeOut, wait_until

ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # the key of an element reference in WebDriver


PR_SET_PDEATHSIG = 1
libc = ctypes.CDLL(None)


def end_with_parent():
    """Runs in the child before exec, so that the browser exits if the test is killed."""
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGTERM)


class Browser:
    """One browser window. The constructor raises Skip if Chromium is not installed."""

    def __init__(self):
        for name in ("chromium", "chromedriver"):
            if shutil.which(name) is None:
                raise Skip(f"{name} is not installed")
        self.profile = tempfile.mkdtemp(prefix="ordem-browser-")
        self.port = wait_until(self._start_driver, "chromedriver's port")
        wait_until(self._is_up, "chromedriver answers")

        arguments = [
            "--headless=new",
            "--disable-gpu",
            "--hide-scrollbars",
            "--no-first-run",
            "--disable-dev-shm-usage",
            "--force-prefers-reduced-motion",  # drawing takes processor time
            f"--user-data-dir={self.profile}/profile",
        ]
        if os.geteuid() == 0:
            arguments.append("--no-sandbox")
        capabilities = {
            "capabilities": {
                "alwaysMatch": {
                    "browserName": "chrome",
                    "timeouts": {"script": LIMIT * 1000, "pageLoad": LIMIT * 1000},
                    "goog:chromeOptions": {"binary": shutil.which("chromium"), "args": arguments},
                    "goog:loggingPrefs": {"browser": "ALL", "performance": "ALL"},
                }
            }
        }
        self.session = self.ask("POST", "/session", capabilities)["sessionId"]

    def _start_driver(self):
        """Starts chromedriver and returns the port that it chose, or None if it exited.

        chromedriver exits if another process takes the port before it listens. The caller then tries
        again."""
        with open(f"{self.profile}/chromedriver.txt", "wb") as screen:
            self.process = subprocess.Popen(
                ["chromedriver", "--port=0"],
                stdin=subprocess.DEVNULL,
                stdout=screen,
                stderr=subprocess.DEVNULL,
                preexec_fn=end_with_parent,
                env=os.environ | {"LANGUAGE": "en", "HOME": self.profile},
            )
        wait_until(lambda: self._printed_port() or self.process.poll() is not None, "chromedriver's port")
        return self._printed_port()

    def _printed_port(self):
        with open(f"{self.profile}/chromedriver.txt", encoding="utf-8") as file:
            found = re.search(r"started successfully on port (\d+)\.", file.read())
        return found and int(found[1])

    def _is_up(self):
        assert self.process.poll() is None, "chromedriver ended"
        try:
            return self.ask("GET", "/status")["ready"]
        except (OSError, http.client.HTTPException):
            return False

    def ask(self, method, path, body=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=2 * LIMIT)
        try:
            connection.request(
                method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"}
            )
            answer = json.loads(connection.getresponse().read())["value"]
        finally:
            connection.close()

        error = answer.get("error") if isinstance(answer, dict) else None
        if error in ("timeout", "script timeout"):
            raise TimeOut(f"waited in vain: {answer['message']}")
        assert error is None, answer
        return answer

    def send(self, path, **body):
        return self.ask("POST", f"/session/{self.session}/{path}", body)

    def run(self, script, *arguments):
        """Runs a script and returns its result. If that is a promise, returns the resolved value."""
        return self.send("execute/sync", script=script, args=list(arguments))

    def devtools(self, command, **parameters):
        return self.send("goog/cdp/execute", cmd=command, params=parameters)

    def resize(self, width, height):
        self.devtools(
            "Emulation.setDeviceMetricsOverride",
            width=width,
            height=height,
            deviceScaleFactor=1,
            mobile=False,
        )

    def scheme(self, name):
        self.devtools(
            "Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": name}]
        )

    def open(self, path, width=1600, height=1000, scheme="light"):
        """Opens a report and waits until it is drawn."""
        self.send("url", url="about:blank")
        self.clear_logs()
        self.resize(width, height)
        self.scheme(scheme)
        self.send("url", url=f"file://{os.path.abspath(path)}")
        wait_until(
            lambda: self.run(
                "return window.ordem?.ready === true || document.querySelector('.bad') !== null"
            ),
            "the page is drawn",
        )

    def log(self, kind):
        return self.send("se/log", type=kind)

    def clear_logs(self):
        self.log("browser")
        self.log("performance")

    def errors(self):
        """Returns the errors that the browser's console has shown since the last call."""
        return [entry["message"] for entry in self.log("browser") if entry["level"] == "SEVERE"]

    def requests(self):
        """Returns the URLs that the page requested, except its own."""
        events = [json.loads(entry["message"])["message"] for entry in self.log("performance")]
        urls = [
            event["params"]["request"]["url"]
            for event in events
            if event["method"] == "Network.requestWillBeSent"
        ]
        return [url for url in urls if not url.startswith(("file://", "about:", "data:", "blob:"))]

    def frame(self):
        """Waits until the browser has drawn all pending changes."""
        self.run(
            "return new Promise((done) => "
            "requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(done, 30))))"
        )

    def find(self, selector):
        return self.send("element", using="css selector", value=selector)[ELEMENT]

    def click(self, selector):
        self.send(f"element/{self.find(selector)}/click")
        self.frame()

    def type(self, selector, text):
        self.send(f"element/{self.find(selector)}/value", text=text)
        self.frame()

    def pointer(self, x, y, *then):
        """Moves the mouse to a position in the window, then performs the given mouse actions."""
        actions = [{"type": "pointerMove", "x": round(x), "y": round(y), "duration": 0}, *then]
        mouse = {"type": "pointer", "id": "mouse", "parameters": {"pointerType": "mouse"}, "actions": actions}
        self.send("actions", actions=[mouse])
        self.frame()

    def press(self, x, y):
        self.pointer(x, y, {"type": "pointerDown", "button": 0}, {"type": "pointerUp", "button": 0})

    def drag(self, x, y, to_x):
        move = {"type": "pointerMove", "x": round(to_x), "y": round(y), "duration": 50}
        self.pointer(x, y, {"type": "pointerDown", "button": 0}, move, {"type": "pointerUp", "button": 0})

    def wheel(self, x, y, delta):
        scroll = {"type": "scroll", "x": round(x), "y": round(y), "deltaX": 0, "deltaY": delta, "duration": 0}
        self.send("actions", actions=[{"type": "wheel", "id": "wheel", "actions": [scroll]}])
        self.frame()

    def keys(self, keys):
        """Presses and releases each of the keys."""
        strokes = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.send("actions", actions=[{"type": "key", "id": "keyboard", "actions": strokes}])

    def picture(self, name, whole=True):
        """Saves a screenshot in build/screenshots, but only with SCREENSHOTS=yes: drawing is slow."""
        if not os.environ.get("SCREENSHOTS"):
            return
        folder = os.path.join(BUILD, "screenshots")
        os.makedirs(folder, exist_ok=True)
        data = self.devtools("Page.captureScreenshot", format="png", captureBeyondViewport=whole)["data"]
        with open(os.path.join(folder, f"{name}.png"), "wb") as file:
            file.write(base64.b64decode(data))

    def close(self):
        try:
            self.ask("DELETE", f"/session/{self.session}")
        except (OSError, AssertionError):
            pass
        self.process.terminate()
        self.process.wait()
        shutil.rmtree(self.profile, ignore_errors=True)


@functools.cache
def shared_browser():
    """One browser for all tests of a file."""
    browser = Browser()
    atexit.register(browser.close)
    return browser


def visit(address, width=1280, height=720):
    browser = shared_browser()
    browser.send("url", url="about:blank")
    browser.errors()
    browser.resize(width, height)
    browser.send("url", url=address)
    return browser
