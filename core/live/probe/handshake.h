/* When does the certificate of a server end? A TLS handshake on a connection of its own finds out,
 * because the connections in use stay open for months and never show a renewed certificate.
 *
 * Nothing is sent after the handshake. The certificate is not verified: one that has ended must be
 * seen too, and a forged one can only cause or hide a warning.
 */
#ifndef BATON_LIVE_PROBE_HANDSHAKE_H
#define BATON_LIVE_PROBE_HANDSHAKE_H

#include "config/config.h"
#include "engine/world.h"

struct handshake;

/* `ends_ms`: wall time; 0 if the server showed no certificate. The handshake is freed by then. */
typedef void handshake_done_fn(void *arg, int64_t ends_ms);

/* `world` is the live one. `url` is like "https://10.0.0.1:2379". `etcd`: NULL, or whose client
 * certificate is shown. NULL: it can't begin. `done` is never called from within. */
struct handshake *handshake_start(
    struct world *world, const char *url, const struct config_etcd *etcd, handshake_done_fn *done,
    void *arg);
/* NULL is fine. */
void handshake_cancel(struct handshake *handshake);

/* The URL of a node's WinRM, to be freed. NULL if it is not reached by https. */
char *handshake_winrm_url(struct world *world, const struct config_node *node);

#endif
