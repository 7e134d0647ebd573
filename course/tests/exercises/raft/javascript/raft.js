/* Raft, after figure 2 of its paper, without the optional outputs. The first index is 1. */
const { Node } = require("ordem");

module.exports = class Raft extends Node {
    onStart() {
        [this.term, this.votedFor] = this.load("vote", [0, null]);
        this.log = this.load("log", []);
        this.commit = 0;
        this.becomeFollower();
    }

    onMessage(sender, body) {
        if (body.term > this.term) {
            if (this.role === "leader") {
                this.becomeFollower();
            }
            this.role = "follower";
            this.setVote(body.term, null);
        }
        const isCurrent = body.term === this.term;
        if (body.type === "request_vote") {
            this.onRequestVote(sender, body, isCurrent);
        } else if (body.type === "append_entries") {
            this.onAppendEntries(sender, body, isCurrent);
        } else if (body.type === "vote" && isCurrent && this.role === "candidate") {
            this.onVote(sender, body);
        } else if (body.type === "appended" && isCurrent && this.role === "leader") {
            this.onAppended(sender, body);
        }
    }

    onTimer(name) {
        if (name === "election") {
            this.becomeCandidate();
        } else {
            this.replicate();
        }
    }

    onRequest({ value }) {
        if (this.role === "leader") {
            this.log.push([this.term, value]);
            this.save("log", this.log);
            this.replicate();
        }
    }

    setVote(term, candidate) {
        this.term = term;
        this.votedFor = candidate;
        this.save("vote", [term, candidate]);
    }

    termAt(index) {
        return index > 0 ? this.log[index - 1][0] : 0;
    }

    becomeFollower() {
        this.role = "follower";
        this.cancelTimer("heartbeat");
        this.setTimer("election", 150, 300);
    }

    becomeCandidate() {
        this.role = "candidate";
        this.votes = new Set([this.id]);
        this.setVote(this.term + 1, this.id);
        this.setTimer("election", 150, 300);
        const last = [this.termAt(this.log.length), this.log.length];
        for (const other of this.others) {
            this.send(other, { type: "request_vote", term: this.term, last });
        }
    }

    onRequestVote(sender, { last: [lastTerm, lastIndex] }, isCurrent) {
        const ownTerm = this.termAt(this.log.length);
        const isUpToDate = lastTerm > ownTerm || (lastTerm === ownTerm && lastIndex >= this.log.length);
        const granted = isCurrent && [null, sender].includes(this.votedFor) && isUpToDate;
        if (granted) {
            this.setVote(this.term, sender);
            this.setTimer("election", 150, 300);
        }
        this.send(sender, { type: "vote", term: this.term, granted });
    }

    onVote(sender, { granted }) {
        if (granted) {
            this.votes.add(sender);
        }
        if (2 * this.votes.size > this.nodes.length) {
            this.role = "leader";
            this.next = new Map(this.others.map((other) => [other, this.log.length + 1]));
            this.match = new Map(this.others.map((other) => [other, 0]));
            this.cancelTimer("election");
            this.output({ type: "leader", term: this.term });
            this.replicate();
        }
    }

    replicate() {
        this.others.forEach((other) => this.sendEntries(other));
        this.setTimer("heartbeat", 50);
    }

    sendEntries(to) {
        const index = this.next.get(to) - 1;
        const prev = [this.termAt(index), index];
        const entries = this.log.slice(index);
        this.send(to, { type: "append_entries", term: this.term, prev, entries, commit: this.commit });
    }

    onAppendEntries(sender, { prev: [prevTerm, prevIndex], entries, commit }, isCurrent) {
        if (isCurrent) {
            this.becomeFollower();
        }
        const success = isCurrent && prevIndex <= this.log.length && this.termAt(prevIndex) === prevTerm;
        const index = success ? prevIndex + entries.length : prevIndex;
        if (success) {
            this.store(prevIndex, entries);
        }
        this.send(sender, { type: "appended", term: this.term, success, index });
        if (success) {
            this.apply(Math.min(commit, index));
        }
    }

    /** Keeps the log if it has the entries already: the message may be an old one. */
    store(index, entries) {
        const isNew = ([term], i) => index + i >= this.log.length || this.termAt(index + i + 1) !== term;
        if (entries.some(isNew)) {
            this.log = [...this.log.slice(0, index), ...entries];
            this.save("log", this.log);
        }
    }

    onAppended(sender, { success, index }) {
        if (success) {
            this.match.set(sender, Math.max(this.match.get(sender), index));
            this.next.set(sender, this.match.get(sender) + 1);
            const lengths = [this.log.length, ...this.match.values()].sort((a, b) => b - a);
            const onMajority = lengths[Math.floor(this.nodes.length / 2)];
            if (this.termAt(onMajority) === this.term) {
                this.apply(onMajority);
            }
        } else if (index === this.next.get(sender) - 1 && index > 0) {
            this.next.set(sender, index);
            this.sendEntries(sender);
        }
    }

    apply(upTo) {
        while (this.commit < upTo) {
            this.commit++;
            this.output({ type: "apply", index: this.commit, value: this.log[this.commit - 1][1] });
        }
    }
};
