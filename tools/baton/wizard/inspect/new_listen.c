/* Finds the address at which a unit listens, and so where Baton probes it. */
#include "baton/wizard/new.h"

#include "base/text.h"

#include <errno.h>
#include <string.h>

#define CONNECT_S  5
#define HTTPS_PORT 443
#define LOOPBACK   "127.0.0.1"

const struct new_server *new_find_instance(const struct wizard *wizard, const struct new_unit *unit)
{
    for (int i = 0; i < wizard->n_servers; i++) {
        if (unit->on[i].runs) {
            return &wizard->server[i];
        }
    }
    return NULL;
}

/* `kind` is "bound" for a socket, or "binds" for the unit's configuration. */
static bool has_endpoint(
    const struct new_server *server, const char *kind, const struct new_unit *unit, int port,
    const char *address)
{
    char fact[2 * NEW_WORD_SIZE];

    snprintf(fact, sizeof fact, "%s %d %s", unit->name, port, address);
    return new_has_property(server, kind, fact);
}

/* nginx serves `listen ADDRESS:80` through its socket for all addresses, if it has one. */
static bool names_endpoint(
    const struct new_server *server, const struct new_unit *unit, int port, const char *address)
{
    return has_endpoint(server, "bound", unit, port, address) ||
           has_endpoint(server, "binds", unit, port, address);
}

/* Returns the floating address. Until that question is asked, it is the option's, or "". */
static const char *expect_floating(const struct wizard *wizard, char text[INET6_ADDRSTRLEN])
{
    const char *given = wizard->args->address != NULL ? wizard->args->address : "";

    snprintf(text, INET6_ADDRSTRLEN, "%.*s", (int)strcspn(given, "/"), given);
    return wizard->floating[0] != '\0' ? wizard->floating : text;
}

void new_find_listener(
    const struct wizard *wizard, const struct new_unit *unit, int port,
    char address[INET6_ADDRSTRLEN])
{
    const struct new_server *instance = new_find_instance(wizard, unit);
    const struct new_server *server = instance != NULL ? instance : wizard->server;
    const char *any = strchr(server->address, ':') != NULL ? "::" : "0.0.0.0";
    char text[INET6_ADDRSTRLEN], prefix[2 * NEW_WORD_SIZE];
    const char *floating = expect_floating(wizard, text), *found;
    bool is_anywhere = has_endpoint(server, "bound", unit, port, any) ||
                       has_endpoint(server, "bound", unit, port, "*");
    bool has_floating_site = is_anywhere && names_endpoint(server, unit, HTTPS_PORT, floating);
    bool will_bind = instance == NULL && names_endpoint(server, unit, 0, floating);

    snprintf(prefix, sizeof prefix, "%s %d", unit->name, port);
    found = new_find_property(server, "bound", prefix, ' ');
    if (names_endpoint(server, unit, port, server->address)) {
        found = server->address;
    } else if (names_endpoint(server, unit, port, floating) || has_floating_site || will_bind) {
        found = floating;
    } else if (found == NULL && new_has_property(server, "loopback", prefix)) {
        found = LOOPBACK;
    } else if (is_anywhere || found == NULL) {
        found = server->address;
    }
    text_copy(address, INET6_ADDRSTRLEN, found);
}

bool new_is_at_floating(const struct wizard *wizard, const char *address)
{
    char text[INET6_ADDRSTRLEN];

    return strcmp(address, expect_floating(wizard, text)) == 0;
}

bool new_is_on_loopback(const struct wizard *wizard, const struct new_unit *unit)
{
    const struct new_server *server = new_find_instance(wizard, unit);

    return server != NULL && strcmp(unit->address, LOOPBACK) == 0 &&
           strcmp(server->address, LOOPBACK) != 0;
}

bool new_choose_listen(struct wizard *wizard, struct new_unit *unit)
{
    const struct new_server *server = new_find_instance(wizard, unit);

    new_find_listener(wizard, unit, unit->port, unit->address);

    bool is_at_other_address = server != NULL && strcmp(unit->address, server->address) != 0 &&
                               new_server_has_ip(server, unit->address);

    if (unit->port != 0 && new_is_at_floating(wizard, unit->address)) {
        unit->listen = "floating";
    } else if (is_at_other_address || new_is_on_loopback(wizard, unit)) {
        if (unit->page[0] != '\0' && wizard->args->page != NULL) {
            return new_fail(
                wizard, BATON_REFUSED,
                "%s listens only on %s, where Baton requests no page. Let the unit listen on "
                "the floating address or on the one in --servers, or use --page none",
                unit->name, unit->address);
        }
        unit->listen = "local";
        unit->page[0] = '\0';
    }
    return true;
}

bool new_check_ports(struct wizard *wizard, const struct new_server *server)
{
    for (struct new_unit *unit = wizard->units; unit < wizard->units + wizard->n_units; unit++) {
        bool must_answer =
            unit->port != 0 && unit->listen == NULL && unit->on[server - wizard->server].runs;
        bool answers;
        int cause;

        if (!must_answer) {
            continue;
        }
        new_show_progress(wizard, "%s: connect to port %d", server->host, unit->port);
        answers = new_can_connect(server->address, unit->port, CONNECT_S);
        cause = errno;
        new_end_progress(wizard);
        if (answers) {
            continue;
        }
        /* The server may not have reported the listener, as for a container's published port. */
        if (server->has_address && !new_is_in_mail_policy(wizard, unit) &&
            new_can_connect(wizard->floating, unit->port, CONNECT_S)) {
            unit->listen = "floating";
            continue;
        }
        if (unit->port == unit->used_port && unit->page[0] == '\0') {
            unit->listen = "local"; /* A firewall may keep the port for the other units. */
            continue;
        }
        return new_fail(
            wizard, BATON_REFUSED,
            "%s runs on %s, but %s port %d does not answer: %s. Baton would restart it. Let it "
            "listen on all addresses and open the firewall, or use --port none",
            unit->name, server->name, server->address, unit->port, strerror(cause));
    }
    return true;
}
