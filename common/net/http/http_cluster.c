#include "common/net/http/http_cluster.h"

#include "common/base/container_of.h"
#include "common/json/json.h"
#include "common/net/http/http_status.h"

#include <stdio.h>
#include <sys/param.h>

#define CONNECTIONS   64 /* most connections to one proposer */
#define TRY_MS        2000
#define PAUSE_MIN_MS  20 /* the pause after a failed attempt; it doubles */
#define PAUSE_MAX_MS  500
#define LAST_MS       500 /* no attempt starts this close to the deadline (or in its last fifth) */
#define REDIRECTS_MAX 4   /* most redirects that are followed without a pause */

/* ---- choosing a proposer ---- */

/* `authority` may be "http://host:port". */
static int add_target(struct http_cluster *cluster, const char *authority, struct error *error)
{
    int code =
        http_client_init(&cluster->targets[cluster->count], cluster->loop, authority, CONNECTIONS, error);

    if (code == 0) {
        cluster->count++;
    }
    return code;
}

/* The leader that a redirect names ("http://host:port/propose?…"), or SIZE_MAX. */
static size_t target_of_location(struct http_cluster *cluster, struct text location)
{
    char authority[TARGET_HOST_MAX + 10];

    if (!text_skip(&location, "http://")) {
        return SIZE_MAX;
    }
    text_copy(authority, sizeof authority, location);
    authority[strcspn(authority, "/")] = '\0';
    for (size_t i = 0; i < cluster->count; i++) {
        if (strcmp(cluster->targets[i].target.authority, authority) == 0) {
            return i;
        }
    }
    bool may_add = !cluster->is_confined && cluster->count < CLUSTER_TARGETS_MAX;
    bool added = may_add && add_target(cluster, authority, nullptr) == 0;
    return added ? cluster->count - 1 : SIZE_MAX;
}

/* Moves on from a failed proposer, only once even if several commands fail there. */
static void skip_target(struct http_cluster *cluster, size_t target)
{
    if (cluster->leader == target) {
        cluster->turn = (cluster->turn + 1) % cluster->given;
        cluster->leader = cluster->turn;
    }
}

const char *http_cluster_leader(const struct http_cluster *cluster)
{
    return cluster->targets[cluster->leader].target.authority;
}

/* ---- one command ---- */

static void finish(struct cluster_ask *ask, struct cluster_answer answer)
{
    alarm_remove(&ask->cluster->pauses, &ask->pause);
    answer.tries = ask->tries;
    answer.latency_us = (uv_hrtime() - ask->started_ns) / 1000;
    ask->on_done(ask, &answer);
}

static void give_up(struct cluster_ask *ask)
{
    double seconds = (double)ask->timeout_ms / 1000;
    struct error error;

    if (ask->cluster->closing && ask->maybe_done) {
        error_set(&error, ERROR_NETWORK,
                  "the client is shutting down: the command may or may not have been executed");
    } else if (ask->cluster->closing) {
        error_set(&error, ERROR_NETWORK, "the client is shutting down: the command was not executed");
    } else if (ask->maybe_done) {
        error_set(&error, ERROR_NETWORK,
                  "no proposer answered within %g s: the command may or may not have been executed", seconds);
    } else {
        error_set(&error, ERROR_NETWORK, "no proposer accepted the command within %g s: it was not executed",
                  seconds);
    }
    if (ask->last_failure.code != ERROR_NONE) {
        error_because_of(&error, &ask->last_failure);
    }
    finish(ask, (struct cluster_answer){.status = ask->maybe_done ? HTTP_GATEWAY_TIMEOUT : HTTP_UNAVAILABLE,
                                        .error = &error,
                                        .cause = ask->cause,
                                        .silent = ask->silent});
}

/* The latest time for an attempt. A later one could not be answered in time, and would make the outcome
 * unknown. */
static uint64_t last_try_ms(const struct cluster_ask *ask)
{
    return ask->deadline_ms - MIN(ask->timeout_ms / 5, LAST_MS);
}

/* Schedules the next attempt, if there is time. Ignores Retry-After: it counts whole seconds, and most
 * elections are shorter. */
static void pause_ask(struct cluster_ask *ask)
{
    struct http_cluster *cluster = ask->cluster;
    uint64_t now_ms = uv_now(cluster->loop);

    if (cluster->closing || now_ms >= last_try_ms(ask)) {
        give_up(ask);
        return;
    }
    alarm_add(&cluster->pauses, &ask->pause, MIN(now_ms + ask->pause_ms, last_try_ms(ask)));
    ask->pause_ms = MIN(ask->pause_ms * 2, cluster->pause_max_ms);
    ask->redirects = 0;
}

/* Records why an attempt failed, quoting the start of the proposer's reply. An attempt that reached no
 * proposer does not replace a refusal, because the refusal says why the running proposers cannot serve. */
static void record_failure(struct cluster_ask *ask, const struct http_response *response)
{
    char *sentence = ask->cause;
    struct json_object body = {};
    struct text reason = response->body;

    if (ask->was_refused && response->failure != nullptr && !http_call_seen(&ask->call)) {
        return;
    }
    ask->was_refused = response->status >= 500;
    ask->silent = nullptr;
    if (response->failure != nullptr) {
        ask->silent = ask->cluster->targets[ask->target].target.authority;
        ask->last_failure = *response->failure;
        text_copy(sentence, sizeof ask->cause, text_of(response->failure->words));
        return;
    }
    if (json_object_read(&body, response->body, nullptr) == 0) {
        const struct json_member *error = json_object_get(&body, "error");
        if (error != nullptr && !text_has_control(error->text)) {
            reason = error->text;
        }
    }
    text_copy(sentence, sizeof ask->cause, reason);
    json_object_free(&body);
    sentence[strcspn(sentence, "\n")] = '\0';
    error_set(&ask->last_failure, ERROR_NETWORK, "%s answered %d",
              ask->cluster->targets[ask->target].target.authority, response->status);
    if (response->body.length > 0) {
        error_because(&ask->last_failure, sentence);
    }
}

static void send_ask(struct cluster_ask *ask, size_t target);

static void follow_redirect(struct cluster_ask *ask, const struct http_response *response)
{
    size_t leader = target_of_location(ask->cluster, response->location);
    bool is_late = uv_now(ask->cluster->loop) >= last_try_ms(ask);

    ask->redirects++;
    if (leader == SIZE_MAX || ask->redirects > REDIRECTS_MAX || is_late) {
        if (ask->last_failure.code == ERROR_NONE) { /* a leader's own reason is more useful */
            record_failure(ask, response);
        }
        skip_target(ask->cluster, ask->target);
        pause_ask(ask);
        return;
    }
    ask->cluster->leader = leader;
    send_ask(ask, leader);
}

static void on_call_done(struct http_call *call, const struct http_response *response)
{
    struct cluster_ask *ask = container_of(call, struct cluster_ask, call);
    struct http_cluster *cluster = ask->cluster;
    int status = response->status;
    bool is_redirect = status == HTTP_TEMPORARY_REDIRECT;
    bool is_final = status > 0 && status < 500 && !is_redirect;

    if (is_redirect && !cluster->closing) {
        follow_redirect(ask, response);
    } else if (is_final) {
        if (status < 300 && !ask->any_proposer) {
            cluster->leader = ask->target;
        }
        finish(ask, (struct cluster_answer){.status = status,
                                            .body = response->body,
                                            .proposer = cluster->targets[ask->target].target.authority});
    } else {
        /* 503 and a redirect mean "not done". After any other failure the outcome is unknown. */
        bool was_refused = status == HTTP_UNAVAILABLE || is_redirect;
        if (!was_refused && http_call_seen(call)) {
            ask->maybe_done = true;
        }
        record_failure(ask, response);
        skip_target(cluster, ask->target);
        pause_ask(ask);
    }
}

static void send_ask(struct cluster_ask *ask, size_t target)
{
    struct http_cluster *cluster = ask->cluster;
    uint64_t now_ms = uv_now(cluster->loop);
    uint64_t left_ms = ask->deadline_ms > now_ms ? ask->deadline_ms - now_ms : 1;

    ask->target = target;
    ask->tries++;
    ask->call.on_done = on_call_done;
    http_client_call(&cluster->targets[target], &ask->call, "POST", ask->path, buffer_text(&ask->body),
                     MIN(left_ms, cluster->try_ms));
}

void http_cluster_ask(struct http_cluster *cluster, struct cluster_ask *ask, const char *path,
                      struct text body, uint64_t timeout_ms)
{
    ask->cluster = cluster;
    ask->path = path;
    ask->tries = ask->redirects = 0;
    ask->maybe_done = ask->was_refused = false;
    ask->silent = nullptr;
    ask->last_failure = (struct error){};
    ask->cause[0] = '\0';
    ask->started_ns = uv_hrtime();
    ask->timeout_ms = timeout_ms;
    ask->deadline_ms = uv_now(cluster->loop) + timeout_ms;
    ask->pause_ms = PAUSE_MIN_MS;
    buffer_clear(&ask->body);
    buffer_add_text(&ask->body, body);
    send_ask(ask, cluster->leader);
}

void cluster_ask_free(struct cluster_ask *ask)
{
    http_call_free(&ask->call);
    buffer_free(&ask->body);
}

static void on_pause_over(struct deadline *deadline)
{
    struct cluster_ask *ask = container_of(deadline, struct cluster_ask, pause);
    struct http_cluster *cluster = ask->cluster;

    if (uv_now(cluster->loop) >= ask->deadline_ms) { /* this process was paused */
        give_up(ask);
    } else {
        send_ask(ask, cluster->leader);
    }
}

/* ---- opening and closing ---- */

static int add_targets(struct http_cluster *cluster, const char *targets, const char *variable,
                       struct error *error)
{
    struct error cause;
    char one[TARGET_HOST_MAX + 20];

    for (const char *at = targets;; at++) {
        size_t length = strcspn(at, ",");
        snprintf(one, sizeof one, "%.*s", (int)length, at);
        if (cluster->count == CLUSTER_GIVEN_MAX) {
            return error_set(error, ERROR_CONFIG, "%s names more than %d proposers", variable,
                             CLUSTER_GIVEN_MAX);
        }
        if (add_target(cluster, one, &cause) != 0) {
            error_set(error, ERROR_CONFIG, "%s is \"%.60s\"", variable, targets);
            error_because_of(error, &cause);
            return ERROR_CONFIG;
        }
        cluster->given++;
        at += length;
        if (*at == '\0') {
            return 0;
        }
    }
}

int http_cluster_open(struct http_cluster *cluster, uv_loop_t *loop, const char *targets,
                      const char *variable, struct error *error)
{
    *cluster = (struct http_cluster){.loop = loop, .try_ms = TRY_MS, .pause_max_ms = PAUSE_MAX_MS};
    alarm_open(&cluster->pauses, loop, on_pause_over);
    return add_targets(cluster, targets, variable, error);
}

void http_cluster_close(struct http_cluster *cluster)
{
    struct deadline *paused;

    cluster->closing = true;
    while ((paused = alarm_first(&cluster->pauses)) != nullptr) {
        give_up(container_of(paused, struct cluster_ask, pause));
    }
    for (size_t i = 0; i < cluster->count; i++) {
        http_client_close(&cluster->targets[i]);
    }
    uv_close((uv_handle_t *)&cluster->pauses.timer, nullptr);
}

void http_cluster_free(struct http_cluster *cluster)
{
    alarm_free(&cluster->pauses);
}
