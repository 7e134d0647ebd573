#include "lab/base/program_image.h"

#include "common/base/words.h"

#include <stdlib.h>

static const char *variable_or(const char *name, const char *usual)
{
    const char *value = getenv(name);

    return value != nullptr && value[0] != '\0' ? value : usual;
}

bool program_is_missing_in_image(const char *name, struct error *error)
{
    const char *remedy = variable_or("ORDEM_IMAGE", nullptr);

    if (remedy != nullptr) {
        error_set(error, ERROR_PROCESS,
                  "this container has no %s. Use a larger image, which takes minutes to build: %s", name,
                  remedy);
    }
    return remedy != nullptr;
}

const char *program_lab_for_live(const char *usual)
{
    return variable_or("ORDEM_LAB_FOR_LIVE", usual);
}

const char *program_lab_for_runs(const char *usual)
{
    return program_is_in_part_image() ? variable_or("ORDEM_IMAGE", usual) : usual;
}

/* tools/lab-in-container sets this variable for a command, but not for its shell. */
bool program_runs_through_compose(void)
{
    return variable_or("ORDEM_LAB_FOR_LIVE", nullptr) != nullptr;
}

bool program_is_in_part_image(void)
{
    return variable_or("LAB_SOURCES", nullptr) != nullptr;
}

const char *program_build_warning(void)
{
    return _("Its first use builds a large image, for several minutes.");
}
