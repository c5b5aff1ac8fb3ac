#include "programs/batond/check.h"

#include "base/memory.h"
#include "base/text.h"
#include "check/certificate_expiry.h"
#include "check/etcd_placement.h"
#include "check/loader.h"
#include "check/policy_trial.h"
#include "config/config.h"
#include "system/guardian/kernel.h"
#include "system/privileges.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHECK_TIME_MIN_MS 500

/* The configuration file and the user of batond.service. */
#define SERVICE_FILE "/etc/baton/baton.xml"
#define SERVICE_USER "baton"

struct check {
    const struct config *config;
    const struct config_group *group;
    bool for_reload, terminal;
    int n_enabled;
};

static void append_error(struct baton_error *all, const struct baton_error *one)
{
    size_t used = strlen(all->text);

    all->code = one->code;
    snprintf(all->text + used, sizeof all->text - used, "%s%s", used > 0 ? "\n" : "", one->text);
}

static void clear_progress(const struct check *check)
{
    if (check->terminal) {
        fputs("\r\033[K", stderr);
    }
}

static void print_lint_warning(void *arg, const char *file, int line, const char *text)
{
    clear_progress(arg);
    fprintf(stderr, "%s:%d: warning: %s\n", file, line, text);
}

/* Warns if the watchdog device is missing or unusable. Does not open the device, because that would
 * start its countdown. */
static void check_watchdog(const struct config *config)
{
    const char *device = config->peers != NULL ? config->peers->watchdog : NULL;
    bool is_missing = device != NULL && access(device, F_OK) != 0;

    if (is_missing || (device != NULL && !kernel_in_initial_namespaces())) {
        fprintf(
            stderr,
            "%s:%d: warning: <guardian>: watchdog %s: %s. Without a watchdog this node can't "
            "become active: %sremove the watchdog attribute\n",
            config->file, config->peers->line, device,
            is_missing ? strerror(errno) : KERNEL_SHARED_TEXT,
            is_missing ? "load its driver, or " : "");
    }
}

static void print_progress(void *arg, const struct explore_progress *progress)
{
    const struct check *check = arg;

    clear_progress(check);
    fprintf(
        stderr, "%s: %lld runs, %.0f a second", check->group->name, (long long)progress->runs,
        progress->runs_a_second);
}

/* Loads every policy, so that all load errors are reported together before simulation starts. */
static enum baton_err load_policies(const struct config *config, struct baton_error *error)
{
    struct baton_error one;
    int i;

    for (i = 0; i < config->n_groups; i++) {
        struct policy *policy = NULL;
        struct site site;

        if (loader_load_group(
                config, &config->group[i], loader_stub_world(), &site, &policy, &one) != BATON_OK) {
            append_error(error, &one);
        }
        policy_free(policy);
    }
    return error->code;
}

/* Returns a hash of the kinds and names of the group's resources, or 0 if the group has an address
 * or its policy does not load. */
static uint64_t hash_resource_names(const struct config *config, const struct config_group *group)
{
    struct policy *policy = NULL;
    struct baton_error ignored;
    struct site site;
    uint64_t hash = 0;

    if (group->n_addresses == 0 && config_is_local_group(config, group) &&
        loader_load_group(config, group, loader_stub_world(), &site, &policy, &ignored) ==
            BATON_OK) {
        const struct group_rules *rules = &policy_definition(policy)->rules;

        hash = TEXT_HASH;
        for (int i = 0; i < rules->n_resources; i++) {
            hash = text_hash(text_hash(hash, rules->resource[i].kind), rules->resource[i].name);
        }
    }
    policy_free(policy);
    return hash;
}

enum baton_err check_distinct_resources(const struct config *config, struct baton_error *error)
{
    enum baton_err err = BATON_OK;
    uint64_t *hash;

    if (config->peers == NULL || config->n_groups < 2) {
        return BATON_OK;
    }
    hash = memory_calloc((size_t)config->n_groups, sizeof *hash);
    for (int i = 0; i < config->n_groups && err == BATON_OK; i++) {
        const struct config_group *group = &config->group[i];

        hash[i] = hash_resource_names(config, group);
        for (int j = 0; j < i && hash[i] != 0; j++) {
            if (hash[j] == hash[i]) {
                err = baton_fail(
                    error, BATON_INVALID,
                    "%s:%d: groups \"%s\" and \"%s\" have no address, and their resources have the "
                    "same names. Peers would mistake them for one group that is being renamed: "
                    "rename a resource in one of the groups",
                    group->file, group->line, config->group[j].name, group->name);
            }
        }
    }
    memory_free(hash);
    return err;
}

static enum baton_err check_policy(struct check *check, struct baton_error *error)
{
    const struct config_group *group = check->group;
    struct policy_limits limits = {group->memory_max, group->instructions_max};
    struct site site = {0};
    int64_t share_ms = CHECK_TIME_ALL_MS / check->n_enabled;
    struct policy_trial_setup setup = {
        .file = group->policy_file,
        .lua_directory = check->config->lua_directory,
        .limits = &limits,
        .site = &site,
        .hooks_directory = check->config->hooks_directory,
        .peers = check->config->peers,
        .time_ms = share_ms < CHECK_TIME_MS ? share_ms : CHECK_TIME_MS,
        .jobs = check->for_reload ? 1 : 0,
        .found = print_lint_warning,
        .progress = check->terminal ? print_progress : NULL,
        .arg = check,
    };
    struct policy_trial trial;
    char text[POLICY_TRIAL_TEXT_MAX];
    enum baton_err err;

    if (setup.time_ms < CHECK_TIME_MIN_MS) {
        setup.time_ms = CHECK_TIME_MIN_MS;
    }
    if (!check->for_reload) { /* a reload must not block on DNS */
        setup.store = etcd_placement_from_config(check->config, group);
        etcd_placement_warn(check->config, group, &setup.store);
    }
    config_describe_group(check->config, group, &site);
    err = policy_trial_run(&setup, &trial, error);
    clear_progress(check);
    if (err == BATON_OK) {
        policy_trial_summarize(&trial, text, sizeof text);
        if (check->for_reload) {
            printf(CHECK_DIGEST, (unsigned long long)policy_trial_hash(trial.policy, &site));
        } else {
            printf("%s: %s\n", group->name, text);
        }
        fflush(stdout); /* else the next fork would duplicate the buffered output */
        err = policy_trial_error(&trial, error);
    }
    if (err != BATON_OK && trial.explored) {
        size_t used = strlen(error->text);

        snprintf(
            error->text + used, sizeof error->text - used,
            " (to reproduce: baton policy check %s --config %s --group %s --out FILE)",
            group->policy_file, check->config->file, group->name);
    }
    policy_trial_fini(&trial);
    return err;
}

/* Loads the configuration again in a child process as the service's user, who can read fewer files
 * than root. A failure is only a warning, because a systemd drop-in may set another user. */
static void check_unprivileged(const char *file, const char *node)
{
    struct baton_error error;
    struct config *config = NULL;
    pid_t child;

    if (geteuid() != 0 || strcmp(file, SERVICE_FILE) != 0) {
        return;
    }
    child = fork();
    if (child == 0) {
        if (privileges_switch_user(SERVICE_USER, false, &error) == BATON_OK &&
            config_load_for_daemon(file, node, &config, &error) != BATON_OK) {
            fprintf(
                stderr,
                "%s: warning: batond.service runs as the user " SERVICE_USER
                ", who can't load this configuration:\n%s\n",
                file, error.text);
        }
        _exit(0);
    }
    if (child > 0) {
        waitpid(child, NULL, 0);
    }
}

/* True if the group is to be checked. A reload checks only the groups of this daemon. */
static bool should_check_group(const struct check *check, const struct config_group *group)
{
    return check->for_reload ? config_is_local_group(check->config, group) : group->enabled;
}

/* Warns only of the certificate that expires first, because the groups share most certificates. */
static void check_certificates(const struct check *check)
{
    const struct config *config = check->config;
    struct expiry *expiry = certificate_expiry_new(config, config->state_directory, NULL);
    struct readiness_fact_result first = {.ends_ms = INT64_MAX}, result;
    int i;

    for (i = 0; i < config->n_groups; i++) {
        if (should_check_group(check, &config->group[i])) {
            certificate_expiry_check(expiry, &config->group[i], &result);
            first = result.outcome == GROUP_FAIL && result.ends_ms < first.ends_ms ? result : first;
        }
    }
    if (first.ends_ms != INT64_MAX) {
        fprintf(stderr, "%s: warning: %s. To do: %s\n", config->file, first.detail, first.advice);
    }
    certificate_expiry_free(expiry);
}

enum baton_err check_configuration(
    const char *file, const char *node, bool for_reload, struct baton_error *error)
{
    struct check check = {.for_reload = for_reload};
    struct config *config = NULL;
    struct baton_error one;
    enum baton_err err = config_load_for_daemon(file, node, &config, error);
    int i;

    if (err == BATON_OK && config->user != NULL && geteuid() == 0) {
        /* Load the file again as the configured user, as the daemon does. */
        err = privileges_switch_user(config->user, false, error);
        config_free(config);
        config = NULL;
        if (err == BATON_OK) {
            err = config_load_for_daemon(file, node, &config, error);
        }
    }
    if (err != BATON_OK) {
        return err;
    }
    if (for_reload) {
        setpriority(PRIO_PROCESS, 0, 19);
    }
    check.config = config;
    check.terminal = !for_reload && isatty(STDERR_FILENO);
    for (i = 0; i < config->n_groups; i++) {
        check.n_enabled += should_check_group(&check, &config->group[i]);
    }
    /* With --node, the configuration may be meant for another machine. */
    if (for_reload || node == NULL) {
        check_watchdog(config);
    }
    if (!for_reload && config->user == NULL) {
        check_unprivileged(file, node);
    }
    check_certificates(&check);
    *error = (struct baton_error){0};
    err = load_policies(config, error);
    if (err == BATON_OK) {
        err = check_distinct_resources(config, error);
    }
    for (i = 0; err == BATON_OK && i < config->n_groups; i++) {
        check.group = &config->group[i];
        if (should_check_group(&check, check.group) && check_policy(&check, &one) != BATON_OK) {
            append_error(error, &one);
        }
    }
    config_free(config);
    return error->code;
}
