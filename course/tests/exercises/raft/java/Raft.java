import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ordem.Node;

/**
 * Raft, after figure 2 of its paper, without the optional outputs. The first index is 1.
 * Its messages are those of raft.py and raft.js, which write an entry and a position as lists.
 */
public class Raft extends Node {
    private enum Role { FOLLOWER, CANDIDATE, LEADER }

    private record Entry(int term, String value) {
        static Entry of(Object[] pair) {
            return new Entry((Integer) pair[0], (String) pair[1]);
        }

        List<Object> asList() {
            return List.of(term, value);
        }
    }

    private record Vote(int term, String candidate) {}

    /** The place of an entry in a log. */
    private record Position(int term, int index) {
        static Position of(int[] pair) {
            return new Position(pair[0], pair[1]);
        }

        List<Integer> asList() {
            return List.of(term, index);
        }
    }

    private Vote vote = load("vote", new Vote(0, null));
    private final List<Entry> log = loadList("log", Entry.class);
    private int commit;
    private Role role;
    private final Set<String> votes = new HashSet<>();
    private final Map<String, Integer> next = new HashMap<>();
    private final Map<String, Integer> match = new HashMap<>();

    @Override
    public void onStart() {
        becomeFollower();
    }

    @Override
    public void onMessage(String sender, Body body) {
        if (body.number("term") > vote.term()) {
            if (role == Role.LEADER) {
                becomeFollower();
            }
            role = Role.FOLLOWER;
            setVote(body.number("term"), null);
        }
        boolean isCurrent = body.number("term") == vote.term();
        if (body.type().equals("request_vote")) {
            onRequestVote(sender, body, isCurrent);
        } else if (body.type().equals("append_entries")) {
            onAppendEntries(sender, body, isCurrent);
        } else if (body.type().equals("vote") && isCurrent && role == Role.CANDIDATE) {
            onVote(sender, body);
        } else if (body.type().equals("appended") && isCurrent && role == Role.LEADER) {
            onAppended(sender, body);
        }
    }

    @Override
    public void onTimer(String name) {
        if (name.equals("election")) {
            becomeCandidate();
        } else {
            replicate();
        }
    }

    @Override
    public void onRequest(Body body) {
        if (role == Role.LEADER) {
            log.add(new Entry(vote.term(), body.text("value")));
            save("log", log);
            replicate();
        }
    }

    private void setVote(int term, String candidate) {
        vote = new Vote(term, candidate);
        save("vote", vote);
    }

    private int termAt(int index) {
        return index > 0 ? log.get(index - 1).term() : 0;
    }

    private Position positionOf(int index) {
        return new Position(termAt(index), index);
    }

    private void becomeFollower() {
        role = Role.FOLLOWER;
        cancelTimer("heartbeat");
        setTimer("election", 150, 300);
    }

    private void becomeCandidate() {
        role = Role.CANDIDATE;
        votes.clear();
        votes.add(id);
        setVote(vote.term() + 1, id);
        setTimer("election", 150, 300);
        Position last = positionOf(log.size());
        for (String other : others) {
            send(other, body("request_vote", "term", vote.term(), "last", last.asList()));
        }
    }

    private void onRequestVote(String sender, Body body, boolean isCurrent) {
        Position last = Position.of(body.get("last", int[].class));
        int ownTerm = termAt(log.size());
        boolean isUpToDate = last.term() > ownTerm || (last.term() == ownTerm && last.index() >= log.size());
        boolean isFree = vote.candidate() == null || vote.candidate().equals(sender);
        boolean granted = isCurrent && isFree && isUpToDate;
        if (granted) {
            setVote(vote.term(), sender);
            setTimer("election", 150, 300);
        }
        send(sender, body("vote", "term", vote.term(), "granted", granted));
    }

    private void onVote(String sender, Body body) {
        if (body.flag("granted")) {
            votes.add(sender);
        }
        if (2 * votes.size() > nodes.size()) {
            role = Role.LEADER;
            for (String other : others) {
                next.put(other, log.size() + 1);
                match.put(other, 0);
            }
            cancelTimer("election");
            output(body("leader", "term", vote.term()));
            replicate();
        }
    }

    private void replicate() {
        others.forEach(this::sendEntries);
        setTimer("heartbeat", 50);
    }

    private void sendEntries(String to) {
        int index = next.get(to) - 1;
        Body body = body("append_entries", "term", vote.term(), "prev", positionOf(index).asList());
        body.put("entries", log.stream().skip(index).map(Entry::asList).toList());
        body.put("commit", commit);
        send(to, body);
    }

    private void onAppendEntries(String sender, Body body, boolean isCurrent) {
        Position prev = Position.of(body.get("prev", int[].class));
        int index = prev.index();
        if (isCurrent) {
            becomeFollower();
        }
        boolean success = isCurrent && index <= log.size() && termAt(index) == prev.term();
        if (success) {
            List<Entry> entries = body.list("entries", Object[].class).stream().map(Entry::of).toList();
            store(index, entries);
            index += entries.size();
        }
        send(sender, body("appended", "term", vote.term(), "success", success, "index", index));
        if (success) {
            apply(Math.min(body.number("commit"), index));
        }
    }

    /** Keeps the log if it has the entries already: the message may be an old one. */
    private void store(int index, List<Entry> entries) {
        int end = index + entries.size();
        boolean hasEntries = end <= log.size() && log.subList(index, end).equals(entries);
        if (!hasEntries) {
            log.subList(index, log.size()).clear();
            log.addAll(entries);
            save("log", log);
        }
    }

    private void onAppended(String sender, Body body) {
        int index = body.number("index");
        if (body.flag("success")) {
            match.put(sender, Math.max(match.get(sender), index));
            next.put(sender, match.get(sender) + 1);
            List<Integer> lengths = new ArrayList<>(match.values());
            lengths.add(log.size());
            lengths.sort(Comparator.reverseOrder());
            int onMajority = lengths.get(nodes.size() / 2);
            if (termAt(onMajority) == vote.term()) {
                apply(onMajority);
            }
        } else if (index == next.get(sender) - 1 && index > 0) {
            next.put(sender, index);
            sendEntries(sender);
        }
    }

    private void apply(int upTo) {
        while (commit < upTo) {
            commit++;
            output(body("apply", "index", commit, "value", log.get(commit - 1).value()));
        }
    }
}
