/* The commands that judge logs, `lab compare` and `lab report`, and what they share with `lab run`. */
#ifndef ORDEM_JUDGE_COMMANDS_H
#define ORDEM_JUDGE_COMMANDS_H

#include "lab/report/report.h"
#include "lab/run/options/options.h"

/* Reads the report's sources, prints their judgement and returns the exit status. `page` is the path of the
 * HTML report to write, or nullptr. */
int judge_sources(const struct lab_options *options, struct report *report, const char *page);

#endif
