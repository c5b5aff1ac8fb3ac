/* Will etcd be there when a failover needs it? The facts READINESS_ETCD_*, for the daemon and for
 * `baton preflight`.
 *
 * A check is answered at once, from the last survey of etcd. If that survey is old, the check
 * starts the next one. All groups share the surveys. Nothing blocks.
 */
#ifndef BATON_CHECK_ETCD_HEALTH_H
#define BATON_CHECK_ETCD_HEALTH_H

#include "check/etcd_placement.h"
#include "engine/controller/readiness.h"
#include "live/etcd/gateway/report.h"

struct etcd_health;

/* Starts the first survey. `live` is the live world. NULL if `config` has no etcd. */
struct etcd_health *etcd_health_new(const struct config *config, struct world *live);
/* Before the world is freed. NULL is fine. */
void etcd_health_free(struct etcd_health *health);

/* Is a survey under way, or is a name being resolved? NULL is fine. */
bool etcd_health_is_busy(const struct etcd_health *health);

void etcd_health_check(
    struct etcd_health *health, enum readiness_fact fact, const struct site *site,
    struct readiness_word *word);

/* The same for a given report. */
void etcd_health_judge(
    const struct etcd_report *report, enum readiness_fact fact, const struct placement *placement,
    struct readiness_word *word);

#endif
