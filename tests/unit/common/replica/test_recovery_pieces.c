/* common/replica/recovery: a large state arrives completely, or not at all. */
#include "common/replica/recovery.h"

#include "tests/unit/unit.h"

#include <stdlib.h>
#include <string.h>

/* More than two pieces, with a character of three bytes on each border. */
#define SIZE (2 * PIECE_BYTES + 1000)

static struct text make_snapshot(char *bytes)
{
    static const struct text wide = {"€", 3};

    memset(bytes, 'x', SIZE);
    memcpy(bytes + PIECE_BYTES - 1, wide.bytes, wide.length);
    memcpy(bytes + 2 * PIECE_BYTES - 3, wide.bytes, wide.length);
    return (struct text){bytes, SIZE};
}

static struct piece piece_of(struct text snapshot, const char *node, size_t at)
{
    return (struct piece){.node = text_of(node),
                          .text = piece_cut(snapshot, at),
                          .epoch = 1,
                          .seq = 7,
                          .at = (int64_t)at,
                          .size = (int64_t)snapshot.length};
}

static void pieces_end_between_characters_and_make_the_whole(void **)
{
    static char bytes[SIZE];
    struct text snapshot = make_snapshot(bytes);
    struct assembly assembly = {};
    size_t at = 0;
    bool complete = false;

    while (!complete) {
        struct piece piece = piece_of(snapshot, "node1", at);
        assert_in_range(piece.text.length, 1, PIECE_BYTES);
        assert_true(text_is_utf8(piece.text));
        at += piece.text.length;
        complete = assembly_add(&assembly, &piece, 5000 + at);
        assert_int_equal(complete, at == SIZE);
        assert_int_equal(assembly_is_under_way(&assembly, 5000 + at), !complete);
    }
    assert_text_equal(buffer_text(&assembly.text), snapshot);
    assembly_free(&assembly);
}

static void pieces_of_another_transfer_are_ignored(void **)
{
    static char bytes[SIZE];
    struct text snapshot = make_snapshot(bytes);
    struct assembly assembly = {};
    struct piece first = piece_of(snapshot, "node1", 0);
    struct piece second = piece_of(snapshot, "node1", first.text.length);
    struct piece other = piece_of(snapshot, "node2", 0);
    struct piece newer = second;

    assert_false(assembly_add(&assembly, &second, 1000)); /* its first piece never arrived */
    assert_false(assembly_is_under_way(&assembly, 1000));

    assert_false(assembly_add(&assembly, &first, 1000));
    newer.seq++;
    assert_false(assembly_add(&assembly, &other, 1000));
    assert_false(assembly_add(&assembly, &newer, 1000));
    assert_false(assembly_add(&assembly, &first, 1000)); /* a duplicate */
    assert_int_equal(assembly.text.length, first.text.length);

    assert_false(assembly_add(&assembly, &second, 1000));
    assert_int_equal(assembly.text.length, first.text.length + second.text.length);

    /* The sender has died, so another node's state replaces the incomplete one. */
    assert_false(assembly_is_under_way(&assembly, 1000 + PIECE_PATIENCE));
    assert_false(assembly_add(&assembly, &other, 1000 + PIECE_PATIENCE));
    assert_int_equal(assembly.text.length, other.text.length);
    assert_string_equal(assembly.node, "node2");
    assembly_free(&assembly);
}

UNIT_MAIN(cmocka_unit_test(pieces_end_between_characters_and_make_the_whole),
          cmocka_unit_test(pieces_of_another_transfer_are_ignored))
