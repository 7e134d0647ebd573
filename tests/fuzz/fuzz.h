/* Included by every fuzzer: libFuzzer's entry point, and the checks of texts that users get to see. */
#ifndef ORDEM_FUZZ_H
#define ORDEM_FUZZ_H

#include "common/base/error.h"
#include "common/base/text.h"

#include <assert.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Returns true if a terminal can show the text safely. */
static inline bool is_printable(struct text text)
{
    return text_is_utf8(text) && !text_has_control(text);
}

/* A refusal must have a code and a printable message. */
static inline void check_refusal(const struct error *error)
{
    assert(error->code != ERROR_NONE && error->text[0] != '\0');
    assert(is_printable(text_of(error->text)));
}

#endif
