/* Validates the disk for `baton new`: a shared device, a logical volume or a DRBD device. */
#include "baton/wizard/new.h"

#include "base/text.h"

#include <string.h>

static bool parse_path(struct wizard *wizard, const char *answer, char *path, const char *example)
{
    text_copy(path, NEW_WORD_SIZE, answer);
    return (answer[0] == '/' && answer[1] != '\0' && strlen(answer) < NEW_WORD_SIZE) ||
           new_fail(wizard, BATON_INVALID, "%s is not an absolute path, like %s", answer, example);
}

static bool check_same_disk(struct wizard *wizard, const struct new_server *server)
{
    const char *identity = new_get_property(server, "identity", 0);

    if (identity == NULL) {
        return new_fail(
            wizard, BATON_REFUSED, "%s has no device %s with a file system", server->name,
            wizard->device);
    }
    if (!new_has_property(wizard->server, "identity", identity)) {
        return new_fail(
            wizard, BATON_REFUSED,
            "%s is not the same disk on %s and on %s. Name it by /dev/disk/by-id, or mirror the "
            "disks: see baton-drbd(7)",
            wizard->device, wizard->server[0].name, server->name);
    }
    return !new_has_property(server, "system-id", "no") ||
           new_fail(
               wizard, BATON_REFUSED,
               "the volume group of %s has no system ID, so every server activates it at boot. See "
               "lvmsystemid(7)",
               wizard->device);
}

bool new_set_disk(struct wizard *wizard, const char *answer)
{
    static const char advice[] = "Give --device a name that means the same disk on all servers";

    if (!parse_path(wizard, answer, wizard->device, "/dev/sdb")) {
        return false;
    }
    for (int i = 0; i < wizard->n_servers; i++) {
        struct new_server *server = &wizard->server[i];

        if (!new_inspect_server(
                wizard, server, "inspect the disk", "print_disk_facts", wizard->device, "") ||
            !check_same_disk(wizard, server)) {
            return false;
        }
        server->has_disk = new_has_property(server, "in-use", "yes");
    }
    /* A server that has not activated the volume can't read the type of its file system. */
    if (!new_check_fact(wizard, "drbd", NEW_AGREED, "the DRBD resource", advice) ||
        !new_check_fact(wizard, "volume-group", NEW_AGREED, "the volume group", advice) ||
        !new_check_fact(wizard, "fstype", NEW_UNOPPOSED, "the type of file system", advice)) {
        return false;
    }
    return new_get_fact(wizard, "fstype", NEW_UNOPPOSED) != NULL ||
           new_fail(
               wizard, BATON_REFUSED,
               "no server can read a file system on %s. Make one, or activate the volume on one "
               "server",
               wizard->device);
}

/* Validates the mount point. Refuses if Baton would mount the disk over data that is in use. */
bool new_set_mount_point(struct wizard *wizard, const char *answer)
{
    if (!parse_path(wizard, answer, wizard->directory, "/srv/data")) {
        return false;
    }
    for (int i = 0; i < wizard->n_servers; i++) {
        const struct new_server *server = &wizard->server[i];
        const char *target = new_get_property(server, "target", 0);

        if (target != NULL && !new_has_property(server, "target", answer)) {
            return new_fail(
                wizard, BATON_REFUSED,
                "%s is mounted on %s on %s. Give that directory, or unmount the device",
                wizard->device, target, server->name);
        }
        if (server->n_running > 0 && new_get_fact(wizard, "target", NEW_REPORTED) == NULL) {
            return new_fail(
                wizard, BATON_REFUSED,
                "%s runs on %s, but %s is not mounted. Stop it, and move its data to that disk",
                wizard->unit, server->name, wizard->device);
        }
    }
    return true;
}
