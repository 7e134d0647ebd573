import java.util.*;

/** Raft with a class for each RPC. One timer ticks, and the node compares its clock with a deadline. */
public class RaftServer extends Node {
    enum State { FOLLOWER, CANDIDATE, LEADER }

    static class LogEntry {
        final long term;
        final String command;

        LogEntry(long term, String command) {
            this.term = term;
            this.command = command;
        }
    }

    abstract static class Rpc { long term; }

    static class RequestVote extends Rpc { int lastIndex; long lastTerm; }

    static class VoteReply extends Rpc { boolean granted; }

    static class AppendEntries extends Rpc { int prevIndex, commit; long prevTerm; List<LogEntry> entries; }

    static class AppendReply extends Rpc { boolean success; int matchIndex; }

    static class Persistent {
        long currentTerm;
        String votedFor;
        ArrayList<LogEntry> log = new ArrayList<>(List.of(new LogEntry(0, null)));
    }

    private static final Random RANDOM = new Random();

    private final Persistent p = load("state", new Persistent());
    private final Map<String, Integer> nextIndex = new HashMap<>();
    private final Map<String, Integer> matchIndex = new HashMap<>();
    private final Set<String> votes = new HashSet<>();
    private volatile State state = State.FOLLOWER;
    private long deadline;
    private int commitIndex;

    @Override
    public void onStart() {
        resetDeadline();
        setTimer("tick", 50);
    }

    private void resetDeadline() {
        deadline = System.currentTimeMillis() + 150 + RANDOM.nextInt(150);
    }

    @Override
    public void onTimer(String name) {
        setTimer("tick", 50);
        if (state == State.LEADER) {
            others.forEach(this::replicate);
        } else if (System.currentTimeMillis() >= deadline) {
            state = State.CANDIDATE;
            p.currentTerm++;
            p.votedFor = id;
            save("state", p);
            votes.clear();
            resetDeadline();
            RequestVote request = new RequestVote();
            request.lastIndex = lastIndex();
            request.lastTerm = p.log.get(lastIndex()).term;
            others.forEach(peer -> call(peer, request));
        }
    }

    @Override
    public void onRequest(Body body) {
        if (state == State.LEADER) {
            p.log.add(new LogEntry(p.currentTerm, body.text("value")));
            save("state", p);
        }
    }

    @Override
    public void onMessage(String sender, Body body) {
        Rpc rpc = (Rpc) body.get("rpc");
        if (rpc.term > p.currentTerm) {
            p.currentTerm = rpc.term;
            p.votedFor = null;
            state = State.FOLLOWER;
            save("state", p);
        }
        if (rpc instanceof RequestVote) handle(sender, (RequestVote) rpc);
        else if (rpc instanceof AppendEntries) handle(sender, (AppendEntries) rpc);
        else if (rpc.term < p.currentTerm) System.out.println("stale reply from " + sender);
        else if (rpc instanceof VoteReply) handle(sender, (VoteReply) rpc);
        else handle(sender, (AppendReply) rpc);
    }

    private void handle(String sender, RequestVote request) {
        long myTerm = p.log.get(lastIndex()).term;
        boolean upToDate =
                request.lastTerm > myTerm || request.lastTerm == myTerm && request.lastIndex >= lastIndex();
        VoteReply reply = new VoteReply();
        if (request.term == p.currentTerm && upToDate && (p.votedFor == null || p.votedFor.equals(sender))) {
            p.votedFor = sender;
            save("state", p);
            resetDeadline();
            reply.granted = true;
        }
        call(sender, reply);
    }

    private void handle(String sender, VoteReply reply) {
        if (state != State.CANDIDATE || !reply.granted) return;
        votes.add(sender);
        if (votes.size() + 1 > nodes.size() / 2) {
            state = State.LEADER;
            output(body("leader", "term", p.currentTerm));
            for (String peer : others) {
                nextIndex.put(peer, p.log.size());
                matchIndex.put(peer, 0);
                replicate(peer);
            }
        }
    }

    private void replicate(String peer) {
        AppendEntries request = new AppendEntries();
        request.prevIndex = nextIndex.get(peer) - 1;
        request.prevTerm = p.log.get(request.prevIndex).term;
        request.entries = p.log.subList(request.prevIndex + 1, p.log.size());
        request.commit = commitIndex;
        call(peer, request);
    }

    private void handle(String sender, AppendEntries request) {
        AppendReply reply = new AppendReply();
        int index = request.prevIndex;
        if (request.term == p.currentTerm) {
            state = State.FOLLOWER;
            resetDeadline();
            reply.success = index <= lastIndex() && p.log.get(index).term == request.prevTerm;
        }
        if (reply.success) {
            for (LogEntry entry : request.entries) {
                if (++index <= lastIndex() && p.log.get(index).term != entry.term) {
                    p.log.subList(index, p.log.size()).clear();
                }
                if (index > lastIndex()) p.log.add(entry);
            }
            save("state", p);
            reply.matchIndex = index;
            commit(Math.min(request.commit, index));
        }
        call(sender, reply);
    }

    private void handle(String sender, AppendReply reply) {
        if (state != State.LEADER) return;
        if (!reply.success) {
            nextIndex.put(sender, Math.max(1, nextIndex.get(sender) - 1));
            return;
        }
        nextIndex.put(sender, matchIndex.merge(sender, reply.matchIndex, Math::max) + 1);
        long copies = 1 + matchIndex.values().stream().filter(match -> match >= reply.matchIndex).count();
        if (copies > nodes.size() / 2 && p.log.get(reply.matchIndex).term == p.currentTerm) {
            commit(reply.matchIndex);
        }
    }

    private void commit(int index) {
        while (commitIndex < index) {
            commitIndex++;
            output(body("apply", "index", commitIndex, "value", p.log.get(commitIndex).command));
        }
    }

    private int lastIndex() {
        return p.log.size() - 1;
    }

    private void call(String peer, Rpc rpc) {
        rpc.term = p.currentTerm;
        send(peer, body(rpc.getClass().getSimpleName(), "rpc", rpc));
    }
}
