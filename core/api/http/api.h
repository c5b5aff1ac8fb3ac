/* The way in: HTTP on the UNIX socket and by TLS, with the same requests; and the web page.
 *
 * It decides nothing: a command that is refused is refused by the group, with the group's words. It
 * finds out who asks. On the UNIX socket the kernel says so (SO_PEERCRED): root and the daemon's
 * own user may act, others may look. By TLS a bearer token (tokens.h) or a client certificate does,
 * with the role observer or operator; there it is bounded how often somebody asks, and an action
 * needs a reason. The journal has each action with who and from where.
 *
 * The paths are described by openapi.json, which it serves. `GET /v1/events` is a stream of
 * server-sent events (WHATWG HTML, 9.2): what happens, and the state of groups.
 *
 * It is never what a service hangs on: where its port is taken or its certificate is bad, that is
 * logged, tried again, and all else goes on.
 */
#ifndef BATON_API_HTTP_API_H
#define BATON_API_HTTP_API_H

#include "api/control.h"
#include "config/config.h"

struct api;

/* Listen as `setup` says; errors as of control_new. */
enum baton_err api_new(
    struct control *control, const struct control_setup *setup, struct baton_error *error);
void api_free(struct api *api); /* NULL is fine */

/* Another configuration, or new certificates in the same files. Connections go on where they may.
 */
void api_configure(struct api *api, const struct config_api *config);
/* Why the configured address or certificate is not in use; "": both are. */
const char *api_error(const struct api *api);

/* There is one more controller; and one less, whose listeners are let go. */
void api_added(struct api *api, const struct controller *controller);
void api_removed(struct api *api, const struct controller *controller);

/* Something happened: told to who listens for events. */
void api_news(
    struct api *api, const struct controller *controller, const struct group_record *news);

/* {"address","port","certificate":FILE,"error":TEXT|null,"clients":N,"streams":N} */
json_t *api_describe(const struct api *api);

#endif
