/* lab/compose/excerpt: which commands of a group's log the demo judges. */
#include "lab/compose/excerpt.h"

#include "common/log/group_folder.h"
#include "common/system/file.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define SECOND_US   1000000
#define EXCERPT_MAX 4096

/* The race lasts from second 10 to second 20. */
static const struct {
    const char *uuid;
    int sent, delivered; /* in seconds */
    bool is_kept;
} commands[] = {
    /* in the order of their seqs */
    {"before", 1, 11, false},
    {"first", 12, 13, true},
    {"before-but-between", 9, 14, true},
    {"after-but-between", 21, 22, true},
    {"last", 19, 23, true},
    {"after", 21, 24, false},
};

static void write_group_log(const char *path)
{
    FILE *log = fopen(path, "we");

    assert_non_null(log);
    for (size_t i = 0; i < COUNT_OF(commands); i++) {
        fprintf(log,
                "{\"ts\":\"1970-01-01T00:00:%02d.000000Z\",\"node\":\"bot\",\"event\":\"send\",\"message_"
                "uuid\":\"%s\"}\n",
                commands[i].sent, commands[i].uuid);
        fprintf(log,
                "{\"ts\":\"1970-01-01T00:00:%02d.000000Z\",\"node\":\"server1\",\"event\":\"deliver\","
                "\"message_uuid\":\"%s\",\"seq\":%zu}\n",
                commands[i].delivered, commands[i].uuid, i + 1);
    }
    fclose(log);
}

static void the_excerpt_has_the_commands_of_the_race_and_those_between_them(void **)
{
    const struct excerpt_period race = {10 * SECOND_US, 20 * SECOND_US};
    char folder[] = P_tmpdir "/ordem-XXXXXX";
    struct buffer excerpt = {};
    int64_t omitted_seq;
    struct error error;

    assert_non_null(mkdtemp(folder));
    const char *log_path = PATH_OF("%s/" GROUP_LOG, folder);
    const char *path = PATH_OF("%s/excerpt", folder);
    write_group_log(log_path);
    assert_int_equal(excerpt_write(folder, race, path, &omitted_seq, &error), 0);
    assert_int_equal(omitted_seq, 1);
    assert_int_equal(file_read(path, EXCERPT_MAX, &excerpt), 0);
    for (size_t i = 0; i < COUNT_OF(commands); i++) {
        bool is_kept = strstr(buffer_string(&excerpt), STRING_OF("\"%s\"", commands[i].uuid)) != nullptr;
        assert_int_equal(is_kept, commands[i].is_kept);
    }
    assert_non_null(strstr(buffer_string(&excerpt), "\"first\",\"seq\":2}"));
    buffer_free(&excerpt);
    unlink(log_path);
    unlink(path);
    rmdir(folder);
}

UNIT_MAIN(cmocka_unit_test(the_excerpt_has_the_commands_of_the_race_and_those_between_them))
