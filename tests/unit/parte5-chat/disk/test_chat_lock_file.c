/* parte5-chat/disk/volume: several servers compete for one lock, also after crashes and manual edits. */
#include "tests/unit/unit_volume.h"

#include "common/system/path.h"

#include <glob.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

static void only_one_of_two_servers_gets_an_epoch(void **state)
{
    struct fixture *f = *state;
    struct lock unowned = read_lock(f, 1);

    expect_lock(unowned, NO_SERVER, 0, 0);
    expect_lock(swap_lock(f, 2, unowned, (struct lock){2, 1, 0}), 2, 1, 0);
    expect_lock(swap_lock(f, 1, unowned, (struct lock){1, 1, 0}), 2, 1, 0);
    expect_lock(read_lock(f, 3), 2, 1, 0);
}

static void a_renewal_blocks_a_takeover_and_a_late_renewal_changes_nothing(void **state)
{
    struct fixture *f = *state;
    struct lock mine = {1, 1, 0};
    struct lock renewed = {1, 1, 1};

    lead(f, 1);
    expect_lock(swap_lock(f, 1, mine, renewed), 1, 1, 1);
    expect_lock(read_lock(f, 2), 1, 1, 1);

    /* server2 has read the lock before the renewal, so its first attempt fails. */
    expect_lock(swap_lock(f, 2, mine, (struct lock){2, 2, 0}), 1, 1, 1);
    expect_lock(swap_lock(f, 2, renewed, (struct lock){2, 2, 0}), 2, 2, 0);

    /* server1 can now neither renew nor release the lock. */
    expect_lock(swap_lock(f, 1, renewed, (struct lock){1, 1, 2}), 2, 2, 0);
    expect_lock(swap_lock(f, 1, renewed, (struct lock){NO_SERVER, 1, 2}), 2, 2, 0);
    expect_lock(read_lock(f, 3), 2, 2, 0);
}

static void a_restarted_server_does_not_own_its_old_lock(void **state)
{
    struct fixture *f = *state;

    lead(f, 1);
    open_lock(f, 1);
    expect_lock(read_lock(f, 1), OTHER_SERVER, 1, 0);
    expect_lock(swap_lock(f, 1, read_lock(f, 1), (struct lock){1, 2, 0}), 1, 2, 0);
}

static void only_one_of_two_servers_with_the_same_name_leads(void **state)
{
    struct fixture *f = *state;
    struct lock unowned = read_lock(f, 1);
    struct lock holds;
    struct lock wanted = {1, 1, 0};
    struct lock_file twin;

    assert_int_equal(lock_file_open(&twin, f->folder, nullptr, &f->members, 1, &f->error), 0);
    expect_lock(swap_lock(f, 1, unowned, wanted), 1, 1, 0);
    assert_int_equal(lock_file_swap(&twin, &unowned, &wanted, &holds, &f->error), 0);
    expect_lock(holds, OTHER_SERVER, 1, 0);
}

static void a_released_or_removed_lock_keeps_the_number(void **state)
{
    struct fixture *f = *state;
    char path[PATH_MAX];

    lead(f, 1);
    expect_lock(swap_lock(f, 1, (struct lock){1, 1, 0}, (struct lock){NO_SERVER, 1, 1}), NO_SERVER, 1, 0);
    lead(f, 2);
    path_of(f, 2, "leader.lock", path);
    assert_int_equal(unlink(path), 0); /* by hand */
    expect_lock(swap_lock(f, 2, (struct lock){2, 2, 0}, (struct lock){2, 2, 1}), NO_SERVER, 2, 0);
    lead(f, 3);
    assert_int_equal(read_lock(f, 1).epoch, 3);
}

static void folders_without_a_valid_number_are_ignored(void **state)
{
    struct fixture *f = *state;
    static const char *const names[] = {
        "reign-007", "reign--8", "reign-",  "reign-9x", "reign-99999999999999999999",
        "reign-+9",  "reign- 9", "Reign-9", "reign-0"};
    char path[200];

    for (size_t i = 0; i < COUNT_OF(names); i++) {
        snprintf(path, sizeof path, "%s/%s", f->folder, names[i]);
        assert_int_equal(mkdir(path, 0777), 0);
        assert_int_equal(volume_epoch_of(names[i]), 0);
    }
    lead(f, 1);
    assert_int_equal(read_lock(f, 2).epoch, 1);
}

/* Reads and takeovers fail until the owner's renewal repairs the file. */
static void expect_damaged(struct fixture *f, const char *path, struct text bytes)
{
    struct lock lock;
    struct lock wanted = {2, 2, 0};
    int64_t last;

    write_file(path, bytes);
    assert_int_equal(lock_file_read(&f->files[2], &lock, &f->error), ERROR_FILE);
    assert_non_null(strstr(f->error.text, "reign-1/leader.lock is damaged"));
    assert_int_equal(lock_file_swap(&f->files[2], &(struct lock){1, 1, 0}, &wanted, &lock, &f->error),
                     ERROR_FILE);
    assert_int_equal(lock_file_last(&f->files[2], &last, &f->error), 0);
    assert_int_equal(last, 1);
    expect_lock(swap_lock(f, 1, (struct lock){1, 1, 4}, (struct lock){1, 1, 5}), 1, 1, 5);
}

static void a_damaged_lock_is_an_error_until_it_is_renewed(void **state)
{
    struct fixture *f = *state;
    char path[PATH_MAX];
    char much[5000];

    memset(much, ' ', sizeof much);
    lead(f, 1);
    path_of(f, 1, "leader.lock", path);
    expect_damaged(f, path, TEXT(""));
    expect_damaged(f, path, TEXT("{}"));
    expect_damaged(f, path, TEXT("\0\0\0\0"));
    expect_damaged(f, path, TEXT("{\"owner\":\"server1\",\"fence\":1"));
    expect_damaged(f, path, TEXT("{\"owner\":\"server1\",\"fence\":2,\"beat\":0}"));
    expect_damaged(f, path, TEXT("{\"owner\":\"server1\",\"fence\":1,\"beat\":-1}"));
    expect_damaged(f, path, TEXT("{\"owner\":\"server1\",\"fence\":1,\"beat\":1e3}"));
    expect_damaged(f, path, TEXT("{\"owner\":\"server1\",\"fence\":1,\"beat\":9999999999999999999}"));
    expect_damaged(f, path, TEXT("{\"owner\":\"server1\",\"fence\":\"1\",\"beat\":0}"));
    expect_damaged(f, path, TEXT("{\"owner\":1,\"fence\":1,\"beat\":0}"));
    expect_damaged(f, path, TEXT("[1]"));
    expect_damaged(f, path, (struct text){much, sizeof much});
}

static void a_lock_that_is_not_a_file_fails_without_blocking(void **state)
{
    struct fixture *f = *state;
    struct lock lock;
    char path[PATH_MAX];

    lead(f, 1);
    path_of(f, 1, "leader.lock", path);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(mkdir(path, 0777), 0);
    assert_int_equal(lock_file_read(&f->files[2], &lock, &f->error), ERROR_FILE);
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(mkfifo(path, 0666), 0);
    assert_int_equal(lock_file_read(&f->files[2], &lock, &f->error), ERROR_FILE);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(symlink("leader.lock", path), 0);
    assert_int_equal(lock_file_read(&f->files[2], &lock, &f->error), ERROR_FILE);
    assert_int_equal(unlink(path), 0);

    write_file(path, TEXT("{\"owner\":\"who was a server once\",\"fence\":1,\"beat\":3}"));
    expect_lock(read_lock(f, 2), OTHER_SERVER, 1, 3);
}

static void a_randomly_changed_lock_is_refused_or_valid(void **state)
{
    struct fixture *f = *state;
    char path[PATH_MAX];
    char bytes[300];
    struct lock lock;
    unsigned refused = 0;

    lead(f, 1);
    path_of(f, 1, "leader.lock", path);
    struct text intact = read_file(path, bytes, sizeof bytes);
    srand(1);
    for (int i = 0; i < 3000; i++) {
        char changed[300];
        memcpy(changed, intact.bytes, intact.length);
        for (int k = rand() % 4; k >= 0; k--) {
            char byte = (char)rand();
            changed[(size_t)rand() % intact.length] = byte;
        }
        bool truncate = rand() % 4 == 0;
        size_t length = truncate ? (size_t)rand() % intact.length : intact.length;
        write_file(path, (struct text){changed, length});

        if (lock_file_read(&f->files[2], &lock, &f->error) != 0) {
            refused++;
        } else {
            assert_int_equal(lock.epoch, 1);
            assert_in_range(lock.beat, 0, EPOCH_MAX);
            assert_int_not_equal(lock.owner, NO_SERVER);
        }
    }
    assert_in_range(refused, 1000, 2999);
}

enum { LAST_EPOCH = 40 };

/* In a child process: takes the lock repeatedly, and writes each epoch that it wins to the pipe. */
static void take_again_and_again(struct fixture *f, unsigned self, int pipe_end)
{
    struct lock found;

    while (lock_file_read(&f->files[self], &found, nullptr) == 0 && found.epoch < LAST_EPOCH) {
        struct lock wanted = {self, found.epoch + 1, 0};
        struct lock holds;
        bool won = lock_file_swap(&f->files[self], &found, &wanted, &holds, nullptr) == 0 &&
                   holds.owner == self && holds.epoch == wanted.epoch;
        if (won && write(pipe_end, &holds.epoch, sizeof holds.epoch) < 0) {
            _exit(1);
        }
    }
    _exit(0);
}

/* Waits for the child process of each server. */
static void expect_all_servers_to_succeed(void)
{
    for (unsigned i = 1; i <= SERVERS; i++) {
        int status;
        assert_true(wait(&status) > 0 && WIFEXITED(status) && WEXITSTATUS(status) == 0);
    }
}

static void no_number_is_given_out_twice(void **state)
{
    struct fixture *f = *state;
    int ends[2];
    int64_t epoch;
    int64_t last;
    bool given[LAST_EPOCH + 1] = {false};

    assert_int_equal(pipe(ends), 0);
    for (unsigned i = 1; i <= SERVERS; i++) {
        pid_t child = fork();
        assert_true(child >= 0);
        if (child == 0) {
            take_again_and_again(f, i, ends[1]);
        }
    }

    close(ends[1]);
    while (read(ends[0], &epoch, sizeof epoch) == sizeof epoch) {
        assert_in_range(epoch, 1, LAST_EPOCH);
        assert_false(given[epoch]);
        given[epoch] = true;
    }
    close(ends[0]);

    expect_all_servers_to_succeed();
    assert_int_equal(lock_file_last(&f->files[1], &last, &f->error), 0);
    assert_int_equal(last, LAST_EPOCH);
}

/* Lets all servers open the folder at the same moment, each in a child process. */
static void open_together(struct fixture *f, const char *folder)
{
    int start[2];

    assert_int_equal(pipe(start), 0);
    for (unsigned i = 1; i <= SERVERS; i++) {
        pid_t child = fork();
        assert_true(child >= 0);
        if (child == 0) {
            char byte;
            close(start[1]);
            bool has_started = read(start[0], &byte, 1) == 0; /* returns when the parent closes its end */
            _exit(has_started && lock_file_open(&f->files[i], folder, nullptr, &f->members, i, nullptr) == 0
                      ? 0
                      : 1);
        }
    }
    close(start[0]);
    close(start[1]);
    expect_all_servers_to_succeed();
}

static size_t count_ids(const char *folder)
{
    glob_t found;

    assert_int_equal(glob(PATH_OF("%s/volume-*", folder), 0, nullptr, &found), 0);
    size_t count = found.gl_pathc;
    globfree(&found);
    return count;
}

static void servers_that_start_together_create_one_id(void **state)
{
    struct fixture *f = *state;

    for (unsigned round = 0; round < 100; round++) {
        const char *folder = PATH_OF("%s/new-%u", f->folder, round);
        assert_int_equal(mkdir(folder, 0777), 0);
        open_together(f, folder);
        assert_int_equal(count_ids(folder), 1);
    }
}

static void a_server_adopts_the_id_of_one_that_paused_while_creating_it(void **state)
{
    struct fixture *f = *state;
    const char *folder = PATH_OF("%s/new", f->folder);

    assert_int_equal(lock_file_open(&f->files[1], folder, nullptr, &f->members, 1, &f->error), 0);
    assert_int_equal(unlink(PATH_OF("%s/volume-%s", folder, f->files[1].id)), 0); /* undoes its last step */
    assert_int_equal(lock_file_open(&f->files[2], folder, nullptr, &f->members, 2, &f->error), 0);
    assert_string_equal(f->files[2].id, f->files[1].id);
    assert_int_equal(count_ids(folder), 1);
}

UNIT_MAIN(TEST(only_one_of_two_servers_gets_an_epoch),
          TEST(a_renewal_blocks_a_takeover_and_a_late_renewal_changes_nothing),
          TEST(a_restarted_server_does_not_own_its_old_lock),
          TEST(only_one_of_two_servers_with_the_same_name_leads),
          TEST(a_released_or_removed_lock_keeps_the_number), TEST(folders_without_a_valid_number_are_ignored),
          TEST(a_damaged_lock_is_an_error_until_it_is_renewed),
          TEST(a_lock_that_is_not_a_file_fails_without_blocking),
          TEST(a_randomly_changed_lock_is_refused_or_valid), TEST(no_number_is_given_out_twice),
          TEST(servers_that_start_together_create_one_id),
          TEST(a_server_adopts_the_id_of_one_that_paused_while_creating_it))
