#include "lab/show/live/recording.h"

#include "lab/base/diagram/diagram.h"
#include "lab/report/html/page_policy.h"

/* The directives that this page adds to those of page_policy_add. */
#define LIVE_POLICY "base-uri 'none'; img-src data:; connect-src 'self'"

extern const char live_page_html[], live_page_style[], live_page_script[]; /* page/page.S */

struct frame *recording_add(struct recording *recording)
{
    return &recording->frames[recording->count++ % RECORDING_FRAMES_MAX];
}

void frame_set(struct frame *frame, struct text state, struct text diagram)
{
    buffer_clear(&frame->state);
    buffer_add_text(&frame->state, state);
    buffer_clear(&frame->diagram);
    buffer_add_text(&frame->diagram, diagram.length > 0 ? diagram : text_of("null"));
}

const struct frame *recording_find(const struct recording *recording, int64_t number)
{
    bool exists =
        number >= 0 && number < recording->count && recording->count - number <= RECORDING_FRAMES_MAX;

    return exists ? &recording->frames[number % RECORDING_FRAMES_MAX] : nullptr;
}

static void frame_free(struct frame *frame)
{
    buffer_free(&frame->state);
    buffer_free(&frame->diagram);
}

void recording_free(struct recording *recording)
{
    for (size_t i = 0; i < RECORDING_FRAMES_MAX; i++) {
        frame_free(&recording->frames[i]);
    }
    frame_free(&recording->ending);
    recording->count = 0;
}

/* ---- the page ---- */

/* A "<" can only be inside a string. Its escape keeps a text such as "</script>" from ending the element. */
static void add_json(struct buffer *out, const struct buffer *json)
{
    for (size_t i = 0; i < json->length; i++) {
        if (json->bytes[i] == '<') {
            buffer_add_string(out, "\\u003c");
        } else {
            buffer_add_char(out, json->bytes[i]);
        }
    }
}

/* A frame whose diagram equals that of the previous one has none. */
static void add_frames(const struct recording *recording, struct buffer *out)
{
    const struct frame *previous = nullptr;

    buffer_add_string(out, "<script type=\"application/json\" id=\"frames\">[");
    for (int64_t number = 0; number <= recording->count; number++) {
        bool is_ending = number == recording->count;
        const struct frame *frame = is_ending ? &recording->ending : recording_find(recording, number);
        if (frame == nullptr) {
            continue;
        }
        buffer_add_string(out, previous != nullptr ? ",\n{\"state\":" : "{\"state\":");
        add_json(out, &frame->state);
        if (previous == nullptr ||
            !text_equal(buffer_text(&frame->diagram), buffer_text(&previous->diagram))) {
            buffer_add_string(out, ",\"diagram\":");
            add_json(out, &frame->diagram);
        }
        buffer_add_char(out, '}');
        previous = frame;
    }
    buffer_add_string(out, "]</script>\n");
}

void recording_write_page(const struct recording *recording, struct buffer *out)
{
    struct buffer style = {};

    diagram_add_style(&style);
    buffer_add_string(&style, live_page_style);
    buffer_add_string(out, "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
                           "<meta http-equiv=\"Content-Security-Policy\" content=\"");
    page_policy_add(out, buffer_string(&style), live_page_script);
    buffer_add_string(out, "; " LIVE_POLICY);
    buffer_add_format(out, "\">\n<style>%s</style>\n%s", buffer_string(&style), live_page_html);
    buffer_free(&style);
    if (recording != nullptr) {
        add_frames(recording, out);
    }
    buffer_add_format(out, "<script>%s</script>\n</html>\n", live_page_script);
}
