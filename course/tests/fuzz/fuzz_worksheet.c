/* Any rows below the head of Moodle's grading worksheet: each student has a number, no date is ignored
 * silently, and the stored table gives the same students again. */
#include "course/grade/class/student_list.h"
#include "lab/base/encoding.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>

#define HEAD "Identifier,Full name,Status,Group,Grade,Maximum grade,Last modified (submission),Due date\n"

static void check_students(const struct student_list *list)
{
    struct student_list again = {};
    int code = student_list_load(&again, "class.json", cJSON_Duplicate(list->table, true), nullptr);

    assert(code == 0 && again.count == list->count);
    for (size_t i = 0; i < list->count; i++) {
        const struct student *student = &list->students[i];
        assert(student->moodle_id != 0 && student->moodle_id == again.students[i].moodle_id);
        assert(student->submitted == again.students[i].submitted);
        assert(!student->has_submitted || student->submitted != 0 || student->unread_date[0] != '\0');
    }
    student_list_free(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *rows = utf8_from((struct text){(const char *)data, size});
    struct buffer text = {};
    struct student_list list = {};

    buffer_add_format(&text, HEAD "%s", rows);
    if (student_list_parse(&list, "worksheet.csv", buffer_string(&text), nullptr) == 0 && list.is_worksheet) {
        check_students(&list);
    }
    student_list_free(&list);
    buffer_free(&text);
    free(rows);
    return 0;
}
