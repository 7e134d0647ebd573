/* A write, as a line of the group's log describes it. A write is a command that may change its key. A rule
 * may send one write in several forms, which differ in their `seq` or their `stamp`. */
#ifndef ORDEM_LOGGED_WRITE_H
#define ORDEM_LOGGED_WRITE_H

#include "common/base/recent.h"
#include "common/message.h"
#include "lab/judge/logs/log_record.h"

#define VALUE_KEPT 1024 /* bytes; a digest stands for the rest */
#define VALUE_SIZE (VALUE_KEPT + sizeof " 0123456789abcdef")

/* Two SETs of the same value are two writes. */
struct logged_write {
    struct recent_key id, form;
    int64_t rank;       /* writes count from 1, in the order of their first step at any replica */
    int64_t seq, epoch; /* LOG_RECORD_NO_NUMBER if the line has none */
    enum command_effect effect;
    char type[16];                 /* "SET" */
    char key[MESSAGE_KEY_MAX + 1]; /* of the command, which may also set others */
    char value[VALUE_SIZE];        /* as JSON; "" if the command has none */
};

/* A command of an unknown type counts as a write. */
bool line_is_about_write(const struct log_record *line);

/* The id also covers the key and the value, because an edited rule may change them on the way. */
struct recent_key logged_write_id_of(const struct log_record *line);

struct recent_key logged_write_form_of(const struct log_record *line);

void logged_value_copy(char copy[VALUE_SIZE], struct text json);

/* Leaves the rank at 0. */
struct logged_write logged_write_of(const struct log_record *line);

bool logged_write_has_form_of(const struct logged_write *one, const struct logged_write *other);

#endif
