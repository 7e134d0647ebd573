/* lab/try/builder/cluster_tasks: an exercise's rule, without the functions that students write. */
#include "lab/try/builder/try_cluster.h"

#include "common/system/file.h"
#include "tests/unit/unit.h"

#include <unistd.h>

static void the_removal_does_not_depend_on_the_layout(void **)
{
    static const char rule[] = "#define OPEN \\\n {\n"
                               "/* A secret { */ static int helper(void) { return '}'; }\r\n"
                               "static int table[] = {f(1)};\n"
                               "static char *\nkept (int a) {\n\n  return \"\\\"}\";\n  }\n"
                               "// A secret }\n\n"
                               "static void solved(int a) {\n\n if (a) {\n}\n secret(); }\n"
                               "void entry(void) { solved(1); }\n";
    char folder[] = "/tmp/ordem-test-XXXXXX";
    struct cluster_task task = {.rules = ".", .file = "rule.c", .functions = "solved", .helpers = "helper"};
    struct buffer out = {};

    assert_non_null(mkdtemp(folder));
    assert_int_equal(file_replace(PATH_OF("%s/rule.c", folder), text_of(rule), 0600), 0);
    cluster_task_source(&task, folder, "mine.c", &out);
    unlink(PATH_OF("%s/rule.c", folder));
    rmdir(folder);

    assert_text_equal(buffer_text(&out), TEXT("#include \"mine.c\"\n"
                                              "#define OPEN \\\n {\n\r\n"
                                              "static int table[] = {f(1)};\n"
                                              "#define kept(...) given_kept(__VA_ARGS__)\n\n"
                                              "static char *\nkept (int a) {\n\n  return \"\\\"}\";\n  }\n\n"
                                              "void solved(int a);\n"
                                              "void entry(void) { solved(1); }\n"));
    buffer_free(&out);
}

UNIT_MAIN(cmocka_unit_test(the_removal_does_not_depend_on_the_layout))
