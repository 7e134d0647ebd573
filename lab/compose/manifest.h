/* Describes a running Compose project. The guide writes it into the group's folder, and the demo reads it:
 *
 *   members  the names of all members, one on each line
 *   sources  the checksums of the sources from which the image was built, as sha256sum prints them
 *
 * The image names its own list of checksums in LAB_SOURCES.
 *
 * The nodes of parts 1 to 4 describe themselves (common/log/group_folder.h). So only docker-compose.yml lists
 * them, and the tools find a node that a user adds there. */
#ifndef ORDEM_MANIFEST_H
#define ORDEM_MANIFEST_H

#include "common/base/error.h"
#include "lab/base/arguments.h"
#include "lab/plan/part_plan.h"

/* ERROR_FILE. */
int manifest_write(const char *folder, const struct arguments *members, struct error *error);

/* Appends the members' names. It appends none if no guide has written them. */
void manifest_read_members(const char *folder, struct arguments *members);

/* Appends the names in the MEMBERS of a node that runs. It appends none if no such node runs. */
void manifest_read_nodes(const char *folder, struct arguments *nodes);

/* True if nodes run, and none of them has exactly these names in its MEMBERS. */
bool manifest_has_other_nodes(const char *folder, const struct arguments *nodes);

/* Returns where a node takes commands: its named pipe, or the address for a client. Returns nullptr if it has
 * named no address, as in Paxos and the chat. */
const char *manifest_find_target(const char *folder, const struct part_plan *plan, const char *node,
                                 char room[PATH_MAX]);

/* Appends the name of a source in the clone that differs from the one in the image, if there is such a file.
 */
void manifest_find_edit(const char *folder, struct buffer *name);

#endif
