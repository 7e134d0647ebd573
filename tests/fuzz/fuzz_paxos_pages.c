/* Batches and pages of writes, reads and snapshots. A valid one survives being written and read again. */
#include "paxos/wire/snapshot_json.h"
#include "tests/fuzz/fuzz.h"

static struct json_object object, again;
static struct buffer out;

static void try_writes(bool with_data)
{
    static struct writes writes, same;
    struct resources resources = {};
    struct error error = {};

    if (writes_read(&writes, &object, with_data, &error) != 0) {
        check_refusal(&error);
        return;
    }
    for (size_t i = 0; i < writes.count; i++) {
        buffer_clear(&out);
        writes_put_one(&out, &writes.items[i], with_data);
        assert(json_object_read(&again, buffer_text(&out), &error) == 0);
        assert(writes_read(&same, &again, with_data, &error) == 0 && same.count == 1);
        assert(text_equal(same.items[0].name, writes.items[i].name));
        assert(text_equal(same.items[0].data, writes.items[i].data));
        resources_set(&resources, &writes.items[i]);
    }
    buffer_clear(&out);
    if (with_data && writes_put_page(&out, &resources, writes.last, &object, &error) == 0) {
        assert(json_object_read(&again, buffer_text(&out), &error) == 0);
        assert(writes_read(&same, &again, true, &error) == 0);
    }
    resources_free(&resources);
}

static void try_reads(void)
{
    static struct json_object item;
    struct resources none = {};
    struct error error = {};
    int checked = reads_check(&object, &item, &error);

    buffer_clear(&out);
    buffer_add_string(&out, "{\"values\":");
    assert(reads_answer(&none, &object, &item, &out, &error) == checked);
    buffer_add_char(&out, '}');
    if (checked == 0) {
        assert(json_object_read(&again, buffer_text(&out), &error) == 0);
    } else {
        check_refusal(&error);
    }
}

static void try_snapshot(void)
{
    struct snapshot snapshot = {};
    struct snapshot same = {};
    struct error error = {};

    if (snapshot_take_page(&snapshot, &object, &error) != 0) {
        check_refusal(&error);
    } else if (snapshot.whole) {
        buffer_clear(&out);
        assert(snapshot_put_page(&out, 1, snapshot.instance, &snapshot.state, &snapshot.sessions,
                                 &(struct json_object){}, &error) == 0);
        assert(json_object_read(&again, buffer_text(&out), &error) == 0);
        assert(snapshot_take_page(&same, &again, &error) == 0);
        assert(same.sessions.noted == snapshot.sessions.noted || !same.whole);
        assert(same.state.resources.count == snapshot.state.resources.count || !same.whole);
    }
    snapshot_free(&snapshot);
    snapshot_free(&same);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct error error = {};

    if (json_object_read(&object, (struct text){(const char *)data, size}, &error) == 0) {
        try_writes(true);
        try_writes(false);
        try_reads();
        try_snapshot();
    }
    return 0;
}
