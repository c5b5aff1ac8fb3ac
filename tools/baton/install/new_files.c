/* Chooses the files that must be the same on all servers, and says where the data stays. */
#include "new.h"

#include "base/text.h"

#include <string.h>

#define MYSQL_PORT      3306
#define POSTGRESQL_PORT 5432
#define REDIS_PORT      6379

/* Returns true if another key of `paths` is a directory above `path`. */
static bool is_covered(json_t *paths, const char *path)
{
    const char *other;
    json_t *value;

    json_object_foreach(paths, other, value)
    {
        if (strstr(path, other) == path && path[strlen(other)] == '/') {
            return true;
        }
    }
    return false;
}

/* Joins the paths that the servers have reported as `kind`, as far as they fit. The mail policy
 * compares the configuration of its units itself. */
static void join_paths(
    const struct wizard *wizard, const char *kind, enum new_support least,
    char list[NEW_PATHS_SIZE])
{
    struct text_buffer out = {list, NEW_PATHS_SIZE, 0};
    json_t *paths = json_object(), *value;
    const char *path;
    void *next;

    for (int i = 0; i < wizard->n_units; i++) {
        if (!new_is_in_mail_policy(wizard, &wizard->units[i])) {
            json_object_update_new(
                paths, new_list_facts(wizard, wizard->units[i].name, kind, least));
        }
    }
    /* A path that is missing on a server must be compared too, so it is enough that all servers
     * would look there. */
    json_object_foreach_safe(paths, next, path, value)
    {
        if (least != NEW_AGREED && !new_is_on_all(wizard, "named-path", path, '\0')) {
            fprintf(
                wizard->out,
                "warning: %s is not compared, because the service does not name it on all servers. "
                "To "
                "compare it, use --same-files.\n",
                path);
            json_object_del(paths, path);
        }
    }
    json_object_foreach(paths, path, value)
    {
        if (!is_covered(paths, path) && out.len + strlen(path) + 1 < out.size) {
            text_append(&out, "%s%s", out.len > 0 ? "," : "", path);
        }
    }
    json_decref(paths);
}

bool new_choose_same_files(struct wizard *wizard)
{
    const char *given = wizard->args->same_files;

    if (given == NULL) {
        join_paths(wizard, "configuration", NEW_REPORTED, wizard->same_files);
    } else if (strcmp(given, NEW_NONE) == 0) {
        return true;
    } else if (wizard->on_windows || given[0] != '/' || strlen(given) >= NEW_PATHS_SIZE) {
        return new_fail(
            wizard, BATON_INVALID,
            "--same-files takes paths of Linux servers, such as /etc/bind,/etc/hosts, "
            "or " NEW_NONE);
    } else {
        text_copy(wizard->same_files, sizeof wizard->same_files, given);
    }
    join_paths(wizard, "own-secret", NEW_AGREED, wizard->accepted);
    return true;
}

static bool has_database(const struct wizard *wizard)
{
    for (int i = 0; i < wizard->n_units; i++) {
        int port = wizard->units[i].port;

        if (port == MYSQL_PORT || port == POSTGRESQL_PORT || port == REDIS_PORT) {
            return true;
        }
    }
    return false;
}

bool new_keeps_data_local(const struct wizard *wizard)
{
    bool writes = wizard->shape == NEW_SHARE || wizard->has_mail_policy || has_database(wizard);

    return writes && wizard->shape != NEW_DISK && wizard->share[0] == '\0';
}

void new_print_files_plan(const struct wizard *wizard)
{
    if (wizard->same_files[0] != '\0') {
        fprintf(
            wizard->out, "  - warn if %s differs between the servers (--same-files names others)\n",
            wizard->same_files);
    } else if (
        !wizard->on_windows && wizard->n_units > 0 &&
        !new_is_in_mail_policy(wizard, &wizard->units[0])) {
        fprintf(
            wizard->out,
            "  - compare no configuration between the servers (--same-files names it)\n");
    }
    if (wizard->share[0] == '\0' && wizard->shape != NEW_DISK) {
        fprintf(wizard->out, "  - copy no data: without a share, each server keeps its own data\n");
    }
    if (new_keeps_data_local(wizard)) {
        fprintf(
            wizard->out,
            "    (a job like rsync --delete would erase what a failed server had not yet sent)\n"
            "  - switch the automatic failback off: it would take clients away from the data that "
            "they\n"
            "    have written since a failover. Copy that data first, then run: baton failback\n");
    }
}
