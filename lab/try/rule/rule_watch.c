#include "lab/try/rule/rule_watch.h"

#include "common/base/words.h"
#include "common/system/file.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

void rule_watch_prepare(const char *folder)
{
    char absolute[PATH_MAX]; /* the rule may change its working directory */

    if (realpath(folder, absolute) != nullptr) {
        setenv(RULE_WATCH_VARIABLE, PATH_OF("%s/watch", absolute), 1);
    }
}

void rule_watch_begin(void)
{
    const char *path = getenv(RULE_WATCH_VARIABLE);

    if (path != nullptr) {
        (void)file_replace(path, text_of(""), 0666);
    }
}

bool rule_watch_end(struct buffer *sentence)
{
    const char *path = getenv(RULE_WATCH_VARIABLE);
    FILE *notes = path != nullptr ? fopen(path, "r") : nullptr;
    char what[64];
    char place[256];

    if (notes == nullptr) {
        return false;
    }
    bool is_found = fscanf(notes, "%63s %255[^\n]", what, place) == 2;
    fclose(notes);
    unlink(path);
    if (!is_found) {
        return false;
    }
    text_make_printable(place);
    if (strcmp(what, "thread") == 0) {
        buffer_add_format(sentence,
                          _("%s starts a thread, which lab try does not simulate: use tick, or lab run."),
                          place);
    } else {
        buffer_add_format(sentence,
                          _("%s reads the clock %s, which lab try does not simulate: use tick, or lab run."),
                          place, what);
    }
    return true;
}
