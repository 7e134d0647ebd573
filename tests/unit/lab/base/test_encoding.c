/* lab/base/encoding, against the C library's iconv. */
#include "lab/base/encoding.h"

#include "tests/unit/unit.h"

#include <iconv.h>

#define ROOM 32

/* Returns the length, or 0 if iconv refuses the text. */
static size_t convert(const char *to, const char *from, struct text text, char out[ROOM])
{
    iconv_t converter = iconv_open(to, from);
    char *input = (char *)text.bytes;
    size_t room = ROOM;
    bool is_valid = iconv(converter, &input, &text.length, &out, &room) != (size_t)-1;

    iconv_close(converter);
    return is_valid ? ROOM - room : 0;
}

static void assert_converts(struct text bytes, struct text expected)
{
    char *converted = utf8_from(bytes);

    assert_text_equal(text_of(converted), expected);
    free(converted);
}

static void each_byte_of_cp1252_is_converted(void **)
{
    for (int code = 1; code <= UINT8_MAX; code++) {
        char byte = (char)code;
        char utf8[ROOM];
        size_t length = convert("UTF-8", "CP1252", (struct text){&byte, 1}, utf8);
        assert_converts((struct text){&byte, 1}, length > 0 ? (struct text){utf8, length} : TEXT("?"));
    }
}

static void utf16_is_converted_in_both_byte_orders(void **)
{
    static const char *const encodings[] = {"UTF-16LE", "UTF-16BE"};
    char utf16[ROOM];

    for (size_t i = 0; i < COUNT_OF(encodings); i++) {
        size_t length = convert(encodings[i], "UTF-8", TEXT("\uFEFFção ✓ 😀"), utf16);
        assert_converts((struct text){utf16, length}, TEXT("ção ✓ 😀"));
        assert_converts((struct text){utf16, length - 1}, TEXT("ção ✓ ?"));
        length = convert(encodings[i], "UTF-8", TEXT("ab\0ç"), utf16);
        assert_converts((struct text){utf16, length}, TEXT("abç"));
    }
    assert_converts(TEXT("\xFF\xFEz\0\0\xDCz\0"), TEXT("z?"));
}

UNIT_MAIN(cmocka_unit_test(each_byte_of_cp1252_is_converted),
          cmocka_unit_test(utf16_is_converted_in_both_byte_orders))
