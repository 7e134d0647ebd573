/* Implements try_cluster.h. Both the lab and the simulations link this file. */
#include "lab/try/builder/try_cluster.h"

#include "common/base/words.h"
#include "common/system/file.h"

#include <ctype.h>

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

static const struct cluster_task tasks[] = {
    {"paxos", "paxos", "paxos/rules", paxos},
    {"parte5", "parte5", "parte5-chat/rules", chat},
    {"paxos-acceptor", "paxos", "paxos/rules", paxos, .file = "acceptor.c",
     .functions = "receive_prepare receive_accept", .helpers = "hold_promise has_room"},
    {"paxos-proposer", "paxos", "paxos/rules", paxos, .file = "proposer.c", .functions = "note_promise",
     .helpers = ""},
};

const struct cluster_task *cluster_task_find(const char *name)
{
    for (size_t i = 0; i < COUNT_OF(tasks); i++) {
        if (strcmp(tasks[i].name, name) == 0) {
            return &tasks[i];
        }
    }
    return nullptr;
}

/* ---- a student's functions inside a rule ---- */

/* One piece of a C file: a directive, a declaration or a function, with the comments before it. */
struct piece {
    struct text all;
    struct text name, signature; /* of a static function, without the word "static"; otherwise empty */
};

static bool is_name_byte(char byte)
{
    return isalnum((unsigned char)byte) || byte == '_';
}

/* Returns the end of the comment, literal or directive that begins at `at`, or else the next byte. */
static const char *skip_token(const char *at)
{
    if (at[0] == '/' && at[1] == '*') {
        const char *end = strstr(at + 2, "*/");
        return end != nullptr ? end + 2 : at + strlen(at);
    }
    bool is_literal = *at == '"' || *at == '\'';
    if (!is_literal && *at != '#' && !(at[0] == '/' && at[1] == '/')) {
        return at + 1;
    }
    char last = is_literal ? *at : '\n';
    for (at++; *at != '\0' && *at != last; at++) {
        at += at[0] == '\\' && at[1] != '\0';
    }
    return at + (*at == last);
}

/* `head` is the code before a piece's opening brace. */
static void read_head(struct piece *piece, struct text head)
{
    const char *parameters = memchr(head.bytes, '(', head.length);

    if (parameters != nullptr && text_skip(&head, "static") && !text_contains(head, text_of("="))) {
        struct text before = text_trim((struct text){head.bytes, (size_t)(parameters - head.bytes)});
        piece->name.bytes = before.bytes + before.length;
        while (piece->name.bytes > before.bytes && is_name_byte(piece->name.bytes[-1])) {
            piece->name = (struct text){piece->name.bytes - 1, piece->name.length + 1};
        }
        piece->signature = text_trim(head);
    }
}

/* Follows the syntax, and not the layout, because a user's editor may have formatted the file. */
static struct piece read_piece(const char *start)
{
    struct piece piece = {};
    const char *at = start, *code = nullptr;
    int depth = 0;

    for (bool is_complete = false; !is_complete && *at != '\0'; at = skip_token(at)) {
        if (code == nullptr && is_name_byte(*at)) {
            code = at;
        }
        if (*at == '{' && depth == 0 && code != nullptr) {
            read_head(&piece, (struct text){code, (size_t)(at - code)});
        }
        depth += (*at == '{') - (*at == '}');
        is_complete = depth == 0 && strchr("#;}", *at) != nullptr;
    }
    piece.all = (struct text){start, (size_t)(at - start)};
    return piece;
}

/* A removed function leaves its prototype. The other static functions are renamed, so a solution may reuse
 * their names. */
void cluster_task_source(const struct cluster_task *task, const char *top, const char *solution,
                         struct buffer *out)
{
    struct buffer source = {};
    struct piece piece;

    file_read(PATH_OF("%s/%s/%s", top, task->rules, task->file), SOURCE_MAX, &source);
    buffer_add_format(out, "#include \"%s\"\n", solution);
    for (const char *at = buffer_string(&source); *at != '\0'; at += piece.all.length) {
        piece = read_piece(at);
        struct text name = piece.name;
        if (name.length > 0 && text_is_one_of(name, task->functions)) {
            buffer_add_format(out, "\n\n%.*s;", (int)piece.signature.length, piece.signature.bytes);
        } else if (name.length == 0 || !text_is_one_of(name, task->helpers)) {
            if (name.length > 0) {
                buffer_add_format(out, "\n#define %.*s(...) given_%.*s(__VA_ARGS__)\n", (int)name.length,
                                  name.bytes, (int)name.length, name.bytes);
            }
            buffer_add_text(out, piece.all);
        }
    }
    buffer_free(&source);
}
