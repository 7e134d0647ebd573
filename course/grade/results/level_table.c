#include "course/grade/results/level_table.h"

#include "common/base/words.h"
#include "course/grade/base/html.h"

void level_table_add(struct buffer *out, const struct grading *grading, cell_writer *add_cell,
                     const void *context)
{
    const struct exercise *exercise = &grading->exercise;
    const struct rubric *rubric = &grading->rubric;
    const struct criterion *cells[GUARANTEES_MAX][LEVELS_MAX] = {};
    unsigned levels = 0;
    unsigned guarantees = 0;

    for (const struct criterion *each = rubric->criteria; each < rubric->criteria + rubric->count; each++) {
        if (each->points > 0) {
            cells[each->guarantee][each->level] = each;
            levels |= BIT_OF(each->level);
            guarantees |= BIT_OF(each->guarantee);
        }
    }

    buffer_add_string(out, "<table><tr>");
    html_add_element(out, "th", _("Guarantee"));
    for (int level = 0; level < exercise->level_count; level++) {
        if (has_bit(levels, level)) {
            html_add_element(out, "th", exercise->levels[level].key);
        }
    }
    for (int guarantee = 0; guarantee < exercise->guarantee_count; guarantee++) {
        if (!has_bit(guarantees, guarantee)) {
            continue;
        }
        buffer_add_string(out, "<tr>");
        html_add_element(out, "td", wording_choose(exercise->guarantees[guarantee].title));
        for (int level = 0; level < exercise->level_count; level++) {
            buffer_add_string(out, has_bit(levels, level) ? "<td>" : "");
            if (cells[guarantee][level] != nullptr) {
                add_cell(out, grading, (size_t)(cells[guarantee][level] - rubric->criteria), context);
            }
        }
    }
    buffer_add_string(out, "</table>");
}
