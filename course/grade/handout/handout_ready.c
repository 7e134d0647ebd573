#include "course/grade/handout/handout_ready.h"

#include "common/base/words.h"
#include "common/config.h"
#include "course/grade/handout/handout_templates.h"
#include "course/page/page.h"
#include "lab/base/wrap.h"

#define BUILT_FILE_MAX (64 * 1024 * 1024)

static void add_remark(struct buffer *remarks, const char *sentences)
{
    wrap_paragraph(remarks, "  ", sentences);
    buffer_add_char(remarks, '\n');
}

/* `loss` says what students lack. `target` is the goal of make that builds the file. */
static void advise_building(struct buffer *remarks, const struct task *task, const char *loss,
                            const char *target)
{
    const char *advice = _("To add it, run this, and write the handout again:");
    const char *command = STRING_OF("make %s", target);

    if (config_text("ORDEM_IMAGE", nullptr) != nullptr) { /* see course/handout-files */
        advice = _("To add it, write the handout again, with a network and with this command:");
        command = "docker compose run --rm lab handout …";
    } else if (task->is_installed) {
        advice =
            _("To add it, run this in Ordem's sources, install Ordem again, and write the handout again:");
    }
    wrap_paragraph(remarks, "  ", STRING_OF("%s %s", loss, advice));
    buffer_add_format(remarks, "    %s\n\n", command);
}

/* Reads a file below build/, which an installed Ordem has, too. Returns false if it is not built. */
static bool read_built(const struct task *task, const char *path, struct buffer *content)
{
    return file_read(PATH_OF("%s/build/%s", task->top, path), BUILT_FILE_MAX, content) == 0;
}

static void add_page(struct bundle *out, const struct grading *grading, struct buffer *remarks)
{
    const struct task *task = &grading->task;
    struct page_handout handout = {.exercise = &grading->exercise,
                                   .files = out,
                                   .last_level = grading->rubric.last_level,
                                   .has_own_points = !handout_has_default_points(grading)};
    const char *obstacle = page_obstacle(&handout);
    struct buffer template = {};
    struct buffer page = {};

    if (obstacle != nullptr) {
        add_remark(remarks, STRING_OF(_("This handout has no page for a browser: %s."), obstacle));
    } else if (read_built(task, PAGE_TEMPLATE, &template) &&
               page_fill(buffer_text(&template), &handout, &page)) {
        bundle_add(out, PATH_OF("%s.html", task->name), buffer_text(&page));
    } else {
        advise_building(remarks, task,
                        _("The page for a browser is not built, so all students must install something."),
                        "page");
    }
    buffer_free(&template);
    buffer_free(&page);
}

static void add_windows_lab(struct bundle *out, const struct task *task, struct buffer *remarks)
{
    struct buffer program = {};

    if (read_built(task, "windows/" HANDOUT_WINDOWS_LAB, &program)) {
        bundle_add(out, HANDOUT_WINDOWS_LAB, buffer_text(&program));
    } else {
        advise_building(remarks, task, _("lab.exe is not built, so students on Windows need WSL or Docker."),
                        "windows");
    }
    buffer_free(&program);
}

void handout_add_ready_files(struct bundle *out, const struct grading *grading, struct buffer *remarks)
{
    add_page(out, grading, remarks);
    if (grading->options.language != LANGUAGE_C) { /* the library for C needs Linux */
        add_windows_lab(out, &grading->task, remarks);
    }
}
