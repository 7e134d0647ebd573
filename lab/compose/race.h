/* `lab race`: the service `demo` of a Compose project. It stages an experiment in the running group
 * (race/script.h), and shows what each replica did.
 *
 * The lab does not start the group, and cannot signal its members. It uses only the folder that they share
 * (common/log/group_folder.h) and the part's own client. */
#ifndef ORDEM_RACE_H
#define ORDEM_RACE_H

/* lab race PART --out DIR [REPLICA…]. Without names, the replicas are the nodes in their own MEMBERS. Returns
 * the exit status. */
int race_command(int argc, char **argv);

#endif
