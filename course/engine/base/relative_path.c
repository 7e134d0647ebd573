#include "course/engine/base/relative_path.h"

#include "common/system/path.h"
#include "course/engine/base/symbol.h"

/* The number of slashes up to the end of the path's root: "/", "C:/", or "//server/share/". */
static int slashes_of_root(const char *path)
{
    return strncmp(path, "//", 2) == 0 ? 4 : 1;
}

const char *relative_path(const char *from, const char *to)
{
    const char *up = PATH_OF("%s/", from);
    struct buffer path = {};
    size_t common = 0;
    int common_slashes = 0;

    for (size_t i = 0; up[i] != '\0' && up[i] == to[i]; i++) {
        if (up[i] == '/') {
            common = i + 1;
            common_slashes++;
        }
    }
    if (common_slashes < slashes_of_root(to)) {
        return symbol_of_string(to)->string;
    }
    for (size_t i = common; up[i] != '\0'; i++) {
        buffer_add_string(&path, up[i] == '/' ? "../" : "");
    }
    buffer_add_string(&path, to + common);
    return symbol_take(&path)->string;
}
