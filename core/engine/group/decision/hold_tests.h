/* The tests of the holds. Only holds_find calls them. Each returns true if its hold stands. */
#pragma once

#include "engine/group/decision/internal.h"

struct hold_query {
    const struct group *g;
    const struct hold_request *request;
    const struct group_node *node; /* the request's; nullptr if it has none */
    struct hold *hold;             /* nullptr: the caller needs no reason */
    int64_t until_ms;              /* set by a test whose hold ends by itself */
    /* The answer of the decision table, which several tests share: */
    bool is_planned;
    struct admission_plan plan;
};

/* Gives the reason, and returns true. */
[[gnu::format(printf, 2, 3)]] bool hold_because(struct hold_query *q, const char *format, ...);
/* Gives the reason of a hold that ends at `until_ms`, and returns true if that is still ahead. */
[[gnu::format(printf, 3, 4)]] bool hold_until(
    struct hold_query *q, int64_t until_ms, const char *format, ...);

/* hold_group.c */
hold_test_fn hold_shadow, hold_stopped, hold_paused, hold_blocked, hold_approval, hold_settling,
    hold_busy, hold_maintenance, hold_etcd_full;

/* hold_target.c */
hold_test_fn hold_data, hold_unhealthy, hold_not_standby, hold_common_fault, hold_unrepaired,
    hold_alarm, hold_failed_starts, hold_no_token, hold_reason_to_leave, hold_not_ready,
    hold_unchecked, hold_slow_storage;

/* hold_owner.c */
const struct admission_plan *hold_get_plan(struct hold_query *q);
hold_test_fn hold_active_health, hold_forced, hold_planned_pause, hold_same_fault,
    hold_frequent_moves, hold_still_answers, hold_unseen_stop, hold_paused_neighbour,
    hold_unconfirmed, hold_unreachable, hold_recovery, hold_no_plan;

/* hold_repair.c */
hold_test_fn hold_repair_shadow, hold_repair_busy, hold_repair_other_machine, hold_repair_attempts,
    hold_repair_common_fault, hold_repair_unconfirmed, hold_repair_requirement,
    hold_repair_way_back, hold_repair_no_plan;
