/* Private to core/config: <controllers>, which share the groups. */
#ifndef BATON_CONFIG_CONTROLLERS_H
#define BATON_CONFIG_CONTROLLERS_H

#include "config/xml/attribute.h"

/* Fill in `config->pool`. */
void controllers_read(const struct reader *r, const xmlNode *node);

void controllers_check(const struct config *config, struct report *report);

/* Which controller is this one? As peers_settle. */
void controllers_settle(struct config *config, bool here, const char *self, struct report *report);

void controllers_free(struct config_pool *pool);

#endif
