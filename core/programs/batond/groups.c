/* The groups that this batond watches: each is added with its policy and its memory, or dropped. */
#include "base/memory.h"
#include "base/text.h"
#include "check/loader.h"
#include "check/readiness_facts.h"
#include "programs/batond/check.h"
#include "programs/batond/internal.h"

#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GROUP_TURN_MS 4 /* between the first probes of one group and of the next, at the start */

static void on_news(void *arg, const struct controller *controller, const struct group_record *news)
{
    struct daemon *daemon = arg;

    if (daemon->control != NULL) {
        control_news(daemon->control, controller, news);
    }
}

/* `baton explore` knows nothing of a shadow. */
static void on_fact(void *arg, enum readiness_fact fact, struct readiness_word *word)
{
    const struct daemon_group *group = arg;
    const struct config *config = group->config->config;
    const struct policy *policy = controller_policy(group->controller);
    char state[PATH_MAX];
    size_t len;

    if (fact < READINESS_ETCD_FACTS) {
        etcd_health_check(group->daemon->etcd_health, fact, group->site, word);
        return;
    }
    if (fact == READINESS_FENCE) {
        readiness_facts_fence(config, policy, word);
        return;
    }
    if (fact == READINESS_CERTIFICATES) { /* of the newest configuration, as `expiry` is */
        const struct config *now = group->daemon->config->config;
        int index = names_find(NAMES_OF(now->group, now->n_groups), group->site->group);

        certificate_expiry_ask(group->daemon->expiry, &now->group[index], word);
        return;
    }
    snprintf(state, sizeof state, "%s", config->state_directory);
    len = strlen(state);
    if (group->daemon->setup.shadow && len > strlen("/shadow")) {
        state[len - strlen("/shadow")] = '\0';
    }
    readiness_facts_explored(
        state, config->file, policy, group->site, group->config->read_ms, word);
}

/* An owner that is configured no more may serve on unseen: the
 * group starts paused, until somebody has looked. */
enum baton_err daemon_recall(
    struct daemon *daemon, const struct config_group *group, struct group_memory *memory,
    struct baton_error *error)
{
    struct site site = {0};
    enum baton_err err;

    config_site(daemon->config->config, group, &site);
    memory->owner = GROUP_NOBODY;
    err = journal_recall(daemon->journal, &site, memory, error);
    if (err == BATON_INVALID) {
        memory->paused = true;
        snprintf(memory->paused_why, sizeof memory->paused_why, "%s", error->text);
        daemon_log(
            daemon, WORLD_ALERT, group->name,
            "paused: %s. Make sure that it does not serve, then `baton resume %s`", error->text,
            group->name);
        return BATON_OK;
    }
    return err;
}

/* What can't be read is not known: the check says so. */
static void recall_drill(
    struct daemon *daemon, const struct config_group *group, int64_t *drilled_ms)
{
    struct baton_error error;
    char *file = text_format("%s/" JOURNAL_FILE, daemon->config->config->state_directory);

    journal_last_drill(file, group->name, drilled_ms, &error);
    free(file);
}

enum baton_err daemon_policy_load(
    struct daemon *daemon, const struct config *config, const struct config_group *group,
    struct daemon_policy *loaded, struct baton_error *error)
{
    loaded->site = calloc(1, sizeof *loaded->site);
    return loader_watched_group(config, group, daemon->world, loaded->site, &loaded->policy, error);
}

void daemon_policy_fini(struct daemon_policy *loaded)
{
    policy_free(loaded->policy);
    free(loaded->site);
}

static void append_group(struct daemon *daemon, struct daemon_group *slot)
{
    size_t count = (size_t)++daemon->n_groups;

    daemon->group = realloc(daemon->group, count * sizeof(struct daemon_group *));
    daemon->controller = realloc(daemon->controller, count * sizeof(struct controller *));
    daemon->group[count - 1] = slot;
    daemon->controller[count - 1] = slot->controller;
    if (daemon->control != NULL) {
        control_added(daemon->control, daemon->controller);
    }
}

void daemon_add_loaded(
    struct daemon *daemon, const struct config_group *group, const struct group_memory *memory,
    struct daemon_policy *loaded)
{
    struct controller_setup setup = {
        .policy = loaded->policy,
        .memory = *memory,
        .world = daemon->world,
        .shadow = daemon->setup.shadow,
        .ready_every_ms = group->ready_every_ms,
        .fact = on_fact,
        .certificates = true,
        .etcd = daemon->etcd_health != NULL,
        .news = on_news,
        .news_arg = daemon,
        .headline = control_headline,
    };
    struct daemon_group *slot = calloc(1, sizeof *slot);
    int turn = daemon->n_groups;

    *slot = (struct daemon_group){.daemon = daemon, .site = loaded->site};
    peer_mode_setup(daemon->config->config, group, &setup);
    setup.fact_arg = slot;
    setup.delay_ms = daemon->control == NULL ? (int64_t)turn * GROUP_TURN_MS : 0;
    setup.phase = turn * 0.6180339887 - floor(turn * 0.6180339887); /* evenly, however many */
    recall_drill(daemon, group, &setup.drilled_ms);
    slot->controller = controller_new(&setup);
    *loaded = (struct daemon_policy){NULL, NULL};
    slot->config = daemon_config_use(daemon->config);
    append_group(daemon, slot);
}

enum baton_err daemon_add_group(
    struct daemon *daemon, const struct config_group *group, const struct group_memory *memory,
    struct baton_error *error)
{
    struct daemon_policy loaded = {NULL, NULL};
    enum baton_err err = daemon_policy_load(daemon, daemon->config->config, group, &loaded, error);

    if (err == BATON_OK) {
        daemon_add_loaded(daemon, group, memory, &loaded);
    }
    daemon_policy_fini(&loaded);
    return err;
}

int daemon_find_group(const struct daemon *daemon, const char *name)
{
    for (int i = 0; i < daemon->n_groups; i++) {
        if (strcmp(controller_group(daemon->controller[i])->name, name) == 0) {
            return i;
        }
    }
    return -1;
}

void daemon_drop_group(struct daemon *daemon, int index)
{
    struct daemon_group *slot = daemon->group[index];
    size_t behind = (size_t)(--daemon->n_groups - index);

    memmove(
        daemon->group + index, daemon->group + index + 1, behind * sizeof(struct daemon_group *));
    memmove(
        daemon->controller + index, daemon->controller + index + 1,
        behind * sizeof(struct controller *));
    if (daemon->control != NULL) {
        control_removed(daemon->control, slot->controller);
    }
    controller_free(slot->controller);
    daemon_config_drop(slot->config);
    free(slot->site);
    free(slot);
}

enum baton_err daemon_start_groups(struct daemon *daemon, struct baton_error *error)
{
    const struct config *config = daemon->config->config;
    enum baton_err err = check_groups_differ(config, error);
    int i;

    if (config->pool != NULL && !daemon->setup.shadow) {
        pool_mode_new(daemon);
        return BATON_OK;
    }
    for (i = 0; i < config->n_groups && err == BATON_OK; i++) {
        struct group_memory memory = {0};

        if (!config->group[i].enabled) {
            daemon_log(
                daemon, WORLD_WARNING, config->group[i].name,
                "not watched: its failoverConfig.xml says IsEnabled = False");
            continue;
        }
        if (!config_is_ours(config, &config->group[i])) {
            daemon_log(
                daemon, WORLD_INFO, config->group[i].name,
                "not watched: %s is not one of its nodes", config->peers->self);
            continue;
        }
        err = daemon_recall(daemon, &config->group[i], &memory, error);
        if (err == BATON_OK) {
            err = daemon_add_group(daemon, &config->group[i], &memory, error);
        }
        memory_free(memory.start_record);
    }
    return err;
}
