/* Puts the queue of a Postfix that moves on the group's share or disk; see postfix_queue.sh. If
 * that is not possible, each server keeps its queue, and planned moves drain it. */
#include "baton/wizard/new.h"

#include "base/embed.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

EMBED_TEXT(new_queue_common_sh, BATON_MAIL_COMMON_SH);
EMBED_TEXT(new_queue_place_sh, BATON_QUEUE_PLACE_SH);

static const char *get_storage(const struct wizard *wizard)
{
    return wizard->shape == NEW_DISK ? wizard->directory : wizard->share;
}

static bool is_in_service(const struct wizard *wizard, const char *name)
{
    for (int i = 0; i < wizard->n_units; i++) {
        if (strcmp(wizard->units[i].name, name) == 0 ||
            new_rate_fact(wizard, wizard->units[i].name, "includes", name) != NEW_UNREPORTED) {
            return true;
        }
    }
    return false;
}

static bool moves_postfix(const struct wizard *wizard)
{
    bool has_postfix =
        is_in_service(wizard, "postfix.service") || is_in_service(wizard, "postfix@-.service");

    return has_postfix && wizard->shape != NEW_PROXY && get_storage(wizard)[0] != '\0';
}

/* Returns why the queue can't move from this server, malloc'd; or NULL. */
static char *find_server_obstacle(const struct wizard *wizard, const struct new_server *server)
{
    const char *fact = new_get_property(server, "queue-obstacle", 0);

    if (fact != NULL) {
        return text_format_alloc("on %s, %s", server->name, fact);
    }
    for (size_t i = 0; (fact = new_get_property(server, "queue-user", i)) != NULL; i++) {
        if (!is_in_service(wizard, fact)) {
            return text_format_alloc("%s has a socket in the queue, and does not move", fact);
        }
    }
    return NULL;
}

static char *find_obstacle(const struct wizard *wizard)
{
    bool has_disk = wizard->owner != NULL && wizard->owner->has_disk;
    char *obstacle = NULL;

    if (new_rate_fact(wizard, NULL, "queue", "local") != NEW_AGREED) {
        return strdup("only some servers have it there");
    }
    if (wizard->shape == NEW_DISK ? !has_disk : !wizard->share_mounted) {
        return strdup("that is not mounted");
    }
    if (new_get_fact(wizard, "queue-ids", NEW_AGREED) == NULL) {
        return strdup("the user postfix or the group postdrop has different IDs on the servers");
    }
    for (int i = 0; obstacle == NULL && i < wizard->n_servers; i++) {
        obstacle = find_server_obstacle(wizard, &wizard->server[i]);
    }
    return obstacle;
}

bool new_check_queue(struct wizard *wizard)
{
    char *script, *obstacle;
    bool ok = true;

    if (!moves_postfix(wizard)) {
        return true;
    }
    script = text_format_alloc(
        "postfix_config=/etc/postfix\n%s%s:", new_queue_common_sh, new_queue_place_sh);
    for (int i = 0; ok && i < wizard->n_servers; i++) {
        ok = new_inspect_server(
            wizard, &wizard->server[i], "inspect the mail queue", "print_queue_facts", script,
            get_storage(wizard));
    }
    free(script);
    if (!ok || new_rate_fact(wizard, NULL, "queue", "shared") == NEW_AGREED) {
        return ok;
    }
    obstacle = find_obstacle(wizard);
    wizard->shares_queue = obstacle == NULL;
    if (obstacle != NULL) {
        fprintf(
            wizard->out,
            "warning: Postfix's queue can't move to %s: %s. A planned move must empty the queue "
            "first, and a dead server keeps its queued mail; see baton-mail(7).\n",
            get_storage(wizard), obstacle);
    }
    free(obstacle);
    return true;
}

void new_print_queue_plan(const struct wizard *wizard)
{
    if (wizard->shares_queue) {
        fprintf(
            wizard->out,
            "  - move Postfix's queue to %s/postfix-queue, so that queued mail moves too;\n"
            "    that restarts %s\n",
            get_storage(wizard), new_name_units(wizard));
    }
}

/* Stops the service on the active server. An undo starts it again. */
static bool pause_service(struct wizard *wizard, struct new_server *server)
{
    bool ok = true;

    for (int rank = wizard->n_units - 1; ok && rank >= 0; rank--) {
        const struct new_unit *unit = new_get_ordered_unit(wizard, rank);

        ok = !unit->on[server - wizard->server].runs ||
             new_change_server(
                 wizard, server, "stop the service", "print_undo", "start_unit_again", unit->name);
    }
    server->runs_all = false;
    return ok && new_control_service(wizard, server, "stop");
}

bool new_share_queue(struct wizard *wizard)
{
    struct new_server *first = wizard->owner != NULL ? wizard->owner : wizard->server;
    const char *what = "move the mail queue", *storage = get_storage(wizard);
    bool ok;

    if (!wizard->shares_queue) {
        return true;
    }
    ok = (!first->runs || pause_service(wizard, first)) &&
         new_change_server(wizard, first, what, "share_queue", storage, "first");
    for (int i = 0; ok && i < wizard->n_servers; i++) {
        ok = &wizard->server[i] == first ||
             new_change_server(wizard, &wizard->server[i], what, "share_queue", storage, "other");
    }
    return ok;
}
