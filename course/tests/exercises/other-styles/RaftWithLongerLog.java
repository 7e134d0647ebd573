import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ordem.Node;

/**
 * Wrong: a node also votes for a candidate with an older last term, if its log is at least as long.
 *
 * <p>The log has a sentinel at index 0, and new entries travel only with the heartbeats.
 */
public class RaftWithLongerLog extends Node {
    enum Role { FOLLOWER, CANDIDATE, LEADER }
    record Entry(int term, String value) {}
    record Disk(int term, String votedFor, List<Entry> log) {}

    Role role = Role.FOLLOWER;
    int term, commitIndex, lastApplied;
    String votedFor;
    List<Entry> log = new ArrayList<>(List.of(new Entry(0, null)));
    Set<String> votes = new HashSet<>();
    Map<String, Integer> nextIndex = new HashMap<>(), matchIndex = new HashMap<>();

    @Override
    public void onStart() {
        Disk disk = load("disk", Disk.class, null);
        if (disk != null) {
            term = disk.term();
            votedFor = disk.votedFor();
            log = disk.log();
        }
        setTimer("election", 150, 300);
    }

    void persist() {
        save("disk", new Disk(term, votedFor, log));
    }

    int lastIndex() {
        return log.size() - 1;
    }

    int lastTerm() {
        return log.get(lastIndex()).term();
    }

    @Override
    public void onRequest(Body body) {
        if (role != Role.LEADER) {
            return;
        }
        log.add(new Entry(term, body.text("value")));
        persist();
    }

    @Override
    public void onTimer(String name) {
        if (name.equals("heartbeat")) {
            heartbeat();
            return;
        }
        role = Role.CANDIDATE;
        term++;
        votedFor = id;
        persist();
        votes.clear();
        votes.add(id);
        for (String other : others) {
            send(other, body("request_vote", "term", term, "lastIndex", lastIndex(), "lastTerm", lastTerm()));
        }
        setTimer("election", 150, 300);
    }

    void heartbeat() {
        for (String other : others) {
            int prev = nextIndex.get(other) - 1;
            List<Entry> entries = log.subList(prev + 1, log.size());
            send(other, body("append_entries", "term", term, "prevIndex", prev,
                             "prevTerm", log.get(prev).term(), "entries", entries, "commit", commitIndex));
        }
        setTimer("heartbeat", 50);
    }

    @Override
    public void onMessage(String sender, Body message) {
        if (message.number("term") > term) {
            if (role == Role.LEADER) {
                cancelTimer("heartbeat");
                setTimer("election", 150, 300);
            }
            term = message.number("term");
            votedFor = null;
            role = Role.FOLLOWER;
            persist();
        }
        if (message.number("term") < term) {
            return;
        }
        switch (message.type()) {
            case "request_vote" -> {
                boolean upToDate = message.number("lastTerm") > lastTerm()
                    || message.number("lastIndex") >= lastIndex();
                if (upToDate && (votedFor == null || votedFor.equals(sender))) {
                    votedFor = sender;
                    persist();
                    setTimer("election", 150, 300);
                    send(sender, body("vote", "term", term));
                }
            }
            case "vote" -> {
                if (role != Role.CANDIDATE) {
                    return;
                }
                votes.add(sender);
                if (votes.size() > nodes.size() / 2) {
                    lead();
                }
            }
            case "append_entries" -> appendEntries(sender, message);
            case "appended" -> appended(sender, message);
        }
        while (lastApplied < commitIndex) {
            lastApplied++;
            output(body("apply", "index", lastApplied, "value", log.get(lastApplied).value()));
        }
    }

    void lead() {
        role = Role.LEADER;
        cancelTimer("election");
        for (String other : others) {
            nextIndex.put(other, log.size());
            matchIndex.put(other, 0);
        }
        output(body("leader", "term", term));
        heartbeat();
    }

    void appendEntries(String sender, Body message) {
        role = Role.FOLLOWER;
        setTimer("election", 150, 300);
        int index = message.number("prevIndex");
        if (index > lastIndex() || log.get(index).term() != message.number("prevTerm")) {
            send(sender, body("appended", "term", term, "ok", false, "index", index));
            return;
        }
        for (Entry entry : message.list("entries", Entry.class)) {
            index++;
            if (index <= lastIndex() && log.get(index).term() != entry.term()) {
                log.subList(index, log.size()).clear();
            }
            if (index > lastIndex()) {
                log.add(entry);
            }
        }
        persist();
        commitIndex = Math.max(commitIndex, Math.min(message.number("commit"), index));
        send(sender, body("appended", "term", term, "ok", true, "index", index));
    }

    void appended(String sender, Body message) {
        if (role != Role.LEADER) {
            return;
        }
        if (!message.flag("ok")) {
            nextIndex.put(sender, Math.max(1, nextIndex.get(sender) - 1));
            return;
        }
        matchIndex.merge(sender, message.number("index"), Math::max);
        nextIndex.put(sender, matchIndex.get(sender) + 1);
        List<Integer> all = new ArrayList<>(matchIndex.values());
        all.add(lastIndex());
        Collections.sort(all);
        int onMajority = all.get(all.size() / 2);
        if (onMajority > commitIndex && log.get(onMajority).term() == term) {
            commitIndex = onMajority;
        }
    }
}
