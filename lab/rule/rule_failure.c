#include "lab/rule/rule_failure.h"

#include "common/base/words.h"
#include "common/system/file.h"
#include "lab/rule/rule_source.h"

#define SCREEN_MAX (16 * 1024) /* bytes that are read from the end of a screen file */
#define WORDS_MAX  250

/* Returns the problem that rule_give_up has printed, or an empty text. */
static struct text find_problem(struct text screen)
{
    while (screen.length > 0) {
        struct text line = text_take(&screen, '\n');
        if (text_skip(&line, _("Problem:"))) {
            return text_trim(line);
        }
    }
    return text_of("");
}

static bool read_screen(struct text screen, struct error *error)
{
    struct text problem = find_problem(screen);
    struct text place = rule_source_find_line(screen, " ");
    struct buffer words = {0};

    if (problem.length == 0) {
        return false;
    }
    bool names_only_function =
        place.length > 0 && text_is((struct text){place.bytes + place.length - 2, 2}, "()");
    buffer_add_text(&words, place.length > 0 ? place : problem);
    if (names_only_function) { /* as for a rule in C */
        buffer_add_string(&words, ": ");
        buffer_add_text(&words, problem);
    }
    error_set(error, ERROR_PROCESS, "%.*s", WORDS_MAX, buffer_string(&words));
    buffer_free(&words);
    return true;
}

bool rule_failure_find(const struct run_options *run, struct error *error)
{
    struct buffer screen = {0};
    bool is_found = false;

    for (unsigned node = 1; run->program_count > 0 && !is_found && node <= run->members[MEMBER_NODE];
         node++) {
        file_read_tail(PATH_OF("%s/node%u.screen.txt", run->directory, node), SCREEN_MAX, &screen);
        is_found = read_screen(buffer_text(&screen), error);
    }
    buffer_free(&screen);
    return is_found;
}
