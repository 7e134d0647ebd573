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
    if (blocks_disk != NULL && access(blocks_disk, F_OK) == 0) {
        errno = ENOSPC;
        return -1;
    }
    return (int)syscall(SYS_fdatasync, descriptor);
}

struct reign {
    struct chat_store store;
    struct chat chat;
    int64_t fence;
};

static int try_reign(struct fixture *f, unsigned self, struct reign *reign)
{
    lead(f, self);
    *reign = (struct reign){.fence = f->files[self].fence};
    return reign_open(&reign->store, f->folder, reign->fence, &f->log, &reign->chat, &f->error);
}

static void begin_reign(struct fixture *f, unsigned self, struct reign *reign)
{
    assert_int_equal(try_reign(f, self, reign), 0);
}

static void end_reign(struct reign *reign)
{
    store_close(&reign->store);
    chat_free(&reign->chat);
}

/* Applies and commits the login of a user, which is a change. */
static void commit_login(struct reign *reign, const char *user)
{
    char id[40];

    snprintf(id, sizeof id, "5f1d7a70-9f0d-4a43-bb2b-%012lld", (long long)chat_last_seq(&reign->chat));
    struct change *change = change_new(&(struct change){.type = CHANGE_LOGIN,
                                                        .request_id = text_of(id),
                                                        .user = text_of(user),
                                                        .seq = chat_last_seq(&reign->chat) + 1,
                                                        .epoch = reign->fence});
    store_record(&reign->store, change);
    chat_apply(&reign->chat, change);
    change_unref(change);
    assert_int_equal(store_commit(&reign->store, NULL), 0);
}

static bool has_last_fence(const struct fixture *f, unsigned self)
{
    int64_t last;

    assert_int_equal(lock_file_last(&f->files[self], &last, NULL), 0);
    return last == f->files[self].fence;
}

static void a_write_with_a_stale_fence_is_refused_and_never_read(void **state)
{
    struct fixture *f = *state;
    struct reign first;
    struct reign second;
    struct reign third;

    begin_reign(f, 1, &first);
    commit_login(&first, "ana");
    assert_true(has_last_fence(f, 1)); /* so it may acknowledge */

    begin_reign(f, 2, &second);
    assert_true(chat_find(second.chat.users, text_of("ana")) != NULL);
    commit_login(&first, "too late");
    assert_false(has_last_fence(f, 1));
    commit_login(&second, "rui");
    assert_true(has_last_fence(f, 2));

    begin_reign(f, 3, &third);
    assert_true(chat_find(third.chat.users, text_of("ana")) != NULL &&
                chat_find(third.chat.users, text_of("rui")) != NULL);
    assert_null(chat_find(third.chat.users, text_of("too late")));

    end_reign(&first);
    end_reign(&second);
    end_reign(&third);
}

static void a_reign_that_never_got_its_files_is_passed_over(void **state)
{
    struct fixture *f = *state;
    struct reign first;
    struct reign third;
    char path[PATH_MAX];

    begin_reign(f, 1, &first);
    commit_login(&first, "ana");
    lead(f, 2); /* server2 then dies in the middle of its copy */
    path_of(f, 2, "data.new", path);
    assert_int_equal(mkdir(path, 0777), 0);
    begin_reign(f, 3, &third);
    assert_true(chat_find(third.chat.users, text_of("ana")) != NULL);
    end_reign(&first);
    end_reign(&third);
}

static void only_the_last_two_reigns_are_kept(void **state)
{
    struct fixture *f = *state;
    struct reign reign;
    char path[PATH_MAX];

    for (unsigned i = 0; i < 6; i++) {
        begin_reign(f, i % SERVERS + 1, &reign);
        commit_login(&reign, "ana");
        end_reign(&reign);
    }
    for (int64_t fence = 1; fence <= 6; fence++) {
        path_of(f, fence, "", path);
        assert_int_equal(access(path, F_OK) == 0, fence >= 5);
    }
}

static void the_oldest_copy_is_removed_before_a_new_one_is_made(void **state)
{
    struct fixture *f = *state;
    struct reign reign;
    char path[PATH_MAX];

    for (unsigned self = 1; self <= 2; self++) {
        begin_reign(f, self, &reign);
        commit_login(&reign, "ana");
        end_reign(&reign);
    }
    lead(f, 3); /* the disk still has room for its leader.lock */
    reign = (struct reign){.fence = f->files[3].fence};
    path_of(f, 1, "data", path);
    blocks_disk = path;
    int code = reign_open(&reign.store, f->folder, reign.fence, &f->log, &reign.chat, &f->error);
    blocks_disk = NULL;
    assert_int_equal(code, 0);
    assert_true(chat_find(reign.chat.users, text_of("ana")) != NULL);
    end_reign(&reign);
}

/* A reign's files hold private messages and hashes of passwords. */
static void only_the_owner_can_read_the_files_of_a_reign(void **state)
{
    struct fixture *f = *state;
    struct reign reign;
    struct stat status;
    char path[PATH_MAX];

    for (unsigned self = 1; self <= 2; self++) {
        begin_reign(f, self, &reign);
        commit_login(&reign, "ana");
        end_reign(&reign);
        path_of(f, reign.fence, "data/usuarios.json", path);
        assert_int_equal(stat(path, &status), 0);
        assert_int_equal(status.st_mode & 0777, 0600);
    }
}

static void damaged_files_are_refused_and_left_alone(void **state)
{
    struct fixture *f = *state;
    struct reign reign;
    char path[PATH_MAX];
    char bytes[100];

    begin_reign(f, 1, &reign);
    commit_login(&reign, "ana");
    end_reign(&reign);
    path_of(f, 1, "data/usuarios.json", path);
    write_file(path, TEXT("{\"type\":\"login\"}\n"));
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(try_reign(f, 2, &reign), ERROR_FILE);
        assert_non_null(strstr(f->error.text, "usuarios.json is damaged in line 1"));
    }
    assert_text_equal(read_file(path, bytes, sizeof bytes), TEXT("{\"type\":\"login\"}\n"));

    path_of(f, 5, "data", path);
    assert_int_equal(access(path, F_OK), -1); /* the failed attempts leave no copy */
    path_of(f, 1, "data/usuarios.json", path);
    write_file(path, TEXT(""));
    begin_reign(f, 3, &reign);
    end_reign(&reign);
}

static void links_in_the_volume_point_to_the_last_reign(void **state)
{
    struct fixture *f = *state;
    struct reign reign;
    char path[PATH_MAX + 20];
    char bytes[300];

    begin_reign(f, 1, &reign);
    commit_login(&reign, "ana");
    end_reign(&reign);
    assert_int_equal(reign_show(f->folder, 1, &f->error), 0);

    begin_reign(f, 2, &reign);
    commit_login(&reign, "rui");
    end_reign(&reign);
    assert_int_equal(reign_show(f->folder, 2, &f->error), 0);
    assert_int_equal(reign_show(f->folder, 2, &f->error), 0);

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
    assert_int_equal(reign_show(f->folder, 2, &f->error), ERROR_FILE);
    assert_text_equal(read_file(path, bytes, sizeof bytes), TEXT("a user's file"));
}

UNIT_MAIN(TEST(a_write_with_a_stale_fence_is_refused_and_never_read),
          TEST(a_reign_that_never_got_its_files_is_passed_over), TEST(only_the_last_two_reigns_are_kept),
          TEST(the_oldest_copy_is_removed_before_a_new_one_is_made),
          TEST(only_the_owner_can_read_the_files_of_a_reign), TEST(damaged_files_are_refused_and_left_alone),
          TEST(links_in_the_volume_point_to_the_last_reign))
