#include "course/grade/task/grading.h"

#include "common/system/directory.h"
#include "course/grade/base/files.h"
#include "lab/base/processors.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdlib.h>

const char *interface_name(enum interface interface)
{
    static const char *const names[INTERFACES] = {[INTERFACE_RULE] = "rule",
                                                  [INTERFACE_NODE] = "node",
                                                  [INTERFACE_SHORT] = "short"};

    return names[interface];
}

enum interface interface_find(const char *name)
{
    enum interface interface = 0;

    while (interface < INTERFACES && !text_is(text_of(name), interface_name(interface))) {
        interface++;
    }
    return interface;
}

static bool take_language(struct grade_options *options, const char *value)
{
    for (options->language = 0; options->language < LANGUAGE_UNKNOWN; options->language++) {
        if (strcasecmp(value, language_folder(options->language)) == 0) {
            return true;
        }
    }
    return false;
}

static bool take_level(struct grade_options *options, const char *value)
{
    for (size_t i = 0; i < LEVEL_OPTIONS_MAX; i++) {
        if (options->levels[i] == nullptr) {
            options->levels[i] = value;
            return true;
        }
    }
    return false;
}

/* Returns false for an unknown option or an invalid value. */
static bool take_option(struct grade_options *options, int letter, const char *value)
{
    switch (letter) {
    case 'p':
        options->points = value;
        return true;
    case 'l':
        options->students = value;
        return true;
    case 'S':
        options->solution = value;
        return true;
    case 'k':
        options->skeleton = value;
        return true;
    case 'd':
        options->due = value;
        return true;
    case 'O':
        options->only = value;
        return true;
    case 'A':
        options->algorithm = value;
        return true;
    case 'U':
        options->up_to = value;
        return true;
    case 'v':
        return take_level(options, value);
    case 'H':
        options->interface = INTERFACE_SHORT;
        return true;
    case 'o':
        options->out = value;
        return true;
    case 'u':
        options->unsafe = true;
        return true;
    case 'h':
        options->help = HELP_COMMON;
        return true;
    case 'a':
        options->help = HELP_ALL;
        return true;
    case 'i':
        options->interface = interface_find(value);
        return options->interface != INTERFACES;
    case 'L':
        return take_language(options, value);
    case 's':
        return text_to_int(text_of(value), 1, INT64_MAX, &options->seed);
    case 'j':
        return text_to_int(text_of(value), 1, JOBS_MAX, &options->jobs);
    default:
        return false;
    }
}

int grading_read_options(struct grade_options *options, int argc, char **argv, struct error *error)
{
    static const struct option of_grade[] = {
        {"points", required_argument, nullptr, 'p'},    {"solution", required_argument, nullptr, 'S'},
        {"out", required_argument, nullptr, 'o'},       {"seed", required_argument, nullptr, 's'},
        {"interface", required_argument, nullptr, 'i'}, {"algorithm", required_argument, nullptr, 'A'},
        {"up-to", required_argument, nullptr, 'U'},     {"short", no_argument, nullptr, 'H'},
        {"level", required_argument, nullptr, 'v'},     {"students", required_argument, nullptr, 'l'},
        {"skeleton", required_argument, nullptr, 'k'},  {"due", required_argument, nullptr, 'd'},
        {"only", required_argument, nullptr, 'O'},      {"jobs", required_argument, nullptr, 'j'},
        {"unsafe", no_argument, nullptr, 'u'},          {"help", no_argument, nullptr, 'h'},
        {"help-all", no_argument, nullptr, 'a'},        {nullptr}};
    static const struct option of_handout[] = {{"points", required_argument, nullptr, 'p'},
                                               {"solution", required_argument, nullptr, 'S'},
                                               {"out", required_argument, nullptr, 'o'},
                                               {"seed", required_argument, nullptr, 's'},
                                               {"interface", required_argument, nullptr, 'i'},
                                               {"algorithm", required_argument, nullptr, 'A'},
                                               {"up-to", required_argument, nullptr, 'U'},
                                               {"language", required_argument, nullptr, 'L'},
                                               {"help", no_argument, nullptr, 'h'},
                                               {"help-all", no_argument, nullptr, 'a'},
                                               {nullptr}};
    const struct option *long_options = strcmp(argv[0], "handout") == 0 ? of_handout : of_grade;

    options->jobs = processors_available(JOBS_MAX);
    options->interface = INTERFACES;
    options->language = LANGUAGE_UNKNOWN;
    optind = opterr = 0;
    while (options->help == HELP_NONE) {
        int letter = getopt_long(argc, argv, "h", long_options, nullptr);
        if (letter == -1) {
            break;
        }
        if (!take_option(options, letter, optarg)) {
            return error_set(error, ERROR_CONFIG, "invalid option or value \"%.60s\": see lab %s --help",
                             argv[optind - 1], argv[0]);
        }
    }
    return 0;
}

int grading_make_folders(struct grading *grading, const char *out, struct error *error)
{
    char scratch[] = "/tmp/ordem-grade-XXXXXX";

    if (directory_make(out, "--out", error) != 0) {
        return ERROR_FILE;
    }
    if (realpath(out, grading->out) == nullptr || mkdtemp(scratch) == nullptr) {
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be written", scratch);
    }
    memcpy(grading->scratch, scratch, sizeof scratch);
    return 0;
}

int grading_save_seed(const struct grading *grading, struct error *error)
{
    const char *seed = STRING_OF("%" PRId64 "\n", grading->options.seed);

    return path_replace(PATH_OF("%s/seed", grading->out), text_of(seed), 0600, error);
}

bool grading_is_skeleton(const struct grading *grading, uint64_t fingerprint)
{
    bool is_skeleton = fingerprint == grading->own_skeleton_fingerprint;

    for (size_t i = 0; i < COUNT_OF(grading->skeleton_fingerprints); i++) {
        is_skeleton = is_skeleton || fingerprint == grading->skeleton_fingerprints[i];
    }
    return is_skeleton && fingerprint != 0;
}

void grading_close(struct grading *grading)
{
    bundle_free(&grading->skeletons);
    directory_remove(grading->scratch, nullptr);
    sandbox_close(&grading->sandbox);
}
