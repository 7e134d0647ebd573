#include "lab/compose/writer.h"

#include "common/base/container_of.h"
#include "common/base/uuid.h"
#include "common/config.h"
#include "common/term/line_fifo.h"
#include "lab/plan/run_programs.h"

#include <fcntl.h>
#include <signal.h>

static void type(struct writer *writer, const char *line)
{
    if (writer->fifo != nullptr) {
        (void)line_fifo_send(writer->fifo, text_of(line),
                             nullptr); /* the screen reports a write that is missing */
    } else {
        child_type(&writer->client, text_of(STRING_OF("%s\n", line)));
    }
}

/* With accounts, each race registers new users: a fixed password would be public. */
static void log_in(struct writer *writer, const char *name)
{
    if (text_is_caseless(text_of(config_text("ACCOUNTS", "none")), "passwords")) {
        const char *account = STRING_OF("%s-%.8s %s", name, uuid_new().text, uuid_new().text);
        type(writer, STRING_OF("register %s", account));
        type(writer, STRING_OF("login %s", account));
    } else {
        type(writer, STRING_OF("login %s", name));
    }
}

static void on_end(struct child *client)
{
    container_of(client, struct writer, client)->is_running = false;
}

static int start_client(struct writer *writer, uv_loop_t *loop, const struct writer_options *options,
                        struct error *error)
{
    const char *name = STRING_OF("demo-%c", 'a' + options->number);
    bool is_chat = part_is_chat(options->plan);
    struct environment environment = {};
    const struct child_options child = {.environment = &environment,
                                        .output = options->answers,
                                        .flags = O_APPEND};
    char program[PATH_MAX];
    const char *words[] = {program, "client", nullptr, nullptr, nullptr};

    if (options->target != nullptr) {
        words[2] = "--target";
        words[3] = options->target;
    }
    if (is_chat) {
        environment_add(&environment, "NODE_ID=%s", name);
    }
    writer->client.on_end = on_end;
    int code = run_find_program(options->plan, program, sizeof program, error);
    if (code == 0) {
        code = child_start(&writer->client, loop, words, &child, error);
    }
    environment_free(&environment);
    writer->is_running = code == 0;
    if (writer->is_running && is_chat) {
        log_in(writer, name);
    }
    return code;
}

int writer_open(struct writer *writer, uv_loop_t *loop, const struct writer_options *options,
                struct error *error)
{
    writer->plan = options->plan;
    if (options->plan->users == USERS_TYPE) {
        writer->fifo = options->target;
        return 0;
    }
    return start_client(writer, loop, options, error);
}

void writer_send(struct writer *writer, struct race_set set)
{
    if (part_is_chat(writer->plan)) {
        type(writer, STRING_OF("create %s", set.key)); /* only the first user succeeds */
        type(writer, STRING_OF("pub %s %s", set.key, set.value));
    } else {
        type(writer, STRING_OF("SET %s %s", set.key, set.value));
    }
}

void writer_finish(struct writer *writer)
{
    type(writer, "exit");
}

void writer_close(struct writer *writer)
{
    child_signal(&writer->client, SIGTERM);
}
