#include "course/grade/base/confined_solution.h"

#include "common/config.h"
#include "common/memory.h"

#include <assert.h>
#include <stdlib.h>

bool confined_solution_has_language(const struct sandbox *sandbox, enum language language)
{
    bool has_all = language != LANGUAGE_UNKNOWN;

    for (const char *const *program = language_programs(language); has_all && *program != nullptr;
         program++) {
        struct subprocess search = {LIST_OF("sh", "-c", "command -v \"$0\"", *program),
                                    .output = STREAM_DISCARDED, .errors = STREAM_DISCARDED};
        has_all = sandbox_run(sandbox, (struct sandbox_access){}, search) == 0;
    }
    return has_all;
}

/* The Java library is compiled outside the sandbox, and must be compiled for the Java inside. */
static void prefer_programs_of_sandbox(void)
{
    struct buffer search_path = {};

    buffer_add_format(&search_path, SANDBOX_PATH ":%s", config_text("PATH", "/bin"));
    setenv("PATH", buffer_string(&search_path), 1);
    buffer_free(&search_path);
}

/* The compiler may write to the build folder, but the node may not. Both prefixes have the same length. */
static void forbid_writing(struct solution *solution, const struct arguments *for_compiler,
                           const struct arguments *for_node)
{
    assert(for_compiler->count == for_node->count);
    for (size_t i = 0; i < for_node->count; i++) {
        free((char *)solution->command.items[i]);
        solution->command.items[i] = memory_copy_text(for_node->items[i], strlen(for_node->items[i]));
    }
}

bool confined_solution_build(struct solution *solution, const struct sandbox *sandbox, const char *libraries,
                             struct solution_options options, struct fatal_error *fatal_error)
{
    struct arguments for_compiler = {};
    struct arguments for_node = {};

    if (!sandbox->is_off || sandbox->as_other_user) {
        prefer_programs_of_sandbox();
    }
    sandbox_add_prefix(sandbox, (struct sandbox_access){LIST_OF(libraries), options.build_folder},
                       &for_compiler);
    sandbox_add_prefix(sandbox, (struct sandbox_access){LIST_OF(libraries, options.build_folder)}, &for_node);
    options.prefix = for_compiler.items;
    bool is_built = solution_build(solution, &options, fatal_error);
    if (is_built) {
        forbid_writing(solution, &for_compiler, &for_node);
    }
    arguments_free(&for_node);
    arguments_free(&for_compiler);
    return is_built;
}
