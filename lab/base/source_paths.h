/* The files of Ordem's sources that the lab and the grader use while they run, relative to the repository
 * root. tools/sources.txt must list them, so that handouts and packages have them. */
#ifndef ORDEM_SOURCE_PATHS_H
#define ORDEM_SOURCE_PATHS_H

#define HARNESS_FOLDER "lab/try/harness" /* what is compiled with a rule in C */
#define HOSTS_FOLDER   "lab/try/host"    /* the main programs around a rule */

/* The scripts that compile a user's file. The head of each has its arguments. */
#define RULE_SCRIPT        HARNESS_FOLDER "/compile"
#define CLUSTER_SCRIPT     "lab/try/cluster_search/compile"
#define SHORT_SCRIPT       "lab/try/short/compile"
#define SHORT_GROUP_SCRIPT "lab/try/short_group/compile"
#define SHARED_STEPS       HARNESS_FOLDER "/steps.sh" /* each of those scripts reads this file */

#define RELEASED_RULES "lab/show/live/old_rules/released.txt" /* the hashes of the rules up to 2.0.0 */

#endif
