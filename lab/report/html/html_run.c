#include "lab/report/html/html_run.h"

#include "common/memory.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <zlib.h>

#define DEFLATE_LEVEL 5

/* Writes the data, deflated and in base64, into an element that the browser neither shows nor runs. Frees the
 * data. */
static void put_data(FILE *out, const char *id, struct buffer *data)
{
    uLongf length = compressBound(data->length);
    unsigned char *packed = memory_new(length);
    unsigned char *base64 = memory_new(length / 3 * 4 + 5); /* with padding and a NUL */

    if (compress2(packed, &length, (const unsigned char *)data->bytes, data->length, DEFLATE_LEVEL) != Z_OK) {
        memory_exhausted(); /* compressBound excludes the other errors */
    }
    EVP_EncodeBlock(base64, packed, (int)length);
    fprintf(out, "<script type=\"text/plain\" id=\"%s\">%s</script>\n", id, base64);
    free(base64);
    free(packed);
    buffer_free(data);
}

void html_put_document(FILE *out, const char *id, cJSON *document)
{
    struct buffer json = {};

    document_write(&json, document);
    put_data(out, id, &json);
}

void html_put_run(FILE *out, size_t number, const char *name, const struct report *report)
{
    struct drawn_run run;
    char id[64];

    drawn_run_open(&run, report);
    snprintf(id, sizeof id, "run%zu", number);
    html_put_document(out, id, html_summarize(&run, name));
    for (size_t block = 0; block * BLOCK_EVENTS < run.history->event_count; block++) {
        struct buffer data = {};
        html_write_block(&run, block, &data);
        snprintf(id, sizeof id, "run%zu-%zu", number, block);
        put_data(out, id, &data);
    }
    drawn_run_free(&run);
}
