/* The abilities of each part that has an order.c. They decide which functions its order.h declares, how
 * `lab try` simulates it, and which losses the judge holds to be final.
 *
 * The table is made of macros, because the preprocessor needs it, too. lab/lab.mk reads the parts' names
 * here. */
#ifndef ORDEM_ABILITIES_H
#define ORDEM_ABILITIES_H

#define HAS_DATAGRAMS 1 /* it sends UDP datagrams, which can be lost and can overtake each other */
#define HAS_NUMBERS   2 /* its commands get numbers, and a node recovers a missing one */
#define HAS_SEQUENCER 4 /* a separate process gives the numbers */
#define HAS_LEADER    8 /* one of the nodes gives the numbers, in epochs, and keeps a log on its disk */

#define ABILITIES_parte1 HAS_DATAGRAMS
#define ABILITIES_parte2 0
#define ABILITIES_parte3 (HAS_NUMBERS | HAS_SEQUENCER)
#define ABILITIES_parte4 (HAS_NUMBERS | HAS_LEADER)

/* For a file that is compiled once for each part, with an option such as -DPART=parte3. */
#define PART_HAS(ability) ((ABILITIES_OF(PART) & HAS_##ability) != 0)
#define PART_NAME         NAME_OF(PART)

/* The second step lets the preprocessor expand PART first. */
#define ABILITIES_OF(part)      ABILITIES_OF_NAME(part)
#define ABILITIES_OF_NAME(name) ABILITIES_##name
#define NAME_OF(part)           NAME_IN_QUOTES(part)
#define NAME_IN_QUOTES(name)    #name

#endif
