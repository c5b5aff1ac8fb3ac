/* The disk of `baton new`: a device that all servers see, a logical volume, or a DRBD device. */
#include "new.h"

#include "base/text.h"

#include <string.h>

static bool take_path(struct wizard *wizard, const char *answer, char *path, const char *example)
{
    text_copy(path, NEW_WORD_SIZE, answer);
    return (answer[0] == '/' && answer[1] != '\0' && strlen(answer) < NEW_WORD_SIZE) ||
           new_fail(wizard, BATON_INVALID, "%s is not an absolute path, like %s", answer, example);
}

static bool check_device(struct wizard *wizard, const struct new_server *server)
{
    const char *identity = new_fact(server, "identity", 0);

    if (identity == NULL) {
        return new_fail(
            wizard, BATON_REFUSED, "%s has no device %s with a file system", server->name,
            wizard->device);
    }
    if (!new_has_fact(wizard->server, "identity", identity)) {
        return new_fail(
            wizard, BATON_REFUSED,
            "%s is not the same disk on %s and on %s. Name it by /dev/disk/by-id, or mirror the "
            "disks: see baton-drbd(7)",
            wizard->device, wizard->server[0].name, server->name);
    }
    return !new_has_fact(server, "system-id", "no") ||
           new_fail(
               wizard, BATON_REFUSED,
               "the volume group of %s has no system ID, so every server activates it at boot. See "
               "lvmsystemid(7)",
               wizard->device);
}

const char *new_disk_fact(const struct wizard *wizard, const char *kind)
{
    const char *fact = NULL;

    for (int i = 0; fact == NULL && i < wizard->n_servers; i++) {
        fact = new_fact(&wizard->server[i], kind, 0);
    }
    return fact;
}

bool new_take_device(struct wizard *wizard, const char *answer)
{
    if (!take_path(wizard, answer, wizard->device, "/dev/sdb")) {
        return false;
    }
    for (int i = 0; i < wizard->n_servers; i++) {
        struct new_server *server = &wizard->server[i];

        if (!new_look_at_disk(wizard, server) || !check_device(wizard, server)) {
            return false;
        }
        server->has_disk = new_has_fact(server, "in-use", "yes");
    }
    if (new_disk_fact(wizard, "drbd") == NULL && new_disk_fact(wizard, "serial") == NULL) {
        fprintf(
            wizard->out,
            "warning: Baton can't tell whether %s is one disk, or a clone on each server. Make "
            "sure that it is shared.\n",
            wizard->device);
    }
    return new_disk_fact(wizard, "fstype") != NULL ||
           new_fail(
               wizard, BATON_REFUSED,
               "no server can read a file system on %s. Make one, or activate the volume on one "
               "server",
               wizard->device);
}

/* Baton would mount the disk over the data that a running service uses. */
bool new_take_directory(struct wizard *wizard, const char *answer)
{
    if (!take_path(wizard, answer, wizard->directory, "/srv/data")) {
        return false;
    }
    for (int i = 0; i < wizard->n_servers; i++) {
        const struct new_server *server = &wizard->server[i];
        const char *target = new_fact(server, "target", 0);

        if (target != NULL && !new_has_fact(server, "target", answer)) {
            return new_fail(
                wizard, BATON_REFUSED, "%s is mounted on %s on %s. Name that, or unmount it",
                wizard->device, target, server->name);
        }
        if (server->runs && new_disk_fact(wizard, "target") == NULL) {
            return new_fail(
                wizard, BATON_REFUSED,
                "%s runs on %s without %s. Stop it, and move its data to that disk", wizard->unit,
                server->name, wizard->device);
        }
    }
    return true;
}
