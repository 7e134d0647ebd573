"""Wrong: a follower saves its log only if it has grown, and not if entries were replaced."""

from figure_2 import Raft


class SavesOnlyIfLonger(Raft):
    def store(self, first_index, entries):
        old_length = len(self.log)
        self.merge(first_index, entries)
        if len(self.log) > old_length:
            self.save("log", self.log)
