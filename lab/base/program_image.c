#include "lab/base/program_image.h"

#include <stdlib.h>

static const char *variable_or(const char *name, const char *usual)
{
    const char *value = getenv(name);

    return value != NULL && value[0] != '\0' ? value : usual;
}

bool program_is_missing_in_image(const char *name, struct error *error)
{
    const char *remedy = variable_or("ORDEM_IMAGE", NULL);

    if (remedy != NULL) {
        error_set(error, ERROR_PROCESS, "this container has no %s. Use this one instead: %s", name, remedy);
    }
    return remedy != NULL;
}

const char *program_lab_for_live(const char *usual)
{
    return variable_or("ORDEM_LAB_FOR_LIVE", usual);
}

const char *program_lab_for_runs(const char *usual)
{
    return variable_or("LAB_SOURCES", NULL) != NULL ? variable_or("ORDEM_IMAGE", usual) : usual;
}
