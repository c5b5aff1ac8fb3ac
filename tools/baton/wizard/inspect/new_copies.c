/* Finds servers that would each keep a copy of the data, which a move does not carry over. */
#include "baton/wizard/new.h"

#include "base/text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

/* ---- A service that replicates itself ---- */

/* Leaves out an address that the server has too, such as that of a bridge for containers. */
static void list_peers(const struct wizard *wizard, const struct new_server *server, FILE *out)
{
    for (const struct new_server *peer = wizard->server; peer < wizard->server + wizard->n_servers;
         peer++) {
        const char *fact;

        if (peer != server) {
            fprintf(out, "%s ", peer->address);
        }
        for (size_t i = 0; (fact = new_get_property(peer, "address", i)) != NULL; i++) {
            char ip[INET6_ADDRSTRLEN];

            snprintf(ip, sizeof ip, "%.*s", (int)strcspn(fact, "/"), fact);
            if (!new_server_has_ip(server, ip)) {
                fprintf(out, "%s ", ip);
            }
        }
    }
}

static bool inspect_replication(struct wizard *wizard, struct new_server *server, const char *units)
{
    char *peers;
    size_t len;
    FILE *out = open_memstream(&peers, &len);
    bool ok;

    list_peers(wizard, server, out);
    fclose(out);
    ok = new_inspect_server(
        wizard, server, "look for replication", "print_replication", units, peers);
    free(peers);
    return ok;
}

bool new_is_replicated(struct wizard *wizard, const char *unit)
{
    for (struct new_server *server = wizard->server; server < wizard->server + wizard->n_servers;
         server++) {
        if (inspect_replication(wizard, server, unit) &&
            new_get_property(server, "replicates", 0) != nullptr) {
            return true;
        }
    }
    return false;
}

static bool check_server(struct wizard *wizard, struct new_server *server)
{
    bool ok = inspect_replication(wizard, server, wizard->unit);
    const char *found = new_get_property(server, "replicates", 0);

    if (found == NULL) {
        return ok;
    }
    return new_fail(
        wizard, BATON_REFUSED,
        "%.*s replicates itself: on %s,%s. A stopped standby would miss what clients write. "
        "Let the service run on all servers, and move only its address: baton new --shape proxy. "
        "Each instance must then accept writes, because Baton promotes no read-only replica",
        (int)strcspn(found, " "), found, server->name, strchr(found, ' '));
}

bool new_check_replication(struct wizard *wizard)
{
    bool ok = true;

    for (int i = 0;
         ok && !wizard->on_windows && wizard->shape != NEW_PROXY && i < wizard->n_servers; i++) {
        ok = check_server(wizard, &wizard->server[i]);
    }
    return ok;
}

/* ---- A disk that is a clone ---- */

/* Without a mark, only a serial number can tell two disks apart. */
static bool compare_serials(
    struct wizard *wizard, const struct new_server *writer, const struct new_server *reader,
    const char *device)
{
    const char *serial = new_get_property(writer, "serial", 0);

    return (serial != NULL && new_has_property(reader, "serial", serial)) ||
           new_fail(
               wizard, BATON_REFUSED,
               "Baton can't tell whether %s is one disk, or a clone on each server. Give the disk "
               "a serial number, or use ext4 or XFS and install e2fsprogs",
               device);
}

static bool find_mark(
    struct wizard *wizard, const struct new_server *writer, struct new_server *reader,
    const char *device, const char *mark)
{
    const char *place = new_get_property(writer, "mark", 0);
    char both[2 * NEW_WORD_SIZE];

    if (place == NULL) {
        return compare_serials(wizard, writer, reader, device);
    }
    snprintf(both, sizeof both, "%s %s", place, mark);
    if (!new_inspect_server(wizard, reader, "read the disk", "print_mark", device, both)) {
        return false;
    }
    return new_has_property(reader, "sees-mark", "yes") ||
           new_fail(
               wizard, BATON_REFUSED,
               "%s does not see what %s has written to %s, so each has a copy of that disk. Attach "
               "one disk to all servers, without a cache in the hypervisor, or mirror the disks: "
               "see baton-drbd(7)",
               reader->name, writer->name, device);
}

static bool is_user(const struct new_server *server)
{
    return new_has_property(server, "in-use", "yes");
}

static bool compare_disks(struct wizard *wizard, struct new_server *writer, const char *device)
{
    struct new_output output;
    struct baton_error cause;
    uint64_t number = 0;
    char mark[64], request[80];
    bool ok = getrandom(&number, sizeof number, 0) == (ssize_t)sizeof number ||
              new_fail(wizard, BATON_IO, "the system gives no random number");

    snprintf(mark, sizeof mark, "baton-disk-%016" PRIx64, number);
    snprintf(request, sizeof request, "%s %s", mark, is_user(writer) ? "used" : "idle");
    ok = ok &&
         new_inspect_server(wizard, writer, "write to the disk", "write_mark", device, request);
    for (int i = 0; ok && i < wizard->n_servers; i++) {
        struct new_server *reader = &wizard->server[i];

        ok = reader == writer || find_mark(wizard, writer, reader, device, mark);
    }
    cause = wizard->error;
    if (!new_ssh_run(
            wizard, writer, "remove a test file", "remove_mark", device, request, &output) &&
        ok) {
        return false;
    }
    wizard->error = cause;
    return ok;
}

bool new_check_shared_disk(struct wizard *wizard, const char *device, bool may_mount)
{
    struct new_server *user = NULL;

    for (int i = 0; i < wizard->n_servers; i++) {
        struct new_server *server = &wizard->server[i];

        if (!new_inspect_server(
                wizard, server, "inspect the disk", "print_disk_facts", device, "")) {
            return false;
        }
        if (new_get_property(server, "drbd", 0) != NULL) {
            return true;
        }
        if (is_user(server) && user != NULL) {
            return new_fail(
                wizard, BATON_REFUSED, "%s and %s both use %s. Unmount it on one", user->name,
                server->name, device);
        }
        user = is_user(server) ? server : user;
    }
    if (user == NULL && !may_mount) {
        return new_fail(
            wizard, BATON_REFUSED, "the active node has not mounted %s; see: baton status", device);
    }
    fprintf(wizard->out, "Checking that %s is one disk.\n", device);
    return compare_disks(wizard, user != NULL ? user : wizard->server, device);
}
