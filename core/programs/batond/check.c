#include "programs/batond/check.h"

#include "base/names.h"
#include "base/text.h"
#include "config/config.h"
#include "config/snapshot.h"
#include "engine/policy/lint/lint.h"
#include "live/journal/journal.h"
#include "policy_loader/hook_folders.h"
#include "policy_loader/loader.h"
#include "readiness/certificate_expiry.h"
#include "readiness/etcd_placement.h"
#include "readiness/readiness_facts.h"
#include "system/privileges.h"

#include <limits.h>
#include <linux/capability.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* The configuration file and the user of batond.service. */
#define SERVICE_FILE  "/etc/baton/baton.xml"
#define SERVICE_USER  "baton"

#define FILE_LINE     "\nfile " /* followed by a hash of the content, a space, and the path */
#define FILE_HASH_LEN 16

struct check {
    const struct config *config;
    struct loader_cache *cache;
    const char *running; /* see check_configuration */
    bool for_reload;
};

static void print_lint_warning(void *arg, const char *file, int line, const char *text)
{
    (void)arg;
    fprintf(stderr, "%s:%d: warning: %s\n", file, line, text);
}

bool check_has_digest(const char *lines, const struct policy *policy)
{
    char line[64];

    snprintf(
        line, sizeof line, CHECK_DIGEST,
        (unsigned long long)loader_hash(policy, policy_site(policy)));
    return strstr(lines, line) != NULL;
}

static bool have_same_policy(const struct config_group *a, const struct config_group *b)
{
    if (strcmp(a->policy_file, b->policy_file) != 0 || a->n_params != b->n_params) {
        return false;
    }
    for (int i = 0; i < a->n_params; i++) {
        if (strcmp(a->param[i].name, b->param[i].name) != 0 ||
            strcmp(a->param[i].value, b->param[i].value) != 0) {
            return false;
        }
    }
    return true;
}

static bool repeats_policy(const struct config *config, const struct config_group *group)
{
    for (const struct config_group *earlier = config->group; earlier < group; earlier++) {
        if (earlier->enabled && have_same_policy(earlier, group)) {
            return true;
        }
    }
    return false;
}

static bool has_shipped_policy(const struct config_group *group)
{
    char *shipped = config_shipped_path("policies/");
    bool is_shipped = strncmp(group->policy_file, shipped, strlen(shipped)) == 0;

    free(shipped);
    return is_shipped;
}

/* Running a policy's functions takes most of a check's time. Those of a shipped policy can only be
 * wrong because of its settings, so one group with these settings stands for all. */
static bool needs_dry_runs(const struct config *config, const struct config_group *group)
{
    return !has_shipped_policy(group) || !repeats_policy(config, group);
}

static bool needs_lint(
    const struct check *check, const struct config_group *group, const struct policy *policy)
{
    const struct config_group *first = check->config->group;

    while (strcmp(first->policy_file, group->policy_file) != 0) {
        first++;
    }
    return first == group || check->running == NULL || !check_has_digest(check->running, policy);
}

/* Root also runs --check for a daemon that systemd starts as another user, who owns the journal. */
static bool is_daemon_root(const struct config *config)
{
    char *file = text_format_alloc("%s/" JOURNAL_FILE, config->state_directory);
    struct stat journal;
    bool is_foreign = lstat(file, &journal) == 0 && journal.st_uid != 0;

    free(file);
    return geteuid() == 0 && !is_foreign;
}

static bool lacks_rights(const struct config *config, const char *kind)
{
    static const char *const need_root[] = {"address", "commands", "drbd", "ocf", "unit", NULL};

    /* User=root alone keeps the bounding set of batond.service. */
    if (strcmp(kind, "address") == 0 && prctl(PR_CAPBSET_READ, CAP_NET_ADMIN, 0, 0, 0) != 1) {
        return true;
    }
    return is_name_listed(kind, need_root) && !is_daemon_root(config);
}

static const struct config_node *find_local_node(const struct config_group *group)
{
    for (int i = 0; i < group->n_nodes; i++) {
        if (group->node[i].transport == CONFIG_LOCAL) {
            return &group->node[i];
        }
    }
    return NULL;
}

/* Refuses a <local/> node on which a start would fail. Only a failover would show that. */
static enum baton_err check_local_rights(
    const struct config *config, const struct config_group *group, const struct policy *policy,
    struct baton_error *error)
{
    const struct group_rules *rules = &policy_definition(policy)->rules;
    const struct config_node *node = find_local_node(group);

    for (int i = 0; group->enabled && node != NULL && i < rules->n_resources; i++) {
        if (lacks_rights(config, rules->resource[i].kind)) {
            return baton_fail(
                error, BATON_INVALID,
                "%s:%d: %s is <local/>, but the resource %s needs root's rights, which batond does "
                "not have. Write <ssh user=\"root\"/> instead, or run batond as root; see \"A node "
                "on the controller\" in batond(8)",
                group->file, node->line, node->name, rules->resource[i].name);
        }
    }
    return BATON_OK;
}

static enum baton_err load_policy(
    const struct check *check, const struct config_group *group, struct site *site,
    struct policy **policy, struct baton_error *error)
{
    struct loader_options options =
        loader_make_options(check->config, group, loader_stub_world(), site);
    enum baton_err err;

    options.cache = group->enabled ? check->cache : NULL;
    options.is_unused = !group->enabled;
    options.limits.is_short_lived = true;
    err = loader_load_policy(&options, policy, error);
    if (err == BATON_OK) {
        err = check_local_rights(check->config, group, *policy, error);
    }
    if (err == BATON_OK && needs_lint(check, group, *policy) &&
        needs_dry_runs(check->config, group)) {
        err = lint_validate(*policy, error);
    }
    return err;
}

/* Loading a policy twice delays the start of many groups. A policy needs no validation if it is
 * shipped, or if an earlier group has it with the same settings. The start of a group reports any
 * other error, but a pool starts its groups only later. */
static bool needs_early_check(const struct config *config, const struct config_group *group)
{
    if (config->pool != NULL || find_local_node(group) != NULL) {
        return true;
    }
    return !has_shipped_policy(group) && !repeats_policy(config, group);
}

static enum baton_err check_policies(
    const struct config *config, bool skips_none, struct baton_error *error)
{
    struct loader_cache cache = {0};
    struct check check = {.config = config, .cache = &cache};
    enum baton_err err = BATON_OK;

    for (int i = 0; i < config->n_groups && err == BATON_OK; i++) {
        const struct config_group *group = &config->group[i];
        struct policy *policy = NULL;
        struct site site;

        if (group->enabled && (skips_none || needs_early_check(config, group))) {
            err = load_policy(&check, group, &site, &policy, error);
            policy_free(policy);
        }
    }
    loader_clear_cache(&cache);
    return err;
}

enum baton_err check_policy_files(const struct config *config, struct baton_error *error)
{
    return check_policies(config, false, error);
}

enum baton_err check_all_policies(const struct config *config, struct baton_error *error)
{
    return check_policies(config, true, error);
}

/* Prints the files that the snapshot has got after its first `n_skipped`. */
static void print_files(const struct snapshot *snapshot, size_t n_skipped)
{
    const char *path;
    json_t *bytes;
    size_t i = 0;

    json_object_foreach(snapshot->files, path, bytes)
    {
        if (i++ >= n_skipped) {
            printf(
                FILE_LINE "%016llx %s\n",
                (unsigned long long)text_hash(TEXT_HASH, json_string_value(bytes)), path);
        }
    }
}

enum baton_err check_complete_snapshot(
    const struct config *config, const char *lines, struct baton_error *error)
{
    struct loader_options options = {.snapshot = config->snapshot, .check_trust = true};
    enum baton_err err = BATON_OK;

    for (const char *at = lines; err == BATON_OK && (at = strstr(at, FILE_LINE)) != NULL; at++) {
        const char *hash = at + strlen(FILE_LINE);
        const char *path = hash + strnlen(hash, FILE_HASH_LEN + 1);
        char *name = text_format_alloc(POLICY_PATH "%.*s", (int)strcspn(path, "\n"), path);
        char *text = NULL, file[PATH_MAX];
        size_t len;

        err = loader_read_module(&options, name, &text, &len, file, sizeof file, error);
        if (err == BATON_OK && text_hash(TEXT_HASH, text) != strtoull(hash, NULL, 16)) {
            err = baton_fail(
                error, BATON_REFUSED, "%s has changed while it was checked; reload again", file);
        }
        free(text);
        free(name);
    }
    return err;
}

enum baton_err check_load_config(
    const char *file, const char *node, const json_t *candidate, struct config **out,
    struct baton_error *error)
{
    struct snapshot *snapshot = snapshot_new();
    const char *main_name = json_string_value(json_object_get(candidate, "main")), *name;
    json_t *bytes;

    snapshot->has_all_xml = main_name != NULL;
    json_object_foreach(json_object_get(candidate, "files"), name, bytes)
    {
        char *path = name[0] == '/' ? strdup(name) : text_format_alloc("%s/../%s", file, name);

        snapshot_give(
            snapshot, text_equals(name, main_name) ? file : path, json_string_value(bytes),
            json_string_length(bytes));
        free(path);
    }
    return config_load_snapshot(file, node, snapshot, out, error);
}

static void print_warnings(
    const struct check *check, const struct config_group *group, struct policy *policy)
{
    char text[FACTS_HOOK_TEXT_MAX];

    if (!check->for_reload) { /* a reload must not block on DNS */
        struct site_etcd store = etcd_placement_from_config(check->config, group);

        etcd_placement_warn(check->config, group, &store);
    }
    if (needs_dry_runs(check->config, group)) {
        lint_policy(policy, print_lint_warning, NULL);
    } else {
        lint_values(policy, print_lint_warning, NULL);
    }
    if (readiness_lacks_hook(check->config->hooks_directory, policy, text, sizeof text)) {
        print_lint_warning(NULL, policy_file(policy), policy_definition_line(policy), text);
    }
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
        if (privileges_switch_user(SERVICE_USER, &error) == BATON_OK &&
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

/* Warns only of the certificate that expires first, because the groups share most certificates. */
static void check_certificates(const struct check *check)
{
    const struct config *config = check->config;
    struct expiry *expiry = certificate_expiry_new(config, config->state_directory, NULL);
    struct readiness_fact_result first = {.ends_ms = INT64_MAX}, result;

    for (int i = 0; i < config->n_groups; i++) {
        if (config->group[i].enabled) {
            certificate_expiry_check(expiry, &config->group[i], &result);
            first = result.outcome == GROUP_FAIL && result.ends_ms < first.ends_ms ? result : first;
        }
    }
    if (first.ends_ms != INT64_MAX) {
        fprintf(stderr, "%s: warning: %s. To do: %s\n", config->file, first.detail, first.advice);
    }
    certificate_expiry_free(expiry);
}

/* Loads and lints a group's policy. Appends an error to `all`, so that all are reported together.
 */
static void check_group(
    const struct check *check, const struct config_group *group, struct baton_error *all)
{
    struct policy *policy = NULL;
    struct baton_error error;
    struct site site;

    if (load_policy(check, group, &site, &policy, &error) != BATON_OK) {
        all->code = error.code;
        text_join(all->text, sizeof all->text, "\n", "%s", error.text);
    } else if (group->enabled) {
        if (needs_lint(check, group, policy)) {
            print_warnings(check, group, policy);
        }
        if (check->for_reload) {
            printf(CHECK_DIGEST, (unsigned long long)loader_hash(policy, &site));
        }
    }
    policy_free(policy);
}

static void print_stray_folder(void *arg, const char *folder, const char *text)
{
    const struct config *config = arg;

    (void)folder;
    fprintf(stderr, "%s: warning: %s\n", config->file, text);
}

/* Without `arg`, a mistake is only a warning: a hook's settings must not hold back a reload. */
static void report_hook_settings(void *arg, const struct baton_error *mistake)
{
    struct baton_error *all = arg;

    if (all == NULL || mistake->code == BATON_NOT_FOUND) {
        fprintf(stderr, "warning: %s\n", mistake->text);
    } else {
        all->code = mistake->code;
        text_join(all->text, sizeof all->text, "\n", "%s", mistake->text);
    }
}

/* An upgrade restarts batond only after this check, so a batond that could not open the journal
 * does not replace one that has it open. Most users can't look into the state directory. */
static void check_journal(const struct config *config, struct baton_error *all)
{
    char *file = text_format_alloc("%s/" JOURNAL_FILE, config->state_directory);
    struct baton_error error;
    enum baton_err err = access(file, F_OK) == 0 ? journal_check_format(file, &error) : BATON_OK;

    if (err == BATON_REFUSED) {
        all->code = err;
        text_join(all->text, sizeof all->text, "\n", "%s", error.text);
    } else if (err != BATON_OK) {
        fprintf(stderr, "%s: warning: %s\n", config->file, error.text);
    }
    free(file);
}

enum baton_err check_configuration(
    const char *file, const char *node, const char *running, const json_t *candidate,
    struct baton_error *error)
{
    bool for_reload = running != NULL;
    struct loader_cache cache = {0};
    struct check check = {.cache = &cache, .running = running, .for_reload = for_reload};
    struct config *config = NULL;
    struct baton_error of_hooks = {0};
    enum baton_err err = check_load_config(file, node, candidate, &config, error);

    if (err == BATON_OK) { /* before the switch, as the daemon's user may not read the settings */
        hook_folders_check_settings(config, report_hook_settings, for_reload ? NULL : &of_hooks);
    }
    if (err == BATON_OK && config->user != NULL && geteuid() == 0) {
        /* Load the file again as the configured user, as the daemon does. */
        err = privileges_switch_user(config->user, error);
        config_free(config);
        config = NULL;
        if (err == BATON_OK) {
            err = check_load_config(file, node, candidate, &config, error);
        }
    }
    if (err != BATON_OK) {
        return err;
    }
    size_t n_xml_files = json_object_size(config->snapshot->files);

    check.config = config;
    if (!for_reload && config->user == NULL) {
        check_unprivileged(file, node);
    }
    check_certificates(&check);
    hook_folders_find_stray(config, NULL, print_stray_folder, config);
    hook_folders_find_broken(config->hooks_directory, print_lint_warning, NULL);
    *error = of_hooks;
    for (int i = 0; i < config->n_groups; i++) {
        check_group(&check, &config->group[i], error);
    }
    if (for_reload) {
        print_files(config->snapshot, n_xml_files);
    } else {
        check_journal(config, error);
    }
    loader_clear_cache(&cache);
    config_free(config);
    return error->code;
}
