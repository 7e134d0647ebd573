#include "lab/report/html/page_policy.h"

#include "lab/base/diagram/diagram.h"

#include <openssl/evp.h>
#include <openssl/sha.h>

#define BASE64_LENGTH 44 /* of a SHA-256 hash */

static void add_hash(struct buffer *out, const char *text)
{
    unsigned char hash[SHA256_DIGEST_LENGTH] = {};
    unsigned char base64[BASE64_LENGTH + 1];

    SHA256((const unsigned char *)text, strlen(text), hash);
    EVP_EncodeBlock(base64, hash, sizeof hash);
    buffer_add_format(out, "'sha256-%s'", base64);
}

void page_policy_add(struct buffer *out, const char *style, const char *script)
{
    buffer_add_string(out, "default-src 'none'; style-src ");
    add_hash(out, style);
    buffer_add_string(out, "; " DIAGRAM_POLICY "; script-src ");
    add_hash(out, script);
}
