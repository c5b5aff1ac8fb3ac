/* Runs a policy's readiness checks on the nodes of a group, and keeps their last results.
 *
 * `baton preflight` runs all checks at once; the controller runs them in rotation
 * (readiness_loop.c). A failover waits for none of them.
 *
 * A policy's check runs as a task of that policy. *Facts* are checks that involve no node (how an
 * unreachable server is handled, the time of the last drill); the
 * caller provides them through a callback. */
#pragma once

#include "base/error.h"
#include "engine/policy/policy.h"
#include "engine/world.h"

#define READINESS_ADVICE_MAX 512
#define READINESS_DRILL_MS   ((int64_t)90 * 24 * 3600 * 1000) /* maximum age of the last drill */

/* The names of checks of lua/readiness/drill.lua. */
#define READINESS_DRILL_FINDINGS "drill-findings"
#define READINESS_OBSERVED       "observed"

/* Begins the name of a check that concerns only optional resources. Its failure holds no move. */
#define READINESS_OPTIONAL "optional-"

/* The name of the check of lua/readiness/entrances.lua. */
#define READINESS_LINKS "same-links"

/* The name of the check of each node that needs no policy. */
#define READINESS_FENCING_TOKENS "fencing-tokens"

struct readiness;

struct readiness_item {       /* the result of a readiness check for one node or the group */
    const char *name, *title; /* borrowed from the policy, or static */
    int node;                 /* GROUP_NOBODY: the check is for the whole group */
    bool asked;               /* the check has run; otherwise the outcome fields are unset */
    bool busy;                /* the check is running now */
    bool skipped;             /* the check had nothing to go by; its outcome is GROUP_OK */
    bool is_question;         /* it has a finding that bars nothing; likewise */
    enum group_outcome outcome;
    int64_t since_ms; /* when the check's outcome last changed (monotonic) */
    int64_t at_ms;    /* when the check last completed */
    int64_t ends_ms;  /* wall time at which the first certificate expires; 0: none */
    char detail[GROUP_TEXT_MAX];
    char advice[READINESS_ADVICE_MAX]; /* "" if the check has no finding or no advice */
};

enum readiness_fact {
    READINESS_ETCD_QUORUM = 0, /* "etcd-quorum"; the etcd checks run only with etcd */
    READINESS_ETCD_SPACE,      /* "etcd-space" */
    READINESS_ETCD_COMPACTION, /* "etcd-compaction" */
    READINESS_ETCD_ACCESS,     /* "etcd-access"; only in a preflight */
    READINESS_FENCE,           /* "fence" */
    READINESS_DRILL,           /* "drill" */
    READINESS_CERTIFICATES,    /* "certificates"; must be last, because it is optional */
    READINESS_FACTS,
};

#define READINESS_ETCD_FACTS READINESS_FENCE /* number of etcd checks, which come first */

/* Returns true if the item is a built-in check of the whole group, not a check of the policy. */
bool readiness_is_builtin(const struct readiness_item *item);

/* Returns true for a check that says whether a standby has the service's data and files. Without
 * its result, no drill passes and no standby is ready. */
bool readiness_is_about_data(const char *name);

struct readiness_fact_result { /* the result of a built-in readiness check of the group */
    enum group_outcome outcome;
    int64_t ends_ms; /* wall time at which the first certificate expires; 0: not applicable */
    char detail[GROUP_TEXT_MAX], advice[READINESS_ADVICE_MAX];
};

typedef void readiness_fact_fn(
    void *arg, enum readiness_fact fact, struct readiness_fact_result *result);
/* Called when a readiness check completes, always asynchronously. `before` is its old state. */
typedef void readiness_change_fn(
    void *arg, const struct readiness_item *item, const struct readiness_item *before);

struct readiness_setup {
    struct policy *policy; /* borrowed; it must be bound to a group */
    struct world *world;
    int n_nodes;
    bool fencing_tokens;            /* also check that each node can store a fencing token */
    bool preflight;                 /* include the checks that batond does not repeat */
    bool certificates;              /* the `fact` callback also checks certificate expiry */
    bool etcd;                      /* the `fact` callback also checks etcd's health */
    readiness_fact_fn *fact;        /* runs the built-in group-wide checks; NULL: none */
    readiness_change_fn *on_change; /* may be NULL */
    void *arg;
};

struct readiness *readiness_new(const struct readiness_setup *setup);
/* Cancels running checks and frees them. Must be called before the policy is freed. Accepts
 * NULL. */
void readiness_free(struct readiness *readiness);

int readiness_count(const struct readiness *readiness);
const struct readiness_item *readiness_get_item(const struct readiness *readiness, int index);
/* Returns the number of checks that run on the node, or with GROUP_NOBODY for the whole group. */
int readiness_count_running(const struct readiness *readiness, int node);

/* Returns the index of the first check with this name, or -1. `checks` may be NULL. */
int readiness_find(const struct readiness *checks, const char *name);
/* Returns true while a check of the node (GROUP_NOBODY: any check) runs or waits for its turn. */
bool readiness_is_busy(const struct readiness *readiness, int node);

/* Starts the check at `index`, unless it is already running. */
void readiness_run_check(struct readiness *readiness, int index);
/* Runs all checks: at most `at_once` concurrently per node, and group checks one at a time. */
void readiness_run_all(struct readiness *readiness, int at_once);

/* Checks that the group had a recent drill (READINESS_DRILL), as of `wall_ms`. `drilled_ms` is the
 * wall time of its last successful planned move, 0 if unknown. */
void readiness_check_drill(
    const char *group, int64_t drilled_ms, int64_t wall_ms, struct readiness_fact_result *result);

struct readiness_summary {
    int count, asked, ok, fail, unknown; /* numbers of checks: all, run, and run by outcome */
    int first;       /* index of the first failed check, else of the first unknown one; -1: none */
    int64_t ends_ms; /* wall time at which the first certificate expires; 0: none */
};
struct readiness_summary readiness_summary(const struct readiness *readiness);
