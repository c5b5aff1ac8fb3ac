/* The messages about problems that belong to no group: those of a pool, of the receivers, and of
 * the configuration files. */
#pragma once

#include "engine/controller/controller.h"

#include <jansson.h>

#define DAEMON_NEWS_UNDELIVERED "undelivered" /* the code of a receiver's problem */
#define DAEMON_NEWS_REFUSED     "config-refused"
#define DAEMON_NEWS_EDITED      "config-edited"

/* Adds a message for each lasting difference between the `current` and the `announced` problems,
 * and updates the latter. `since` has the time at which each difference appeared. All three are
 * objects, whose keys are the subjects of the problems. */
void daemon_news_announce(
    struct world *world, json_t *current, json_t *announced, json_t *since, json_t *messages);
