"""Right: Raft with long time-outs, which need a longer calm ending."""

from figure_2 import Raft


class SlowRaft(Raft):
    ELECTION_MS = (500, 1000)
    HEARTBEAT_MS = 100
