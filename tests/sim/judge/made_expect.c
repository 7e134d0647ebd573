/* Compares the judge's verdicts with those that a test expects. */
#include "tests/sim/judge/made_expect.h"

#include "tests/unit/unit.h"

#include <string.h>

static void print_verdicts(const struct made_logs *made)
{
    for (enum guarantee g = made->judgement.first; g < made->judgement.end; g++) {
        const struct verdict *verdict = &made->judgement.verdicts[g];
        print_error("%s: outcome %d, %.*s; %.*s\n", guarantee_name(g), (int)verdict->outcome,
                    (int)verdict->finding.length, verdict->finding.bytes, (int)verdict->explanation.length,
                    verdict->explanation.length > 0 ? verdict->explanation.bytes : "");
    }
    for (size_t i = 0; i < made->history.problem_count; i++) {
        print_error("%s\n", made->history.problems[i].text);
    }
}

void made_expect(struct made_logs *made, enum guarantee guarantee, enum outcome outcome)
{
    const struct verdict *verdict = &made_judge(made)->verdicts[guarantee];

    if (verdict->outcome != outcome) {
        print_verdicts(made);
    }
    assert_int_equal(verdict->outcome, outcome);
    assert_true(outcome != OUTCOME_VIOLATED || verdict->evidence_count > 0);
}

void made_expect_violated(struct made_logs *made, enum guarantee guarantee, const char *words)
{
    made_expect(made, guarantee, OUTCOME_VIOLATED);
    const struct buffer *explanation = &made->judgement.verdicts[guarantee].explanation;
    if (memmem(explanation->bytes, explanation->length, words, strlen(words)) == nullptr) {
        print_verdicts(made);
        fail_msg("the story lacks: %s", words);
    }
}

void made_expect_all(struct made_logs *made, enum outcome outcome)
{
    const struct judgement *judgement = made_judge(made);
    enum guarantee end = judgement->end;

    for (enum guarantee g = judgement->first; g < end; g++) {
        made_expect(made, g, outcome);
    }
}
