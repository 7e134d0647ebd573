/* dialogue.h in a browser. A program is a function of the page, which answers all questions in one call. */
#include "course/engine/system/patient_dialogue.h"

#include "course/page/port/imports.h"

#include <errno.h>
#include <stdlib.h>

int dialogue_start(struct dialogue *dialogue, const struct dialogue_options *options)
{
    struct buffer command = {};

    for (const char *const *word = options->command; *word != nullptr; word++) {
        buffer_add_format(&command, "%s\n", *word);
    }
    *dialogue = (struct dialogue){.pid = page_start(buffer_string(&command), options->folder)};
    buffer_free(&command);
    return dialogue->pid != 0 ? 0 : ENOENT;
}

struct text dialogue_unread(const struct dialogue *dialogue)
{
    const struct buffer *answers = &dialogue->answers;

    return (struct text){answers->bytes + dialogue->taken, answers->length - dialogue->taken};
}

static void ask(struct dialogue *dialogue)
{
    int length = page_ask(dialogue->pid, dialogue->questions.bytes, dialogue->questions.length);

    buffer_clear(&dialogue->questions);
    buffer_clear(&dialogue->answers);
    dialogue->taken = 0;
    page_add_result(length < 0 ? &dialogue->errors : &dialogue->answers, abs(length));
}

enum dialogue_status dialogue_read(struct dialogue *dialogue, struct text *line)
{
    if (dialogue_unread(dialogue).length == 0 && dialogue->questions.length > 0) {
        ask(dialogue);
    }
    struct text rest = dialogue_unread(dialogue);
    if (rest.length == 0) {
        dialogue->exit_status = EXIT_FAILURE;
        return DIALOGUE_ENDED;
    }
    *line = text_take(&rest, '\n');
    dialogue->taken = dialogue->answers.length - rest.length;
    return line->length > DIALOGUE_LINE_MAX ? DIALOGUE_TOO_LONG : DIALOGUE_ANSWERED;
}

/* A program reports its endless loop without being asked: see worker/patience.js. */
struct text dialogue_interrupt(struct dialogue *dialogue)
{
    return dialogue_unread(dialogue);
}

void dialogue_stop(struct dialogue *dialogue)
{
    if (dialogue->pid != 0) {
        page_stop(dialogue->pid);
    }
    buffer_free(&dialogue->questions);
    buffer_free(&dialogue->answers);
    buffer_free(&dialogue->errors);
    *dialogue = (struct dialogue){};
}
