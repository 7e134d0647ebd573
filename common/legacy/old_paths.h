/* Paths in the sources of earlier releases. An installed lab may run in such a clone, and then uses its
 * files. When you move a file that the lab or the grader names, add its old path here. */
#ifndef ORDEM_OLD_PATHS_H
#define ORDEM_OLD_PATHS_H

/* Up to 1.12.0. */
#define OLD_CLUSTER_SCRIPT  "lab/sim/search/compile"
#define OLD_CLUSTER_HEADERS "lab/sim/search/cluster.h lab/sim/try/try_cluster.h"
#define OLD_COURSE_BRIDGE   "course/seam.c"

#endif
