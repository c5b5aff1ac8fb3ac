/* baton preflight: checks in advance that everything a failover needs is in place. */
#include "preflight.h"

#include "api/client.h"
#include "base/text.h"
#include "baton/cli/context.h"
#include "check/certificate_expiry.h"
#include "check/etcd_health.h"
#include "check/readiness_facts.h"
#include "engine/controller/readiness.h"
#include "live/journal/journal.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CONCURRENT_CHECKS 3     /* per node; more make each other time out on a slow server */
#define DAEMON_MS         30000 /* for batond to repeat the checks of a group */

struct preflight {
    const struct args *args;
    struct context *context;
    struct expiry *expiry;
    struct etcd_health *etcd_health; /* NULL if etcd is not configured */
    struct run *run;                 /* state of the preflight checks, one entry per group */
    int total, done;
};

struct run {
    struct preflight *preflight;
    struct context_group *group;
    struct readiness *readiness;
};

static void check_last_drill(const struct run *run, struct readiness_fact_result *word)
{
    const struct context *context = run->preflight->context;
    struct baton_error error = {0};
    int64_t drilled_ms = 0;
    char *file = text_format_alloc("%s/" JOURNAL_FILE, context->state);
    enum baton_err err =
        journal_last_planned_move(file, run->group->config->name, &drilled_ms, &error);

    free(file);
    readiness_check_drill(
        run->group->config->name, drilled_ms, context->world->ops->wall_ms(context->world), word);
    if (err != BATON_OK && err != BATON_NOT_FOUND) {
        snprintf(word->detail, sizeof word->detail, "%.*s", GROUP_TEXT_MAX - 1, error.text);
    }
}

static void run_local_check(void *arg, enum readiness_fact fact, struct readiness_fact_result *word)
{
    const struct run *run = arg;
    const struct context *context = run->preflight->context;

    switch (fact) {
    case READINESS_ETCD_QUORUM:
    case READINESS_ETCD_SPACE:
    case READINESS_ETCD_COMPACTION:
        etcd_health_check(run->preflight->etcd_health, fact, &run->group->site, word);
        return;
    case READINESS_FENCE:
        readiness_check_fencing(context->config, run->group->policy, word);
        return;
    case READINESS_DRILL:
        check_last_drill(run, word);
        return;
    default:
        certificate_expiry_check(run->preflight->expiry, run->group->config, word);
    }
}

static bool is_progress_shown(const struct preflight *preflight)
{
    return !preflight->args->json && ansi_is_enabled();
}

static void on_check_done(
    void *arg, const struct readiness_item *item, const struct readiness_item *before)
{
    struct run *run = arg;
    struct preflight *preflight = run->preflight;
    char last[GROUP_TEXT_MAX];

    (void)before;
    preflight->done++;
    snprintf(
        last, sizeof last, "%s%s%s",
        item->node != GROUP_NOBODY ? group_node_name(run->group->state, item->node) : "",
        item->node != GROUP_NOBODY ? ": " : "", item->title);
    if (is_progress_shown(preflight)) {
        printf(
            "\r\033[K%s▸%s %d of %d  %.60s", ansi_status_colour("running"), ansi_reset(),
            preflight->done, preflight->total, last);
        fflush(stdout);
    }
}

static void start_checks(struct preflight *preflight)
{
    struct context *context = preflight->context;
    int i;

    preflight->expiry =
        certificate_expiry_new(context->config, context->state, context->front.behind);
    preflight->etcd_health = etcd_health_new(context->config, context->front.behind);
    preflight->run = calloc((size_t)context->n_groups, sizeof *preflight->run);
    for (i = 0; i < context->n_groups; i++) {
        struct run *run = &preflight->run[i];
        struct readiness_fact_result early;
        struct readiness_setup setup = {
            .policy = context->group[i].policy,
            .world = context->world,
            .n_nodes = context->group[i].config->n_nodes,
            .fencing_tokens = config_uses_tokens(context->group[i].config),
            .certificates =
                certificate_expiry_check(preflight->expiry, context->group[i].config, &early) > 0,
            .preflight = true,
            .etcd = preflight->etcd_health != NULL,
            .fact = run_local_check,
            .on_change = on_check_done,
            .arg = run,
        };

        run->preflight = preflight;
        run->group = &context->group[i];
        run->readiness = readiness_new(&setup);
        preflight->total += readiness_count(run->readiness);
    }
    while ((certificate_expiry_is_pending(preflight->expiry) ||
            etcd_health_is_pending(preflight->etcd_health)) &&
           !context->stopped) {
        context_poll(context);
    }
    for (i = 0; i < context->n_groups; i++) {
        readiness_run_all(preflight->run[i].readiness, CONCURRENT_CHECKS);
    }
}

static void preflight_fini(struct preflight *preflight)
{
    int i;

    for (i = 0; i < preflight->context->n_groups; i++) {
        readiness_free(preflight->run[i].readiness);
    }
    free(preflight->run);
    certificate_expiry_free(preflight->expiry);
    etcd_health_free(preflight->etcd_health);
}

bool preflight_is_advice(const json_t *check)
{
    return strcmp(json_text_at(check, "name"), "drill") == 0 &&
           strcmp(json_text_at(check, "outcome"), "ok") != 0;
}

static bool has_passed(const json_t *checks)
{
    const json_t *check;
    size_t i;

    json_array_foreach(checks, i, check)
    {
        if (strcmp(json_text_at(check, "outcome"), "ok") != 0 && !preflight_is_advice(check)) {
            return false;
        }
    }
    return true;
}

static json_t *preflight_to_json(const struct preflight *preflight)
{
    const struct context *context = preflight->context;
    json_t *groups = json_array();
    bool ok = true;
    int i;

    for (i = 0; i < context->n_groups; i++) {
        const struct run *run = &preflight->run[i];
        json_t *group = json_pack("{s:s}", "group", context->group[i].config->name);
        json_t *checks =
            control_json_readiness(run->readiness, context->group[i].state, context->world);

        json_object_set_new(
            checks, "ok", json_boolean(has_passed(json_object_get(checks, "checks"))));
        ok = ok && json_bool_at(checks, "ok");
        json_object_update(group, checks);
        json_decref(checks);
        json_array_append_new(groups, group);
    }
    return json_pack("{s:b,s:o}", "ok", ok, "groups", groups);
}

json_t *preflight_run(const struct args *args, struct context *context)
{
    struct preflight preflight = {.args = args, .context = context};
    json_t *result = NULL;

    start_checks(&preflight);
    while (preflight.done < preflight.total && !context->stopped) {
        context_poll(context);
    }
    if (is_progress_shown(&preflight)) {
        printf("\r\033[K");
    }
    if (context->stopped) {
        print_error(
            args, BATON_NO, "stopped", "stopped after %d of %d checks", preflight.done,
            preflight.total);
    } else {
        result = preflight_to_json(&preflight);
    }
    preflight_fini(&preflight);
    return result;
}

static int print_result(const struct args *args, json_t *result)
{
    int code = json_bool_at(result, "ok") ? BATON_DONE : BATON_NO;

    if (result != NULL && args->json) {
        print_json(result);
    } else if (result != NULL) {
        preflight_print_tables(result);
    }
    json_decref(result);
    return code;
}

/* Returns true if batond has another result of a check, and one that is older than `age_ms`. */
static bool has_other_result(const json_t *status, const json_t *group, int64_t age_ms)
{
    const json_t *own, *other;
    size_t i, k;

    json_array_foreach(json_object_get(json_object_get(status, "readiness"), "checks"), i, other)
    {
        json_array_foreach(json_object_get(group, "checks"), k, own)
        {
            bool is_asked = json_object_get(other, "age_ms") != NULL;

            if (json_equal(json_object_get(own, "name"), json_object_get(other, "name")) &&
                json_equal(json_object_get(own, "node"), json_object_get(other, "node")) &&
                (is_asked
                     ? !json_equal(
                           json_object_get(own, "outcome"), json_object_get(other, "outcome")) &&
                           json_int_at(other, "age_ms") >= age_ms
                     : strcmp(json_text_at(own, "outcome"), "fail") == 0)) {
                return true;
            }
        }
    }
    return false;
}

/* Has batond repeat a group's checks and logins if it has other results, and waits for that. */
static void update_group(struct client *client, const json_t *group)
{
    const char *name = json_text_at(group, "group");
    int64_t began_ms = 0;
    bool gone, differs;

    do {
        json_t *answer = client_request_pages(
            client, client_new_request("GET /v1/groups/{group}", name), DAEMON_MS, &gone);
        const json_t *status = json_object_get(answer, "group");

        differs = !json_is_object(json_object_get(status, "move")) &&
                  has_other_result(status, group, began_ms == 0 ? 0 : client_now_ms() - began_ms);
        if (began_ms == 0 &&
            (differs ||
             json_find_item(json_object_get(status, "nodes"), "status", "unknown") != NULL)) {
            json_decref(answer);
            began_ms = client_now_ms();
            answer = client_request_pages(
                client, client_new_request("POST /v1/groups/{group}/preflight", name), DAEMON_MS,
                &gone);
            differs = differs && json_bool_at(answer, "ok");
        }
        json_decref(answer);
    } while (differs && client_now_ms() - began_ms < DAEMON_MS && usleep(200000) == 0);
}

static void update_daemon(
    const struct args *args, const struct config *config, const json_t *result)
{
    struct args daemon = *args;
    const json_t *group;
    size_t i;

    daemon.socket = context_find_socket(args, config);
    json_array_foreach(json_object_get(result, "groups"), i, group)
    {
        struct client *client = client_can_connect(daemon.socket) ? client_open(&daemon) : NULL;

        if (client != NULL) {
            update_group(client, group);
        }
        client_close(client);
    }
}

int command_preflight(const struct args *args)
{
    struct context context;
    struct baton_error error = {0};
    int code;

    if (args->script != NULL) {
        return preflight_write_script(args);
    }
    if (args->out != NULL) {
        return command_support(args);
    }
    if (context_load(&context, args->config, args_group_name(args), &error) == BATON_OK) {
        json_t *result = preflight_run(args, &context);

        update_daemon(args, context.config, result);
        code = print_result(args, result);
    } else {
        code = print_error(args, BATON_USAGE, baton_err_name(error.code), "%s", error.text);
    }
    context_fini(&context);
    return code;
}
