/* Relative paths on all systems. */
#include "course/engine/base/relative_path.h"

#include "tests/unit/unit.h"

static void a_relative_path_stays_on_its_drive(void **)
{
    assert_string_equal(relative_path("/a/bc", "/a/b/c"), "../b/c");
    assert_string_equal(relative_path("C:/a", "C:/a/b"), "b");
    assert_string_equal(relative_path("C:/a", "D:/a/b"), "D:/a/b");
    assert_string_equal(relative_path("//server/home/a", "//server/home/b"), "../b");
    assert_string_equal(relative_path("//server/home/a", "//server/other/b"), "//server/other/b");
}

UNIT_MAIN(cmocka_unit_test(a_relative_path_stays_on_its_drive))
