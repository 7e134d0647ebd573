#include "course/grade/results/copies.h"

#include "common/base/words.h"
#include "course/grade/results/gradebook.h"

#include <stdio.h>

static bool have_same_cell(const cJSON *gradebook, const cJSON *a, const cJSON *b, const char *column)
{
    const char *cell = csv_cell(gradebook, a, column);

    return cell[0] != '\0' && strcmp(cell, csv_cell(gradebook, b, column)) == 0;
}

/* A line of version 1.3.0 has only a fingerprint. */
static bool have_same_code(const cJSON *gradebook, const cJSON *a, const cJSON *b)
{
    return have_same_cell(gradebook, a, b, "structure") || have_same_cell(gradebook, a, b, "fingerprint");
}

bool copies_has_earlier_partner(const cJSON *gradebook, const cJSON *line)
{
    for (const cJSON *other = csv_first_row(gradebook); other != line; other = other->next) {
        if (have_same_cell(gradebook, line, other, "submission") && have_same_code(gradebook, line, other)) {
            return true;
        }
    }
    return false;
}

static bool is_marked(const cJSON *gradebook, const cJSON *line)
{
    return csv_cell(gradebook, line, "same_as")[0] != '\0';
}

/* The members of a group share one submission, which is no copy. */
static void mark_copies_of(cJSON *gradebook, const cJSON *first)
{
    const char *name = csv_cell(gradebook, first, "name");
    bool is_announced = false;

    for (cJSON *other = first->next; other != nullptr; other = other->next) {
        if (!have_same_code(gradebook, first, other) || is_marked(gradebook, other) ||
            have_same_cell(gradebook, first, other, "submission")) {
            continue;
        }
        if (!is_announced) {
            printf("\n  %s\n    %s\n", _("The same code, apart from names, comments and layout:"),
                   gradebook_shown_name(gradebook, first));
            is_announced = true;
        }
        printf("    %s\n", gradebook_shown_name(gradebook, other));
        csv_set(gradebook, other, "same_as", name);
    }
}

static void print_known_solutions(const cJSON *gradebook)
{
    bool is_announced = false;

    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        const char *solution = csv_cell(gradebook, line, "same_as_solution");
        if (solution[0] == '\0') {
            continue;
        }
        if (!is_announced) {
            printf("\n  %s\n", _("The code of a known solution, apart from names, comments and layout:"));
            is_announced = true;
        }
        printf("    %s: %s\n", gradebook_shown_name(gradebook, line), solution);
    }
}

void copies_mark(cJSON *gradebook)
{
    for (cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        csv_set(gradebook, line, "same_as", "");
    }
    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        if (csv_cell(gradebook, line, "fingerprint")[0] != '\0' && !is_marked(gradebook, line)) {
            mark_copies_of(gradebook, line);
        }
    }
    print_known_solutions(gradebook);
}
