/* Does a certificate that a group depends on end soon? The fact READINESS_CERTIFICATES, for the
 * daemon, `batond --check` and `baton preflight`.
 *
 * It looks at the files of <etcd>, <failsafe> and <api>, at the certificates of ssh keys, and at
 * those that the servers of etcd and WinRM show. Files are read at once. A server's answer comes
 * later, and counts from the next question on. Groups share what was found.
 */
#ifndef BATON_CHECK_CERTIFICATE_EXPIRY_H
#define BATON_CHECK_CERTIFICATE_EXPIRY_H

#include "config/config.h"
#include "engine/controller/readiness.h"

struct expiry;

/* For one configuration, which is borrowed: listeners are taken to have loaded their files now.
 * `live` is the live world; NULL: no server is asked. */
struct expiry *certificate_expiry_new(
    const struct config *config, const char *state_directory, struct world *live);
/* Before the world is freed. NULL is fine. */
void certificate_expiry_free(struct expiry *expiry);

/* Returns how many certificates the group has, with those that could not be read. */
int certificate_expiry_ask(
    struct expiry *expiry, const struct config_group *group, struct readiness_word *word);

/* Is a server still to answer? That takes 3 s at most. */
bool certificate_expiry_is_busy(const struct expiry *expiry);

#endif
