/* Converts a saved log to UTF-8 with one event on each line.
 *
 * Handles pipes, gzip, UTF-16, the JSON of journalctl and Docker, objects that span lines or are in an array,
 * and lines that a terminal wrapped. Lines keep their numbers where possible: empty lines follow a joined
 * one. */
#ifndef ORDEM_LOG_PLAIN_H
#define ORDEM_LOG_PLAIN_H

#include "common/base/error.h"
#include "common/base/text.h"

/* If the log needs conversion, makes `descriptor` refer to a temporary file with the result. Errors:
 * ERROR_FILE. */
int log_make_plain(int descriptor, const char *path, struct error *error);

/* Reads the first bytes of a file into `room`. The text is empty after an error. */
struct text log_read_beginning(int descriptor, char *room, size_t size);

#endif
