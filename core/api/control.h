/* The administrator's way in: requests become calls on controllers and journal, and what these say
 * becomes JSON.
 *
 * Requests are HTTP, on the UNIX socket and by TLS (api/api.h). `routes` in api/route.c is the
 * table of them, and api/openapi.json describes each with its answer. The shapes of groups and
 * plans are described in client.h, beside the functions that make them.
 *
 * An answer is {"ok":true,…} or {"ok":false,"error":{"code":C,"text":T}}, where C is a word of
 * baton_err_name or "forbidden".
 *
 * A reload is answered when the new configuration has been checked, some seconds later. One that
 * comes while another one is checked waits for a check of its own.
 *
 * A pause, a resume, a confirm-stopped, maintenance and a planned drill are answered when the
 * journal has them: they hold then, whatever happens to batond. If it can't be written,
 * "warning":TEXT says so.
 *
 * A move with "wait":true is answered when it has ended: {"ok":true,"plan","active_node","epoch",
 * "took_ms","text"} if the handover is completed, {"ok":false,…} if it has ended any other way. A
 * drill has "drill" in the place of "plan". A client that accepts application/x-ndjson gets a line
 * for each thing that happens before that:
 *   {"event":"plan","group","plan","kind","from","target","steps","time"}
 *   {"event":"step","group","plan","kind","step","steps","what","node","action","status",
 *    "attempt","attempts","took_ms","text","time"}       began, tried again, ended
 *   {"event":"notice","group","node","notice","text","time"}
 *
 * Among peers a move that another node's batond has to make is passed on, and so are a pause and a
 * resume: {"ok":true,"passed_on":true,"decides":NODE|null}. With "wait":true the lines are
 *   {"event":"passed-on","group","passed_on":true,"decides":NODE|null}
 *   {"event":"answer","group","refused":bool,"text","time"}
 * and the answer is as above, but without "plan". It comes once a node is active under a new epoch,
 * or if the move was refused, or after all the time that the policy gives its steps and a minute.
 */
#ifndef BATON_API_CONTROL_H
#define BATON_API_CONTROL_H

#include "base/error.h"
#include "engine/controller/controller.h"
#include "live/journal/journal.h"

#define CONTROL_CLIENTS_MAX 64   /* connections to the UNIX socket at once */
#define CONTROL_LOOKERS_MAX 56   /* of these, for users that may only look */
#define CONTROL_ROWS_MAX    5000 /* of history in one answer */

struct config_api;
struct control;
struct event_base;
struct pool;

/* A reload has ended. `failed`: why nothing was taken; NULL: it was. `warnings`: what is odd
 * about what was taken, one line each, or "". Both are valid during the call. */
typedef void control_reloaded_fn(void *arg, const struct baton_error *failed, const char *warnings);

struct control_setup {
    const char *socket; /* path, copied; its folder is made if it isn't there */
    struct event_base *base;
    struct world *world; /* for the clocks and the log */
    struct journal *journal;
    int n_controllers;
    struct controller *const *controller; /* borrowed, the array too; see control_added */
    const struct pool *pool; /* of controllers that share the groups; NULL: this one has all */
    /* Load the configuration's policies anew; what SIGHUP does too. `done` is called once,
     * later or from within; with a failure if the daemon ends before. */
    void (*reload)(void *arg, control_reloaded_fn *done, void *done_arg);
    /* Did the last reload leave the group at this index alone? NULL: it never does. */
    bool (*reload_skipped)(void *arg, int index);
    void *reload_arg;
    const struct config_api *api; /* borrowed until control_configure */
    const char *state_directory;  /* for the API's certificate and tokens */
    const char *health_address;   /* For load balancers, among peers only; copied. NULL: none. */
    int health_port;
};

/* Listen. A socket file that nobody answers on is replaced; BATON_REFUSED where another
 * daemon answers on it or where the path is no socket, BATON_IO where it can't be made.
 * The file gets mode 0660: who is in its group may look. */
enum baton_err control_new(
    const struct control_setup *setup, struct control **out, struct baton_error *error);

/* Close all connections and remove the socket file, if it is still the one that was
 * made. Answers of the journal that are still due are thrown away when they come. */
void control_free(struct control *control);

/* One more controller is in the array, behind the others. The array may have moved. */
void control_added(struct control *control, struct controller *const *all);
/* One is out of it, and the others have closed up; it is still alive. Who follows it is told so. */
void control_removed(struct control *control, const struct controller *controller);

/* Another <api>, after a reload. */
void control_configure(struct control *control, const struct config_api *api);

/* Something happened: tell those who watch. Passed on from the controllers' news. */
void control_news(
    struct control *control, const struct controller *controller, const struct group_record *news);

/* The group's headline in one line, as in verdict.h; free() it. */
char *control_headline(const struct controller *controller, struct world *world);

#endif
