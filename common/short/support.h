/* What the files of this folder call in each other, and some helpers for Paxos and the chat. A program of
 * parts 1 to 4 needs none of it. Include short.h, which includes this header. */
#ifndef ORDEM_SHORT_SUPPORT_H
#define ORDEM_SHORT_SUPPORT_H

/* ---- command.c ---- */

#define UUID_SIZE 37

/* Returns a random number from 0 to limit - 1. */
int random_below(int limit);

/* Writes a new unique id, such as 5f1d7a70-9f0d-4a43-8b2b-0f2f7a8b9d10, and returns it. */
const char *random_uuid(char uuid[UUID_SIZE]);

/* JSON must be UTF-8, and cJSON does not check that. */
bool json_is_utf8(const cJSON *item);

/* A terminal obeys control characters, so a user's text must reach it without them. The second function
 * writes them as \u009b, and the caller frees its result. */
bool string_has_control(const char *text);
char *json_with_escapes(const cJSON *item);

/* Returns what is wrong with a command, or NULL if it is valid. */
const char *command_check(const cJSON *command);

/* The commands of your own form a list, in the order of their definitions. Only node.c needs it. */
struct command_definition {
    char name[16]; /* in capitals */
    command_change *change;
    struct command_definition *next;
};
const struct command_definition *command_definitions(void);
const struct command_definition *command_definition_of(const char *name); /* in any letter case; or NULL */

/* Returns true for a SET, and for a command of your own. */
bool command_writes(const cJSON *command);

/* Returns true for a valid control message of any kind. */
bool control_is_valid(const cJSON *message);

/* Makes the log append its events to a file. Returns false, with errno set, if it cannot open the file. */
bool log_open(const char *path, const char *node);

/* Logs that this process starts, is ready, or stops, and shows it on the screen. */
void log_process(const char *event, const char *role);

/* Shows the start only on the screen, because the lab has logged it. */
void log_show_start(const char *role);

/* Logs that this node begins to lead, or stops leading, and shows it on the screen. */
void log_leading(bool leads);

/* Logs what this process does with a command, and shows it on the screen. The fields that your rule has added
 * to the command, such as a vector clock, appear in `stamp`. */
void log_command(const char *event, const cJSON *command);

/* The same for a delivery. `stored` is the key's value afterwards, or NULL. The line of each write shows it,
 * except that of a SET which has stored its value. It also shows the command's field "also_stored". */
void log_delivered(const cJSON *command, const cJSON *stored);

/* ---- node.c ---- */

/* Calls die if libuv has returned an error. */
void check_uv(int status, const char *what);

/* A malloc that calls die if memory has run out. */
void *allocate(size_t size);

/* Return an environment variable, or the fallback if it is not set. */
const char *setting(const char *name, const char *fallback);
int setting_number(const char *name, int fallback, int highest);

/* Returns the address to listen on: BIND_HOST, which is 0.0.0.0 for all addresses, or else 127.0.0.1. */
const char *setting_bind_host(void);

/* Warns of each of these settings of the full program that is set, unless this program's usage lists it. The
 * list ends with NULL. */
void setting_warn_of_ignored(const char *const names[]);

/* As node_start, for a program with other settings. `settings` is for the usage message. */
void node_start_with(int argc, char **argv, const char *const roles[], const char *settings);

int node_number(void); /* 2 for the role node2 */

/* Sets what Ctrl-C prints if a call blocks this process. NULL restores the usual text. */
void node_explain_block(const char *text);

/* Logs that a command is sent. Before it exits, a node waits until it has delivered its own commands.
 * A control message is only shown on the screen, and only once, unless LOG_LEVEL is debug. Returns false if
 * nothing was shown. */
bool node_report_send(const cJSON *command);

/* Returns the bytes that a message has on the network. The caller frees them. */
char *network_encode(const cJSON *message);

/* Decodes a message from the network, and passes it to its handler: at once, or after LAG_MS. */
void network_arrive(const char *bytes, size_t length, command_handler *handler);

/* The second half of that, for other messages: passes one to the handler after some time, and frees it. */
void network_delay(cJSON *message, int ms, command_handler *handler);
int network_lag_ms(void);

/* Prints why a message from the network is dropped. */
void network_report_invalid(const char *problem);

/* For a program with other commands: passes each typed line to the handler. node_run prints the help. */
typedef void line_handler(char *line);
void keyboard_read_lines(line_handler *handler, const char *help);

/* libuv calls this function to ask where it may put the bytes that it is about to read. */
void lend_buffer(uv_handle_t *handle, size_t suggested_size, uv_buf_t *buffer);

#endif
