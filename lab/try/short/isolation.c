#include "lab/try/short/isolation.h"

#include "common/base/text.h"
#include "common/system/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/landlock.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* ---- files: Landlock, which also denies ptrace and /proc/PID/mem ---- */

#define READING LANDLOCK_ACCESS_FS_READ_FILE

/* All rights of Landlock's first version, except those to execute a file and to list a folder. */
#define FILE_ACCESS                                                                                          \
    (((LANDLOCK_ACCESS_FS_MAKE_SYM << 1) - 1) & ~(LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_READ_DIR))

/* Allows the access to a file, or to all files below a folder. It does not follow a symbolic link. */
static void allow(int rules, const char *path, uint64_t access)
{
    struct landlock_path_beneath_attr rule = {access, open(path, O_PATH | O_NOFOLLOW)};

    if (rule.parent_fd >= 0) {
        syscall(SYS_landlock_add_rule, rules, LANDLOCK_RULE_PATH_BENEATH, &rule, 0);
        close(rule.parent_fd);
    }
}

/* Landlock has no rule that denies. So this allows all that lies beside the path, and beside its parents. */
static void allow_reading_except(int rules, const char *hidden)
{
    char path[PATH_MAX];

    if (realpath(hidden, path) == nullptr) {
        return;
    }
    for (char *slash = strrchr(path, '/'); slash != nullptr; slash = strrchr(path, '/')) {
        *slash = '\0';
        DIR *parent = opendir(PATH_OF("%s/", path));

        if (parent == nullptr) {
            continue;
        }
        for (struct dirent *entry = readdir(parent); entry != nullptr; entry = readdir(parent)) {
            if (strcmp(entry->d_name, slash + 1) != 0 && !text_is_one_of(text_of(entry->d_name), ". ..")) {
                allow(rules, PATH_OF("%s/%s", path, entry->d_name), READING);
            }
        }
        closedir(parent);
    }
}

static bool restrict_with_landlock(const char *folders)
{
    /* Without this right of the second version, a process cannot move a file between its own subfolders. */
    bool can_refer = syscall(SYS_landlock_create_ruleset, nullptr, 0, LANDLOCK_CREATE_RULESET_VERSION) >= 2;
    struct landlock_ruleset_attr handled = {FILE_ACCESS | (can_refer ? LANDLOCK_ACCESS_FS_REFER : 0)};
    int rules = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);

    if (rules < 0) {
        return false;
    }
    allow_reading_except(rules, folders);
    allow(rules, "/dev/null", READING | LANDLOCK_ACCESS_FS_WRITE_FILE);
    allow(rules, ".", handled.handled_access_fs);
    bool is_restricted = syscall(SYS_landlock_restrict_self, rules, 0) == 0;
    close(rules);
    return is_restricted;
}

/* ---- files, without Landlock: namespaces ---- */

/* The argument of mount_setattr, which glibc declares only since 2.36. */
struct mount_change {
    uint64_t set, clear, propagation, user_namespace;
};

#define READ_ONLY    0x1    /* MOUNT_ATTR_RDONLY */
#define ALL_BELOW_IT 0x8000 /* AT_RECURSIVE */

static bool change_mount(const char *path, unsigned flags, struct mount_change change)
{
    return syscall(SYS_mount_setattr, AT_FDCWD, path, flags, &change, sizeof change) == 0;
}

/* The current folder covers `folders`, and all other mounts become read-only. The new user namespace denies
 * ptrace and /proc/PID/cwd. It maps no user, so execv takes away the right to change these mounts. */
static bool restrict_with_namespaces(const char *folders)
{
    if (unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0 || mount(".", folders, nullptr, MS_BIND, nullptr) != 0 ||
        chdir(folders) != 0) {
        return false;
    }
    return change_mount("/", ALL_BELOW_IT, (struct mount_change){.set = READ_ONLY}) &&
           change_mount(folders, 0, (struct mount_change){.clear = READ_ONLY});
}

/* ---- memory and queues that are not files: seccomp ---- */

#define DENY(call)                                                                                           \
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##call, 0, 1),                                                   \
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM)

static bool restrict_calls(void)
{
    struct sock_filter filter[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
                                   DENY(shmget),
                                   DENY(msgget),
                                   DENY(semget),
                                   DENY(mq_open),
                                   DENY(socket),
                                   DENY(bind),
                                   DENY(add_key),
                                   BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};

    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){COUNT_OF(filter), filter}) == 0;
}

bool isolation_enter(const char *folders)
{
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); /* Landlock and seccomp demand it */
    bool has_own_files = restrict_with_landlock(folders) || restrict_with_namespaces(folders);

    return restrict_calls() && has_own_files;
}

void isolation_probe_if_asked(int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], ISOLATION_PROBE) == 0) {
        exit(chdir(argv[2]) == 0 && isolation_enter(argv[2]) ? EXIT_SUCCESS : EXIT_FAILURE);
    }
}
