#include "common/log/group_folder.h"

#include "common/config.h"
#include "common/system/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* The demo runs as the owner of the clone, and the members as another user. So all users may write. */
static int open_for_all(const char *path)
{
    int descriptor = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);

    if (descriptor >= 0) {
        (void)fchmod(descriptor, 0666); /* fails only for another user's file, which has this mode already */
    }
    return descriptor;
}

/* Each member holds a shared lock on the folder. Only the first one can get it exclusively. Returns the
 * descriptor, or -1. */
static int lock_group(const char *folder)
{
    int group = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (group < 0) {
        return -1;
    }
    if (flock(group, LOCK_EX | LOCK_NB) == 0) {
        (void)renameat(group, GROUP_LOG, group, GROUP_EARLIER_LOG);
        unlinkat(group, GROUP_LOG ".1", 0);
        unlinkat(group, GROUP_FAULTS, 0);
    }
    (void)flock(group, LOCK_SH);
    return group;
}

/* Returns false, with errno, if the log does not exist and cannot be created. */
static bool create_log(const char *folder)
{
    int log = open_for_all(PATH_OF("%s/" GROUP_LOG, folder));

    if (log < 0) {
        return false;
    }
    close(log);
    return true;
}

/* Comes before the lock, so that the file of a running member is complete. */
static void describe_member(int lock_file)
{
    if (ftruncate(lock_file, 0) == 0) {
        dprintf(lock_file, "MEMBERS=%s\nTARGET=%s\n", config_text("MEMBERS", ""), config_text("TARGET", ""));
    }
}

int group_folder_join(struct group_seat *seat, const char *folder, const char *name, struct error *error)
{
    struct flock whole_file = {.l_type = F_WRLCK};

    *seat = (struct group_seat){.is_taken = true, .group = lock_group(folder), .name = -1};
    if (seat->group >= 0 && create_log(folder)) {
        seat->name = open_for_all(PATH_OF("%s/%s" GROUP_LOCK_ENDING, folder, name));
    }
    if (seat->name < 0) {
        error_set_errno(error, ERROR_FILE, errno, "LAB_GROUP_DIR %.200s cannot be used", folder);
        group_folder_leave(seat);
        return ERROR_FILE;
    }
    if (!group_folder_is_running(folder, name)) {
        describe_member(seat->name);
    }
    /* Unlike flock, this kind of lock can be tested without taking it. */
    if (fcntl(seat->name, F_OFD_SETLK, &whole_file) != 0) {
        group_folder_leave(seat);
    }
    return 0;
}

void group_folder_leave(struct group_seat *seat)
{
    if (seat->is_taken && seat->name >= 0) {
        close(seat->name);
    }
    if (seat->is_taken && seat->group >= 0) {
        close(seat->group);
    }
    *seat = (struct group_seat){};
}

bool group_folder_is_running(const char *folder, const char *name)
{
    struct flock holder = {.l_type = F_RDLCK};
    int descriptor = open(PATH_OF("%s/%s" GROUP_LOCK_ENDING, folder, name), O_RDONLY | O_CLOEXEC);

    if (descriptor < 0) {
        return false;
    }
    bool is_locked = fcntl(descriptor, F_OFD_GETLK, &holder) == 0 && holder.l_type != F_UNLCK;
    close(descriptor);
    return is_locked;
}
