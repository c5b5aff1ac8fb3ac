/* baton preflight: is all as it must be, before it is needed? */
#include "preflight.h"

#include "api/client.h"
#include "base/text.h"
#include "baton/cli/context.h"
#include "check/certificate_expiry.h"
#include "check/etcd_health.h"
#include "check/readiness_facts.h"
#include "engine/controller/readiness.h"
#include "live/journal/journal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define AT_ONCE 8 /* on one node: sshd lets ten log in at a time */

struct preflight {
    const struct args *args;
    struct context *context;
    struct expiry *expiry;
    struct etcd_health *etcd_health; /* NULL: there is no etcd */
    struct run *run;                 /* of each group */
    int total, done;
    char last[GROUP_TEXT_MAX]; /* what answered last, in words */
};

struct run {
    struct preflight *preflight;
    struct context_group *group;
    struct readiness *readiness;
};

/* ---- What no node can say ---------------------------------------------------------------- */

static void say_drill(const struct run *run, struct readiness_word *word)
{
    const struct context *context = run->preflight->context;
    struct baton_error error = {0};
    int64_t drilled_ms = 0;
    char *file = text_format("%s/" JOURNAL_FILE, context->state);
    enum baton_err err = journal_last_drill(file, run->group->config->name, &drilled_ms, &error);

    free(file);
    readiness_drill(
        run->group->config->name, context->config->peers != NULL, drilled_ms,
        context->world->ops->wall_ms(context->world), word);
    if (err != BATON_OK && err != BATON_NOT_FOUND) {
        snprintf(word->detail, sizeof word->detail, "%.*s", GROUP_TEXT_MAX - 1, error.text);
    }
}

static void say_fact(void *arg, enum readiness_fact fact, struct readiness_word *word)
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
        readiness_facts_fence(context->config, run->group->policy, word);
        return;
    case READINESS_DRILL:
        say_drill(run, word);
        return;
    case READINESS_CERTIFICATES:
        certificate_expiry_ask(run->preflight->expiry, run->group->config, word);
        return;
    default:
        readiness_facts_explored(
            context->state, context->config->file, run->group->policy, &run->group->site, INT64_MAX,
            word);
    }
}

/* ---- While it asks ----------------------------------------------------------------------- */

static bool shows(const struct preflight *preflight)
{
    return !preflight->args->json && print_fancy();
}

static void on_check_changed(
    void *arg, const struct readiness_item *item, const struct readiness_item *before)
{
    struct run *run = arg;
    struct preflight *preflight = run->preflight;

    (void)before;
    preflight->done++;
    snprintf(
        preflight->last, sizeof preflight->last, "%s%s%s",
        item->node != GROUP_NOBODY ? group_node_name(run->group->state, item->node) : "",
        item->node != GROUP_NOBODY ? ": " : "", item->title);
    if (shows(preflight)) {
        printf(
            "\r\033[K%s▸%s %d of %d  %.60s", print_colour("running"), print_plain(),
            preflight->done, preflight->total, preflight->last);
        fflush(stdout);
    }
}

static void preflight_begin(struct preflight *preflight)
{
    struct context *context = preflight->context;
    int i;

    preflight->expiry =
        certificate_expiry_new(context->config, context->state, context->front.behind);
    preflight->etcd_health = etcd_health_new(context->config, context->front.behind);
    preflight->run = calloc((size_t)context->n_groups, sizeof *preflight->run);
    for (i = 0; i < context->n_groups; i++) {
        struct run *run = &preflight->run[i];
        struct readiness_word early;
        struct readiness_setup setup = {
            .policy = context->group[i].policy,
            .world = context->world,
            .n_nodes = context->group[i].config->n_nodes,
            .self = context->group[i].self,
            .fencing_tokens = config_keeps_tokens(context->config, context->group[i].config),
            .certificates =
                certificate_expiry_ask(preflight->expiry, context->group[i].config, &early) > 0,
            .preflight = true,
            .etcd = preflight->etcd_health != NULL,
            .fact = say_fact,
            .on_change = on_check_changed,
            .arg = run,
        };

        run->preflight = preflight;
        run->group = &context->group[i];
        run->readiness = readiness_new(&setup);
        preflight->total += readiness_count(run->readiness);
    }
    while ((certificate_expiry_is_busy(preflight->expiry) ||
            etcd_health_is_busy(preflight->etcd_health)) &&
           !context->stopped) {
        context_turn(context);
    }
    for (i = 0; i < context->n_groups; i++) {
        readiness_ask_all(preflight->run[i].readiness, AT_ONCE);
    }
}

static void preflight_end(struct preflight *preflight)
{
    int i;

    for (i = 0; preflight->run != NULL && i < preflight->context->n_groups; i++) {
        readiness_free(preflight->run[i].readiness);
    }
    free(preflight->run);
    certificate_expiry_free(preflight->expiry);
    etcd_health_free(preflight->etcd_health);
}

/* ---- What it came to --------------------------------------------------------------------- */

static json_t *result_of(const struct preflight *preflight)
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

        ok = ok && bool_at(checks, "ok");
        json_object_update(group, checks);
        json_decref(checks);
        json_array_append_new(groups, group);
    }
    return json_pack("{s:b,s:o}", "ok", ok, "groups", groups);
}

json_t *preflight_ask(const struct args *args, struct context *context)
{
    struct preflight preflight = {.args = args, .context = context};
    json_t *result = NULL;

    preflight_begin(&preflight);
    while (preflight.done < preflight.total && !context->stopped) {
        context_turn(context);
    }
    if (shows(&preflight)) {
        printf("\r\033[K");
    }
    if (context->stopped) {
        print_error(
            args, BATON_NO, "stopped", "stopped after %d of %d", preflight.done, preflight.total);
    } else {
        result = result_of(&preflight);
    }
    preflight_end(&preflight);
    return result;
}

static int preflight_finish(const struct args *args, json_t *result)
{
    int code = bool_at(result, "ok") ? BATON_DONE : BATON_NO;

    if (result == NULL) {
        code = BATON_NO;
    } else if (args->json) {
        print_json(result);
    } else {
        preflight_text(result);
    }
    json_decref(result);
    return code;
}

int command_preflight(const struct args *args)
{
    struct context context;
    struct baton_error error = {0};
    const char *name = args->n_words > 0 ? args->word[0] : NULL;
    int code = context_open(&context, args->config, name, &error) == BATON_OK
                   ? preflight_finish(args, preflight_ask(args, &context))
                   : print_error(args, BATON_USAGE, baton_err_name(error.code), "%s", error.text);

    context_close(&context);
    return code;
}
