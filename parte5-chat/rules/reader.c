/* The question: publish-subscribe loses posts, and a new primary repeats some. How can a client show each
 * post once, in order?
 *
 * The rule: each publication names the previous post of its topic, and the client remembers the ids of the
 * posts that it has shown. It drops a post that it knows, and shows one whose predecessor it knows. Any other
 * post reveals a gap: the client holds it back, and reads the history backwards until it meets a known post.
 * No publication reveals that the last post was lost, so the client also checks a topic that is quiet. Only
 * the receiver can tell what it lacks (Saltzer, Reed and Clark 1984, the end-to-end argument).
 *
 * Why ids, and not sequence numbers: after a split brain or a fresh start, the log gives the same numbers to
 * other posts. A client that compared numbers would drop these as repeats.
 *
 * It guarantees: each post after the join is shown once, in the order of its topic, or is reported as
 * skipped.
 *
 * It does not guarantee an order between topics, or between the two sides of a split brain. A post that both
 * sides have stored can hide a gap before it.
 *
 * To break it: in is_next, return true. A lost post then stays lost if another one follows it.
 * `make test ONLY=test_chat_reader` finds such a run. */
#include "parte5-chat/rules/reader.h"

#include "common/invariant.h"
#include "parte5-chat/rules/chat.h"

#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

#define FIRST_PAGE  2 /* posts; most checks find at most one that is new */
#define PAGE_GROWTH 8
#define MISFITS_MAX 8 /* after these, the log that a fetch began with is probably gone */

/* ---- what the client has shown ---- */

static bool has_started(const struct reader_topic *topic)
{
    return topic->start.seq != CHANGE_NO_SEQ;
}

static bool is_known(const struct reader_topic *topic, const struct change *post)
{
    bool is_before_start = post->seq <= topic->start.seq && post->timestamp_ms <= topic->start.timestamp_ms;

    return is_before_start || recent_find(&topic->known, post->request_id, NULL);
}

static bool is_next(const struct reader_topic *topic, struct text after_id)
{
    return after_id.length > 0 && recent_find(&topic->known, after_id, NULL);
}

/* A user's history also has the private messages that this user has sent to others. */
static bool is_incoming(const struct reader_topic *topic, const struct change *post)
{
    return text_is(post->target, topic->name);
}

static void remember(struct reader_topic *topic, struct text id)
{
    recent_add(&topic->known, id, 0);
    text_copy(topic->last_id.text, sizeof topic->last_id.text, id);
}

static void show_once(struct reader_topic *topic, struct change *post, struct reader_output *out)
{
    if (is_known(topic, post)) {
        return;
    }
    remember(topic, post->request_id);
    if (is_incoming(topic, post)) {
        change_list_add(&out->posts, post);
    }
}

/* ---- publications ---- */

bool reader_can_order(const struct change *post)
{
    return post->request_id.length > 0 && post->seq != CHANGE_NO_SEQ && post->epoch > 0;
}

/* A full queue loses nothing: the history has the post. */
static void hold_back(struct reader_topic *topic, struct change *post, struct text after_id)
{
    if (topic->held_count < READER_HELD_MAX) {
        struct reader_publication *held = memory_add(topic->held, topic->held_count, topic->held_capacity);
        held->post = change_ref(post);
        text_copy(held->after_id.text, sizeof held->after_id.text, after_id);
    }
}

static void drop_held(struct reader_topic *topic)
{
    while (topic->held_count > 0) {
        change_unref(topic->held[--topic->held_count].post);
    }
}

/* Empties the hold-back queue. A later fetch finds the posts that still follow a gap. */
static void release_held(const struct reader *reader, struct reader_topic *topic, struct reader_output *out)
{
    for (size_t i = 0; i < topic->held_count; i++) {
        if (reader->lacks_history || is_next(topic, text_of(topic->held[i].after_id.text))) {
            show_once(topic, topic->held[i].post, out);
        }
    }
    drop_held(topic);
}

/* A third-party server may name no place at a join. Such topics start before the next publication. */
static void start_waiting_topics(struct reader *reader, const struct change *post)
{
    for (struct reader_topic *topic = reader->topics; topic != NULL; topic = topic->next) {
        if (!has_started(topic)) {
            topic->start = (struct reader_place){post->seq - 1, post->timestamp_ms};
        }
    }
}

void reader_hear_publication(struct reader *reader, struct reader_topic *topic, struct change *post,
                             struct text after_id, uint64_t now_ms, struct reader_output *out)
{
    if (!reader_can_order(post)) {
        change_list_add(&out->posts, post);
        return;
    }
    if (is_known(topic, post)) {
        return;
    }
    bool is_in_order = !has_started(topic) || is_next(topic, after_id);
    bool may_be_skipped = reader->fetch.topic == topic && reader->fetch.skipped > 0;

    start_waiting_topics(reader, post);
    if (reader->lacks_history || (is_in_order && !may_be_skipped)) {
        show_once(topic, post, out);
    } else {
        hold_back(topic, post, after_id);
    }
    topic->check_at_ms = topic->held_count > 0 ? now_ms : now_ms + READER_QUIET_MS;
}

/* ---- fetching ---- */

static void begin_fetch(struct reader *reader, struct reader_topic *topic, uint64_t now_ms)
{
    reader->fetch = (struct reader_fetch){.topic = topic, .limit = FIRST_PAGE};
    topic->check_at_ms = now_ms + READER_QUIET_MS;
    topic->has_notice = false;
    DL_DELETE(reader->topics, topic); /* the topics take turns */
    DL_APPEND(reader->topics, topic);
}

static void end_fetch(struct reader *reader)
{
    change_list_free(&reader->fetch.missed);
    reader->fetch = (struct reader_fetch){0};
}

bool reader_wants_page(struct reader *reader, uint64_t now_ms)
{
    if (reader->fetch.topic != NULL) {
        return true;
    }
    for (struct reader_topic *topic = reader->topics; topic != NULL; topic = topic->next) {
        bool is_due = topic->has_notice || now_ms >= topic->check_at_ms;
        if (!reader->lacks_history && has_started(topic) && is_due) {
            begin_fetch(reader, topic, now_ms);
            return true;
        }
    }
    return false;
}

/* A log that has not grown has no new post in any topic. So in an idle chat, one request checks them all. */
static void postpone_checks(struct reader *reader, int64_t committed, uint64_t now_ms)
{
    for (struct reader_topic *topic = reader->topics; topic != NULL; topic = topic->next) {
        if (committed > 0 && topic->committed == committed && topic->held_count == 0) {
            topic->check_at_ms = now_ms + READER_QUIET_MS;
        }
    }
}

/* Each page may come from another server, whose log is shorter or different. So pages overlap by one post. */
static bool continues_fetch(const struct reader_fetch *fetch, const struct change_list *page)
{
    if (fetch->pages == 0) {
        return true;
    }
    return page->count > 0 && text_is(page->items[page->count - 1]->request_id, fetch->oldest_id.text);
}

/* Collects the unknown posts at the end of a page. Returns true if no older post is missing. */
static bool collect(struct reader_fetch *fetch, const struct change_list *page)
{
    size_t count = fetch->pages == 0 ? page->count : page->count - 1; /* without the overlap */

    fetch->pages++;
    fetch->misfits = 0;
    for (size_t i = count; i > 0; i--) {
        struct change *post = page->items[i - 1];
        if (is_known(fetch->topic, post)) {
            return true;
        }
        if (fetch->missed.count < READER_MISSED_MAX) {
            change_list_add(&fetch->missed, post);
        } else if (is_incoming(fetch->topic, post)) {
            fetch->skipped++;
        }
        fetch->before = post->seq + 1;
        text_copy(fetch->oldest_id.text, sizeof fetch->oldest_id.text, post->request_id);
    }
    return count == 0;
}

static void show_missed(const struct reader_fetch *fetch, bool is_complete, struct reader_output *out)
{
    const struct change_list *missed = &fetch->missed;

    out->skipped = fetch->skipped;
    out->skipped_more = !is_complete;
    for (size_t i = missed->count; i > 0; i--) {
        show_once(fetch->topic, missed->items[i - 1], out);
    }
    if (fetch->skipped > 0 || !is_complete) { /* a skipped post must not appear later */
        fetch->topic->start = (struct reader_place){missed->items[0]->seq, missed->items[0]->timestamp_ms};
    }
}

void reader_hear_page(struct reader *reader, const struct change_list *page, int64_t committed,
                      uint64_t now_ms, struct reader_output *out)
{
    struct reader_fetch *fetch = &reader->fetch;
    struct reader_topic *topic = fetch->topic;

    INVARIANT(topic != NULL); /* the client passes on only the page that the reader wants */
    if (!continues_fetch(fetch, page)) {
        if (++fetch->misfits == MISFITS_MAX) {
            topic->check_at_ms = MIN(topic->check_at_ms, now_ms + READER_SOON_MS);
            end_fetch(reader);
        }
        return;
    }
    if (fetch->pages == 0) {
        fetch->committed = committed;
        postpone_checks(reader, committed, now_ms);
    }
    bool is_complete = collect(fetch, page);
    if (!is_complete && fetch->pages < READER_PAGES_MAX) {
        fetch->limit = MIN(PAGE_GROWTH * fetch->limit, CHAT_HISTORY_MAX);
        return;
    }
    if (fetch->missed.count > 0) { /* the proxy may still be losing posts */
        topic->check_at_ms = MIN(topic->check_at_ms, now_ms + READER_SOON_MS);
        show_missed(fetch, is_complete, out);
    }
    release_held(reader, topic, out);
    topic->committed = fetch->committed;
    end_fetch(reader);
}

void reader_hear_refusal(struct reader *reader, struct reader_output *out)
{
    end_fetch(reader);
    reader->lacks_history = true;
    for (struct reader_topic *topic = reader->topics; topic != NULL; topic = topic->next) {
        release_held(reader, topic, out);
    }
}

/* ---- topics ---- */

struct reader_topic *reader_find(const struct reader *reader, struct text name)
{
    struct reader_topic *topic = reader->topics;

    while (topic != NULL && !text_is(name, topic->name)) {
        topic = topic->next;
    }
    return topic;
}

struct reader_topic *reader_join(struct reader *reader, struct text name, bool is_private)
{
    struct reader_topic *topic = memory_new(sizeof *topic);

    *topic = (struct reader_topic){.is_private = is_private, .last_id = {READER_NO_POST}};
    text_copy(topic->name, sizeof topic->name, name);
    DL_APPEND(reader->topics, topic);
    return topic;
}

void reader_start(struct reader *reader, struct reader_topic *topic, struct reader_place place,
                  struct text after_id, uint64_t now_ms)
{
    reader->lacks_history = false;                /* a login may have renewed the token */
    topic->check_at_ms = now_ms + READER_SOON_MS; /* a post may reach the proxy before the subscription */
    if (!has_started(topic) && after_id.length > 0) {
        topic->start = place;
        remember(topic, after_id);
    }
}

void reader_leave(struct reader *reader, struct reader_topic *topic)
{
    if (reader->fetch.topic == topic) {
        end_fetch(reader);
    }
    DL_DELETE(reader->topics, topic);
    drop_held(topic);
    free(topic->held);
    recent_free(&topic->known);
    free(topic);
}

bool reader_fills_gaps(const struct reader *reader)
{
    for (const struct reader_topic *topic = reader->topics; topic != NULL; topic = topic->next) {
        if (!has_started(topic)) {
            return false;
        }
    }
    return !reader->lacks_history;
}

void reader_free(struct reader *reader)
{
    while (reader->topics != NULL) {
        reader_leave(reader, reader->topics);
    }
}
