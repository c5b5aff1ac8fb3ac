/* Stores the result of the last `baton explore` of a group in STATE/explored/GROUP.json.
 *
 * `baton preflight` and the daemon's readiness checks read the file to report whether the current
 * policy and configuration were explored. The functions block, but the file is small. */
#ifndef BATON_CHECK_LAST_EXPLORATION_H
#define BATON_CHECK_LAST_EXPLORATION_H

#include "base/error.h"
#include "engine/group/group.h"

#include <stdbool.h>
#include <stdint.h>

struct explored {
    uint64_t digest; /* hash of the policy and group configuration that were simulated */
    int64_t wall_ms; /* wall time at which the exploration ended */
    bool complete;   /* all requested fault sequences were simulated */
    bool failed;
    int faults; /* maximum number of simultaneous faults */
    int64_t runs;
    char text[GROUP_TEXT_MAX]; /* description of the failure, if `failed` */
};

/* Atomically saves the result of `baton explore`. Creates STATE/explored, but not STATE. */
enum baton_err last_exploration_save(
    const char *state_directory, const char *group, const struct explored *explored,
    struct baton_error *error);

/* Reads the group's last `baton explore` result. Returns BATON_NOT_FOUND if there is none. */
enum baton_err last_exploration_load(
    const char *state_directory, const char *group, struct explored *explored,
    struct baton_error *error);

#endif
