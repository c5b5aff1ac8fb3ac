/* Runs the preflight checks of the loaded groups. */
#include "preflight_run.h"

#include "api/client.h"
#include "base/memory.h"
#include "base/text.h"
#include "context.h"
#include "engine/controller/readiness.h"
#include "live/journal/journal.h"
#include "readiness/certificate_expiry.h"
#include "readiness/etcd_health.h"
#include "readiness/readiness_facts.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define CONCURRENT_CHECKS 3 /* per node; more make each other time out on a slow server */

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
    struct policy_start_record record; /* a copy of batond's, which has what the drills have seen */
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
    case READINESS_ETCD_ACCESS:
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

static void prepare_checks(struct preflight *preflight)
{
    struct context *context = preflight->context;
    char *journal = text_format_alloc("%s/" JOURNAL_FILE, context->state);

    preflight->expiry =
        certificate_expiry_new(context->config, context->state, context->front.behind);
    preflight->etcd_health = etcd_health_new(context->config, context->front.behind, true);
    preflight->run = calloc((size_t)context->n_groups, sizeof *preflight->run);
    for (int i = 0; i < context->n_groups; i++) {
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
        run->record.data = journal_read_start_record(journal, run->group->config->name);
        policy_bind_start_record(run->group->policy, &run->record);
        run->readiness = readiness_new(&setup);
        preflight->total += readiness_count(run->readiness);
    }
    free(journal);
    while ((certificate_expiry_is_pending(preflight->expiry) ||
            etcd_health_is_pending(preflight->etcd_health)) &&
           !context->stopped) {
        context_poll(context);
    }
}

static void await_checks(const struct preflight *preflight)
{
    while (preflight->done < preflight->total && !preflight->context->stopped) {
        context_poll(preflight->context);
    }
    if (is_progress_shown(preflight)) {
        printf("\r\033[K");
    }
}

static void preflight_fini(struct preflight *preflight)
{
    for (int i = 0; i < preflight->context->n_groups; i++) {
        readiness_free(preflight->run[i].readiness);
        policy_bind_start_record(preflight->run[i].group->policy, NULL);
        memory_free(preflight->run[i].record.data);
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

    for (int i = 0; i < context->n_groups; i++) {
        const struct run *run = &preflight->run[i];
        json_t *group = json_pack("{s:s}", "group", context->group[i].config->name);
        json_t *checks =
            status_json_readiness(run->readiness, context->group[i].state, context->world);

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

    prepare_checks(&preflight);
    for (int i = 0; i < context->n_groups; i++) {
        readiness_run_all(preflight.run[i].readiness, CONCURRENT_CHECKS);
    }
    await_checks(&preflight);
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

static json_t *list_checks(const struct run *run)
{
    json_t *all =
        status_json_readiness(run->readiness, run->group->state, run->preflight->context->world);
    json_t *checks = json_incref(json_object_get(all, "checks"));

    json_decref(all);
    return checks;
}

static bool is_selected(const json_t *check, const char *prefix, const char *node)
{
    return strncmp(json_text_at(check, "name"), prefix, strlen(prefix)) == 0 &&
           (node == NULL || text_equals(json_text_at(check, "node"), node));
}

json_t *preflight_run_some(
    const struct args *args, struct context *context, const char *prefix, const char *node)
{
    struct preflight preflight = {.args = args, .context = context};
    json_t *checks, *check;
    size_t i;

    assert(context->n_groups == 1);
    prepare_checks(&preflight);
    preflight.total = 0;
    checks = list_checks(preflight.run);
    json_array_foreach(checks, i, check)
    {
        if (is_selected(check, prefix, node)) {
            preflight.total++;
            readiness_run_check(preflight.run->readiness, (int)i);
        }
    }
    json_decref(checks);
    await_checks(&preflight);
    checks = list_checks(preflight.run);
    for (i = json_array_size(checks); i-- > 0;) {
        if (!is_selected(json_array_get(checks, i), prefix, node)) {
            json_array_remove(checks, i);
        }
    }
    preflight_fini(&preflight);
    return checks;
}
