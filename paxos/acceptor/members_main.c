/* paxos members: replaces the acceptors of a stopped cluster. This file reads and writes their disks; the
 * rule is in paxos/rules/succession.c. */
#include "common/base/words.h"
#include "common/system/directory.h"
#include "common/system/file.h"
#include "common/system/program.h"
#include "paxos/acceptor/acceptor_log.h"
#include "paxos/process/process.h"
#include "paxos/rules/succession.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define DISKS_MAX  (2 * PAXOS_MEMBERS_MAX) /* the old and the new members */
#define FOLDER_MAX 4000

struct member_file {
    char folder[FOLDER_MAX];
    struct stat status; /* detects two names of one folder */
    struct acceptor_log log;
};

/* The old and the new members. */
struct members_change {
    struct member_file files[DISKS_MAX];
    struct change_disk disks[DISKS_MAX]; /* disks[i] is the content of files[i] */
    size_t count;
};

/* ---- disks ---- */

/* Returns the disk that was added for this folder under any of its names, or nullptr. */
static struct change_disk *find_disk(struct members_change *change, const struct stat *folder)
{
    for (size_t i = 0; i < change->count; i++) {
        const struct stat *known = &change->files[i].status;
        if (known->st_dev == folder->st_dev && known->st_ino == folder->st_ino) {
            return &change->disks[i];
        }
    }
    return nullptr;
}

/* Opens and reads the file in `folder`. `number` is the number of a new member, or 0 for an old one. */
static int add_disk(struct members_change *change, struct text folder, uint32_t number, struct error *error)
{
    struct member_file *file = &change->files[change->count];
    struct change_disk *disk = &change->disks[change->count];

    text_copy(file->folder, sizeof file->folder, folder);
    const char *path = PATH_OF("%s/acceptor.db", file->folder);
    if (number == 0 && stat(path, &file->status) != 0) {
        return error_set(error, ERROR_FILE,
                         "%.200s does not exist: --from must name the folders of old members", path);
    }
    if (directory_make_private(file->folder, "--to", error) != 0) {
        return error->code;
    }
    if (stat(file->folder, &file->status) != 0) {
        return error_set(error, ERROR_FILE, "%.200s cannot be read", file->folder);
    }
    struct change_disk *known = find_disk(change, &file->status);
    if (known != nullptr) {
        if (number > 0 || known->was_member) {
            return error_set(error, ERROR_CONFIG, "%.200s is named twice", file->folder);
        }
        known->was_member = true; /* an old member that stays */
        return 0;
    }
    disk->stays = number > 0;
    disk->was_member = number == 0;
    change->count++;
    int code = acceptor_log_open(&file->log, file->folder, number, error);
    if (number > 0 && file->log.owner > 0 && file->log.owner != number) {
        return error_set(error, ERROR_CONFIG,
                         "%.200s is the folder of acceptor %" PRIu32 ", but is at position %" PRIu32
                         " of --to",
                         file->folder, file->log.owner, number);
    }
    if (code != 0) {
        return code;
    }
    return acceptor_log_read(&file->log, 0, &disk->acceptor, error);
}

/* Adds the folders of --to (with `stay`), or those of --from. */
static int add_disks(struct members_change *change, const char *list, bool stay, struct error *error)
{
    uint32_t number = 0;
    int code = 0;

    while (code == 0 && list != nullptr) {
        size_t length = strcspn(list, ",");
        number++;
        if (number > PAXOS_MEMBERS_MAX || length == 0 || length >= FOLDER_MAX) {
            return error_set(error, ERROR_CONFIG, "%s must list 1 to %d folders, separated by commas",
                             stay ? "--to" : "--from", PAXOS_MEMBERS_MAX);
        }
        code = add_disk(change, (struct text){list, length}, stay ? number : 0, error);
        list = list[length] == ',' ? list + length + 1 : nullptr;
    }
    return code;
}

/* ---- the change ---- */

/* Gives every folder the cluster id of the old member with the latest list. If no old member has a list, the
 * new one is the first. */
static int write_cluster_id(const struct members_change *change, const struct membership *new_members,
                            struct error *error)
{
    uint64_t id = new_members->name;
    uint32_t generation = 0;
    int code = 0;

    for (size_t i = 0; code == 0 && i < change->count; i++) {
        const struct membership *members = &change->disks[i].acceptor.members;
        if (change->disks[i].is_merged && members->generation > generation) {
            generation = members->generation;
            code = cluster_id_of_acceptor(change->files[i].folder, members, &id, error);
        }
    }
    for (size_t i = 0; code == 0 && i < change->count; i++) {
        code = cluster_id_write(change->files[i].folder, "acceptor", id, error);
    }
    return code;
}

/* Writes `all`, the merged state of the old members, to the disks in the order of the rule. Frees `all`. */
static int write_disks(struct members_change *change, struct acceptor *all, struct error *error)
{
    struct paxos_actions actions = {};
    int code = write_cluster_id(change, &all->members, error);

    succession_record(all, &actions);
    acceptor_free(all);
    for (unsigned turn = 0; turn <= SUCCESSION_TURNS; turn++) {
        for (size_t i = 0; code == 0 && i < change->count; i++) {
            if (succession_turn(&change->disks[i]) == turn) {
                code = acceptor_log_replace(&change->files[i].log, &actions, error);
            }
        }
    }
    paxos_actions_free(&actions);
    return code;
}

static int change_members(struct members_change *change, struct error *error)
{
    struct acceptor all;
    size_t foreign = 0;

    switch (succession_judge(change->disks, change->count, &all, &foreign)) {
    case SUCCESSION_READY:
        return write_disks(change, &all, error);
    case SUCCESSION_DONE:
        return 0;
    case SUCCESSION_FOREIGN:
        return error_set(
            error, ERROR_CONFIG,
            "%.200s already holds data: name it in --from if it is an old member, or use an empty folder",
            change->files[foreign].folder);
    case SUCCESSION_FEW:
        return error_set(
            error, ERROR_CONFIG,
            "--from and --to must name a majority of the old members, or decided commands could be lost");
    default:
        return error_set(
            error, ERROR_CONFIG,
            "these acceptors have accepted nothing yet: a new cluster needs no change of members");
    }
}

static void print_members(struct members_change *change)
{
    uint32_t number = 0;

    puts(_("These are the acceptors now. Name them in ACCEPTORS, in this order, wherever it is set:"));
    for (size_t i = 0; i < change->count; i++) {
        if (change->disks[i].stays) {
            printf("  NODE_ID=%" PRIu32 " DATA_DIR=%s\n", ++number, change->files[i].folder);
        }
    }
}

/* ---- the command ---- */

static void print_usage(FILE *out)
{
    fputs(_("usage: paxos members --from FOLDER[,FOLDER…] --to FOLDER[,FOLDER…]\n"
            "Replaces the acceptors of a cluster, and keeps every decided command.\n"
            "Stop all its processes first. A folder is the DATA_DIR of an acceptor.\n"
            "  --from   the old members: all of them, or at least a majority\n"
            "  --to     the new members: the first becomes acceptor 1, and so on; each is\n"
            "           the folder of the old acceptor of that number, or a new one\n"
            "After an interruption, run the same command again.\n"),
          out);
}

int members_main(int argc, char **argv)
{
    static struct members_change state; /* lives until the program exits */
    struct members_change *change = &state;
    const char *from = nullptr;
    const char *to = nullptr;
    struct error error;

    for (int i = 2; i < argc; i++) {
        if (program_is_help(argv[i])) {
            print_usage(stdout);
            return 0;
        }
        if (strcmp(argv[i], "--from") == 0 && i + 1 < argc) {
            from = argv[++i];
        } else if (strcmp(argv[i], "--to") == 0 && i + 1 < argc) {
            to = argv[++i];
        } else {
            print_usage(stderr);
            return program_refuse_argument("paxos members", argv[i], "--from --to");
        }
    }
    if (from == nullptr || to == nullptr) {
        print_usage(stderr);
        return program_refuse_argument("paxos members", from == nullptr ? "--from" : "--to", "--from --to");
    }
    bool done = add_disks(change, to, true, &error) == 0 && add_disks(change, from, false, &error) == 0 &&
                change_members(change, &error) == 0;
    if (done) {
        print_members(change);
    } else {
        fprintf(stderr, "paxos members: %s\n", error.words);
    }
    for (size_t i = 0; i < change->count; i++) {
        acceptor_log_close(&change->files[i].log);
    }
    return done ? EXIT_SUCCESS : EXIT_FAILURE;
}
