/* The bot logs in (and registers if necessary), chooses a channel (or creates `geral`), publishes ten
 * messages, and chooses again. After a refusal or a time-out it starts over, so it survives a change of
 * primary. It logs its messages and their outcomes for the judge. */
#include "common/base/container_of.h"
#include "common/base/random.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/system/clock.h"
#include "parte5-chat/client/session.h"
#include "parte5-chat/wire/refusal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define MESSAGES_EACH 10
#define PAUSE_MS      1000

struct bot {
    struct chat_process process;
    struct chat_session session;
    struct random random;
    uint64_t interval_ms, next_ms;
    enum chat_service step; /* the current request */
    char name[24], channel[NAME_MAX_LENGTH + 1];
    const char *password; /* ignored by a chat without passwords */
    unsigned published;   /* the messages published since it chose the channel */
    struct log_condition failure;
};

static void ask(struct bot *bot)
{
    char body[64] = "";
    struct chat_message request = {.service = bot->step, .user = text_of(bot->name)};
    struct error error;

    if (bot->step == SERVICE_LOGIN || bot->step == SERVICE_REGISTER) {
        request.password = text_of(bot->password);
    } else if (bot->step == SERVICE_CHANNEL) {
        request = (struct chat_message){.service = SERVICE_CHANNEL, .channel = text_of("geral")};
    } else if (bot->step == SERVICE_PUBLISH) {
        snprintf(body, sizeof body, "%u/%d %08" PRIx32, bot->published + 1, MESSAGES_EACH,
                 (uint32_t)random_next(&bot->random));
        request.channel = text_of(bot->channel);
        request.message = text_of(body);
    }
    if (session_ask(&bot->session, &request, &error) != 0) {
        process_discard(&bot->process, &error, "itself"); /* the next tick retries */
    } else if (bot->step == SERVICE_PUBLISH) {
        session_log_invoke(&bot->session, &request);
    }
}

static void choose_channel(struct bot *bot, const struct chat_names *channels)
{
    struct text name = channels->items[random_below(&bot->random, channels->count)];

    text_copy(bot->channel, sizeof bot->channel, name);
    bot->published = 0;
}

/* Returns the next step after a success. */
static enum chat_service advance(struct bot *bot, const struct chat_names *channels)
{
    switch (bot->step) {
    case SERVICE_REGISTER:
        return SERVICE_LOGIN;
    case SERVICE_CHANNELS:
        if (channels->count == 0) {
            return SERVICE_CHANNEL;
        }
        choose_channel(bot, channels);
        return SERVICE_PUBLISH;
    case SERVICE_PUBLISH:
        bot->published++;
        return bot->published < MESSAGES_EACH ? SERVICE_PUBLISH : SERVICE_CHANNELS;
    default: /* it has logged in, or created a channel */
        return SERVICE_CHANNELS;
    }
}

/* `refusal` is nullptr after a time-out. It is no fault that a new bot has no account, or that a token
 * expires.
 */
static void log_failure(struct bot *bot, const struct chat_message *refusal)
{
    struct log *log = &bot->process.log;
    struct text reason = refusal != nullptr ? refusal_reason(refusal) : text_of("");

    if (text_is(reason, CHAT_WRONG_PASSWORD) || text_is(reason, CHAT_LOGIN_AGAIN)) {
        return; /* with a wrong password, the registration fails next */
    }
    if (log_begin(log, LOG_WARNING, "discard")) {
        /* During an outage, each refused login leads to a refused registration. */
        bool is_sequel = bot->step == SERVICE_REGISTER && bot->failure.sentence != 0;
        if (is_sequel ||
            !log_condition_changes(&bot->failure, STRING_OF("%.*s", (int)reason.length, reason.bytes))) {
            log_mark_repeat(log);
        }
        log_string(log, "message", refusal != nullptr ? N_("refused") : N_("no answer"));
        log_string(log, "service", chat_service_name(bot->step));
        if (reason.length > 0) {
            log_text(log, "reason", reason);
        }
        log_end(log);
    }
}

/* Registers after a refused login, and pauses after a failed registration. */
static void start_over(struct bot *bot, bool refused)
{
    if (bot->step == SERVICE_REGISTER) {
        bot->next_ms = clock_monotonic_ms() + PAUSE_MS;
    }
    bot->step = bot->step == SERVICE_LOGIN && refused ? SERVICE_REGISTER : SERVICE_LOGIN;
}

static void on_answer(struct chat_session *session, const struct chat_message *answer)
{
    struct bot *bot = container_of(session, struct bot, session);
    /* If the server refuses to create the channel, another bot has created it. */
    bool channel_exists = bot->step == SERVICE_CHANNEL && answer != nullptr;

    if (bot->step == SERVICE_PUBLISH) { /* a refused post may have taken effect in an earlier attempt */
        bool done = answer != nullptr && answer->status != STATUS_ERROR;
        session_log_complete(session, done ? WRITE_DONE : WRITE_POSSIBLY_DONE);
    }
    if (answer != nullptr && (answer->status != STATUS_ERROR || channel_exists)) {
        if (bot->step == SERVICE_PUBLISH) { /* a backup may answer the other steps without a primary */
            log_condition_end(&bot->process.log, &bot->failure, "connect", "the chat accepts posts again");
        }
        bot->step = advance(bot, &answer->channels);
    } else {
        log_failure(bot, answer);
        start_over(bot, answer != nullptr);
    }
}

static void on_tick(struct chat_process *process, uint64_t now_ms)
{
    struct bot *bot = container_of(process, struct bot, process);

    session_tick(&bot->session, now_ms);
    if (!bot->session.asking && now_ms >= bot->next_ms) {
        bot->next_ms = now_ms + (bot->step == SERVICE_PUBLISH ? bot->interval_ms : 0);
        ask(bot);
    }
}

/* The default password derives from the seed, so a restarted bot can log in. It is only as secret as the
 * seed. */
static const char *read_password(struct chat_process *process, uint64_t seed)
{
    static char derived[17];
    struct error error;

    snprintf(derived, sizeof derived, "%016" PRIx64, random_mix(seed, random_hash(text_of("password"))));
    const char *password = config_text("BOT_PASSWORD", derived);
    if (strlen(password) > CHAT_PASSWORD_MAX) {
        error_set(&error, ERROR_CONFIG, "BOT_PASSWORD has %zu bytes; the limit is %d", strlen(password),
                  CHAT_PASSWORD_MAX);
        process_require(process, ERROR_CONFIG, &error);
    }
    return password;
}

int bot_main(void)
{
    static struct bot bot = {.process = {.role = "bot", .on_tick = on_tick},
                             .session = {.on_answer = on_answer},
                             .step = SERVICE_LOGIN};
    struct chat_process *process = &bot.process;
    int64_t any_seed = (int64_t)(random_hash(text_of(uuid_new().text)) >> 1);
    uint64_t seed = (uint64_t)process_read_int(process, "BOT_SEED", 0, INT64_MAX, any_seed);

    bot.random = (struct random){seed};
    snprintf(bot.name, sizeof bot.name, "bot-%08" PRIx32, (uint32_t)random_next(&bot.random));
    memcpy(process->id, bot.name, sizeof bot.name); /* unique even among bots with equal settings */
    bot.interval_ms = (uint64_t)process_read_int(process, "BOT_INTERVAL_MS", 0, 3600000, 1000);
    bot.password = read_password(process, seed);
    process_open(process);
    session_open(&bot.session, process);
    process_run(process);
    session_free(&bot.session);
    return bot.session.is_at_servers_port ? EXIT_FAILURE : EXIT_SUCCESS;
}
