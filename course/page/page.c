/* The page reads its files from elements with the attribute data-file, whose content is in Base64. */
#include "course/page/page.h"

#include "common/base/words.h"
#include "course/grade/base/files.h"
#include "lab/base/diagram/diagram.h"

#include <openssl/evp.h>

#define MARK "<!-- exercises -->"

static bool has_skeleton(const struct page_handout *handout)
{
    const char *folder = PATH_OF(".ordem/exercises/%s/skeleton", handout->exercise->name);

    for (size_t i = 0; i < handout->files->count; i++) {
        const char *path = handout->files->files[i].path;
        if (path_is_below(path, folder) && path_matches(path, "*.py *.js *.mjs *.cjs")) {
            return true;
        }
    }
    return false;
}

const char *page_obstacle(const struct page_handout *handout)
{
    const char *checker = handout->exercise->check[0];
    const char *algorithm_checker = handout->exercise->algorithm_check[0];

    if (!has_skeleton(handout)) {
        return _("a browser runs only Python and JavaScript");
    }
    if ((checker != nullptr && !path_matches(checker, "*.py")) ||
        (algorithm_checker != nullptr && !path_matches(algorithm_checker, "*.py"))) {
        return _("a browser runs only a checker in Python");
    }
    return nullptr;
}

/* Adds a file of the exercise's folder. */
static void add_file(struct buffer *out, const struct page_handout *handout, const char *name,
                     struct text bytes)
{
    size_t room = (bytes.length + 2) / 3 * 4 + 1; /* with a NUL */

    buffer_add_string(out, "<script type=\"text/plain\" data-file=\"");
    diagram_add_escaped(out, text_of(PATH_OF("exercises/%s/%s", handout->exercise->name, name)));
    buffer_add_string(out, "\">");
    unsigned char *encoded = (unsigned char *)buffer_reserve(out, room);
    out->length += (size_t)EVP_EncodeBlock(encoded, (const unsigned char *)bytes.bytes, (int)bytes.length);
    buffer_add_string(out, "</script>\n");
}

static void add_if_needed(struct buffer *out, const struct page_handout *handout,
                          const struct bundle_file *file)
{
    struct text rest = text_of(file->path);
    bool is_page = text_skip(&rest, HANDOUT_PAGES);
    bool is_picture = is_page && path_matches(file->path, "*.svg *.png *.jpg *.webp");
    bool is_points = handout->has_own_points && text_is(rest, "points.txt");

    if (is_picture || is_points ||
        text_skip(&rest, PATH_OF(".ordem/exercises/%s/", handout->exercise->name))) {
        add_file(out, handout, rest.bytes, file->bytes);
    } else if (text_is_one_of(rest, "TASK.md TASK.pt-BR.md")) {
        add_file(out, handout, PATH_OF("README%s", strchr(file->path, '.')), file->bytes);
    }
}

bool page_fill(struct text template, const struct page_handout *handout, struct buffer *out)
{
    const char *mark =
        template.length > 0 ? memmem(template.bytes, template.length, MARK, strlen(MARK)) : nullptr;

    if (mark == nullptr) {
        return false;
    }
    size_t before = (size_t)(mark - template.bytes);
    buffer_add(out, template.bytes, before);
    for (size_t i = 0; i < handout->files->count; i++) {
        add_if_needed(out, handout, &handout->files->files[i]);
    }
    if (handout->exercise->algorithm != nullptr) {
        add_file(out, handout, "algorithm", text_of(handout->exercise->algorithm));
    }
    if (handout->last_level != nullptr) {
        add_file(out, handout, "last-level", text_of(handout->last_level));
    }
    buffer_add(out, mark + strlen(MARK), template.length - before - strlen(MARK));
    return true;
}
