/* Finds the steps that a verdict speaks of, so that a diagram can highlight them. */
#ifndef ORDEM_ENGINE_CITATION_H
#define ORDEM_ENGINE_CITATION_H

#include "course/engine/world/world.h"

/* Returns a flag for each entry of the journal, which the caller frees. `end` is the length that the journal
 * had when the run broke the guarantee. All flags are false if the run keeps it. */
bool *citation_find(struct world *world, int guarantee, size_t end);

/* As world_explain, but in the language whose words the following functions know. */
void citation_explain_in_english(struct world *world, struct ruling *ruling);

bool citation_names_node(const char *sentence, int node);

/* True if the sentence has this JSON value as a word. */
bool citation_names_value(const char *sentence, struct text json);

#endif
