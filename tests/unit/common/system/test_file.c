/* common/system/file and common/system/directory: files replaced in one piece, and folders that cannot be
 * flushed. */
#include "common/system/file.h"

#include "common/system/directory.h"
#include "tests/unit/unit_log.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

/* fsync(2) of this folder fails with EINVAL, as in VirtualBox's shared folders. */
#define UNFLUSHABLE "/proc"

static char folder[64];
static char path[96];

static int make_folder(void **)
{
    snprintf(folder, sizeof folder, "/tmp/ordem-file-XXXXXX");
    if (mkdtemp(folder) == nullptr) {
        return -1;
    }
    snprintf(path, sizeof path, "%s/state.json", folder);
    return 0;
}

static int remove_folder(void **)
{
    return directory_remove(folder, nullptr);
}

static void assert_holds(const char *wanted)
{
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    assert_true(descriptor >= 0);
    char *content = unit_read_all(descriptor);
    assert_string_equal(content, wanted);
    free(content);
    close(descriptor);
}

static void a_file_is_replaced_as_a_whole(void **)
{
    char fresh[128];
    struct stat status;

    assert_int_equal(file_replace(path, TEXT("a long first text\n"), 0600), 0);
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    assert_int_equal(file_replace(path, TEXT("short\n"), 0600), 0);
    assert_holds("short\n");
    snprintf(fresh, sizeof fresh, "%s.new", path);
    assert_int_equal(access(fresh, F_OK), -1);
}

static void a_refusal_leaves_the_old_file(void **)
{
    char fresh[128];

    assert_int_equal(file_replace(path, TEXT("old\n"), 0644), 0);
    snprintf(fresh, sizeof fresh, "%s.new", path);
    assert_int_equal(mkdir(fresh, 0755), 0); /* a folder blocks the name of the temporary file */
    assert_int_equal(file_replace(path, TEXT("new\n"), 0644), EISDIR);
    assert_holds("old\n");
    assert_int_equal(file_replace("/nowhere/at/all", TEXT("x"), 0644), ENOENT);
}

static void a_folder_that_cannot_be_flushed_causes_only_a_warning(void **)
{
    struct unit_log unit;

    int descriptor = open(UNFLUSHABLE, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int reason = fsync(descriptor) == 0 ? 0 : errno;
    close(descriptor);
    if (reason != EINVAL) {
        skip(); /* this system's /proc can be flushed */
    }
    unit_log_open(&unit, (struct log_options){.node = "node1"});
    assert_int_equal(directory_flush(UNFLUSHABLE), 0);
    assert_int_equal(directory_flush(folder), 0);
    assert_int_equal(directory_flush("/nowhere/at/all"), ENOENT);

    directory_warn(folder, &unit.log);
    assert_string_equal(unit_log_flushed(&unit), "");
    directory_warn(UNFLUSHABLE, &unit.log);
    assert_non_null(strstr(unit_log_flushed(&unit), "level=warning"));
    assert_non_null(strstr(unit_log_flushed(&unit), UNFLUSHABLE " cannot flush folders"));
    unit_log_close(&unit);
}

static void a_path_that_is_too_long_reaches_no_file(void **)
{
    const char *too_long = PATH_OF("/tmp/%*s/x", PATH_MAX, "");

    assert_int_equal(access(too_long, F_OK), -1);
    assert_int_equal(errno, ENAMETOOLONG);
    assert_int_equal(access(PATH_OF("%s/tmp", too_long), F_OK), -1);
    assert_int_equal(errno, ENAMETOOLONG);
    assert_string_equal(PATH_OF("%s/%d", "folder", 7), "folder/7");
}

#define IN_FOLDER(name) cmocka_unit_test_setup_teardown(name, make_folder, remove_folder)

UNIT_MAIN(cmocka_unit_test(a_path_that_is_too_long_reaches_no_file), IN_FOLDER(a_file_is_replaced_as_a_whole),
          IN_FOLDER(a_refusal_leaves_the_old_file),
          IN_FOLDER(a_folder_that_cannot_be_flushed_causes_only_a_warning))
