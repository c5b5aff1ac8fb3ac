/* Private to core/config: <api>. */
#ifndef BATON_CONFIG_API_H
#define BATON_CONFIG_API_H

#include "config/xml/attribute.h"

/* What holds where the file says nothing. */
void api_defaults(struct config_api *api);
void api_read(const struct reader *r, const xmlNode *node);
void api_fini(struct config_api *api);

#endif
