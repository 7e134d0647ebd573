/* Settings from the environment. An unset or empty variable means the default, `fallback`. An invalid value
 * is an ERROR_CONFIG that names the variable, its value and the allowed values. */
#ifndef ORDEM_CONFIG_H
#define ORDEM_CONFIG_H

#include "common/base/error.h"
#include "common/base/text.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The variable's text, or `fallback`; not owned. */
const char *config_text(const char *name, const char *fallback);

/* A whole number from `low` to `high`. */
int config_int(const char *name, int64_t low, int64_t high, int64_t fallback, int64_t *value,
               struct error *error);

/* A dotted IPv4 address from 224.0.0.0 to 239.255.255.255. */
int config_multicast_group(const char *name, const char *fallback, const char **value, struct error *error);

/* One of the NULL-terminated `choices`, in any letter case; `*value` is its index. */
int config_choice(const char *name, const char *const *choices, int fallback, int *value,
                  struct error *error);

#define CONFIG_NODE_ID_MAX 64 /* bytes */

/* A node's name: 1 to 64 letters, digits, dots, hyphens or underscores. The default is "node-" and four
 * random digits. */
int config_node_id(const char *name, char out[CONFIG_NODE_ID_MAX + 1], struct error *error);

#define CONFIG_MEMBERS_MAX 64

/* A list of node names, separated by commas, that must include `self`. `members` needs room for
 * CONFIG_MEMBERS_MAX texts, which point into the environment. The default is an empty list. */
int config_members(const char *name, struct text self, struct text *members, size_t *count,
                   struct error *error);

/* True for a name that config_node_id accepts. */
bool config_is_node_id(struct text text);

#endif
