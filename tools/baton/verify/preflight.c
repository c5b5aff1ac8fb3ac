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
    struct ground *ground;
    struct expiry *expiry;
    struct etcd_health *etcd_health; /* NULL: there is no etcd */
    struct run *run;                 /* of each group */
    int total, done;
    char last[GROUP_TEXT_MAX]; /* what answered last, in words */
};

struct run {
    struct preflight *preflight;
    struct ground_group *group;
    struct readiness *readiness;
};

/* ---- What no node can say ---------------------------------------------------------------- */

static void say_drill(const struct run *run, struct readiness_word *word)
{
    const struct ground *ground = run->preflight->ground;
    struct baton_error error = {0};
    int64_t drilled_ms = 0;
    char *file = text_format("%s/" JOURNAL_FILE, ground->state);
    enum baton_err err = journal_last_drill(file, run->group->config->name, &drilled_ms, &error);

    free(file);
    readiness_drill(
        run->group->config->name, ground->config->peers != NULL, drilled_ms,
        ground->world->ops->wall_ms(ground->world), word);
    if (err != BATON_OK && err != BATON_NOT_FOUND) {
        snprintf(word->detail, sizeof word->detail, "%.*s", GROUP_TEXT_MAX - 1, error.text);
    }
}

static void say_fact(void *arg, enum readiness_fact fact, struct readiness_word *word)
{
    const struct run *run = arg;
    const struct ground *ground = run->preflight->ground;

    switch (fact) {
    case READINESS_ETCD_QUORUM:
    case READINESS_ETCD_SPACE:
    case READINESS_ETCD_COMPACTION:
        etcd_health_check(run->preflight->etcd_health, fact, &run->group->site, word);
        return;
    case READINESS_FENCE:
        facts_fence(ground->config, run->group->policy, word);
        return;
    case READINESS_DRILL:
        say_drill(run, word);
        return;
    case READINESS_CERTIFICATES:
        expiry_ask(run->preflight->expiry, run->group->config, word);
        return;
    default:
        facts_explored(
            ground->state, ground->config->file, run->group->policy, &run->group->site, INT64_MAX,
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
    struct ground *ground = preflight->ground;
    int i;

    preflight->expiry = expiry_new(ground->config, ground->state, ground->front.behind);
    preflight->etcd_health = etcd_health_new(ground->config, ground->front.behind);
    preflight->run = calloc((size_t)ground->n_groups, sizeof *preflight->run);
    for (i = 0; i < ground->n_groups; i++) {
        struct run *run = &preflight->run[i];
        struct readiness_word early;
        struct readiness_setup setup = {
            .policy = ground->group[i].policy,
            .world = ground->world,
            .n_nodes = ground->group[i].config->n_nodes,
            .self = ground->group[i].self,
            .fencing_tokens = config_keeps_tokens(ground->config, ground->group[i].config),
            .certificates = expiry_ask(preflight->expiry, ground->group[i].config, &early) > 0,
            .etcd = preflight->etcd_health != NULL,
            .fact = say_fact,
            .on_change = on_check_changed,
            .arg = run,
        };

        run->preflight = preflight;
        run->group = &ground->group[i];
        run->readiness = readiness_new(&setup);
        preflight->total += readiness_count(run->readiness);
    }
    while ((expiry_is_busy(preflight->expiry) || etcd_health_is_busy(preflight->etcd_health)) &&
           !ground->stopped) {
        ground_turn(ground);
    }
    for (i = 0; i < ground->n_groups; i++) {
        readiness_ask_all(preflight->run[i].readiness, AT_ONCE);
    }
}

static void preflight_end(struct preflight *preflight)
{
    int i;

    for (i = 0; preflight->run != NULL && i < preflight->ground->n_groups; i++) {
        readiness_free(preflight->run[i].readiness);
    }
    free(preflight->run);
    expiry_free(preflight->expiry);
    etcd_health_free(preflight->etcd_health);
}

/* ---- What it came to --------------------------------------------------------------------- */

static json_t *result_of(const struct preflight *preflight)
{
    json_t *groups = json_array();
    bool ok = true;
    int i;

    for (i = 0; i < preflight->ground->n_groups; i++) {
        const struct run *run = &preflight->run[i];
        json_t *group = json_pack("{s:s}", "group", run->group->config->name);
        json_t *checks =
            control_json_readiness(run->readiness, run->group->state, preflight->ground->world);

        ok = ok && bool_at(checks, "ok");
        json_object_update(group, checks);
        json_decref(checks);
        json_array_append_new(groups, group);
    }
    return json_pack("{s:b,s:o}", "ok", ok, "groups", groups);
}

json_t *preflight_ask(const struct args *args, struct ground *ground)
{
    struct preflight preflight = {.args = args, .ground = ground};
    json_t *result = NULL;

    preflight_begin(&preflight);
    while (preflight.done < preflight.total && !ground->stopped) {
        ground_turn(ground);
    }
    if (shows(&preflight)) {
        printf("\r\033[K");
    }
    if (ground->stopped) {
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
    struct ground ground;
    struct baton_error error = {0};
    const char *name = args->n_words > 0 ? args->word[0] : NULL;
    int code = ground_open(&ground, args->config, name, &error) == BATON_OK
                   ? preflight_finish(args, preflight_ask(args, &ground))
                   : print_error(args, BATON_USAGE, baton_err_name(error.code), "%s", error.text);

    ground_close(&ground);
    return code;
}
