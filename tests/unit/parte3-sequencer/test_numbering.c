/* parte3-sequencer/recovery/numbering: the lists of takeovers agree with the commands of the numberings. */
#include "parte3-sequencer/recovery/numbering.h"

#include "common/base/random.h"
#include "tests/unit/unit.h"

#define NUMBERINGS 7
#define LENGTH     12

struct model {
    struct recovery notes;
    int64_t author[LENGTH + 1]; /* by number: the id of the numbering that gave it */
};

static bool continues(const struct model *other, int64_t seq, const struct model *own, int64_t own_seq)
{
    return numbering_continues(numbering_of_process(&other->notes), seq, numbering_of_process(&own->notes),
                               own_seq);
}

static void take_over(struct model *model, int64_t group, int64_t seq)
{
    numbering_take_over(&model->notes, group, seq);
    for (int64_t later = seq + 1; later <= LENGTH; later++) {
        model->author[later] = group;
    }
}

/* Each numbering takes over from a random earlier one, or begins a new group. */
static void draw_numberings(struct model models[NUMBERINGS], uint64_t seed)
{
    struct random random = {seed};

    for (int64_t i = 0; i < NUMBERINGS; i++) {
        bool is_new = i == 0 || random_below(&random, 5) == 0;
        const struct model fresh = {.notes.group = 100 + i};

        models[i] = is_new ? fresh : models[random_below(&random, (uint64_t)i)];
        take_over(&models[i], i + 1, is_new ? 0 : 1 + (int64_t)random_below(&random, LENGTH));
    }
}

static void a_numbering_continues_exactly_the_processes_whose_commands_it_has(void **)
{
    static struct model models[NUMBERINGS];

    for (uint64_t seed = 1; seed <= 200; seed++) {
        draw_numberings(models, seed);
        for (const struct model *other = models; other < models + NUMBERINGS; other++) {
            for (const struct model *own = models; own < models + NUMBERINGS; own++) {
                bool has_all = true;
                for (int64_t seq = 1; seq <= LENGTH; seq++) {
                    has_all = has_all && own->author[seq] == other->author[seq];
                    assert_int_equal(continues(other, LENGTH, own, seq), has_all);
                }
            }
        }
    }
}

static void an_earlier_numbering_must_have_reached_the_takeover(void **)
{
    const struct model first = {.notes.group = 1};
    struct model second = first;

    take_over(&second, 2, 3);
    assert_false(continues(&first, 2, &second, 3));
    assert_true(continues(&first, 3, &second, 3));
}

static void a_full_list_forgets_its_oldest_numbering(void **)
{
    const int64_t large = INT64_MAX / 16;
    const int64_t group = INT64_C(1) << 47;
    struct model model = {.notes.group = group};

    for (int64_t i = 1; i <= 20; i++) {
        take_over(&model, group + i, large);
    }
    assert_true(continues(&model, large, &(struct model){.notes.group = group + 14}, 1));
    assert_false(continues(&model, large, &(struct model){.notes.group = group}, 1));
}

UNIT_MAIN(cmocka_unit_test(a_numbering_continues_exactly_the_processes_whose_commands_it_has),
          cmocka_unit_test(an_earlier_numbering_must_have_reached_the_takeover),
          cmocka_unit_test(a_full_list_forgets_its_oldest_numbering))
