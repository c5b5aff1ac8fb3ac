/* Asks etcd about itself: the cluster for its members and alarms, and each configured endpoint for
 * its size and history. Nothing is written, and no question goes through etcd's raft log. */
#ifndef BATON_LIVE_ETCD_STORE_SURVEY_H
#define BATON_LIVE_ETCD_STORE_SURVEY_H

#include "live/etcd/gateway/report.h"

#define STORE_SURVEY_MS 3000 /* a survey ends after this time, with what it has */

struct live;
struct store_survey;

/* `report` is valid during the call. The survey is freed after it. */
typedef void store_survey_fn(void *arg, const struct etcd_report *report);

/* The configuration must have an <etcd>. `done` is never called from within. */
struct store_survey *store_survey_start(struct live *live, store_survey_fn *done, void *arg);
/* `done` will not be called. NULL is fine. */
void store_survey_cancel(struct store_survey *survey);

#endif
