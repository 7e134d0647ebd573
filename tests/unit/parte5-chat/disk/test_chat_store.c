/* parte5-chat/disk/store: the files after a commit, a full disk, and a failed flush. */
#include "parte5-chat/disk/store.h"

#include "common/system/directory.h"
#include "tests/unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { CHANNELS = 1, PUBLICATIONS = 2 }; /* indexes of the store's files */

static bool flushing_fails, locking_fails;

/* These two functions replace those of the C library, so that a test can make them fail. */
int fdatasync(int descriptor)
{
    if (flushing_fails) {
        errno = EIO;
        return -1;
    }
    return (int)syscall(SYS_fdatasync, descriptor);
}

int flock(int descriptor, int operation)
{
    if (locking_fails) {
        errno = ENOLCK;
        return -1;
    }
    return (int)syscall(SYS_flock, descriptor, operation);
}

struct fixture {
    char folder[64];
    struct log log;
    struct chat_store store;
    struct chat chat;
    struct error error;
};

static void open_again(struct fixture *f)
{
    chat_free(&f->chat);
    assert_int_equal(store_open(&f->store, f->folder, store_names, &f->log, &f->chat, &f->error), 0);
}

static int setup(void **state)
{
    static struct fixture f;

    f = (struct fixture){};
    *state = &f;
    snprintf(f.folder, sizeof f.folder, "%s/ordem-XXXXXX", P_tmpdir);
    assert_non_null(mkdtemp(f.folder));
    assert_int_equal(log_open(&f.log, &(struct log_options){.node = "test", .screen = -1}, &f.error), 0);
    open_again(&f);
    return 0;
}

static void limit_files_to(rlim_t bytes)
{
    struct rlimit limit;

    signal(SIGXFSZ, SIG_IGN); /* a file size limit acts like a full disk */
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &limit), 0);
    limit.rlim_cur = bytes;
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    flushing_fails = false;
    limit_files_to(RLIM_INFINITY);
    store_close(&f->store);
    chat_free(&f->chat);
    log_close(&f->log);
    return directory_remove(f->folder, &f->error);
}

/* Applies the next change in memory and records it, as a server does. */
static void record(struct fixture *f, enum change_type type, const char *user, const char *target,
                   size_t length)
{
    char *body = calloc(1, length + 1);
    char id[40];

    assert_non_null(body);
    memset(body, 'x', length);
    snprintf(id, sizeof id, "5f1d7a70-9f0d-4a43-bb2b-%012lld", (long long)chat_last_seq(&f->chat));
    struct change *change = change_new(&(struct change){.type = type,
                                                        .request_id = text_of(id),
                                                        .user = text_of(user),
                                                        .target = text_of(target),
                                                        .body = text_of(body),
                                                        .seq = chat_last_seq(&f->chat) + 1,
                                                        .epoch = 65});
    store_record(&f->store, change);
    chat_apply(&f->chat, change);
    change_unref(change);
    free(body);
}

static void commit(struct fixture *f)
{
    assert_true(store_is_dirty(&f->store));
    assert_int_equal(store_commit(&f->store, &f->error), 0);
    assert_false(store_is_dirty(&f->store));
}

static off_t size_of(const struct fixture *f, unsigned file)
{
    return lseek(f->store.files[file].descriptor, 0, SEEK_END);
}

static void commit_three_changes(struct fixture *f)
{
    record(f, CHANGE_LOGIN, "ana", "", 0);
    record(f, CHANGE_CHANNEL, "ana", "geral", 0);
    record(f, CHANGE_PUBLISH, "ana", "geral", 5);
    store_promise(&f->store, 65);
    commit(f);
}

static void only_committed_changes_survive_a_restart(void **state)
{
    struct fixture *f = *state;

    commit_three_changes(f);
    record(f, CHANGE_LOGIN, "eva", "", 0); /* this change is never committed */
    store_close(&f->store);
    open_again(f);
    assert_int_equal(chat_last_seq(&f->chat), 3);
    assert_int_equal(f->store.promised, 65);
    assert_null(chat_find(f->chat.users, text_of("eva")));
}

static void the_group_reaches_the_disk_only_with_a_promise_and_with_the_changes_before_it(void **state)
{
    struct fixture *f = *state;

    store_generation(&f->store, text_of("server1"), 1);
    store_generation(&f->store, text_of("server10"), 3);
    assert_false(store_is_dirty(&f->store));
    commit_three_changes(f);
    store_generation(&f->store, text_of("server1"), 2);
    commit(f);

    limit_files_to(4096);
    store_promise(&f->store, 130);
    record(f, CHANGE_PUBLISH, "ana", "geral", 10000);
    store_generation(&f->store, text_of("server1"), 7);
    store_members(&f->store, "server1", "server1");
    assert_int_equal(store_commit(&f->store, &f->error), ERROR_FULL);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(store_find_generation(&f->store, text_of("server1")), 2);
        assert_int_equal(store_find_generation(&f->store, text_of("server10")), 3);
        assert_int_equal(f->store.group.servers.length, 0);
        store_close(&f->store);
        open_again(f);
    }
}

static void a_commit_on_a_full_disk_writes_nothing(void **state)
{
    struct fixture *f = *state;
    off_t before[STORE_FILES];

    commit_three_changes(f);
    for (unsigned i = 0; i < STORE_FILES; i++) {
        before[i] = size_of(f, i);
    }
    limit_files_to(4096);
    record(f, CHANGE_LOGIN, "eva", "", 0); /* this change would fit */
    record(f, CHANGE_PUBLISH, "ana", "geral", 10000);
    assert_int_equal(store_commit(&f->store, &f->error), ERROR_FULL);
    assert_non_null(strstr(f->error.text, "publications.json cannot be read or written: File too large"));
    assert_false(store_is_dirty(&f->store));
    for (unsigned i = 0; i < STORE_FILES; i++) {
        assert_int_equal(size_of(f, i), before[i]);
    }
    chat_cut(&f->chat, f->store.flushed);
    assert_int_equal(chat_last_seq(&f->chat), 3);
    assert_null(chat_find(f->chat.users, text_of("eva"))); /* the small change is lost with the large one */
}

static void writing_resumes_when_there_is_room_again(void **state)
{
    struct fixture *f = *state;

    commit_three_changes(f);
    limit_files_to(4096);
    record(f, CHANGE_PUBLISH, "ana", "geral", 10000);
    assert_int_equal(store_commit(&f->store, &f->error), ERROR_FULL);

    chat_cut(&f->chat, f->store.flushed);
    assert_false(store_has_room(&f->store));
    limit_files_to(RLIM_INFINITY);
    off_t before = size_of(f, PUBLICATIONS);
    assert_true(store_has_room(&f->store));
    assert_int_equal(size_of(f, PUBLICATIONS), before);

    record(f, CHANGE_PUBLISH, "ana", "geral", 10000);
    commit(f);
    store_close(&f->store);
    open_again(f);
    assert_int_equal(chat_last_seq(&f->chat), 4);
}

static void a_promise_that_does_not_fit_on_the_disk_is_not_made(void **state)
{
    struct fixture *f = *state;

    commit_three_changes(f);
    limit_files_to(0);
    store_promise(&f->store, 130);
    record(f, CHANGE_LOGIN, "eva", "", 0);
    assert_int_equal(store_commit(&f->store, &f->error), ERROR_FULL);
    assert_int_equal(f->store.promised, 65);
    assert_false(store_is_dirty(&f->store));

    limit_files_to(RLIM_INFINITY);
    store_close(&f->store);
    open_again(f);
    assert_int_equal(f->store.promised, 65);
    assert_int_equal(chat_last_seq(&f->chat), 3);
}

static void the_probe_for_space_is_removed_after_a_crash(void **state)
{
    struct fixture *f = *state;

    commit_three_changes(f);
    assert_int_equal(write(f->store.files[CHANNELS].descriptor, "      ", 6), 6);
    store_close(&f->store);
    open_again(f);
    assert_int_equal(chat_last_seq(&f->chat), 3);
    assert_int_equal(size_of(f, CHANNELS), f->store.files[CHANNELS].length);
}

static void after_a_failed_flush_the_store_refuses_all_writes(void **state)
{
    struct fixture *f = *state;

    commit_three_changes(f);
    off_t before = size_of(f, PUBLICATIONS);
    flushing_fails = true;
    record(f, CHANGE_PUBLISH, "ana", "geral", 5);
    assert_int_equal(store_commit(&f->store, &f->error), ERROR_FILE);
    flushing_fails = false; /* the next flush would report success */
    assert_false(store_has_room(&f->store));
    record(f, CHANGE_PUBLISH, "ana", "geral", 5);
    assert_int_equal(store_commit(&f->store, &f->error), ERROR_FILE);
    assert_int_equal(size_of(f, PUBLICATIONS), before);
}

static unsigned count_lines(const char *folder, const char *name)
{
    char path[700];
    unsigned lines = 0;

    snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    for (int c = fgetc(file); c != EOF; c = fgetc(file)) {
        lines += c == '\n';
    }
    fclose(file);
    return lines;
}

/* Cuts the changes after `seq`, which the primary lacks. Returns the folder to which they move. */
static void cut(struct fixture *f, int64_t seq, char folder[600])
{
    struct change_list gone = {};

    change_list_copy(&gone, &f->chat.changes, change_list_below(&f->chat.changes, seq + 1));
    snprintf(folder, 600, "%s", store_cut(&f->store, seq, &gone));
    change_list_free(&gone);
    chat_cut(&f->chat, seq);
}

static void cut_changes_are_saved_beside_the_files(void **state)
{
    struct fixture *f = *state;
    char folder[600];

    commit_three_changes(f);
    record(f, CHANGE_LOGIN, "eva", "", 0);
    record(f, CHANGE_PUBLISH, "ana", "geral", 100000);
    commit(f);
    record(f, CHANGE_PUBLISH, "ana", "geral", 5); /* this one is not on the disk yet */
    cut(f, 3, folder);
    record(f, CHANGE_LOGIN, "rui", "", 0);
    commit(f);
    store_close(&f->store);
    open_again(f);
    assert_int_equal(chat_last_seq(&f->chat), 4);
    assert_true(chat_find(f->chat.users, text_of("rui")) != nullptr);
    assert_null(chat_find(f->chat.users, text_of("eva")));
    assert_int_equal(count_lines(folder, "users.json"), 1);
    assert_int_equal(count_lines(folder, "publications.json"), 1);
}

static void cut_changes_stay_in_the_files_until_there_is_room_to_save_them(void **state)
{
    struct fixture *f = *state;
    char folder[600];

    commit_three_changes(f);
    record(f, CHANGE_PUBLISH, "ana", "geral", 10000);
    commit(f);
    off_t before = size_of(f, PUBLICATIONS);
    cut(f, 3, folder);
    record(f, CHANGE_LOGIN, "rui", "", 0);
    limit_files_to(4096);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(store_commit(&f->store, &f->error), ERROR_FULL);
        assert_int_equal(size_of(f, PUBLICATIONS), before);
        assert_int_equal(access(folder, F_OK), -1);
        assert_int_equal(f->store.flushed, 3);
    }

    chat_cut(&f->chat, f->store.flushed);
    limit_files_to(RLIM_INFINITY);
    assert_true(store_has_room(&f->store));

    record(f, CHANGE_LOGIN, "rui", "", 0);
    commit(f);
    assert_int_equal(count_lines(folder, "publications.json"), 1);
    store_close(&f->store);
    open_again(f);
    assert_int_equal(chat_last_seq(&f->chat), 4);
    assert_true(chat_find(f->chat.users, text_of("rui")) != nullptr);
}

static void a_failed_lock_names_its_cause(void **state)
{
    static const char *const causes[] = {"in use by another server", "needs a file system with locks"};
    struct fixture *f = *state;

    for (int i = 0; i < 2; i++) {
        struct chat_store second = {};
        locking_fails = i == 1;
        int code = store_open(&second, f->folder, store_names, &f->log, &f->chat, &f->error);
        locking_fails = false;
        store_close(&second);
        assert_int_equal(code, ERROR_FILE);
        assert_non_null(strstr(f->error.text, causes[i]));
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

UNIT_MAIN(TEST(a_failed_lock_names_its_cause), TEST(cut_changes_are_saved_beside_the_files),
          TEST(cut_changes_stay_in_the_files_until_there_is_room_to_save_them),
          TEST(only_committed_changes_survive_a_restart), TEST(a_commit_on_a_full_disk_writes_nothing),
          TEST(the_group_reaches_the_disk_only_with_a_promise_and_with_the_changes_before_it),
          TEST(writing_resumes_when_there_is_room_again),
          TEST(a_promise_that_does_not_fit_on_the_disk_is_not_made),
          TEST(the_probe_for_space_is_removed_after_a_crash),
          TEST(after_a_failed_flush_the_store_refuses_all_writes))
