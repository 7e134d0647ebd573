#include "course/grade/class/matching.h"

#include "course/grade/base/files.h"
#include "course/grade/base/inert.h"

#define NUMBER_LENGTH_MIN 5 /* a shorter number in a file's name need not be an enrolment number */

#define DOCUMENTS "*.pdf *.doc *.docx *.odt *.rtf *.txt *.md *.html *.ipynb *.png *.jpg *.jpeg"

/* Writes the digits of a number, or "" for any other text. A spreadsheet saves 02021002 as 2021002,
 * 2021002.0 or 2.021.002, so these have the same digits. */
static void find_digits(const char *number, char digits[SPELLING_MAX])
{
    size_t length = strlen(number);
    size_t count = 0;

    if (path_matches(number, "*[.,]0")) {
        length -= strlen(".0");
    } else if (path_matches(number, "*[.,]00")) {
        length -= strlen(".00");
    }
    struct spelling spelling = spelling_of(STRING_OF("%.*s", (int)length, number));
    bool is_number = spelling.words[strspn(spelling.words, "0123456789 ")] == '\0';
    for (const char *at = spelling.words + strspn(spelling.words, "0 "); is_number && *at != '\0'; at++) {
        if (*at != ' ') {
            digits[count++] = *at;
        }
    }
    digits[count] = '\0';
}

struct student_names student_names_of(const struct student *student, const char *earlier_entry)
{
    struct student_names names = {.student = student,
                                  .earlier_entry = earlier_entry,
                                  .name = spelling_of(student->name),
                                  .group = spelling_of(student->group),
                                  .number = spelling_of(student->number),
                                  .login = spelling_of(student->login)};

    find_digits(student->number, names.digits);
    return names;
}

/* VPL names a folder "Lima Ana 101 alima": the surname, the first name, the user's number and the login. */
static void split_vpl_name(struct submission_names *names)
{
    char name[NAME_MAX + 1];

    text_copy(name, sizeof name, text_of(names->submission->name));
    char *login = strrchr(name, ' ');
    if (login == nullptr) {
        return;
    }
    *login = '\0';
    char *number = strrchr(name, ' ');
    if (number != nullptr && number[strspn(number, " 0123456789")] == '\0') {
        *number = '\0';
        names->name = spelling_of(name);
        names->login = spelling_of(login + 1);
    }
}

/* An archive or a folder may have code whatever its name is, and ana.py.txt is code. */
static bool is_mere_document(const struct submission *submission)
{
    const char *entry = submission->entry;
    bool is_code_or_archive = submission_name_length(entry) < strlen(entry);

    return submission->layout == LAYOUT_PLAIN && path_matches(submission->name, DOCUMENTS) &&
           !is_code_or_archive && !path_is_folder(PATH_OF("%s/%s", submission->folder, entry));
}

struct submission_names submission_names_of(const struct submission *submission)
{
    bool is_document = is_mere_document(submission);
    char name[NAME_MAX + 1];

    text_copy(name, sizeof name, text_of(submission->name));
    if (is_document) {
        *strrchr(name, '.') = '\0';
    }
    struct submission_names names = {submission, spelling_of(name), .is_document = is_document};
    names.is_clone = path_exists(PATH_OF("%s/%s/.git", submission->folder, submission->entry));
    if (submission->layout == LAYOUT_VPL) {
        split_vpl_name(&names);
    }
    find_digits(submission->layout == LAYOUT_VPL ? names.login.words : name, names.digits);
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

    return strstr(folder, listed->name.letters) != nullptr ||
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

static bool has_same_number(const struct student_names *listed, const struct submission_names *found)
{
    bool has_same_digits =
        strlen(listed->digits) >= NUMBER_LENGTH_MIN && is_same(listed->digits, found->digits);

    return has_same_digits || spelling_equal(&listed->number, &found->name) ||
           spelling_equal(&listed->number, &found->login);
}

/* "Ana Maria" and "Maria Ana" are two persons, so the order of the words is ignored only where the surname
 * comes first. */
static bool has_same_letters(const struct student_names *listed, const struct submission_names *found)
{
    bool has_surname_first = found->submission->layout == LAYOUT_VPL ||
                             strchr(listed->student->name, ',') != nullptr ||
                             strchr(found->submission->name, ',') != nullptr;

    return spelling_equal(&listed->name, &found->name) || has_same_number(listed, found) ||
           spelling_equal(&listed->login, &found->name) ||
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

/* True if a word of the submission's name is the enrolment number, as in "tp1_2021002". */
static bool contains_number(const struct student_names *listed, const struct submission_names *found)
{
    for (struct text rest = text_of(found->name.words); rest.length > 0;) {
        struct text word = text_take(&rest, ' ');
        char digits[SPELLING_MAX];
        find_digits(STRING_OF("%.*s", (int)word.length, word.bytes), digits);
        bool is_number = text_is(word, listed->number.words) || is_same(listed->digits, digits);
        if (is_number && word.length >= NUMBER_LENGTH_MIN) {
            return true;
        }
    }
    return false;
}

static bool has_decorated_name(const struct student_names *listed, const struct submission_names *found)
{
    return contains_number(listed, found) || spelling_is_decorated(&found->name, &listed->name) ||
           spelling_is_decorated(&found->name, &listed->login) ||
           is_repository_of(listed->student->name, found) || is_repository_of(listed->student->login, found);
}

static enum sign find_sign(const struct student_names *listed, const struct submission_names *found)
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
    if (listed->earlier_entry[0] != '\0' && inert_equal(listed->earlier_entry, submission->entry)) {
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

enum sign sign_between(const struct student_names *listed, const struct submission_names *found)
{
    enum sign sign = find_sign(listed, found);

    return found->is_document && sign < SIGN_DOCUMENT ? SIGN_DOCUMENT : sign;
}
