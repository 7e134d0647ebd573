/* `lab guide`: the last lines of `docker compose up`. It waits until the group is ready and quiet, runs a
 * race (guide_race.h), and prints the commands to type next and the race's table. From then on, it prints the
 * replicas' steps and values, and each new leader. RACE=no turns the race off. The chat has none. */
#ifndef ORDEM_GUIDE_H
#define ORDEM_GUIDE_H

/* lab guide PART [--short] [MEMBER…]. With --short, the members run short.c. Without names, the members are
 * the nodes in their own MEMBERS, and the part's sequencer. Returns the exit status. */
int guide_command(int argc, char **argv);

#endif
