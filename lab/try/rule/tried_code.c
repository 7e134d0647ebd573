#include "lab/try/rule/tried_code.h"

#include "common/base/random.h"
#include "common/system/directory.h"
#include "common/system/file.h"

#include <inttypes.h>
#include <stdlib.h>

/* Returns false if the user has no cache. No folder below the working directory takes its place, because that
 * may have come with the scene. */
static bool find_entry(struct text code, char path[PATH_MAX])
{
    const char *cache = getenv("XDG_CACHE_HOME");
    const char *home = getenv("HOME");

    if (cache != nullptr && cache[0] == '/') {
        path_format(path, "%s/ordem-tried/%016" PRIx64, cache, random_hash(code));
        return true;
    }
    if (home != nullptr && home[0] == '/') {
        path_format(path, "%s/.cache/ordem-tried/%016" PRIx64, home, random_hash(code));
        return true;
    }
    return false;
}

void tried_code_add(struct text code)
{
    char path[PATH_MAX];

    if (!tried_code_has(code) && find_entry(code, path) &&
        directory_make(FOLDER_OF(path), "HOME", nullptr) == 0) {
        (void)file_replace(path, code, 0600); /* without this record, `lab live` only asks */
    }
}

bool tried_code_has(struct text code)
{
    char path[PATH_MAX];
    struct buffer known = {};
    bool is_known = find_entry(code, path) && file_read(path, code.length, &known) == 0 &&
                    text_equal(buffer_text(&known), code);

    buffer_free(&known);
    return is_known;
}
