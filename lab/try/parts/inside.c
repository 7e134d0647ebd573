/* The part of the simulation that is linked into each copy of the program. Compiled once for each part, which
 * PART names. */
#include "common/hold_back.h"
#include "lab/plan/abilities.h"
#include "lab/try/harness/checks.h"
#include "lab/try/parts/simulation.h"

#if PART_HAS(SEQUENCER)
extern unsigned history_length; /* Parte 3's history.h cannot be included beside the judge's */
#endif

int main(int argc, char **argv); /* of the real program */

static int run_program(int argc, char **argv)
{
    if (sim.limit > 0) {
        hold_back_window = sim.limit;
#if PART_HAS(SEQUENCER)
        history_length = sim.limit;
#endif
    }
    return main(argc, argv);
}

__attribute__((constructor)) void inside_register(void)
{
    sim.part_name = PART_NAME;
    process_register(run_program, checks_reset_statics);
}
