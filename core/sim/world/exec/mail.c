/* The mail queue of a node. Only faults fill it, and only a flush empties it. The queue of a mail
 * server that moves is on the share, unless a scenario says otherwise.
 *
 * In a group with the units rspamd.service and mariadb.service, these are Postfix's milter and the
 * server of its tables. */
#include "base/memory.h"
#include "base/text.h"
#include "sim/world/internal.h"

#include <string.h>

#define POSTFIX    "service:postfix"
#define MILTER     "service:rspamd.service"
#define DATABASE   "service:mariadb.service"
#define FILTER     "connect to 127.0.0.1[127.0.0.1]:10024: Connection refused"
#define LISTED_MAX 20

static constexpr int64_t MILTER_WAIT_MS = 7000;
static constexpr int64_t TABLE_WAIT_MS = 4000;

static const struct sim_resource *find_service(const struct sim_node *node, const char *prefix)
{
    for (int i = 0; i < node->n_resources; i++) {
        if (strncmp(node->resource[i].name, prefix, strlen(prefix)) == 0) {
            return &node->resource[i];
        }
    }
    return nullptr;
}

static bool runs_service(const struct sim_node *node, const char *prefix)
{
    const struct sim_resource *service = find_service(node, prefix);

    return service != nullptr && service->up;
}

static bool runs_postfix(const struct sim_node *node)
{
    return runs_service(node, POSTFIX);
}

static bool has_service(const struct sim *sim, const char *name)
{
    bool is_found = false;

    for (int i = 0; i < sim->n_nodes; i++) {
        is_found |= find_service(&sim->node[i], name) != nullptr;
    }
    return is_found;
}

static void fail_query(struct event *event, int16_t code, const char *out)
{
    event->end = END_NO;
    event->code = code;
    memory_replace_string(&event->payload->out, out);
}

/* Returns true if the service gives no answer. One that hangs makes the query take `wait_ms`. */
static bool is_unanswered(
    const struct sim_node *node, struct event *event, const char *name, int64_t wait_ms)
{
    const struct sim_resource *service = find_service(node, name);

    if (service == nullptr || !service->up) {
        return true;
    }
    event->late_ms += service->hung || service->jammed ? wait_ms : 0;
    return service->hung || service->jammed || service->broken;
}

/* Answers as lua/scripts/mail/lookups.sh does. */
static void look_up(const struct sim *sim, struct event *event)
{
    const struct sim_node *node = &sim->node[event->node];

    if (node->lacks_tables) {
        fail_query(event, 5, "pgsql:mailboxes.cf\n");
    } else if (has_service(sim, DATABASE) && is_unanswered(node, event, DATABASE, TABLE_WAIT_MS)) {
        fail_query(event, 5, "mysql:mailboxes.cf\nlocal 3306\n");
    }
}

/* Answers as lua/scripts/mail/owners.sh does. */
static void list_owners(const struct sim_node *node, struct event *event)
{
    char text[128];
    struct text_buffer out = {text, sizeof text, 0};

    text_append(
        &out, "%s%s", runs_service(node, MILTER) ? "rspamd.service 11332\n" : "",
        runs_service(node, DATABASE) ? "mariadb.service 3306\n" : "");
    memory_replace_string(&event->payload->out, text);
}

/* Answers as lua/scripts/mail/queue.sh does. */
static void build_output(const struct sim *sim, struct event *event)
{
    const struct sim_node *node = &sim->node[event->node];
    bool is_shared = sim_is_resource_movable(sim, POSTFIX) && !sim->has_local_queue;
    int count = node->mail.blocked + node->mail.deferred;
    char text[1024];
    struct text_buffer out = {text, sizeof text, 0};

    text_append(
        &out, "directory %s\nshared %s\nrunning %s\nresting %d\n",
        is_shared ? "/srv/mail/queue" : "/var/spool/postfix", is_shared ? "yes" : "no",
        runs_postfix(node) ? "yes" : "no", count);
    if (node->mail.blocked > 0) {
        text_append(&out, "blocked %d " FILTER "\n", node->mail.blocked);
    }
    for (int i = 0; i < count && i < LISTED_MAX; i++) {
        text_append(&out, "mail deferred %d\n", i);
    }
    text_append(&out, "end\n");
    memory_replace_string(&event->payload->out, text);
}

void mail_handle_request(struct sim *sim, struct event *event)
{
    struct sim_node *node = &sim->node[event->node];
    const char *action = event->payload->action;

    if (strcmp(action, "mail.settings") == 0) {
        if (has_service(sim, MILTER)) {
            memory_replace_string(
                &event->payload->out,
                "smtpd_milters = inet:127.0.0.1:11332\nsmtp inet n - y - - smtpd\n");
        }
    } else if (strcmp(action, "mail.milter") == 0) {
        if (is_unanswered(node, event, MILTER, MILTER_WAIT_MS)) {
            fail_query(event, 64, "no answer\n");
        }
    } else if (strcmp(action, "mail.owners") == 0) {
        list_owners(node, event);
    } else if (strcmp(action, "mail.lookups") == 0) {
        look_up(sim, event);
    } else if (strcmp(action, "mail.flush") != 0) {
        build_output(sim, event);
    } else if (runs_postfix(node) && !node->mail.is_failing) {
        node->mail.blocked = node->mail.deferred = 0;
    }
}
