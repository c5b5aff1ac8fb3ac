/* Validates what a server reports.
 *
 * Any server may be compromised. A fact is therefore stored only if a row of the tables below names
 * it for the inspection that was run, and if each of its fields has the type in that row. */
#include "baton/wizard/new.h"

#include "base/names.h"
#include "base/text.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS     "0123456789"
#define QUOTED_MAX 128 /* how much of an invalid value a warning quotes */

/* ---- The types of fields ---- */

static bool consists_of(const char *text, const char *allowed)
{
    return text[0] != '\0' && text[strspn(text, allowed)] == '\0';
}

/* Such a field is only compared, shown as a message, or sent back to the same server. */
static bool is_text(const char *text)
{
    return text[0] != '\0';
}

static bool is_plain(const char *text)
{
    return text_is_plain(text) && strlen(text) < NEW_WORD_SIZE;
}

static bool is_name(const char *text)
{
    return is_plain(text) && consists_of(text, NEW_ALNUM "._+-");
}

static bool is_unit(const char *text)
{
    return is_plain(text) && consists_of(text, NEW_ALNUM ".-_@:\\");
}

static bool is_path(const char *text)
{
    return is_plain(text) && text[0] == '/' && strstr(text, "/..") == NULL;
}

/* For other types, mount would run a helper program or ignore the device. */
static bool is_file_system(const char *text)
{
    static const char *const types[] = {"ext2",  "ext3", "ext4",     "xfs",    "btrfs", "bcachefs",
                                        "f2fs",  "jfs",  "reiserfs", "nilfs2", "gfs2",  "ocfs2",
                                        "exfat", "vfat", "ntfs",     NULL};

    return is_name_listed(text, types);
}

static bool is_port(const char *text)
{
    return consists_of(text, DIGITS) && strtol(text, NULL, 10) <= UINT16_MAX;
}

static bool is_address(const char *text)
{
    struct in6_addr bytes;

    return inet_pton(strchr(text, ':') != NULL ? AF_INET6 : AF_INET, text, &bytes) == 1;
}

static bool is_bound_address(const char *text)
{
    return strcmp(text, "*") == 0 || is_address(text);
}

/* ADDRESS/PREFIX. The address of a point-to-point link has no prefix. */
static bool is_network(const char *text)
{
    char *copy = strdup(text), *prefix = copy;
    bool ok = is_address(strsep(&prefix, "/")) && (prefix == NULL || consists_of(prefix, DIGITS));

    free(copy);
    return ok && is_plain(text);
}

/* The name of a service, interface, site or pool, or a path. It need not be plain, so it enters XML
 * only escaped, PowerShell only quoted, and no command that is printed. */
static bool is_windows_name(const char *text)
{
    return strchr(" -", text[0]) == NULL && strlen(text) < NEW_WORD_SIZE &&
           strpbrk(text, "\"<>|*?") == NULL;
}

static bool is_windows_folder(const char *text)
{
    return is_windows_name(text) && strstr(text, ":\\") == text + 1 && strstr(text, "\\..") == NULL;
}

/* ---- The kinds of facts ---- */

const struct new_fact_kind new_linux_facts[] = {
    {"print_server_facts", "name", {is_name}},
    {"print_server_facts", "boot", {is_name}},
    {"print_server_facts", "hypervisor", {is_name}},
    {"print_server_facts", "mount", {is_path}},
    {"print_server_facts", "disk", {is_path}},
    {"print_server_facts", "program", {is_name}},
    {"print_server_facts", "address", {is_network, is_plain}},
    {"print_server_facts", "secondary", {is_address}},
    {"print_candidate_units", "unit", {is_unit}},
    {"print_candidate_units", "likely", {is_unit}},
    {"print_instances", "instance", {is_unit, is_unit}},
    {"print_instances", "serving-instance", {is_unit, is_unit}},
    {"print_unit_names", "unit-name", {is_unit}},
    {"print_unit_state", "Id", {is_unit}},
    {"print_unit_state", "LoadState", {is_name}},
    {"print_unit_state", "ActiveState", {is_name}},
    {"print_unit_state", "UnitFileState", {is_name}},
    {"print_unit_state", "job", {is_name}},
    {"print_unit_state", "timer", {is_unit}},
    {"print_unit_state", "relative", {is_unit}},
    {"print_unit_state", "complete", {is_name}},
    {"print_unit_state", "set-up", {is_name}},
    {"print_unit_state", "hollow", {is_name}},
    {"print_service_facts", "includes", {is_unit, is_unit}},
    {"print_service_facts", "after", {is_unit, is_unit}},
    {"print_service_facts", "listener", {is_unit}},
    {"print_service_facts", "configured", {is_unit, is_port}},
    {"print_service_facts", "listens", {is_unit, is_port}},
    {"print_service_facts", "loopback", {is_unit, is_port}},
    {"print_service_facts", "udp", {is_unit, is_port}},
    {"print_service_facts", "bound", {is_unit, is_port, is_bound_address}},
    {"print_service_facts", "binds", {is_unit, is_port, is_plain}},
    {"print_service_facts", "site", {is_unit, is_port, is_name}},
    {"print_storage_facts", "mount-point", {is_path}},
    {"print_storage_facts", "mount-user", {is_path, is_unit}},
    {"print_place_use", "place-use", {is_name}},
    {"print_site_facts", "running", {is_unit}},
    {"print_site_facts", "account", {is_unit, is_plain}},
    {"print_site_facts", "relays", {is_unit}},
    {"print_site_facts", "serves", {is_unit, is_port}},
    {"print_site_facts", "opens", {is_unit, is_name}},
    {"print_site_facts", "uses", {is_unit, is_unit, is_text}},
    {"print_site_facts", "wants", {is_unit, is_plain}},
    {"print_site_facts", "beside", {is_unit, is_unit, is_text}},
    {"print_site_facts", "unread", {is_unit}},
    {"print_first_line", "first-line", {is_text}},
    {"print_redirect", "redirect", {is_text}},
    {"print_address_use", "answers", {is_name}},
    {"print_mount_state", "mounted", {is_name}},
    {"print_disk_facts", "identity", {is_text}},
    {"print_disk_facts", "serial", {is_text}},
    {"print_disk_facts", "drbd", {is_name}},
    {"print_disk_facts", "volume-group", {is_name}},
    {"print_disk_facts", "system-id", {is_name}},
    {"print_disk_facts", "fstype", {is_file_system}},
    {"print_disk_facts", "target", {is_path}},
    {"print_disk_facts", "place", {is_path}},
    {"print_disk_facts", "in-use", {is_name}},
    {"write_mark", "mark", {is_name}},
    {"print_mark", "sees-mark", {is_name}},
    {"print_replication", "replicates", {is_unit, is_text}},
    {"print_mailboxes", "local-mailbox", {is_text}},
    {"print_mailboxes", "mailboxes", {is_name}},
    {"print_bounces", "bounces", {is_name}},
    {"print_queue_facts", "queue", {is_name}},
    {"print_queue_facts", "queue-ids", {is_name}},
    {"print_queue_facts", "queue-user", {is_unit}},
    {"print_queue_facts", "queue-obstacle", {is_text}},
    {"print_recipient", "recipient", {is_unit}},
    {"test_self_fencing", "file-server", {is_plain}},
    {"test_self_fencing", "obstacle", {is_text}},
    {0},
};

const struct new_fact_kind new_windows_facts[] = {
    {"print_server_facts", "name", {is_name}},
    {"print_server_facts", "hypervisor", {is_name}},
    {"print_server_facts", "smartermail", {is_windows_name}},
    {"print_server_facts", "unit", {is_windows_name}},
    {"print_server_facts", "listens", {is_windows_name}}, /* SERVICE PORT */
    {"print_server_facts", "address", {is_network, is_windows_name}},
    {"print_server_facts", "cluster", {is_network, is_windows_name}},
    {"print_server_facts", "started", {is_address}},
    {"print_unit_state", "Id", {is_windows_name}},
    {"print_unit_state", "LoadState", {is_name}},
    {"print_unit_state", "ActiveState", {is_name}},
    {"print_unit_state", "UnitFileState", {is_name}},
    {"print_unit_state", "service_folder", {is_windows_folder}},
    {"print_unit_state", "mail_folder", {is_windows_folder}},
    {"print_unit_state", "share", {is_windows_name}},
    {"print_unit_state", "site", {is_windows_name}},
    {"print_unit_state", "pool", {is_windows_name}},
    {"print_unit_state", "web_port", {is_port}},
    {"print_unit_state", "web_host", {is_name}},
    {"print_address_use", "answers", {is_name}},
    {"print_nlb_state", "feature", {is_name}},
    {"print_nlb_state", "cluster", {is_network, is_windows_name}},
    {"print_nlb_state", "started", {is_address}},
    {"print_nlb_state", "obstacle", {is_text}},
    {"start_task", "result", {is_text}},
    {"await_task", "result", {is_text}},
    {0},
};

/* ---- Storing a report ---- */

static bool is_valid(const struct new_fact_kind *kind, const char *value)
{
    char *copy = strdup(value), *rest = copy;
    bool ok = true;

    for (int i = 0; ok && kind->field[i] != NULL; i++) {
        bool is_last = kind->field[i + 1] == NULL;
        const char *field = is_last ? rest : strsep(&rest, " ");

        ok = field != NULL && kind->field[i](field);
    }
    free(copy);
    return ok;
}

/* Stores the valid values of one kind. Copies the first invalid one to the empty `invalid`. */
static void store_values(
    struct new_server *server, const struct new_fact_kind *kind, const char *report,
    char invalid[QUOTED_MAX])
{
    char *copy = strdup(report), *rest;
    json_t *values = json_array();

    text_repair_utf8(copy);
    text_replace_controls(copy, "\n");
    for (char *line = strtok_r(copy, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        if (strcmp(strsep(&line, " "), kind->name) != 0 || line == NULL || line[0] == '\0') {
            continue;
        }
        if (is_valid(kind, line)) {
            json_array_append_new(values, json_string(line));
        } else if (invalid[0] == '\0') {
            text_copy(invalid, QUOTED_MAX, line);
        }
    }
    json_object_set_new(server->facts, kind->name, values);
    free(copy);
}

bool new_store_facts(
    struct wizard *wizard, struct new_server *server, const char *function, const char *report)
{
    const struct new_fact_kind *kind = wizard->on_windows ? new_windows_facts : new_linux_facts;

    for (; kind->name != NULL; kind++) {
        char invalid[QUOTED_MAX] = "";

        if (strcmp(kind->function, function) == 0) {
            store_values(server, kind, report, invalid);
        }
        if (invalid[0] == '\0') {
            continue;
        }
        baton_set_error(
            &wizard->error, BATON_REFUSED, "%s reports an invalid %s: \"%s\"", server->host,
            kind->name, invalid);
        if (kind->field[0] == is_windows_folder) {
            return false;
        }
        fprintf(wizard->out, "warning: %s. The value is ignored.\n", wizard->error.text);
    }
    return true;
}
