/* `lab handout`: a task without its solution, for students and for three grading services. */
#include "course/grade/grade.h"

#include "common/base/words.h"
#include "course/engine/system/system.h"
#include "course/grade/base/files.h"
#include "course/grade/calibration.h"
#include "course/grade/handout/handout_comments.h"
#include "course/grade/handout/handout_html.h"
#include "course/grade/handout/handout_ready.h"
#include "course/grade/handout/handout_sources.h"
#include "course/grade/handout/handout_templates.h"
#include "course/grade/task/skeletons.h"
#include "course/grade/task_choice.h"
#include "course/page/page.h"
#include "lab/base/program_image.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define EXIT_REFUSED  2
#define TASK_NAME_MAX 60

static const char *const usage =
    N_("usage: lab handout TASK [options]\n"
       "\n"
       "Writes a task without its solution: for students, Gradescope, VPL and GitHub.\n"
       "TASK is parte1 to parte4, an exercise, or the folder of your own exercise.\n"
       "\n"
       "  lab handout mutual-exclusion --language python\n"
       "\n"
       "  --language NAME     only python, java, javascript or c (all that the task has)\n"
       "  --out DIR           a new or empty folder (handout-TASK)\n"
       "  --points FILE       your own points, instead of the default ones\n"
       "  --algorithm NAME    demand an algorithm that the exercise's page names;\n"
       "                      any: do not demand the outputs of raft and consensus\n"
       "  --up-to LEVEL       only the first levels of an exercise\n"
       "  --seed N            selects the schedules for the whole class (random)\n"
       "  --solution FILE     code that must earn all points; it is not handed out\n"
       "  --interface KIND    node or rule (order.c), for an exercise that has both\n"
       "\n"
       "exit status: 0 written, 2 not written\n");

/* ---- what students edit ---- */

/* An IDE takes src/ for the root of a Java project. So it does not compile the Java files in .ordem. */
static const char *folder_for(const struct grading *grading, enum language language)
{
    return grading->interface == INTERFACE_NODE && language == LANGUAGE_JAVA ? "src/" : "";
}

/* The comments of a node are in the teacher's language. */
static void add_skeleton(struct bundle *out, const struct grading *grading, const char *path,
                         struct text code)
{
    struct buffer translated = {};

    if (grading->interface == INTERFACE_NODE && words_are_portuguese()) {
        handout_translate_comments(&translated, &grading->exercise, code);
        code = buffer_text(&translated);
    }
    bundle_add(out, path, code);
    buffer_free(&translated);
}

static void add_skeletons(struct bundle *out, const struct grading *grading, bool in_folders)
{
    for (size_t i = 0; i < grading->skeletons.count; i++) {
        const struct bundle_file *skeleton = &grading->skeletons.files[i];
        enum language language = language_of(skeleton->path);
        if (handout_has_language(grading, language)) {
            const char *folder = in_folders ? folder_for(grading, language) : "";
            add_skeleton(out, grading, PATH_OF("%s%s", folder, skeleton->path), skeleton->bytes);
        }
    }
}

/* Copies of the libraries beside the skeletons, for editors. The lab runs its own. For a node in Python or C,
 * .vscode/settings.json names the lab's copy instead. */
static void add_libraries(struct bundle *out, const struct grading *grading)
{
    static const struct {
        enum interface interface;
        enum language language;
        const char *source, *path;
    } libraries[] = {{INTERFACE_NODE, LANGUAGE_JAVA, "java/ordem", "src/ordem"},
                     {INTERFACE_NODE, LANGUAGE_JAVASCRIPT, "javascript/ordem.js",
                      "node_modules/ordem/index.js"},
                     {INTERFACE_RULE, LANGUAGE_PYTHON, RULE_HELPERS "/ordem.py", "ordem.py"},
                     {INTERFACE_RULE, LANGUAGE_JAVA, RULE_HELPERS "/Ordem.java", "Ordem.java"}};

    for (size_t i = 0; i < COUNT_OF(libraries); i++) {
        if (libraries[i].interface != grading->interface ||
            !handout_has_language(grading, libraries[i].language)) {
            continue;
        }
        const char *origin = grading->interface == INTERFACE_NODE
                                 ? PATH_OF("%s/lib/%s", grading->exercise.home, libraries[i].source)
                                 : skeleton_source_path(&grading->task, libraries[i].source);
        bundle_read(out, origin, libraries[i].path, 0);
    }
}

static void add_pictures(struct bundle *out, const struct exercise *exercise)
{
    struct bundle files = {};

    bundle_read(&files, exercise->folder, "", 0);
    for (size_t i = 0; i < files.count; i++) {
        const struct bundle_file *file = &files.files[i];
        if (path_matches(file->path, "*.svg *.png *.jpg *.webp") && strchr(file->path + 1, '/') == nullptr) {
            bundle_add(out, PATH_OF(HANDOUT_PAGES "%s", file->path + 1), file->bytes);
        }
    }
    bundle_free(&files);
}

static void add_points(struct bundle *out, const struct grading *grading, const char *path)
{
    bundle_read(out, PATH_OF("%s/points.txt", grading->out), path, 0);
}

/* The top folder gets only the start page, the student's files and the programs. */
static void add_node_task(struct bundle *out, const struct grading *grading, struct buffer *remarks)
{
    add_points(out, grading, HANDOUT_PAGES "points.txt");
    handout_add_engine(out, grading);
    handout_add_exercise(out, grading);
    handout_add_templates(out, grading,
                          ".devcontainer/devcontainer.json .vscode/settings.json .ordem/handout.txt");
    if (handout_has_language(grading, LANGUAGE_JAVA)) {
        handout_add_templates(out, grading, "pom.xml");
    }
    add_pictures(out, &grading->exercise);
    handout_add_pages(out, grading, PATH_OF("%s/README", grading->exercise.folder), HANDOUT_PAGES "TASK");
    handout_add_pages(out, grading, skeleton_source_path(&grading->task, "course/docs/node"),
                      HANDOUT_PAGES "NODE");
    handout_add_pages(out, grading, skeleton_source_path(&grading->task, "course/docs/real"),
                      HANDOUT_PAGES "REAL");
    handout_add_pages(out, grading, skeleton_source_path(&grading->task, "course/docs/laptops"),
                      HANDOUT_PAGES "LAPTOPS");
    handout_add_ready_files(out, grading, remarks);

    /* These come last, because they describe the other files. */
    handout_add_templates(out, grading,
                          "START.html " HANDOUT_PAGES "README.md " HANDOUT_PAGES "README.pt-BR.md");
    handout_add_html_pages(out, grading);
}

static void add_rule_task(struct bundle *out, const struct grading *grading)
{
    const struct task *task = &grading->task;
    const char *page = task->is_exercise ? PATH_OF("exercises/%s/rule/README", task->name)
                                         : PATH_OF(TEMPLATES "/%s", task->name);

    add_points(out, grading, "points.txt");
    handout_add_lab(out, grading);
    handout_add_pages(out, grading, skeleton_source_path(task, page), "TASK");
    handout_add_templates(out, grading, "README.md README.pt-BR.md");
}

/* ---- the four results ---- */

static bool write_for_students(const struct grading *grading, struct buffer *remarks, struct error *error)
{
    const char *name = grading->task.name;
    struct bundle files = {};

    add_skeletons(&files, grading, true);
    add_libraries(&files, grading);
    handout_add_templates(&files, grading, "Dockerfile lab");
    if (grading->interface == INTERFACE_NODE) {
        add_node_task(&files, grading, remarks);
    } else {
        add_rule_task(&files, grading);
    }
    bool is_written =
        bundle_write_folder(&files, PATH_OF("%s/%s", grading->out, name), error) == 0 &&
        bundle_write_zip(&files, PATH_OF("%s/", name), PATH_OF("%s/%s.zip", grading->out, name), error) == 0;

    if (grading->interface == INTERFACE_NODE) {
        add_points(&files, grading, "points.txt"); /* for the workflow's grader */
    }
    handout_add_lab(&files, grading);
    handout_add_templates(
        &files, grading,
        ".github/workflows/classroom.yml .ordem/autograde .ordem/autograde.mk .ordem/setup.sh");
    bundle_add(&files, ".gitignore", text_of("/.ordem/build/\n/runs/\n/target/\n__pycache__/\n"));
    bundle_add(&files, ".gitattributes", text_of("* text=auto eol=lf\n"));
    is_written = is_written && bundle_write_folder(&files, PATH_OF("%s/classroom", grading->out), error) == 0;
    bundle_free(&files);
    return is_written;
}

/* Students can read the files on VPL's execution server. So this function writes VPL's archive before it
 * adds run_autograder, which contains the seed. */
static bool write_for_servers(const struct grading *grading, struct error *error)
{
    const char *name = grading->task.name;
    struct bundle server = {};
    struct bundle vpl = {};

    add_skeletons(&vpl, grading, false);
    handout_add_templates(&vpl, grading, "vpl_run.sh vpl_evaluate.sh");
    handout_add_lab(&server, grading);
    if (grading->interface == INTERFACE_NODE) {
        handout_add_exercise(&server, grading);
    }
    add_points(&server, grading, "points.txt");
    handout_add_templates(&server, grading, ".ordem/autograde.mk setup.sh .ordem/autograde");
    bool is_written = bundle_write_folder(&vpl, PATH_OF("%s/vpl", grading->out), error) == 0 &&
                      bundle_write_zip(&server, PATH_OF("ordem-%s/", name),
                                       PATH_OF("%s/vpl/server.zip", grading->out), error) == 0;

    handout_add_templates(&server, grading, "run_autograder");
    is_written =
        is_written && bundle_write_zip(&server, "", PATH_OF("%s/gradescope.zip", grading->out), error) == 0;
    bundle_free(&server);
    bundle_free(&vpl);
    return is_written;
}

/* ---- the command ---- */

static int check_task(const struct grading *grading, struct error *error)
{
    const struct task *task = &grading->task;
    enum language language = grading->options.language;
    bool is_reserved =
        grading->interface == INTERFACE_NODE &&
        path_matches(task->name,
                     "lib classroom vpl seed START parte[1-5] paxos paxos-acceptor paxos-proposer");
    bool is_safe_in_scripts = text_is_name(text_of(task->name), TASK_NAME_MAX, "-_") && task->name[0] != '-';

    if (!path_exists(skeleton_source_path(task, TEMPLATES "/lab.in"))) {
        return error_set(error, ERROR_CONFIG,
                         "Ordem's files were not found: run this in its sources, or after make install");
    }
    if (is_reserved || !is_safe_in_scripts) {
        return error_set(error, ERROR_CONFIG,
                         "rename the folder \"%.60s\": use letters without accents, digits and hyphens, and "
                         "no name of the lab",
                         task->name);
    }
    if (language != LANGUAGE_UNKNOWN && !handout_has_language(grading, language)) {
        return error_set(error, ERROR_CONFIG, "%.60s cannot be solved in %s", task->name,
                         language_title(language));
    }
    return 0;
}

static void warn_of_missing_page(const struct grading *grading)
{
    const char *page = PATH_OF("%s/README", grading->exercise.folder);
    bool has_page = path_exists(PATH_OF("%s.md", page)) || path_exists(PATH_OF("%s.pt-BR.md", page));

    if (grading->interface == INTERFACE_NODE && !has_page) {
        printf("%s\n\n", _("  Warning: the exercise has no page, so the handout does not describe the task.\n"
                           "  Write a README.md beside its exercise.txt, or give students your own sheet."));
    }
}

/* `name` is the task as the teacher has typed it. */
static void print_grading_command(const struct grading *grading, const char *name, const char *out)
{
    struct buffer command = {};

    if (program_runs_through_compose()) {
        buffer_add_string(&command, COMPOSE_RUN); /* only the service `grade` has a sandbox */
    } else {
        argument_quote(system_program_name(), &command);
    }
    buffer_add_string(&command, " grade ");
    argument_quote(name, &command);
    buffer_add_string(&command, " submissions --points ");
    argument_quote(PATH_OF("%s/points.txt", out), &command);
    if (grading->has_both_interfaces) {
        buffer_add_format(&command, " --interface %s", interface_name(grading->interface));
    }
    printf(_("  To grade the folder submissions by this handout's terms:\n    %s\n\n"),
           buffer_string(&command));
    buffer_free(&command);
}

static int write_handout(struct grading *grading, const char *name, struct buffer *remarks,
                         struct error *error)
{
    const struct task *task = &grading->task;
    const char *out =
        grading->options.out != nullptr ? grading->options.out : PATH_OF("handout-%s", task->name);

    rmdir(out); /* removes only an empty folder */
    if (path_exists(out)) {
        return error_set(error, ERROR_FILE,
                         "%s already exists: remove it, or choose another folder with --out", out);
    }
    if (grading_make_folders(grading, out, error) != 0 || calibrate(grading, error) != 0) {
        unlink(PATH_OF("%s/seed", out)); /* leaves the folder empty for the next attempt */
        return error->code;
    }
    if (rubric_write(&grading->rubric, PATH_OF("%s/points.txt", out), error) != 0 ||
        !write_for_students(grading, remarks, error) || !write_for_servers(grading, error)) {
        return error->code;
    }
    printf(_("\n  Written to %s:\n"
             "    %-22s for students; also as a folder\n"
             "    classroom/             a template repository for GitHub, with a workflow\n"
             "    gradescope.zip         the autograder for Gradescope (secret)\n"
             "    vpl/                   the files for Moodle's VPL (secret)\n"
             "    points.txt, seed       for lab grade (the seed is secret)\n\n"),
           out, STRING_OF("%s.zip", task->name));
    print_grading_command(grading, name, out);
    fputs(buffer_string(remarks), stdout);
    warn_of_missing_page(grading);
    return 0;
}

static int run(struct grading *grading, int argc, char **argv, struct error *error)
{
    if (grading_read_options(&grading->options, argc, argv, error) != 0) {
        return error->code;
    }
    if (grading->options.help != HELP_NONE) { /* all options fit on one screen */
        fputs(_(usage), stdout);
        return 0;
    }
    if (optind != argc - 1) {
        return error_set(error, ERROR_CONFIG, "lab handout needs one task: see lab handout --help");
    }
    if (grading->options.interface == INTERFACE_SHORT) {
        return error_set(error, ERROR_CONFIG,
                         "a short program has no handout: students edit it in their clones");
    }
    if (task_choose(grading, argv[optind], error) != 0 || check_task(grading, error) != 0 ||
        task_demand_default_algorithm(grading, error) != 0) {
        return error->code;
    }
    struct buffer remarks = {};
    int code = write_handout(grading, argv[optind], &remarks, error);
    buffer_free(&remarks);
    return code;
}

int handout_command(int argc, char **argv)
{
    struct grading grading = {.options.unsafe = true}; /* only the teacher's own code runs */
    struct error error = {};
    int code = run(&grading, argc, argv, &error);

    if (code != 0) {
        fflush(stdout);
        fprintf(stderr, "lab: %s\n", error.words);
    }
    grading_close(&grading);
    return code == 0 ? EXIT_SUCCESS : EXIT_REFUSED;
}
