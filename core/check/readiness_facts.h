/* What no node can say of a group, for `baton preflight` and the daemon's readiness. Blocks, but
 * reads small files only. */
#ifndef BATON_CHECK_READINESS_FACTS_H
#define BATON_CHECK_READINESS_FACTS_H

#include "config/config.h"
#include "engine/controller/readiness.h"
#include "engine/policy/policy.h"

/* READINESS_FENCE: is there something that fences, where the policy wants that? Among peers, a
 * group with a disk or a share needs the watchdog. */
void readiness_facts_fence(
    const struct config *config, const struct policy *policy, struct readiness_word *word);

/* True if a start or the fence needs hooks and none can be run; `text` is the warning then. */
#define FACTS_HOOK_TEXT_MAX 512
bool readiness_facts_hook_is_simulated(
    const char *hooks_directory, const struct policy *policy, char *text, size_t size);

/* READINESS_EXPLORED, of a policy and its site, by what last_exploration.h keeps. `config_file` is
 * for the advice; `read_ms` is when both were read, by the wall clock: what was explored later may
 * be newer. */
void readiness_facts_explored(
    const char *state_directory, const char *config_file, const struct policy *policy,
    const struct site *site, int64_t read_ms, struct readiness_word *word);

#endif
