#include "course/engine/exercise/checker.h"

#include "common/json/json.h"
#include "common/memory.h"
#include "common/system/file.h"
#include "course/engine/base/body.h"
#include "course/engine/exercise/installation.h"
#include "course/engine/exercise/orders.h"
#include "lab/base/subprocess.h"

#include <errno.h>

#define VIOLATIONS_MAX 64 /* the engine ignores later ones in an answer */
#define PYTHON_WORDS   3  /* of the command that precedes a checker in Python */

/* ---- questions ---- */

static void begin_event(struct buffer *out, int node, const char *kind)
{
    json_add_string(out, "[", text_of(node >= 0 ? node_name(node) : ""));
    json_add_string(out, ",", text_of(kind));
}

static void end_event(struct buffer *out, int64_t true_ms)
{
    if (true_ms != 0) {
        json_add_int(out, ",", true_ms);
    }
    buffer_add_string(out, "],");
}

static void write_observation(struct buffer *out, const struct observation *item)
{
    static const char *const kinds[] = {"level", "start", "request", "finally",  "output",
                                        "crash", "end",   "cut-off", "reconnect"};

    begin_event(out, item->node, kinds[item->kind]);
    json_add_value(out, ",", item->body != nullptr ? symbol_text(item->body) : text_of("{}"));
    end_event(out, item->true_ms);
}

static void write_exchange(struct buffer *out, const struct exchange *item)
{
    begin_event(out, item->node, item->is_arrival ? "receive" : "send");
    json_add_string(out, item->is_arrival ? ",{\"from\":" : ",{\"to\":", text_of(node_name(item->peer)));
    json_add_int(out, ",\"id\":", item->number);
    if (item->body != nullptr) {
        json_add_value(out, ",\"body\":", symbol_text(item->body));
    }
    buffer_add_char(out, '}');
    end_event(out, item->true_ms);
}

static void write_clock(struct buffer *out, const struct observation *start, const struct traffic *traffic)
{
    begin_event(out, start->node, "clock");
    json_add_int(out, ",{\"offset\":", traffic->clock_leads_ms[start->node]);
    buffer_add_char(out, '}');
    end_event(out, start->true_ms);
}

/* `traffic` is nullptr for the exercise's own checker. */
static void write_question(struct buffer *out, const struct observations *observations,
                           const struct traffic *traffic)
{
    size_t next = 0;

    buffer_add_char(out, '[');
    for (size_t i = 0; i < observations->count; i++) {
        const struct observation *item = &observations->items[i];
        write_observation(out, item);
        if (traffic != nullptr && item->kind == OBSERVED_START && item->true_ms != 0) {
            write_clock(out, item, traffic);
        }
        for (; traffic != nullptr && next < traffic->count && traffic->items[next].position <= i + 1;
             next++) {
            write_exchange(out, &traffic->items[next]);
        }
    }
    out->length -= observations->count > 0; /* the last comma */
    buffer_add_string(out, "]\n");
}

/* ---- the programs ---- */

static const char *name_of(const char *const *words)
{
    return words[1] != nullptr ? words[1] : words[0];
}

static bool start(struct checker *checker, struct dialogue *program, const char *const *words)
{
    const struct exercise *exercise = checker->exercise;
    const char *const *environment = LIST_OF(PATH_OF("PYTHONPATH=%s/lib/checker", exercise->home),
                                             "PYTHONHASHSEED=0", "PYTHONUTF8=1", "PYTHONDONTWRITEBYTECODE=1");
    const char *command[PYTHON_WORDS + CHECK_MAX + 1] = {"python3", "-S", "-B"};
    const char *point = strrchr(words[0], '.');
    bool is_python = point != nullptr && strcmp(point, ".py") == 0;

    memcpy(command + (is_python ? PYTHON_WORDS : 0), words, sizeof exercise->check);
    int number = dialogue_start(program, &(struct dialogue_options){command, environment, exercise->folder});
    if (number == ENOENT && is_python) {
        struct error *error = fatal_error_blame(checker->fatal_error, BLAME_MACHINE);
        error_set(error, ERROR_PROCESS, "the exercise's checker needs Python, which is not installed");
        installation_advise(error, PLATFORM_INSTALL_PYTHON);
    } else if (number != 0) {
        bool is_not_installed = number == ENOENT && strchr(command[0], '/') == nullptr;
        error_set_errno(fatal_error_blame(checker->fatal_error,
                                          is_not_installed ? BLAME_MACHINE : BLAME_EXERCISE),
                        ERROR_PROCESS, number, "the exercise's checker needs %.100s, which cannot be started",
                        command[0]);
    }
    return number == 0;
}

/* ["guarantee", "why", "por quê"]. The first reason for a guarantee stays. */
static bool read_violation(struct checker *checker, const char *name, struct text json, struct ruling *ruling)
{
    struct text parts[3] = {};
    int count = body_items(json, parts, COUNT_OF(parts));
    const struct symbol *key = body_string(parts[0]);
    const struct symbol *english = body_string(parts[1]);
    const struct symbol *portuguese = body_string(parts[2]);

    if (count > 3 || key == nullptr || english == nullptr) {
        return false;
    }
    int guarantee = exercise_find_guarantee(checker->exercise, symbol_text(key));
    if (guarantee < 0) {
        error_set(fatal_error_blame(checker->fatal_error, BLAME_EXERCISE), ERROR_FIELD_VALUE,
                  "the checker %.100s reports \"%.60s\", which no guarantee line of exercise.txt defines",
                  name, key->string);
        return false;
    }
    if (!has_bit(ruling->broken, guarantee)) {
        ruling->broken |= BIT_OF(guarantee);
        ruling->why[guarantee].english = english->string;
        ruling->why[guarantee].portuguese = portuguese != nullptr ? portuguese->string : english->string;
    }
    return true;
}

static void read_answer(struct checker *checker, const char *name, struct text line, struct ruling *ruling)
{
    struct text items[VIOLATIONS_MAX];
    int count = text_is_utf8(line) ? body_items(line, items, VIOLATIONS_MAX) : -1;
    bool is_valid = count >= 0;

    for (int i = 0; is_valid && i < count && i < VIOLATIONS_MAX; i++) {
        is_valid = read_violation(checker, name, items[i], ruling);
    }
    if (!is_valid) {
        error_set(fatal_error_blame(checker->fatal_error, BLAME_EXERCISE), ERROR_NOT_JSON,
                  "the checker %.100s must answer with [] or [[\"guarantee\",\"why\"]]", name);
        fatal_error_quote(checker->fatal_error, line);
    }
}

/* With `traffic` it asks the algorithm's checker, and without it the exercise's. */
static void ask(struct checker *checker, const struct observations *observations,
                const struct traffic *traffic, struct ruling *ruling)
{
    const char *const *words =
        traffic != nullptr ? checker->exercise->algorithm_check : checker->exercise->check;
    struct dialogue *program = traffic != nullptr ? &checker->algorithm_program : &checker->program;
    struct text line;

    if (words[0] == nullptr || checker->fatal_error->blame != BLAME_NONE ||
        (program->pid == 0 && !start(checker, program, words))) {
        return;
    }
    write_question(&program->questions, observations, traffic);
    enum dialogue_status status = dialogue_read(program, &line);
    if (status == DIALOGUE_ANSWERED) {
        read_answer(checker, name_of(words), line, ruling);
        return;
    }
    error_set(fatal_error_blame(checker->fatal_error, BLAME_EXERCISE), ERROR_PROCESS,
              "the checker %.100s does not answer", name_of(words));
    fatal_error_quote(checker->fatal_error, buffer_text(&program->errors));
}

/* ---- rulings ---- */

static void rule_on_traffic(struct checker *checker, const struct observations *observations,
                            struct ruling *ruling)
{
    ask(checker, observations, &observations->traffic, ruling);
}

static void rule_on_clients(struct checker *checker, const struct observations *observations,
                            struct ruling *ruling)
{
    const struct exercise *exercise = checker->exercise;
    struct buffer why = {};

    ask(checker, observations, nullptr, ruling);
    for (int i = 0; i < exercise->guarantee_count; i++) {
        enum decider decider = exercise->guarantees[i].decider;
        if (decider == BY_CHECKER || decider == BY_ALGORITHM || decider == BY_ENGINE) {
            continue;
        }
        buffer_clear(&why);
        enum order_outcome outcome = orders_judge(decider, observations, &why, &ruling->proofs[i]);
        if (outcome == ORDER_IS_UNDECIDED) {
            ruling->undecided |= BIT_OF(i);
        } else if (outcome == ORDER_IS_BROKEN) {
            const char *reason = symbol_of(buffer_text(&why))->string;
            ruling->broken |= BIT_OF(i);
            ruling->why[i] = (struct wording){reason, reason};
        }
    }
    buffer_free(&why);
}

void checker_explain(struct checker *checker, const struct observations *observations, struct ruling *ruling)
{
    *ruling = (struct ruling){};
    rule_on_clients(checker, observations, ruling);
    if (observations->traffic.is_watched) {
        rule_on_traffic(checker, observations, ruling);
    }
    if (checker->fatal_error->blame != BLAME_NONE) {
        ruling->broken = 0;
    }
}

static struct brief_ruling
rule_once(struct checker *checker, const struct observations *observations, uint64_t hash,
          void (*rule)(struct checker *, const struct observations *, struct ruling *))
{
    struct brief_ruling *known = table_get(&checker->rulings, hash);

    if (known == nullptr) {
        struct ruling ruling = {};
        rule(checker, observations, &ruling);
        known = memory_new(sizeof *known);
        *known = (struct brief_ruling){ruling.broken, ruling.undecided};
        table_put(&checker->rulings, hash, known);
    }
    return *known;
}

struct brief_ruling checker_judge(struct checker *checker, const struct observations *observations)
{
    struct brief_ruling ruling = rule_once(checker, observations, observations->hash, rule_on_clients);

    if (observations->traffic.is_watched) {
        uint64_t hash = observations_hash_with_traffic(observations);
        ruling.broken |= rule_once(checker, observations, hash, rule_on_traffic).broken;
    }
    return checker->fatal_error->blame == BLAME_NONE ? ruling : (struct brief_ruling){};
}

void checker_close(struct checker *checker)
{
    dialogue_stop(&checker->program);
    dialogue_stop(&checker->algorithm_program);
    table_free(&checker->rulings);
}
