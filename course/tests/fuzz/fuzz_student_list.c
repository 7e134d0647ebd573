/* Any file is either a list of students or gets a message. Each student is then compared with a class whose
 * submissions have the students' own names: no row may get the submission of another student. */
#include "course/grade/class/roster.h"
#include "lab/base/encoding.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>

#define COMPARED_MAX 8

static void match_own_names(const struct student_list *list)
{
    struct submission items[COMPARED_MAX] = {};
    struct submissions submissions = {items, .is_class = true};
    struct roster roster = {};

    for (size_t i = 0; i < list->count && i < COMPARED_MAX; i++) {
        struct student student = {};
        text_copy(student.name, sizeof student.name, text_of(list->students[i].name));
        roster_add(&roster, &student, "");
        text_copy(items[i].name, sizeof items[i].name, text_of(student.name));
        items[i].folder = "/nonexistent";
        submissions.count++;
    }
    roster_match(&roster, &submissions, true);
    for (const struct roster_row *row = roster.rows; row != nullptr && row < roster.rows + roster.count;
         row++) {
        assert(row->name[0] != '\0' && row->name[0] != '.' && strchr(row->name, '/') == nullptr);
        if (row->submission != nullptr) {
            assert(strcmp(row->submission->name, row->student.name) == 0);
        } else {
            assert(row->problem[0] != '\0');
        }
    }
    roster_free(&roster);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = utf8_from((struct text){(const char *)data, size});
    struct student_list list = {};
    struct error error = {};

    if (student_list_parse(&list, "list.csv", text, &error) == 0) {
        for (size_t i = 0; i < list.count; i++) {
            assert(text_is_utf8(text_of(list.students[i].name)));
        }
        match_own_names(&list);
    } else {
        assert(strstr(error.text, "list.csv") != nullptr);
    }
    student_list_free(&list);
    free(text);
    return 0;
}
