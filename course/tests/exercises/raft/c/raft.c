/* Raft, after figure 2 of its paper, without the optional outputs. The first index is 1. */
#include "ordem.h"

#include <assert.h>

enum { MOST_ENTRIES = 200 };

static struct entry {
    int term;
    const char *value;
} entries[MOST_ENTRIES + 1]; /* entries[0] is an empty entry of term 0 */
static int last, commit;     /* indexes */
static int term, voted_for;  /* 0: no vote */
static enum { FOLLOWER, CANDIDATE, LEADER } role;
static bool votes[MOST_NODES + 1];
static int next[MOST_NODES + 1], match[MOST_NODES + 1];

static void set_vote(int new_term, int candidate)
{
    term = new_term;
    voted_for = candidate;
    save("vote", "{'term':%d,'for':%d}", term, voted_for);
}

static void append(struct entry entry)
{
    assert(last < MOST_ENTRIES);
    entries[++last] = entry;
}

static struct entry entry_in(const char *list, int index)
{
    const char *item = list_item(list, index);
    return (struct entry){number(item, "term"), string(item, "value")};
}

static const char *entries_from(int first)
{
    const char *list = "[]";
    for (int index = first; index <= last; index++) {
        list = list_append(list, "{'term':%d,'value':%s}", entries[index].term, quoted(entries[index].value));
    }
    return list;
}

static void become_follower(void)
{
    role = FOLLOWER;
    cancel_timer("heartbeat");
    set_timer("election", 150, 300);
}

static void become_candidate(void)
{
    role = CANDIDATE;
    set_vote(term + 1, self);
    set_timer("election", 150, 300);
    for (int node = 1; node <= node_count; node++) {
        votes[node] = node == self;
        if (node != self) {
            send_to(node, "{'type':'request_vote','term':%d,'last_term':%d,'last':%d}", term,
                    entries[last].term, last);
        }
    }
}

static void send_entries(int to)
{
    int prev = next[to] - 1;
    send_to(to, "{'type':'append_entries','term':%d,'prev_term':%d,'prev':%d,'entries':%s,'commit':%d}", term,
            entries[prev].term, prev, entries_from(prev + 1), commit);
}

static void replicate(void)
{
    for (int node = 1; node <= node_count; node++) {
        if (node != self) {
            send_entries(node);
        }
    }
    set_timer("heartbeat", 50, 50);
}

static void apply(int up_to)
{
    while (commit < up_to) {
        commit++;
        output("{'type':'apply','index':%d,'value':%s}", commit, quoted(entries[commit].value));
    }
}

static void on_request_vote(int sender, const char *body, bool is_current)
{
    int last_term = number(body, "last_term"), own_term = entries[last].term;
    bool is_up_to_date = last_term > own_term || (last_term == own_term && number(body, "last") >= last);
    bool granted = is_current && (voted_for == 0 || voted_for == sender) && is_up_to_date;
    if (granted) {
        set_vote(term, sender);
        set_timer("election", 150, 300);
    }
    send_to(sender, "{'type':'vote','term':%d,'granted':%s}", term, truth(granted));
}

static void on_vote(int sender, const char *body)
{
    votes[sender] |= boolean(body, "granted");
    int count = 0;
    for (int node = 1; node <= node_count; node++) {
        count += votes[node];
    }
    if (2 * count > node_count) {
        role = LEADER;
        for (int node = 1; node <= node_count; node++) {
            next[node] = last + 1;
            match[node] = 0;
        }
        cancel_timer("election");
        output("{'type':'leader','term':%d}", term);
        replicate();
    }
}

/* Cuts the log only at a conflict: the message may be an old one. Returns the index of its last entry. */
static int store(int index, const char *list)
{
    int count = list_length(list);
    for (int i = 0; i < count; i++) {
        struct entry entry = entry_in(list, i);
        index++;
        if (index > last || entries[index].term != entry.term) {
            last = index - 1;
            append(entry);
        }
    }
    if (count > 0) {
        save("log", "%s", entries_from(1));
    }
    return index;
}

static void on_append_entries(int sender, const char *body, bool is_current)
{
    int index = number(body, "prev");
    if (is_current) {
        become_follower();
    }
    bool success = is_current && index <= last && entries[index].term == number(body, "prev_term");
    if (success) {
        index = store(index, field(body, "entries"));
    }
    send_to(sender, "{'type':'appended','term':%d,'success':%s,'index':%d}", term, truth(success), index);
    if (success) {
        int leaders_commit = number(body, "commit");
        apply(leaders_commit < index ? leaders_commit : index);
    }
}

static void on_appended(int sender, const char *body)
{
    int index = number(body, "index");
    if (!boolean(body, "success")) {
        if (index == next[sender] - 1 && index > 0) {
            next[sender] = index;
            send_entries(sender);
        }
    } else if (index > match[sender]) {
        match[sender] = index;
        next[sender] = index + 1;
        int holders = 0;
        for (int node = 1; node <= node_count; node++) {
            holders += node == self || match[node] >= index;
        }
        if (2 * holders > node_count && entries[index].term == term) {
            apply(index);
        }
    }
}

void on_start(void)
{
    const char *vote = load("vote", "{'term':0,'for':0}");
    term = number(vote, "term");
    voted_for = number(vote, "for");
    const char *saved = load("log", "[]");
    for (int i = 0, count = list_length(saved); i < count; i++) {
        append(entry_in(saved, i));
    }
    become_follower();
}

void on_request(const char *body)
{
    if (role == LEADER) {
        append((struct entry){term, string(body, "value")});
        save("log", "%s", entries_from(1));
        replicate();
    }
}

void on_timer(const char *name)
{
    if (role == LEADER) {
        replicate();
    } else {
        become_candidate();
    }
}

void on_message(int sender, const char *body)
{
    if (number(body, "term") > term) {
        if (role == LEADER) {
            become_follower();
        }
        role = FOLLOWER;
        set_vote(number(body, "term"), 0);
    }
    bool is_current = number(body, "term") == term;
    if (is_type(body, "request_vote")) {
        on_request_vote(sender, body, is_current);
    } else if (is_type(body, "append_entries")) {
        on_append_entries(sender, body, is_current);
    } else if (is_type(body, "vote") && is_current && role == CANDIDATE) {
        on_vote(sender, body);
    } else if (is_type(body, "appended") && is_current && role == LEADER) {
        on_appended(sender, body);
    }
}
