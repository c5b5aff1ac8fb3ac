/* Private to core/config: <etcd>, the store of <peers> or of <controllers>. */
#ifndef BATON_CONFIG_ETCD_H
#define BATON_CONFIG_ETCD_H

#include "config/xml/attribute.h"

/* Fill in what is zeroed. */
void etcd_read(const struct reader *r, const xmlNode *node, struct config_etcd *etcd);

/* What it and the secrets say together. */
void etcd_check(const struct config *config, const struct config_etcd *etcd, struct report *report);

void etcd_fini(struct config_etcd *etcd);

#endif
