/* Private to core/config: <winrm>, how a Windows node is reached. */
#ifndef BATON_CONFIG_WINRM_H
#define BATON_CONFIG_WINRM_H

#include "config/xml/attribute.h"

void winrm_read(const struct reader *r, const xmlNode *node, struct config_node *to);
/* What only the whole configuration tells: secrets that exist, one account for Kerberos. */
void winrm_check(const struct config *config, struct report *report);
/* The port at which it is entered; 0: either of the two usual ones. */
int winrm_port(const struct config_node *node);
void winrm_fini(struct config_node *node);

#endif
