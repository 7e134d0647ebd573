/* Implements try_cluster.h. Both the lab and the simulations link this file. */
#include "lab/sim/try/try_cluster.h"

#include "common/base/words.h"
#include "common/system/file.h"

#define SOURCE_MAX (256 * 1024)

static const struct cluster_property paxos[CLUSTER_PROPERTIES] = {
    [PAXOS_AGREEMENT] = {"agreement", N_("agreement")},
    [PAXOS_PROMISES_KEPT] = {"promises_kept", N_("promises kept")},
    [PAXOS_VALUES_KEPT] = {"values_kept", N_("accepted values kept")},
    [PAXOS_VALIDITY] = {"validity", N_("validity")},
    [PAXOS_ONCE] = {"once", N_("applied once")},
    [PAXOS_LINEARIZABLE] = {"linearizable", N_("linearizability")},
    [PAXOS_ANSWERS] = {"true_answers", N_("true answers")},
    [PAXOS_STORES] = {"stores", N_("consistent stores")},
    [PAXOS_LIVENESS] = {"progress", N_("progress")}};

static const struct cluster_property chat[CLUSTER_PROPERTIES] = {
    [CHAT_KEPT] = {"writes_kept", N_("no write lost")},
    [CHAT_EQUAL] = {"convergence", N_("convergence")},
    [CHAT_ONCE] = {"once", N_("applied once")},
    [CHAT_IN_ORDER] = {"fifo", N_("FIFO per sender")},
    [CHAT_FRESH_READS] = {"fresh_reads", N_("fresh reads")},
    [CHAT_ONE_LEADER] = {"one_leader", N_("one lease holder")},
    [CHAT_CLOCKS] = {"clocks", N_("synchronized clocks")},
    [CHAT_LAMPORT] = {"lamport", N_("Lamport order")},
    [CHAT_LIVENESS] = {"progress", N_("progress")}};

#define CONSENSUS (1U << PAXOS_AGREEMENT | 1U << PAXOS_LIVENESS)

static const struct cluster_task tasks[] = {
    {"paxos", "paxos", "paxos/rules", paxos},
    {"parte5", "parte5", "parte5-chat/rules", chat},
    {"paxos-acceptor", "paxos", "paxos/rules", paxos, .file = "acceptor.c",
     .functions = "receive_prepare receive_accept", .helpers = "hold_promise has_room",
     .key_function = "receive_accept",
     .graded = CONSENSUS | 1U << PAXOS_PROMISES_KEPT | 1U << PAXOS_VALUES_KEPT},
    {"paxos-proposer", "paxos", "paxos/rules", paxos, .file = "proposer.c", .functions = "note_promise",
     .helpers = "", .key_function = "note_promise", .graded = CONSENSUS},
};

const struct cluster_task *cluster_task_find(const char *name)
{
    for (size_t i = 0; i < COUNT_OF(tasks); i++) {
        if (strcmp(tasks[i].name, name) == 0) {
            return &tasks[i];
        }
    }
    return NULL;
}

/* ---- a student's functions inside a rule ---- */

/* Returns the name of the static function that this paragraph of C defines, or an empty text. */
static struct text defined_in(const char *paragraph, const char *end, struct text *signature)
{
    const char *start = strstr(paragraph, "\nstatic ");
    const char *body = start != NULL ? strstr(start, ")\n{") : NULL;

    if (body == NULL || body > end) {
        return text_of("");
    }
    start += strlen("\nstatic ");
    *signature = (struct text){start, (size_t)(body + 1 - start)};
    const char *name = strchr(start, '(');
    while (name[-1] != ' ' && name[-1] != '*') {
        name--;
    }
    return (struct text){name, strcspn(name, "(")};
}

static const char *paragraph_end(const char *paragraph)
{
    const char *empty_line = strstr(paragraph, "\n\n");

    return empty_line != NULL ? empty_line + 1 : paragraph + strlen(paragraph);
}

static bool is_removed(const struct cluster_task *task, struct text function)
{
    return function.length > 0 &&
           (text_is_one_of(function, task->functions) || text_is_one_of(function, task->helpers));
}

/* A removed function leaves its prototype. The other static functions are renamed, so a solution may reuse
 * their names. */
void cluster_task_source(const struct cluster_task *task, const char *top, const char *solution,
                         struct buffer *out)
{
    struct buffer source = {0};

    file_read(PATH_OF("%s/%s/%s", top, task->rules, task->file), SOURCE_MAX, &source);
    if (solution != NULL) {
        buffer_add_format(out, "#include \"%s\"\n", solution);
    }
    for (const char *at = buffer_string(&source), *end; *at != '\0'; at = end) {
        struct text signature = {0};
        end = paragraph_end(at);
        struct text name = defined_in(at, end, &signature);
        const char *closing_brace = strstr(at, "\n}\n");
        if (is_removed(task, name) && closing_brace != NULL) {
            end = closing_brace + strlen("\n}\n");
            if (text_is_one_of(name, task->functions)) {
                buffer_add_format(out, "\n%.*s;\n", (int)signature.length, signature.bytes);
            }
            continue;
        }
        if (name.length > 0 && solution != NULL) {
            buffer_add_format(out, "#define %.*s(...) given_%.*s(__VA_ARGS__)\n", (int)name.length,
                              name.bytes, (int)name.length, name.bytes);
        }
        buffer_add(out, at, (size_t)(end - at));
    }
    buffer_free(&source);
}
