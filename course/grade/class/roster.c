#include "course/grade/class/roster.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/grade/base/files.h"
#include "course/grade/class/matching.h"

#include <assert.h>
#include <stdlib.h>

/* How the names of Moodle's groups usually start, without accents and punctuation. */
#define GROUP_WORDS "group grupo dupla trio team equipe time default"

#define ADDITIONS_MAX 13 /* bytes around a row's name: "_", a number such as "-2", and the NUL */

enum use { USE_FREE, USE_TAKEN, USE_DISPUTED };

/* The state of roster_match. Students are the rows that existed before it. */
struct matcher {
    struct roster_row *students;
    size_t student_count;
    const struct submissions *submissions;
    unsigned char *signs; /* an enum sign for each student and submission */
    enum use *uses;       /* for each submission */
};

struct roster_row *roster_add(struct roster *roster, const struct student *student, const char *name)
{
    struct roster_row *row = memory_add(roster->rows, roster->count, roster->capacity);

    *row = (struct roster_row){.student = *student};
    text_copy(row->name, sizeof row->name, text_cut(text_of(name), sizeof row->name - 1));
    return row;
}

void roster_free(struct roster *roster)
{
    free(roster->rows);
    *roster = (struct roster){};
}

/* ---- matching ---- */

static struct matcher matcher_new(const struct roster *roster, const struct submissions *submissions)
{
    struct matcher matcher = {roster->rows, roster->count, submissions,
                              .signs = memory_new_zeroed(roster->count + 1, submissions->count + 1),
                              .uses = memory_new_zeroed(submissions->count + 1, sizeof(enum use))};
    struct submission_names *names = memory_new_zeroed(submissions->count + 1, sizeof *names);

    for (size_t s = 0; s < submissions->count; s++) {
        names[s] = submission_names_of(&submissions->items[s]);
    }
    for (size_t r = 0; r < roster->count; r++) {
        struct student_names listed =
            student_names_of(&roster->rows[r].student, roster->rows[r].earlier_entry);
        for (size_t s = 0; s < submissions->count; s++) {
            matcher.signs[r * submissions->count + s] = sign_between(&listed, &names[s]);
        }
    }
    free(names);
    return matcher;
}

static enum sign sign_at(const struct matcher *matcher, size_t student, size_t submission)
{
    return matcher->signs[student * matcher->submissions->count + submission];
}

static bool is_open(const struct roster_row *row)
{
    return row->submission == nullptr && row->problem[0] == '\0';
}

/* Returns the first free submission from `from` on that has this sign, or the number of submissions. */
static size_t find_submission(const struct matcher *matcher, size_t student, enum sign sign, size_t from)
{
    for (size_t s = from; s < matcher->submissions->count; s++) {
        if (matcher->uses[s] == USE_FREE && sign_at(matcher, student, s) == sign) {
            return s;
        }
    }
    return matcher->submissions->count;
}

/* Returns another student that the submission matches, too, or nullptr. A student who has a submission
 * already counts, too: this one may be a second attempt. */
static const struct student *find_rival(const struct matcher *matcher, size_t student, size_t submission)
{
    enum sign sign = sign_at(matcher, student, submission);
    bool is_shared = sign == SIGN_GROUP || sign == SIGN_GROUP_SPELT || sign == SIGN_EARLIER_ENTRY;
    const char *group = matcher->students[student].student.group;

    for (size_t r = 0; r < matcher->student_count; r++) {
        const struct student *other = &matcher->students[r].student;
        bool is_partner = is_shared && strcmp(other->group, group) == 0;
        if (r != student && !is_partner && sign_at(matcher, r, submission) <= sign) {
            return other;
        }
    }
    return nullptr;
}

static void match_student(const struct matcher *matcher, size_t student, enum sign sign)
{
    const struct submissions *submissions = matcher->submissions;
    struct roster_row *row = &matcher->students[student];
    size_t first = find_submission(matcher, student, sign, 0);

    if (first == submissions->count) {
        return;
    }
    size_t second = find_submission(matcher, student, sign, first + 1);
    const struct student *rival = find_rival(matcher, student, first);
    if (second < submissions->count) {
        snprintf(row->problem, sizeof row->problem,
                 _("two submissions fit: \"%.200s\" and \"%.200s\". Remove or rename one"),
                 submissions->items[first].entry, submissions->items[second].entry);
    } else if (rival != nullptr) {
        snprintf(row->problem, sizeof row->problem,
                 _("\"%.200s\" also fits %.200s. Rename it, or use a list with numbers"),
                 submissions->items[first].entry, rival->name);
    } else {
        bool is_exact = sign != SIGN_GROUP_SPELT && sign < SIGN_NAME_SPELT;
        row->submission = &submissions->items[first];
        row->match = is_exact ? MATCH_EXACT : MATCH_SIMILAR;
    }
}

/* All students choose before any submission is marked, so that the order of the list does not matter. */
static void match_by(const struct matcher *matcher, enum sign sign)
{
    bool *has_chosen = memory_new_zeroed(matcher->student_count + 1, sizeof *has_chosen);

    for (size_t r = 0; r < matcher->student_count; r++) {
        if (is_open(&matcher->students[r])) {
            match_student(matcher, r, sign);
            has_chosen[r] = !is_open(&matcher->students[r]);
        }
    }
    for (size_t r = 0; r < matcher->student_count; r++) {
        for (size_t s = 0; has_chosen[r] && s < matcher->submissions->count; s++) {
            if (matcher->uses[s] == USE_FREE && sign_at(matcher, r, s) == sign) {
                matcher->uses[s] = matcher->students[r].submission != nullptr ? USE_TAKEN : USE_DISPUTED;
            }
        }
    }
    free(has_chosen);
}

/* ---- students without a submission ---- */

/* Returns a submission without an owner that may be this student's, or nullptr. */
static const struct submission *find_resembling(const struct matcher *matcher, size_t student)
{
    for (size_t s = 0; s < matcher->submissions->count; s++) {
        if (matcher->uses[s] != USE_TAKEN && sign_at(matcher, student, s) != SIGN_NONE) {
            return &matcher->submissions->items[s];
        }
    }
    return nullptr;
}

/* True for a file such as ana.pdf, if Ana is on the list. */
static bool is_document_of_student(const struct matcher *matcher, size_t submission)
{
    for (size_t r = 0; r < matcher->student_count; r++) {
        if (sign_at(matcher, r, submission) == SIGN_DOCUMENT) {
            return true;
        }
    }
    return false;
}

/* Returns a submission that fits no student, or nullptr. Whatever its name is, it may be this student's. Only
 * Moodle's numbers show that it is not. */
static const struct submission *find_unclaimed(const struct matcher *matcher, const struct student *student)
{
    for (size_t s = 0; s < matcher->submissions->count; s++) {
        const struct submission *submission = &matcher->submissions->items[s];
        bool has_both_numbers = student->moodle_id != 0 && submission->moodle_id != 0;
        if (matcher->uses[s] == USE_FREE && !has_both_numbers && !is_document_of_student(matcher, s)) {
            return submission;
        }
    }
    return nullptr;
}

static const struct roster_row *find_submitting_partner(const struct matcher *matcher, size_t student)
{
    const char *group = matcher->students[student].student.group;

    for (size_t r = 0; group[0] != '\0' && r < matcher->student_count; r++) {
        const struct roster_row *row = &matcher->students[r];
        if (r != student && row->submission != nullptr && strcmp(row->student.group, group) == 0) {
            return row;
        }
    }
    return nullptr;
}

static bool fits_no_submission(const struct matcher *matcher)
{
    for (size_t s = 0; s < matcher->submissions->count; s++) {
        if (matcher->uses[s] != USE_FREE) {
            return false;
        }
    }
    return matcher->submissions->count > 0;
}

/* A document is usually a report, and the code is in another submission. */
static bool may_lack_code(const struct matcher *matcher, size_t student)
{
    const struct roster_row *row = &matcher->students[student];

    if (row->submission == nullptr) {
        return is_open(row);
    }
    return sign_at(matcher, student, (size_t)(row->submission - matcher->submissions->items)) ==
           SIGN_DOCUMENT;
}

/* A student gets 0 for missing code only if nothing suggests that there is some. */
static void check_absence(const struct matcher *matcher, size_t student)
{
    struct roster_row *row = &matcher->students[student];
    const struct submission *resembling = find_resembling(matcher, student);
    const struct roster_row *partner = find_submitting_partner(matcher, student);
    const struct submission *unclaimed = find_unclaimed(matcher, &row->student);

    if (resembling != nullptr) {
        snprintf(row->problem, sizeof row->problem,
                 _("\"%.200s\" may be this student's. If it is, give it the student's name; if not, add its "
                   "author to the list"),
                 resembling->entry);
    } else if (row->student.has_submitted && row->submission == nullptr) {
        snprintf(
            row->problem, sizeof row->problem, "%s",
            _("the worksheet has a time of submission, but no submission was found. Download both again"));
    } else if (partner != nullptr) {
        snprintf(
            row->problem, sizeof row->problem,
            _("\"%.200s\" may be the work of the whole group. If it is, name it \"%.200s\"; if not, take "
              "this student out of the group"),
            partner->submission->entry, row->student.group);
    } else if (fits_no_submission(matcher)) {
        snprintf(row->problem, sizeof row->problem, "%s", _("no submission has a name from the list"));
    } else if (unclaimed != nullptr) {
        snprintf(row->problem, sizeof row->problem,
                 _("\"%.200s\" fits no student, so it may be this one's. Give it its author's name, add its "
                   "author to the list, or remove it"),
                 unclaimed->entry);
    }
}

/* ---- rows for the remaining submissions ---- */

static bool names_groups(const struct submissions *submissions)
{
    for (size_t s = 0; s < submissions->count; s++) {
        struct spelling name = spelling_of(submissions->items[s].name);
        struct text first_word = {name.words, strcspn(name.words, " 0123456789")};
        if (submissions->items[s].layout == LAYOUT_MOODLE && text_is_one_of(first_word, GROUP_WORDS)) {
            return true;
        }
    }
    return false;
}

static void add_unlisted(struct roster *roster, const struct submission *submission)
{
    struct roster_row *row = roster_add(roster, &(struct student){}, "");

    row->submission = submission;
    row->match = roster->has_list ? MATCH_UNLISTED : MATCH_EXACT;
}

/* Without a worksheet, the number in a folder's name is the only way back into Moodle. A group's number must
 * never go there, because Moodle would take it for a student's. */
static void take_moodle_number(const struct roster *roster, struct roster_row *row)
{
    bool is_own_folder = row->submission != nullptr && row->student.group[0] == '\0';

    if (is_own_folder && !roster->has_worksheet && !roster->has_bare_groups && row->student.moodle_id == 0) {
        row->student.moodle_id = row->submission->moodle_id;
    }
}

/* ---- the names of the rows ---- */

/* One student's plain file keeps its own name, which stored grades have as the name of its row. */
static const char *preferred_name(const struct roster_row *row)
{
    const struct student *student = &row->student;

    if (row->submission == nullptr) {
        return student->name;
    }
    bool has_only_name = student->moodle_id == 0 && student->group[0] == '\0' && student->number[0] == '\0' &&
                         student->login[0] == '\0';
    if (student->name[0] == '\0' || (has_only_name && row->submission->layout == LAYOUT_PLAIN)) {
        return row->submission->name;
    }
    return student->name;
}

/* The name must be usable as a folder. It is cut, so that a number can be appended. */
static void set_name(struct roster_row *row, const char *wanted)
{
    struct text name = text_cut(text_of(wanted), ROW_NAME_MAX - ADDITIONS_MAX);
    char copy[ROW_NAME_MAX];
    bool is_hidden = wanted[0] == '.' || wanted[0] == '\0';

    snprintf(copy, sizeof copy, "%s%.*s", is_hidden ? "_" : "", (int)name.length, name.bytes);
    for (char *slash; (slash = strchr(copy, '/')) != nullptr;) {
        *slash = '-';
    }
    text_copy(row->name, sizeof row->name, text_of(copy));
}

static const char *entry_of(const struct roster_row *row)
{
    return row->submission != nullptr ? row->submission->entry : "";
}

static int compare_rows(const void *a, const void *b)
{
    const struct roster_row *left = a;
    const struct roster_row *right = b;
    int order = strcmp(left->name, right->name);

    if (order == 0) { /* a listed student comes first */
        order = (left->match == MATCH_UNLISTED) - (right->match == MATCH_UNLISTED);
    }
    if (order == 0) {
        order = strcmp(entry_of(left), entry_of(right));
    }
    if (order == 0) {
        order = (left->student.moodle_id > right->student.moodle_id) -
                (left->student.moodle_id < right->student.moodle_id);
    }
    if (order == 0) {
        order = strcmp(left->student.number, right->student.number);
    }
    return order;
}

/* Letter case is ignored, because it does not distinguish folders on Windows and macOS. */
static bool has_namesake(const struct roster *roster, const struct roster_row *row, size_t among)
{
    for (size_t i = 0; i < among; i++) {
        if (&roster->rows[i] != row && strcasecmp(roster->rows[i].name, row->name) == 0) {
            return true;
        }
    }
    return false;
}

/* maria.c and maria.zip become maria and maria-2, so that each gets its own page. */
static void number_namesakes(struct roster *roster)
{
    for (size_t i = 1; i < roster->count; i++) {
        struct roster_row *row = &roster->rows[i];
        size_t length = strlen(row->name);
        if (!has_namesake(roster, row, i)) {
            continue;
        }
        for (unsigned number = 2; has_namesake(roster, row, roster->count); number++) {
            snprintf(row->name + length, sizeof row->name - length, "-%u", number);
        }
    }
}

static void name_rows(struct roster *roster, bool sort)
{
    for (size_t i = 0; i < roster->count; i++) {
        struct roster_row *row = &roster->rows[i];
        bool has_name = row->name[0] != '\0';
        set_name(row, has_name ? row->name : preferred_name(row));
    }
    if (sort && roster->count > 1) {
        qsort(roster->rows, roster->count, sizeof *roster->rows, compare_rows);
    }
    number_namesakes(roster);
}

/* ---- the whole table ---- */

static void check_date(struct roster_row *row)
{
    if (row->submission != nullptr && row->student.unread_date[0] != '\0') {
        snprintf(row->problem, sizeof row->problem,
                 _("the date \"%.200s\" cannot be read. Write it as 2026-12-01 23:59"),
                 row->student.unread_date);
    }
}

static void drop_open_rows(struct roster *roster)
{
    size_t kept = 0;

    for (size_t i = 0; i < roster->count; i++) {
        if (!is_open(&roster->rows[i])) {
            roster->rows[kept++] = roster->rows[i];
        }
    }
    roster->count = kept;
}

void roster_match(struct roster *roster, const struct submissions *submissions, bool needs_times)
{
    struct matcher matcher = matcher_new(roster, submissions);

    roster->has_list = roster->count > 0;
    for (enum sign sign = SIGN_GROUP; sign < SIGN_RESEMBLANCE; sign++) {
        match_by(&matcher, sign);
    }
    for (size_t r = 0; submissions->is_class && r < matcher.student_count; r++) {
        if (may_lack_code(&matcher, r)) {
            check_absence(&matcher, r);
        }
    }
    for (size_t s = 0; s < submissions->count; s++) {
        if (matcher.uses[s] == USE_FREE) {
            add_unlisted(roster, &submissions->items[s]);
        }
    }
    roster->has_bare_groups = !roster->has_worksheet && names_groups(submissions);
    for (size_t r = 0; r < roster->count; r++) {
        struct roster_row *row = &roster->rows[r];
        assert((row->submission == nullptr) == (row->match == MATCH_NONE));
        take_moodle_number(roster, row);
        if (needs_times) {
            check_date(row);
        }
        text_make_printable(row->problem);
    }
    name_rows(roster, submissions->is_class);
    if (!submissions->is_class) {
        drop_open_rows(roster);
    }
    free(matcher.signs);
    free(matcher.uses);
}

void roster_name_rows(struct roster *roster)
{
    name_rows(roster, false);
}

bool roster_knows(const struct roster *roster, const struct submission *submission)
{
    struct submission_names found = submission_names_of(submission);

    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_row *row = &roster->rows[i];
        struct student_names listed = student_names_of(&row->student, row->earlier_entry);
        if (sign_between(&listed, &found) < SIGN_RESEMBLANCE) {
            return true;
        }
    }
    return false;
}

static bool is_called(const struct roster_row *row, const char *name, bool exactly)
{
    if (exactly) {
        return strcmp(row->name, name) == 0;
    }
    return names_equal(row->name, name) || names_equal(row->student.name, name) ||
           names_equal(row->student.group, name);
}

/* True if the row has this name, or shares its submission with a row that has it. */
static bool is_selected(const struct roster *roster, const struct roster_row *row, const char *name,
                        bool exactly)
{
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_row *other = &roster->rows[i];
        bool is_partner = row->submission != nullptr && other->submission == row->submission;
        if ((other == row || is_partner) && is_called(other, name, exactly)) {
            return true;
        }
    }
    return false;
}

int roster_keep_only(struct roster *roster, const char *name, struct error *error)
{
    struct roster selected = {};
    bool has_exact = false;

    for (size_t i = 0; i < roster->count; i++) {
        has_exact = has_exact || is_called(&roster->rows[i], name, true);
    }
    for (size_t i = 0; i < roster->count; i++) {
        if (is_selected(roster, &roster->rows[i], name, has_exact)) {
            *memory_add(selected.rows, selected.count, selected.capacity) = roster->rows[i];
        }
    }
    free(roster->rows);
    roster->rows = selected.rows;
    roster->count = selected.count;
    roster->capacity = selected.capacity;
    if (roster->count == 0) {
        return error_set(error, ERROR_CONFIG, "--only: there is no student \"%.60s\"", name);
    }
    return 0;
}
