/* parte5-chat/disk/volume: the files of successive leaders, also after crashes and manual edits. */
#include "tests/unit/unit_volume.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>

static const char *blocks_disk; /* while this file exists, the disk is full */

/* Replaces the C library's function. */
int fdatasync(int descriptor)
{
    if (blocks_disk != nullptr && access(blocks_disk, F_OK) == 0) {
        errno = ENOSPC;
        return -1;
    }
    return (int)syscall(SYS_fdatasync, descriptor);
}

struct leader {
    struct chat_store store;
    struct chat chat;
    int64_t epoch;
};

static int try_epoch(struct fixture *f, unsigned self, struct leader *leader)
{
    lead(f, self);
    *leader = (struct leader){.epoch = f->files[self].epoch};
    return volume_open_epoch(&leader->store, f->folder, leader->epoch, &f->log, &leader->chat, &f->error);
}

static void begin_epoch(struct fixture *f, unsigned self, struct leader *leader)
{
    assert_int_equal(try_epoch(f, self, leader), 0);
}

static void step_down(struct leader *leader)
{
    store_close(&leader->store);
    chat_free(&leader->chat);
}

/* Applies and commits the login of a user, which is a change. */
static void commit_login(struct leader *leader, const char *user)
{
    char id[40];

    snprintf(id, sizeof id, "5f1d7a70-9f0d-4a43-bb2b-%012lld", (long long)chat_last_seq(&leader->chat));
    struct change *change = change_new(&(struct change){.type = CHANGE_LOGIN,
                                                        .request_id = text_of(id),
                                                        .user = text_of(user),
                                                        .seq = chat_last_seq(&leader->chat) + 1,
                                                        .epoch = leader->epoch});
    store_record(&leader->store, change);
    chat_apply(&leader->chat, change);
    change_unref(change);
    assert_int_equal(store_commit(&leader->store, nullptr), 0);
}

static bool has_last_fence(const struct fixture *f, unsigned self)
{
    int64_t last;

    assert_int_equal(lock_file_last(&f->files[self], &last, nullptr), 0);
    return last == f->files[self].epoch;
}

static void a_write_with_a_stale_fence_is_refused_and_never_read(void **state)
{
    struct fixture *f = *state;
    struct leader first;
    struct leader second;
    struct leader third;

    begin_epoch(f, 1, &first);
    commit_login(&first, "ana");
    assert_true(has_last_fence(f, 1)); /* so it may acknowledge */

    begin_epoch(f, 2, &second);
    assert_true(chat_find(second.chat.users, text_of("ana")) != nullptr);
    commit_login(&first, "too late");
    assert_false(has_last_fence(f, 1));
    commit_login(&second, "rui");
    assert_true(has_last_fence(f, 2));

    begin_epoch(f, 3, &third);
    assert_true(chat_find(third.chat.users, text_of("ana")) != nullptr &&
                chat_find(third.chat.users, text_of("rui")) != nullptr);
    assert_null(chat_find(third.chat.users, text_of("too late")));

    step_down(&first);
    step_down(&second);
    step_down(&third);
}

static void an_epoch_that_never_got_its_files_is_passed_over(void **state)
{
    struct fixture *f = *state;
    struct leader first;
    struct leader third;
    char path[PATH_MAX];

    begin_epoch(f, 1, &first);
    commit_login(&first, "ana");
    lead(f, 2); /* server2 then dies in the middle of its copy */
    path_of(f, 2, "data.new", path);
    assert_int_equal(mkdir(path, 0777), 0);
    begin_epoch(f, 3, &third);
    assert_true(chat_find(third.chat.users, text_of("ana")) != nullptr);
    step_down(&first);
    step_down(&third);
}

static void only_the_last_two_epochs_are_kept(void **state)
{
    struct fixture *f = *state;
    struct leader leader;
    char path[PATH_MAX];

    for (unsigned i = 0; i < 6; i++) {
        begin_epoch(f, i % SERVERS + 1, &leader);
        commit_login(&leader, "ana");
        step_down(&leader);
    }
    for (int64_t epoch = 1; epoch <= 6; epoch++) {
        path_of(f, epoch, "", path);
        assert_int_equal(access(path, F_OK) == 0, epoch >= 5);
    }
}

static void the_oldest_copy_is_removed_before_a_new_one_is_made(void **state)
{
    struct fixture *f = *state;
    struct leader leader;
    char path[PATH_MAX];

    for (unsigned self = 1; self <= 2; self++) {
        begin_epoch(f, self, &leader);
        commit_login(&leader, "ana");
        step_down(&leader);
    }
    lead(f, 3); /* the disk still has room for its leader.lock */
    leader = (struct leader){.epoch = f->files[3].epoch};
    path_of(f, 1, "data", path);
    blocks_disk = path;
    int code = volume_open_epoch(&leader.store, f->folder, leader.epoch, &f->log, &leader.chat, &f->error);
    blocks_disk = nullptr;
    assert_int_equal(code, 0);
    assert_true(chat_find(leader.chat.users, text_of("ana")) != nullptr);
    step_down(&leader);
}

/* An epoch's files hold private messages and hashes of passwords. */
static void only_the_owner_can_read_the_files_of_an_epoch(void **state)
{
    struct fixture *f = *state;
    struct leader leader;
    struct stat status;
    char path[PATH_MAX];

    for (unsigned self = 1; self <= 2; self++) {
        begin_epoch(f, self, &leader);
        commit_login(&leader, "ana");
        step_down(&leader);
        path_of(f, leader.epoch, "data/usuarios.json", path);
        assert_int_equal(stat(path, &status), 0);
        assert_int_equal(status.st_mode & 0777, 0600);
    }
}

static void damaged_files_are_refused_and_left_alone(void **state)
{
    struct fixture *f = *state;
    struct leader leader;
    char path[PATH_MAX];
    char bytes[100];

    begin_epoch(f, 1, &leader);
    commit_login(&leader, "ana");
    step_down(&leader);
    path_of(f, 1, "data/usuarios.json", path);
    write_file(path, TEXT("{\"type\":\"login\"}\n"));
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(try_epoch(f, 2, &leader), ERROR_FILE);
        assert_non_null(strstr(f->error.text, "usuarios.json is damaged in line 1"));
    }
    assert_text_equal(read_file(path, bytes, sizeof bytes), TEXT("{\"type\":\"login\"}\n"));

    path_of(f, 5, "data", path);
    assert_int_equal(access(path, F_OK), -1); /* the failed attempts leave no copy */
    path_of(f, 1, "data/usuarios.json", path);
    write_file(path, TEXT(""));
    begin_epoch(f, 3, &leader);
    step_down(&leader);
}

static void links_in_the_volume_point_to_the_last_epoch(void **state)
{
    struct fixture *f = *state;
    struct leader leader;
    char path[PATH_MAX + 20];
    char bytes[300];

    begin_epoch(f, 1, &leader);
    commit_login(&leader, "ana");
    step_down(&leader);
    assert_int_equal(volume_show_epoch(f->folder, 1, &f->error), 0);

    begin_epoch(f, 2, &leader);
    commit_login(&leader, "rui");
    step_down(&leader);
    assert_int_equal(volume_show_epoch(f->folder, 2, &f->error), 0);
    assert_int_equal(volume_show_epoch(f->folder, 2, &f->error), 0);

    snprintf(path, sizeof path, "%s/usuarios.json", f->folder);
    struct text users = read_file(path, bytes, sizeof bytes - 1);
    bytes[users.length] = '\0';
    assert_non_null(strstr(bytes, "\"rui\""));
    snprintf(path, sizeof path, "%s/leader.lock", f->folder);
    users = read_file(path, bytes, sizeof bytes - 1);
    bytes[users.length] = '\0';
    assert_non_null(strstr(bytes, "\"owner\":\"server2\",\"fence\":2,"));

    /* A file that a user has put in place of a link is not replaced. */
    assert_int_equal(unlink(path), 0);
    write_file(path, TEXT("a user's file"));
    assert_int_equal(volume_show_epoch(f->folder, 2, &f->error), ERROR_FILE);
    assert_text_equal(read_file(path, bytes, sizeof bytes), TEXT("a user's file"));
}

UNIT_MAIN(TEST(a_write_with_a_stale_fence_is_refused_and_never_read),
          TEST(an_epoch_that_never_got_its_files_is_passed_over), TEST(only_the_last_two_epochs_are_kept),
          TEST(the_oldest_copy_is_removed_before_a_new_one_is_made),
          TEST(only_the_owner_can_read_the_files_of_an_epoch), TEST(damaged_files_are_refused_and_left_alone),
          TEST(links_in_the_volume_point_to_the_last_epoch))
