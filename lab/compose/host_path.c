#include "lab/compose/host_path.h"

#include "common/base/text.h"
#include "common/config.h"
#include "lab/plan/run_programs.h"

#include <ctype.h>
#include <limits.h>
#include <unistd.h>

/* PowerShell passes ~ on unexpanded. */
static bool is_absolute(const char *path)
{
    bool has_drive = isalpha((unsigned char)path[0]) && path[1] == ':';

    return path[0] == '/' || path[0] == '~' || has_drive;
}

/* The number of folders between the clone's top and the working directory. */
static unsigned depth_in_clone(void)
{
    char clone[PATH_MAX];
    char here[PATH_MAX];
    unsigned depth = 0;

    if (!run_find_sources(clone, sizeof clone) || getcwd(here, sizeof here) == nullptr) {
        return 0;
    }
    struct text below = text_of(here);
    text_skip(&below, clone);
    for (size_t i = 0; i < below.length; i++) {
        depth += below.bytes[i] == '/';
    }
    return depth;
}

static bool climbs_out_of_clone(const char *path)
{
    struct text rest = text_of(path);
    unsigned climbed = 0;

    while (text_skip(&rest, "../") || text_skip(&rest, "..\\")) {
        climbed++;
    }
    return climbed > depth_in_clone();
}

bool host_path_is_hidden(const char *path)
{
    if (config_text("ORDEM_IMAGE", nullptr) == nullptr || access(path, F_OK) == 0) {
        return false;
    }
    return is_absolute(path) || climbs_out_of_clone(path);
}
