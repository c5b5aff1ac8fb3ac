#include "check/readiness_facts.h"

#include "base/date.h"
#include "base/stop_list.h"
#include "check/last_exploration.h"
#include "check/policy_trial.h"
#include "live/exec/hooks.h"
#include "system/guardian/kernel.h"

#include <stdio.h>
#include <string.h>

/* ---- A server that is out of reach -------------------------------------------------------- */

/* Programs in HOOKS/EVENT.d that would be run. */
static int count_hooks(const char *hooks_directory, const char *event)
{
    char path[4096];
    struct hooks_folder folder;
    int i, count = 0;

    snprintf(path, sizeof path, "%s/%s.d", hooks_directory, event);
    hooks_folder_read(path, &folder);
    for (i = 0; i < folder.n && folder.refused[0] == 0; i++) {
        count += folder.file[i].state == HOOKS_ON;
    }
    hooks_folder_fini(&folder);
    return count;
}

static bool is_hook(const struct group_action_rules *level)
{
    return strcmp(level->name, "hook fence") == 0;
}

/* The first level that can end the writes of a silent server; -1 if there is none. */
static int find_fence(const char *hooks_directory, const struct group_rules *rules)
{
    for (int i = 0; i < rules->n_fences; i++) {
        if (!rules->fence[i].clients_only &&
            (!is_hook(&rules->fence[i]) || count_hooks(hooks_directory, "fence") > 0)) {
            return i;
        }
    }
    return -1;
}

/* Is the hook the only such level, and has it no program? */
static bool lacks_fence(const char *hooks_directory, const struct group_rules *rules)
{
    for (int i = 0; i < rules->n_fences; i++) {
        if (is_hook(&rules->fence[i])) {
            return find_fence(hooks_directory, rules) < 0;
        }
    }
    return false;
}

bool readiness_facts_hook_is_simulated(
    const char *hooks_directory, const struct policy *policy, char *text, size_t size)
{
    const struct group_rules *rules = &policy_table(policy)->rules;

    for (int i = 0; i < rules->n_resources; i++) {
        const char *event = policy_table(policy)->resource[i].start_hook;

        if (event != NULL && count_hooks(hooks_directory, event) == 0) {
            snprintf(
                text, size,
                "no program can be run in %.150s/%s.d: the hook works in the simulation, but in "
                "batond it would fail, and so would each move; put a program there; see "
                "baton-hooks(7)",
                hooks_directory, event);
            return true;
        }
    }
    if (!lacks_fence(hooks_directory, rules)) {
        return false;
    }
    snprintf(
        text, size,
        "no program can be run in %.150s/fence.d: the fence "
        "would fail; put a program there that switches the server off, or remove the <fence>; see "
        "baton-hooks(7)",
        hooks_directory);
    return true;
}

static void check_reset(
    const struct config *config, const char *stop_list, struct readiness_word *word)
{
    bool has_disk = stop_list_has(stop_list, "disk");

    if (config->peers->watchdog != NULL && !kernel_is_own()) {
        word->outcome = GROUP_FAIL;
        snprintf(word->detail, sizeof word->detail, "the watchdog is refused: " KERNEL_SHARED_TEXT);
        snprintf(
            word->advice, sizeof word->advice,
            "remove watchdog= from <guardian>, or use a machine with its own kernel");
    } else if (config->peers->watchdog == NULL && (has_disk || stop_list_has(stop_list, "share"))) {
        word->outcome = GROUP_FAIL;
        snprintf(
            word->detail, sizeof word->detail,
            "no watchdog resets a server that can't stop the service, so two could write to the %s",
            has_disk ? "disk" : "share");
        snprintf(
            word->advice, sizeof word->advice,
            "add <guardian watchdog=\"/dev/watchdog\" watchdog-timeout=\"2s\"/> to <peers>; "
            "without such a device: modprobe softdog; see baton-peers(7)");
    } else {
        snprintf(
            word->detail, sizeof word->detail,
            "it stops the service before its lease ends, and the next server takes the baton");
    }
}

void readiness_facts_fence(
    const struct config *config, const struct policy *policy, struct readiness_word *word)
{
    const char *hooks_directory = config->hooks_directory;
    const struct group_rules *rules = &policy_table(policy)->rules;
    int level = find_fence(hooks_directory, rules);

    word->outcome = GROUP_OK;
    if (config->peers != NULL) {
        check_reset(config, policy_table(policy)->stop_list, word);
        return;
    }
    if (rules->n_fences == 0) {
        snprintf(
            word->detail, sizeof word->detail,
            "hold: nothing moves until you confirm that it is off (baton confirm-stopped)");
        return;
    }
    if (lacks_fence(hooks_directory, rules)) {
        word->outcome = GROUP_FAIL;
        snprintf(
            word->detail, sizeof word->detail,
            "fence: but no program can be run in %.150s/fence.d; see `baton hooks`",
            hooks_directory);
        snprintf(
            word->advice, sizeof word->advice,
            "put a program that switches the server off into %.150s/fence.d, or remove the "
            "<fence>; see baton-hooks(7)",
            hooks_directory);
        return;
    }
    if (level < 0) {
        word->outcome = GROUP_FAIL;
        snprintf(
            word->detail, sizeof word->detail,
            "nothing moves: \"%s\" only takes the clients away, and a silent server may still "
            "write",
            rules->fence[0].name);
        snprintf(
            word->advice, sizeof word->advice, "add a <fence> to the group; see baton-fencing(7)");
        return;
    }
    snprintf(
        word->detail, sizeof word->detail, "fence, then the service moves: %s%s",
        rules->fence[level].name, level + 1 < rules->n_fences ? ", …" : "");
}

/* ---- Was it explored? ---------------------------------------------------------------------- */

static void say_explored(
    const struct explored *explored, bool same, int64_t read_ms, struct readiness_word *word)
{
    char date[DATE_SIZE];

    date_text(explored->wall_ms, false, date);
    date[strlen("2026-12-31")] = '\0';
    if (!same && explored->wall_ms > read_ms) {
        word->outcome = GROUP_FAIL;
        snprintf(
            word->detail, sizeof word->detail,
            "what was explored on %s is not what batond runs: baton reload reads it anew", date);
    } else if (!same) {
        word->outcome = GROUP_FAIL;
        snprintf(
            word->detail, sizeof word->detail,
            "policy or group have changed since they were explored on %s", date);
    } else if (explored->failed) {
        word->outcome = GROUP_FAIL;
        snprintf(
            word->detail, sizeof word->detail, "explored on %s, and it failed: %.180s", date,
            explored->text);
    } else {
        word->outcome = GROUP_OK;
        snprintf(
            word->detail, sizeof word->detail, "on %s, %lld runs, up to %d fault%s at once%s", date,
            (long long)explored->runs, explored->faults, explored->faults == 1 ? "" : "s",
            explored->complete ? "" : ", incomplete");
    }
}

/* `baton explore` is none of the nodes: among peers each is another one's to it. */
static struct site as_explored(const struct site *site)
{
    struct site seen = *site;
    int i;

    for (i = 0; site->self != NULL && i < seen.n_nodes; i++) {
        seen.node[i].transport = "peer";
    }
    return seen;
}

void readiness_facts_explored(
    const char *state_directory, const char *config_file, const struct policy *policy,
    const struct site *site, int64_t read_ms, struct readiness_word *word)
{
    struct site seen = as_explored(site);
    struct baton_error error = {0};
    struct explored explored;
    enum baton_err err = last_exploration_read(state_directory, site->group, &explored, &error);

    word->outcome = GROUP_UNKNOWN;
    if (err == BATON_NOT_FOUND) {
        snprintf(word->detail, sizeof word->detail, "never explored; run baton explore");
    } else if (err != BATON_OK) {
        snprintf(word->detail, sizeof word->detail, "%.*s", GROUP_TEXT_MAX - 1, error.text);
    } else {
        say_explored(
            &explored, explored.digest == policy_trial_digest(policy, &seen), read_ms, word);
    }
    snprintf(
        word->advice, sizeof word->advice,
        "baton explore %s --group %s, as a user that may write %s", config_file, site->group,
        state_directory);
}
