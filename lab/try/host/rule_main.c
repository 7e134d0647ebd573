/* Runs a rule in C as a separate program (lab/try/rule/rule_program.h), so that `lab grade` can isolate it
 * from the judge. Compiled with the submission's order.h; PART names the part. */
#include "order.h"

#include "common/config.h"
#include "common/json/json.h"
#include "common/json/json_scan.h"
#include "lab/plan/abilities.h"
#include "lab/try/harness/checks.h"
#include "lab/try/rule/rule_answer.h"
#include "lab/try/rule/rule_program.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <unistd.h>

#define EVENT_SECONDS 1 /* of processor time; an event takes less than a millisecond */

unsigned checks_called;

static struct order order;
static char node_id[MESSAGE_SENDER_MAX + 1];
static struct buffer names; /* the storage of `members` */
static struct text members[CONFIG_MEMBERS_MAX];
static bool started;

static int64_t number_in(const struct json_object *event, const char *name)
{
    int64_t number = 0;

    json_object_int(event, name, INT64_MIN, INT64_MAX, &number);
    return number;
}

/* Returns the number of members. A node's name has no escapes. */
static size_t read_members(const struct json_object *event)
{
    size_t count = 0;
    struct text name;

    buffer_clear(&names);
    buffer_add_text(&names, json_object_get(event, "members")->text);
    struct json_scan scan = json_scan_of(buffer_text(&names));
    json_scan_enter(&scan, '[');
    while (count < CONFIG_MEMBERS_MAX && json_scan_item(&scan) && json_scan_skip(&scan, &name)) {
        members[count++] = (struct text){name.bytes + 1, name.length - 2};
    }
    return count;
}

static void restart(const struct json_object *event)
{
    if (started) {
        order_free(&order);
    }
    started = true;
    checks_reset_statics();
    order = (struct order){0};
    text_copy(node_id, sizeof node_id, json_object_get(event, "node_id")->text);
    order_init(&order, &(struct order_options){.node_id = text_of(node_id),
                                               .members = members,
                                               .member_count = read_members(event)});
}

static void pass_message(const struct json_object *event, struct actions *out,
                         void (*to)(struct order *, struct message *, struct actions *))
{
    const struct json_member *member = json_object_get(event, "message");
    struct message *message = member != NULL ? message_decode(member->text, MESSAGE_STREAM_MAX, NULL) : NULL;

    if (message != NULL) {
        to(&order, message, out);
        message_unref(message);
    }
}

/* Returns the result of order_install, or false. */
static bool pass_event(struct text name, const struct json_object *event, struct actions *out)
{
    if (text_is(name, "init")) {
        restart(event);
    } else if (text_is(name, "submit")) {
        pass_message(event, out, order_submit);
    } else if (text_is(name, "receive")) {
        pass_message(event, out, order_receive);
    } else if (text_is(name, "tick")) {
        order_tick(&order, (uint64_t)number_in(event, "now_ms"), out);
#if PART_HAS(SEQUENCER)
    } else if (text_is(name, "hear")) {
        order_hear(&order, number_in(event, "seq"));
    } else if (text_is(name, "install")) {
        return order_install(&order, number_in(event, "seq"), out);
    } else if (text_is(name, "give_up")) {
        order_give_up(&order, out);
#elif PART_HAS(LEADER)
    } else if (text_is(name, "lead")) {
        order_lead(&order, number_in(event, "epoch"));
    } else if (text_is(name, "hear")) {
        order_hear(&order, number_in(event, "epoch"), number_in(event, "seq"), out);
    } else if (text_is(name, "install")) {
        return order_install(&order, number_in(event, "epoch"), number_in(event, "seq"), out);
#endif
    }
    return false;
}

static void answer(FILE *out, const struct actions *actions, bool installed)
{
    static struct buffer line;

    buffer_clear(&line);
    buffer_add_char(&line, '[');
    for (size_t i = 0; i < actions->count; i++) {
        rule_answer_add(&line, &actions->items[i]);
        buffer_add_char(&line, ',');
    }
    buffer_add_format(&line, "{\"action\":\"state\",\"installed\":%s", installed ? "true" : "false");
#if PART_HAS(NUMBERS)
    json_add_int(&line, ",\"next_seq\":", order.next_seq);
    json_add_int(&line, ",\"known_seq\":", order.known_seq);
#endif
#if PART_HAS(LEADER)
    buffer_add_format(&line, ",\"leading\":%s", order.leading ? "true" : "false");
    json_add_int(&line, ",\"epoch\":", order.epoch);
    json_add_int(&line, ",\"known_epoch\":", order.known_epoch);
#endif
    buffer_add_string(&line, "}]\n");
    fwrite(line.bytes, 1, line.length, out);
    fflush(out);
}

int main(void)
{
    struct json_object event = {0};
    struct actions actions = {0};
    char *line = NULL;
    size_t size = 0;
    ssize_t length;
    unsigned alarm_s = (unsigned)strtoul(config_text(RULE_ALARM_VARIABLE, "0"), NULL, 10);
    FILE *out = fdopen(dup(STDOUT_FILENO), "w"); /* the rule's own output goes to standard error */

    dup2(STDERR_FILENO, STDOUT_FILENO);
    setvbuf(stdout, NULL, _IOLBF, 0); /* buffered output would appear after the report of a crash */
    mallopt(M_PERTURB, CHECKS_FREED);
    while ((length = getline(&line, &size, stdin)) > 0) {
        if (json_object_read(&event, (struct text){line, (size_t)length}, NULL) != 0) {
            return EXIT_FAILURE;
        }
        const struct json_member *name = json_object_get(&event, "event");
        if (name == NULL) {
            return EXIT_FAILURE;
        }
        /* SIGPROF ends an endless loop. It counts processor time, so a busy machine does not cause it. */
        setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_sec = EVENT_SECONDS}, NULL);
        alarm(alarm_s);
        bool installed = pass_event(name->text, &event, &actions);
        alarm(0);
        answer(out, &actions, installed);
        actions_clear(&actions);
    }
    free(line);
    return EXIT_SUCCESS;
}
