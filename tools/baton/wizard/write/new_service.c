/* Starts and stops the units of `baton new` and `baton add`, before Baton takes them over. */
#include "baton/wizard/new.h"

/* A proxy runs on all servers and must start at boot. A unit that Baton moves stays as it is,
 * because the permit bars it. The permit of a Windows service is its start type. */
static bool must_change_autostart(const struct wizard *wizard, const struct new_server *server)
{
    if (wizard->shape == NEW_PROXY) {
        return !server->enabled;
    }
    return wizard->on_windows && server->enabled;
}

static bool must_stop_service(const struct wizard *wizard, const struct new_server *server)
{
    return server->runs && server != wizard->owner && wizard->shape != NEW_PROXY;
}

static bool must_start_service(const struct wizard *wizard, const struct new_server *server)
{
    bool is_taken_over = server == wizard->owner && server->runs;
    bool must_run = is_taken_over || wizard->shape == NEW_PROXY;

    return must_run && !server->runs_all;
}

/* Checks that a running service's port is reachable. If the probe could not reach the port, Baton
 * would restart a healthy service and then move it. */
bool new_check_service_ports(struct wizard *wizard)
{
    for (int i = 0; i < wizard->n_servers; i++) {
        const struct new_server *server = &wizard->server[i];

        if (!must_stop_service(wizard, server) && !new_check_ports(wizard, server)) {
            return false;
        }
    }
    return true;
}

void new_print_boot_plan(const struct wizard *wizard)
{
    const struct new_server *server, *end = wizard->server + wizard->n_servers;
    FILE *out = wizard->out;

    for (server = wizard->server; server < end; server++) {
        if (must_change_autostart(wizard, server)) {
            fprintf(
                out, "  - %s %s at boot on %s\n", server->enabled ? "disable" : "enable",
                server->boot_units, server->name);
        }
    }
}

void new_print_service_plan(const struct wizard *wizard)
{
    const struct new_server *server, *end = wizard->server + wizard->n_servers;
    FILE *out = wizard->out;

    for (server = wizard->server; server < end; server++) {
        if (must_stop_service(wizard, server)) {
            fprintf(
                out, "  - STOP %s on %s: only one server may run it\n", wizard->unit, server->name);
        } else if (must_start_service(wizard, server)) {
            fprintf(out, "  - start %s on %s\n", wizard->unit, server->name);
        }
    }
}

bool new_set_autostart(struct wizard *wizard, struct new_server *server)
{
    server->boot_changed = must_change_autostart(wizard, server);
    return !server->boot_changed ||
           new_control_service(wizard, server, server->enabled ? "disable" : "enable");
}

bool new_stop_standbys(struct wizard *wizard)
{
    struct new_server *server, *end = wizard->server + wizard->n_servers;
    bool ok = true;

    for (server = wizard->server; ok && server < end; server++) {
        if (must_stop_service(wizard, server)) {
            ok = new_control_service(wizard, server, "stop");
            server->stopped = true;
        }
    }
    return ok;
}

bool new_start_service(struct wizard *wizard)
{
    struct new_server *server, *end = wizard->server + wizard->n_servers;
    bool ok = true;

    for (server = wizard->server; ok && server < end; server++) {
        if (must_start_service(wizard, server)) {
            ok = new_control_service(wizard, server, "start");
        }
    }
    return ok;
}

static bool restore_server(struct wizard *wizard, struct new_server *server)
{
    if (!wizard->on_windows) {
        return new_undo_server(wizard, server);
    }
    return !server->boot_changed ||
           new_control_service(wizard, server, server->enabled ? "enable" : "disable");
}

bool new_restore_servers(struct wizard *wizard)
{
    bool all = true;

    for (struct new_server *server = wizard->server; server < wizard->server + wizard->n_servers;
         server++) {
        if (!restore_server(wizard, server)) {
            fprintf(wizard->out, "Could not undo a change: %s\n", wizard->error.text);
            all = false;
        }
        if (server->stopped) { /* Starting the service again would run it on two servers. */
            fprintf(wizard->out, "%s stays stopped on %s.\n", wizard->unit, server->name);
            all = false;
        }
    }
    return all;
}
