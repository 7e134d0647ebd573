/* The functions with which a check writes its verdict. */
#include "lab/judge/judge_parts.h"

void verdict_doubt_with(struct verdict *verdict, const char *reason, const struct sentence_part *parts)
{
    verdict->outcome = OUTCOME_UNKNOWN;
    verdict->is_untested = false;
    verdict->count = verdict->evidence_count = verdict->doubt_at = 0;
    buffer_clear(&verdict->explanation);
    buffer_clear(&verdict->finding);
    sentence_add_parts(&verdict->finding, verdict->history, reason, parts);
}

void verdict_exempt(struct verdict *verdict, const char *reason)
{
    verdict->not_applicable = true;
    buffer_add_string(&verdict->finding, reason);
}

void verdict_cite_lines(struct verdict *verdict, const uint32_t *events, size_t count)
{
    for (size_t e = 0; e < count && verdict->evidence_count < EVIDENCE_MAX; e++) {
        bool is_new = events[e] != HISTORY_NONE;
        for (size_t i = 0; i < verdict->evidence_count; i++) {
            is_new &= verdict->evidence[i] != events[e];
        }
        if (is_new) {
            verdict->evidence[verdict->evidence_count++] = events[e];
        }
    }
}

void verdict_doubt_effect(struct verdict *verdict, uint32_t command)
{
    if (command_is_set(&verdict->history->commands[command])) {
        verdict_doubt_that(verdict,
                           _("the logs do not show the value that a SET wrote to {1}: log the field value"),
                           the_name(verdict->history->commands[command].key));
        return;
    }
    struct buffer types = {};
    for (enum command_type type = 0; type < COMMAND_TYPES; type++) {
        if (type != COMMAND_RULE && command_traits(type).effect != EFFECT_UNKNOWN) {
            buffer_add_format(&types, "%s%s", types.length > 0 ? ", " : "", command_type_name(type));
        }
    }
    verdict_doubt_that(
        verdict, _("the effect of command {1} is unknown: log its key, its value, and one of the types {2}"),
        the_text(names_text(&verdict->history->uuids, command)), the_text(buffer_text(&types)));
    buffer_free(&types);
}

void verdict_doubt_status(struct verdict *verdict, const struct operation *request)
{
    bool has_word = history_text(verdict->history, request->unknown_word).length > 0;

    verdict_doubt_that(verdict,
                       has_word ? _("{1} got the status \"{2}\": log ok, error or unknown in its place")
                                : _("{1} got an answer without a status: log ok, error or unknown"),
                       the_process(request->client), the_name(request->unknown_word));
}

void verdict_doubt_inherited(struct verdict *verdict, int64_t seq)
{
    verdict_doubt_that(verdict, _("the commands up to number {1} are from an earlier run: start afresh"),
                       the_count(seq));
}

const char *verdict_sign(const struct verdict *verdict)
{
    static const char *const signs[][2] = {[OUTCOME_HOLDS] = {"✓", "(✓)"},
                                           [OUTCOME_VIOLATED] = {"✗", "✗"},
                                           [OUTCOME_UNKNOWN] = {"?", "(?)"}};
    return signs[verdict->outcome][verdict->so_far];
}

bool judging_blames_lost_link(struct judging *judging, uint32_t process, uint32_t command)
{
    const struct lost_link *link = history_lost_link_of(judging->history, process, command);

    if (link != nullptr && (judging->lost_link == nullptr || link < judging->lost_link)) {
        judging->lost_link = link;
    }
    return link != nullptr;
}

void verdict_doubt_lost_link(struct verdict *verdict, const struct lost_link *link)
{
    verdict_doubt_that(verdict,
                       lost_link_is_from_broker(link)
                           ? _("{1} stopped while its link to the broker was down, so the logs cannot show "
                               "whether a command was lost: restore the link before you stop")
                           : _("{1} stopped while its link to a peer was down, so the logs cannot show "
                               "whether a command was lost: restore the link before you stop"),
                       the_process(link->process));
}
