"""Reads the logs and other files of running programs, while these files still grow."""

import bisect
import json
import os
import threading


class GrowingFile:
    """The complete lines of a growing file. Each line is read once, however often a test polls the file."""

    known = {}  # by path
    lock = threading.Lock()

    def __init__(self):
        self.lines = []
        self.starts = []  # the offset of each line in the file
        self.end = 0  # the offset after the last complete line
        self.events = []  # the lines that read_log has parsed; None for a torn line

    @classmethod
    def read(cls, path):
        """Reads the new lines of that file. The caller holds the lock."""
        with open(path, "rb") as file:
            found = cls.known.setdefault(path, cls())
            file.seek(found.starts[-1] if found.lines else 0)
            lines = file.read().split(b"\n")[:-1]
            if found.lines:
                if lines[:1] != found.lines[-1:]:  # the file was replaced
                    del cls.known[path]
                    return cls.read(path)
                del lines[0]

        for line in lines:
            found.starts.append(found.end)
            found.end += len(line) + 1
        found.lines += lines
        return found


def read_lines(path):
    with GrowingFile.lock:
        return [line.decode() for line in GrowingFile.read(path).lines]


def parse_event(line):
    """Returns None for a torn line."""
    try:
        return json.loads(line)
    except ValueError:
        return None


def read_log(path, kind=None, offset=0):
    """Returns the events in a log from that byte on, or those of one kind. A missing file has no events.

    A process that is killed during a write leaves a torn line. Its next start begins a new line below it
    (common/log/log_sink.c). All other lines must be complete."""
    if not os.path.exists(path):
        return []
    with GrowingFile.lock:
        log = GrowingFile.read(path)
        for number in range(len(log.events), len(log.lines)):
            event = parse_event(log.lines[number])
            follows_torn_line = number > 0 and log.events[-1] is None
            if event is not None and follows_torn_line:
                assert event["event"] == "start", (path, log.lines[number - 1 : number + 1])
            log.events.append(event)

        first = bisect.bisect_left(log.starts, offset)
        return [event for event in log.events[first:] if event and kind in (None, event["event"])]
