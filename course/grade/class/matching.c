#include "course/grade/class/matching.h"

#include "course/grade/base/files.h"

#define NUMBER_LENGTH_MIN 5 /* a shorter number in a file's name need not be an enrolment number */

struct student_names student_names_of(const struct student *student, const char *earlier_entry)
{
    return (struct student_names){.student = student,
                                  .earlier_entry = earlier_entry,
                                  .name = spelling_of(student->name),
                                  .group = spelling_of(student->group),
                                  .number = spelling_of(student->number),
                                  .login = spelling_of(student->login)};
}

/* VPL names a folder "Lima Ana 101 alima": the surname, the first name, the user's number and the login. */
static void split_vpl_name(struct submission_names *names)
{
    char name[NAME_MAX + 1];

    text_copy(name, sizeof name, text_of(names->submission->name));
    char *login = strrchr(name, ' ');
    if (login == NULL) {
        return;
    }
    *login = '\0';
    char *number = strrchr(name, ' ');
    if (number != NULL && number[strspn(number, " 0123456789")] == '\0') {
        *number = '\0';
        names->name = spelling_of(name);
        names->login = spelling_of(login + 1);
    }
}

struct submission_names submission_names_of(const struct submission *submission)
{
    struct submission_names names = {.submission = submission, .name = spelling_of(submission->name)};

    names.is_clone = path_exists(PATH_OF("%s/%s/.git", submission->folder, submission->entry));
    if (submission->layout == LAYOUT_VPL) {
        split_vpl_name(&names);
    }
    return names;
}

static bool is_same(const char *listed, const char *found)
{
    return listed[0] != '\0' && strcmp(listed, found) == 0;
}

/* A group's number can equal a student's, so the name must fit, too. Moodle before 4.1 puts the group before
 * the student's name, and anonymous marking replaces the name by "Participant". */
static bool fits_moodle_folder(const struct student_names *listed, const struct submission_names *found)
{
    const char *folder = found->name.letters;

    return strstr(folder, listed->name.letters) != NULL ||
           spelling_has_same_words(&listed->name, &found->name) ||
           path_matches(folder, "*participant *participante");
}

static bool has_same_name(const struct student_names *listed, const struct submission_names *found)
{
    const struct student *student = listed->student;
    const char *name = found->submission->name;

    return is_same(student->name, name) || is_same(student->number, name) || is_same(student->login, name) ||
           spelling_equal(&listed->login, &found->login);
}

/* "Ana Maria" and "Maria Ana" are two persons, so the order of the words is ignored only where the surname
 * comes first. */
static bool has_same_letters(const struct student_names *listed, const struct submission_names *found)
{
    bool has_surname_first = found->submission->layout == LAYOUT_VPL ||
                             strchr(listed->student->name, ',') != NULL ||
                             strchr(found->submission->name, ',') != NULL;

    return spelling_equal(&listed->name, &found->name) || spelling_equal(&listed->number, &found->name) ||
           spelling_equal(&listed->login, &found->name) || spelling_equal(&listed->number, &found->login) ||
           (has_surname_first && spelling_has_same_words(&listed->name, &found->name));
}

/* Repositories from a template are named ASSIGNMENT-LOGIN. */
static bool is_repository_of(const char *login, const struct submission_names *found)
{
    const char *name = found->submission->name;
    size_t length = strlen(login);

    if (!found->is_clone || length == 0 || strlen(name) <= length) {
        return false;
    }
    const char *end = name + strlen(name) - length;
    return end[-1] == '-' && strcasecmp(end, login) == 0;
}

static bool has_decorated_name(const struct student_names *listed, const struct submission_names *found)
{
    bool has_number = strlen(listed->number.words) >= NUMBER_LENGTH_MIN &&
                      text_is_one_of(text_of(listed->number.words), found->name.words);

    return has_number || spelling_is_decorated(&found->name, &listed->name) ||
           spelling_is_decorated(&found->name, &listed->login) ||
           is_repository_of(listed->student->name, found) || is_repository_of(listed->student->login, found);
}

enum sign sign_between(const struct student_names *listed, const struct submission_names *found)
{
    const struct student *student = listed->student;
    const struct submission *submission = found->submission;
    bool has_both_numbers = student->moodle_id != 0 && submission->moodle_id != 0;

    if (is_same(student->group, submission->name)) {
        return SIGN_GROUP;
    }
    if (spelling_equal(&listed->group, &found->name) || spelling_is_decorated(&found->name, &listed->group)) {
        return SIGN_GROUP_SPELT;
    }
    if (has_both_numbers && student->moodle_id == submission->moodle_id) {
        return fits_moodle_folder(listed, found) ? SIGN_MOODLE_NUMBER : SIGN_RESEMBLANCE;
    }
    if (has_both_numbers) { /* a namesake, or the worksheet of another assignment */
        return spelling_equal(&listed->name, &found->name) ? SIGN_RESEMBLANCE : SIGN_NONE;
    }
    if (is_same(listed->earlier_entry, submission->entry)) {
        return SIGN_EARLIER_ENTRY;
    }
    if (has_same_name(listed, found)) {
        return SIGN_NAME;
    }
    if (has_same_letters(listed, found)) {
        return SIGN_NAME_SPELT;
    }
    if (submission->layout == LAYOUT_PLAIN && has_decorated_name(listed, found)) {
        return SIGN_DECORATED;
    }
    bool resembles = spelling_resembles(&found->name, &listed->name) ||
                     spelling_resembles(&found->name, &listed->login) ||
                     spelling_resembles(&found->name, &listed->group);
    return resembles ? SIGN_RESEMBLANCE : SIGN_NONE;
}
