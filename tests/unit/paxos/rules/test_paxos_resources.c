/* paxos/rules/resources: look-up by name, and the list in the order of versions. */
#include "paxos/rules/resources.h"

#include "tests/unit/unit.h"

#include <stdio.h>

static void write_one(struct resources *resources, const char *name, uint64_t version)
{
    resources_set(resources, &(struct resource){.name = text_of(name),
                                                .data = text_of(name),
                                                .version = version,
                                                .timestamp = 10 * version});
}

/* Returns the names of all resources after a version, in their order, separated by dashes. */
static const char *names_after(const struct resources *resources, uint64_t version, const char *name)
{
    static char names[64];
    size_t length = 0;

    names[0] = '\0';
    for (const struct resource *resource = resources_after(resources, version, text_of(name));
         resource != nullptr; resource = resource->next) {
        length += (size_t)snprintf(names + length, sizeof names - length, "%s%.*s", length > 0 ? "-" : "",
                                   (int)resource->name.length, resource->name.bytes);
    }
    return names;
}

static void a_rewritten_resource_moves_to_the_end(void **)
{
    struct resources resources = {};

    assert_string_equal(names_after(&resources, 0, ""), "");
    write_one(&resources, "a", 1);
    write_one(&resources, "b", 2);
    write_one(&resources, "c", 3);
    assert_string_equal(names_after(&resources, 0, ""), "a-b-c");

    write_one(&resources, "a", 4);
    assert_string_equal(names_after(&resources, 0, ""), "b-c-a");
    write_one(&resources, "c", 5);
    write_one(&resources, "c", 6);
    assert_string_equal(names_after(&resources, 0, ""), "b-a-c");
    assert_int_equal(resources.count, 3);
    assert_int_equal(resources_version(&resources), 6);
    resources_free(&resources);
}

static void a_page_continues_after_a_resource_or_its_version(void **)
{
    struct resources resources = {};

    write_one(&resources, "a", 1);
    write_one(&resources, "b", 2);
    write_one(&resources, "c", 3);
    assert_string_equal(names_after(&resources, 1, "a"), "b-c");
    assert_string_equal(names_after(&resources, 1, "unknown"), "b-c");
    write_one(&resources, "b", 4); /* the last resource of a page was written again */
    assert_string_equal(names_after(&resources, 2, "b"), "c-b");
    assert_string_equal(names_after(&resources, 4, "b"), "");
    assert_string_equal(names_after(&resources, UINT64_MAX, ""), "");
    resources_free(&resources);
}

static void an_older_version_changes_nothing(void **)
{
    struct resources resources = {};

    write_one(&resources, "a", 5);
    write_one(&resources, "a", 5);
    write_one(&resources, "a", 4);
    assert_int_equal(resources_find(&resources, TEXT("a"))->version, 5);
    write_one(&resources, "b", 3); /* an old version arrives late, and is sorted into its place */
    write_one(&resources, "c", 4);
    assert_string_equal(names_after(&resources, 0, ""), "b-c-a");
    assert_int_equal(resources_version(&resources), 5);
    resources_free(&resources);
}

static void thousands_of_resources_are_found_with_their_last_version(void **)
{
    struct resources resources = {};
    char name[16];

    for (uint64_t i = 1; i <= 10000; i++) {
        snprintf(name, sizeof name, "key%d", (int)(i % 3000));
        write_one(&resources, name, i);
    }
    assert_int_equal(resources.count, 3000);

    for (int i = 0; i < 3000; i++) {
        snprintf(name, sizeof name, "key%d", i);
        const struct resource *resource = resources_find(&resources, text_of(name));
        assert_non_null(resource);
        assert_int_equal(resource->version, i <= 1000 ? 9000 + i : 6000 + i);
        assert_int_equal(resource->timestamp, 10 * resource->version);
    }
    assert_null(resources_find(&resources, TEXT("key3000")));
    resources_free(&resources);
}

UNIT_MAIN(cmocka_unit_test(a_rewritten_resource_moves_to_the_end),
          cmocka_unit_test(a_page_continues_after_a_resource_or_its_version),
          cmocka_unit_test(an_older_version_changes_nothing),
          cmocka_unit_test(thousands_of_resources_are_found_with_their_last_version))
