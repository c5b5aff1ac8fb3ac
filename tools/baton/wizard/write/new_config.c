/* Writes the configuration, keys and password files of `baton new` on this machine. */
#include "baton/wizard/new.h"

#include "base/text.h"
#include "baton/cli/xml_edit.h"
#include "config/xml/xml.h"
#include "system/descriptor.h"
#include "system/input/text_file.h"
#include "system/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <libxml/entities.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define END_TAG "</baton"

/* Requires that root controls the configuration's directory, because ssh-keygen writes there as
 * root and the key is then passed to chown. */
static bool check_directory(struct wizard *wizard)
{
    uid_t uid = trust_find_untrusted_owner(wizard->file);
    struct stat status;

    if (geteuid() == 0 && !wizard->args->dry_run && stat(wizard->folder, &status) == 0 &&
        (status.st_mode & 022) != 0) {
        return new_fail(
            wizard, BATON_REFUSED,
            "other users can write to %s, and this command would write there as root. Keep the "
            "configuration in a directory that only root can change, such as /etc/baton",
            wizard->folder);
    }
    return uid == 0 ||
           new_fail(
               wizard, BATON_REFUSED,
               "%s is in a directory that user %u controls, and this command would write there as "
               "root. Keep the configuration in a directory owned by root, such as /etc/baton",
               wizard->file, (unsigned)uid);
}

bool new_load_config(struct wizard *wizard)
{
    char *copy = strdup(wizard->file);

    wizard->folder = strdup(dirname(copy));
    free(copy);
    if (!wizard->args->dry_run && access(wizard->folder, W_OK) != 0) {
        return new_fail(
            wizard, BATON_REFUSED, "%s can't be written: %s. %s", wizard->folder, strerror(errno),
            errno == ENOENT ? "Install the package batond, or create that directory"
                            : "Run the command with sudo");
    }
    if (!check_directory(wizard)) {
        return false;
    }
    if (access(wizard->file, F_OK) != 0) {
        return true;
    }
    /* Check the owner again after loading, because the configuration may name the daemon's user. */
    return config_load(wizard->file, &wizard->existing, &wizard->error) == BATON_OK &&
           check_directory(wizard);
}

void new_build_paths(struct wizard *wizard)
{
    wizard->key = text_format_alloc("%s/%s.ssh-key", wizard->folder, wizard->group);
    wizard->public_key = text_format_alloc("%s.pub", wizard->key);
    wizard->known_hosts = text_format_alloc("%s/%s.known_hosts", wizard->folder, wizard->group);
    wizard->draft = text_format_alloc("%s.new-%d", wizard->file, (int)getpid());
    wizard->policy = new_choose_policy_path(wizard);
}

void new_print_escaped(FILE *out, const char *before, const char *text, const char *after)
{
    xmlChar *escaped = xmlEncodeSpecialChars(NULL, (const xmlChar *)text);

    fprintf(out, "%s%s%s", before, (const char *)escaped, after);
    xmlFree(escaped);
}

/* Each entry gets a <set> of its own. They add up, and a person can delete one by its line. */
bool new_add_accepted(char **text, const char *group, const char *entry)
{
    const struct xml_span everywhere = {0, SIZE_MAX};
    struct xml_span parent = xml_edit_find(*text, everywhere, "group", "name", group), policy;
    char *xml;
    size_t len;
    FILE *out;

    if (parent.end == 0) {
        return false;
    }
    policy = xml_edit_find(*text, parent, "policy", nullptr, nullptr);
    out = open_memstream(&xml, &len);
    fputs(policy.end == 0 ? "<policy>\n  " : "", out);
    new_print_escaped(out, "<set name=\"accepted\" value=\"", entry, "\"/>\n");
    fputs(policy.end == 0 ? "</policy>" : "", out);
    fclose(out);
    if (policy.end == 0) {
        xml_edit_add_child(
            text, parent, xml_edit_find(*text, parent, "node", nullptr, nullptr), xml);
    } else {
        xml_edit_add_child(text, policy, (struct xml_span){}, xml);
    }
    free(xml);
    return true;
}

static void print_parameter(FILE *out, const char *name, const char *value)
{
    fprintf(out, "        <set name=\"%s\"", name);
    new_print_escaped(out, " value=\"", value, "\"/>\n");
}

static void print_disk(const struct wizard *wizard, FILE *out)
{
    const char *drbd = new_get_fact(wizard, "drbd", NEW_AGREED);
    const char *volume_group = new_get_fact(wizard, "volume-group", NEW_AGREED);

    if (drbd != NULL) {
        new_print_escaped(out, "      <drbd name=\"", drbd, "\"/>\n");
    } else if (volume_group != NULL) {
        fprintf(out, "      <ocf name=\"volumes\" agent=\"LVM-activate\">\n");
        print_parameter(out, "vgname", volume_group);
        print_parameter(out, "vg_access_mode", "system_id");
        fprintf(out, "      </ocf>\n");
    }
    fprintf(out, "      <ocf name=\"data\" agent=\"Filesystem\">\n");
    print_parameter(out, "device", wizard->device);
    print_parameter(out, "directory", wizard->directory);
    print_parameter(out, "fstype", new_get_fact(wizard, "fstype", NEW_UNOPPOSED));
    fprintf(out, "      </ocf>\n");
}

void new_print_units(const struct wizard *wizard, FILE *out, const char *before)
{
    for (int i = 0; i < wizard->n_units; i++) {
        const struct new_unit *unit = new_get_ordered_unit(wizard, i);

        if (new_is_in_mail_policy(wizard, unit)) {
            continue;
        }
        new_print_escaped(out, before, unit->name, "\"");
        if (unit->port != 0) {
            fprintf(out, " port=\"%d\"", unit->port);
        }
        if (unit->listen != NULL) {
            fprintf(out, " listen=\"%s\"", unit->listen);
        }
        if (unit->greeting != NULL) {
            new_print_escaped(out, " expect=\"", unit->greeting, "\"");
        }
        if (unit->page[0] != '\0') {
            new_print_escaped(out, " page=\"", unit->page, "\"");
        }
        fprintf(out, "%s/>\n", unit->is_optional ? " optional=\"true\"" : "");
    }
}

static void print_resources(const struct wizard *wizard, FILE *out)
{
    if (wizard->shape == NEW_PROXY) {
        new_print_units(wizard, out, "    <require unit=\"");
    }
    fprintf(out, "    <resources>\n");
    if (wizard->shape == NEW_DISK) {
        print_disk(wizard, out);
    }
    if (wizard->has_nlb) {
        new_print_nlb(wizard, out);
        /* List the IP address first, so that it is up before the service binds to it. */
    } else if (wizard->floating[0] != '\0') {
        fprintf(out, "      <address ip=\"%s/%d\"", wizard->floating, wizard->prefix);
        if (wizard->on_windows) { /* A Linux node finds its interface by the subnet. */
            new_print_escaped(out, " interface=\"", wizard->interface, "\"");
        }
        fputs("/>\n", out);
    }
    if (wizard->shape != NEW_PROXY && !new_is_smartermail(wizard)) {
        new_print_units(
            wizard, out, wizard->on_windows ? "      <service name=\"" : "      <unit name=\"");
    }
    fprintf(out, "    </resources>\n");
}

/* Suffixes for the names of the Windows login password and of the file share's password. */
static const char *const secret_names[] = {"windows", "share"};

static int count_password_files(const struct wizard *wizard)
{
    return wizard->on_windows + (wizard->share_password != NULL);
}

static void print_share(const struct wizard *wizard, FILE *out)
{
    new_print_escaped(out, "    <share path=\"", wizard->share, "\"");
    if (wizard->on_windows) {
        new_print_escaped(out, " user=\"", wizard->share_user, "\"");
        fprintf(
            out, " password=\"%s-%s\"", wizard->group,
            secret_names[count_password_files(wizard) - 1]);
    }
    fprintf(out, "/>\n");
}

/* Prints the path relative to the configuration, if it is in that directory. */
static void print_path(
    const struct wizard *wizard, const char *attribute, const char *path, FILE *out)
{
    size_t len = strlen(wizard->folder);

    if (path != NULL) {
        new_print_escaped(
            out, attribute,
            strncmp(path, wizard->folder, len) == 0 && path[len] == '/' ? path + len + 1 : path,
            "\"");
    }
}

static void print_known_login(
    const struct wizard *wizard, const struct config_node *node, FILE *out)
{
    new_print_escaped(out, "<ssh user=\"", node->ssh.user, "\"");
    if (node->ssh.port != 0) {
        fprintf(out, " port=\"%d\"", node->ssh.port);
    }
    print_path(wizard, " identity=\"", node->ssh.identity, out);
    print_path(wizard, " known-hosts=\"", node->ssh.known_hosts, out);
    print_path(wizard, " config=\"", node->ssh.config, out);
    fputs("/>", out);
}

bool new_needs_key(const struct wizard *wizard)
{
    for (int i = 0; i < wizard->n_servers; i++) {
        if (wizard->server[i].login == NULL) {
            return true;
        }
    }
    return false;
}

static void print_mail_settings(const struct wizard *wizard, FILE *out)
{
    fprintf(
        out, "<set name=\"standby\" value=\"%s\"/>", wizard->shape == NEW_PROXY ? "hot" : "cold");
    for (int i = 0; i < wizard->n_units; i++) {
        int usual = new_get_mail_port(wizard->units[i].name), port = wizard->units[i].port;

        if (usual != 0 && port != usual) {
            fprintf(
                out, "<set name=\"%s_port\" value=\"%d\"/>", usual == 25 ? "smtp" : "imap", port);
        }
    }
}

static void print_settings(const struct wizard *wizard, FILE *out)
{
    bool is_unmounted = wizard->share[0] != '\0' && !wizard->share_mounted;
    bool needs_sudo = new_needs_sudo(wizard);

    fprintf(out, "    <policy file=\"%s\">", strrchr(wizard->policy, '/') + 1);
    if (wizard->has_mail_policy) {
        print_mail_settings(wizard, out);
    }
    if (wizard->recipient[0] != '\0') {
        new_print_escaped(out, "<set name=\"recipient\" value=\"", wizard->recipient, "\"/>");
    }
    if (new_keeps_data_local(wizard)) {
        fputs("<set name=\"failback\" value=\"false\"/>", out);
    }
    if (wizard->accepted[0] != '\0') {
        new_print_escaped(out, "<set name=\"accepted\" value=\"", wizard->accepted, "\"/>");
    }
    if (wizard->same_files != NULL) {
        new_print_escaped(out, "<set name=\"same_files\" value=\"", wizard->same_files, "\"/>");
    }
    fprintf(
        out, "%s%s</policy>\n", is_unmounted ? "<set name=\"share_mounted\" value=\"false\"/>" : "",
        needs_sudo ? "<set name=\"sudo\" value=\"true\"/>" : "");
}

static void print_transport(const struct wizard *wizard, const struct new_server *server, FILE *out)
{
    char text[sizeof wizard->group + 16] = "";

    if (wizard->on_windows) {
        snprintf(text, sizeof text, "%s-%s", wizard->group, secret_names[0]);
        new_print_winrm(wizard, server, text, out);
        return;
    }
    if (server->login != NULL) {
        print_known_login(wizard, server->login, out);
        return;
    }
    if (wizard->args->ssh_port != 0) {
        snprintf(text, sizeof text, " port=\"%d\"", (int)wizard->args->ssh_port);
    }
    fprintf(
        out, "<ssh user=\"%s\"%s identity=\"%s.ssh-key\" known-hosts=\"%s.known_hosts\"/>",
        server->account, text, wizard->group, wizard->group);
}

void new_print_group(const struct wizard *wizard, FILE *out)
{
    for (int i = 0; i < count_password_files(wizard); i++) {
        fprintf(
            out, "  <secret name=\"%s-%s\" file=\"%s-%s.secret\"/>\n", wizard->group,
            secret_names[i], wizard->group, secret_names[i]);
    }
    for (int i = 0; i < wizard->n_secrets; i++) {
        fprintf(
            out, "  <secret name=\"%s\" file=\"%s\"/>\n", wizard->secret[i].name,
            wizard->secret[i].file);
    }
    if (wizard->notify[0] != '\0') {
        fputs("  ", out);
        new_print_receiver(wizard, wizard->webhook_secret, out);
        fputc('\n', out);
    }
    fprintf(out, "  <group name=\"%s\"", wizard->group);
    if (wizard->needs_setup) {
        fprintf(out, " awaits=\"%s\"", new_choose_setup(wizard));
    }
    fputs(">\n", out);
    print_resources(wizard, out);
    if (wizard->share[0] != '\0') {
        print_share(wizard, out);
    }
    if (wizard->power.kind != NULL) {
        new_print_power(wizard, wizard->power.secret, "    ", out);
        fputc('\n', out);
    }
    if (wizard->has_fence) {
        fprintf(out, "    <fence kind=\"%s\"/>\n", new_choose_fence(wizard));
    }
    if (new_is_smartermail(wizard)) {
        new_print_smartermail(wizard, out);
    } else {
        print_settings(wizard, out);
    }
    for (int i = 0; i < wizard->n_servers; i++) {
        const struct new_server *server = new_get_ranked_server(wizard, i);

        fprintf(
            out, "    <node name=\"%s\" address=\"%s\" priority=\"%d\">\n      ", server->name,
            server->address, i + 1);
        print_transport(wizard, server, out);
        fprintf(out, "\n    </node>\n");
    }
    fprintf(out, "  </group>\n");
}

char *new_read_file(struct wizard *wizard, const char *path)
{
    struct text_file_options options = {
        .max = XML_SIZE_MAX, .form = TEXT_FILE_VERBATIM, .as_owner = true};

    return text_file_load(path, options, &wizard->error);
}

static bool write_text_file(struct wizard *wizard, const char *path, const char *text)
{
    return save_file(path, text, strlen(text)) ||
           new_fail(wizard, BATON_IO, "%s can't be written: %s", path, strerror(errno));
}

bool new_write_private(struct wizard *wizard, const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    bool ok = fd >= 0 && dprintf(fd, "%s\n", text) > 0 && fsync(fd) == 0;

    if (!ok) {
        baton_set_error(
            &wizard->error, BATON_IO, "%s can't be written: %s%s", path, strerror(errno),
            errno == EEXIST ? ". Remove it, or choose another name for the group" : "");
    }
    descriptor_close(fd);
    if (fd >= 0 && !ok) {
        unlink(path);
    }
    return ok;
}

/* Writes the new configuration to a temporary file: the old text, plus the new <group>. */
bool new_write_draft(struct wizard *wizard)
{
    char *old = wizard->existing != NULL ? new_read_file(wizard, wizard->file)
                                         : strdup("<baton>\n  <log to=\"journald\"/>\n</baton>\n");
    const char *end = NULL;
    char *text = NULL;
    struct stat status;
    size_t len;
    FILE *out;
    bool ok;

    if (old == NULL) {
        return false;
    }
    for (const char *at = old; (at = strstr(at, END_TAG)) != NULL; at++) {
        end = at;
    }
    end = end != NULL ? end : old; /* If the XML end tag is missing, loading the file reports it. */
    out = open_memstream(&text, &len);
    fwrite(old, 1, (size_t)(end - old), out);
    new_print_group(wizard, out);
    fputs(end, out);
    fclose(out);
    ok = write_text_file(wizard, wizard->draft, text);
    if (ok && stat(wizard->file, &status) == 0 &&
        (chown(wizard->draft, status.st_uid, status.st_gid) != 0 ||
         chmod(wizard->draft, status.st_mode & 0777) != 0)) {
        ok = new_fail(
            wizard, BATON_IO, "can't set the owner and mode of %s: %s", wizard->draft,
            strerror(errno));
    }
    free(text);
    free(old);
    return ok;
}

/* Generates the ssh key unless it exists: an earlier run may have installed it on the servers. */
static bool generate_ssh_key(struct wizard *wizard)
{
    char *comment = text_format_alloc("baton-%s", wizard->group);
    const char *argv[] = {"ssh-keygen", "-qted25519", "-N",        "",  "-C",
                          comment,      "-f",         wizard->key, NULL};
    struct new_output output;
    bool ok;

    wizard->key_made = access(wizard->key, F_OK) != 0;
    ok = !wizard->key_made || new_run_program(argv, NULL, &output) ||
         new_fail(
             wizard, BATON_IO, "can't create the ssh key %s: %s", wizard->key, output.last_error);
    free(comment);
    return ok;
}

static bool chown_to_batond(struct wizard *wizard, const char *path)
{
    struct config *config;
    bool ok;

    if (config_load(wizard->draft, &config, &wizard->error) != BATON_OK) {
        return false;
    }
    ok = new_chown_to_batond(wizard, config, path);
    config_free(config);
    return ok;
}

static bool write_winrm_files(struct wizard *wizard)
{
    const char *passwords[] = {wizard->password, wizard->share_password};
    bool ok = true;

    for (int i = 0; ok && i < count_password_files(wizard); i++) {
        char *path =
            text_format_alloc("%s/%s-%s.secret", wizard->folder, wizard->group, secret_names[i]);

        ok = new_write_private(wizard, path, passwords[i]);
        wizard->password_file[i] = ok ? strdup(path) : NULL;
        free(path);
    }
    ok = ok && new_write_draft(wizard);
    for (int i = 0; ok && i < count_password_files(wizard); i++) {
        ok = chown_to_batond(wizard, wizard->password_file[i]);
    }
    return ok;
}

/* A known_hosts of this name may be left from a removed group, and still serve another. */
static bool write_ssh_files(struct wizard *wizard)
{
    char *hosts = new_read_file(wizard, wizard->temp_hosts), *old, *all = NULL;
    bool ok;

    wizard->known_hosts_made = access(wizard->known_hosts, F_OK) != 0;
    old = wizard->known_hosts_made ? strdup("") : new_read_file(wizard, wizard->known_hosts);
    if (hosts != NULL && old != NULL) {
        all = text_format_alloc("%s%s", hosts, wizard->existing != NULL ? old : "");
    }
    ok = all != NULL && generate_ssh_key(wizard) &&
         write_text_file(wizard, wizard->known_hosts, all) && new_write_draft(wizard) &&
         chown_to_batond(wizard, wizard->key);
    wizard->old_known_hosts = old;
    free(all);
    free(hosts);
    return ok;
}

static bool write_transport_files(struct wizard *wizard)
{
    if (wizard->on_windows) {
        return write_winrm_files(wizard);
    }
    return new_needs_key(wizard) ? write_ssh_files(wizard) : new_write_draft(wizard);
}

static bool write_policy(struct wizard *wizard)
{
    char *text = new_format_policy(new_choose_base(wizard));

    wizard->policy_made = write_text_file(wizard, wizard->policy, text);
    free(text);
    return wizard->policy_made;
}

bool new_write_files(struct wizard *wizard)
{
    bool ok;

    umask(022); /* batond must read these files, and refuses them if others can write them. */
    ok = write_policy(wizard) && new_write_secrets(wizard, wizard->folder) &&
         write_transport_files(wizard);
    for (int i = 0; ok && i < wizard->n_secrets; i++) {
        ok = chown_to_batond(wizard, wizard->secret[i].written);
    }
    return ok;
}

/* Saves the draft as the configuration file. If that is a symlink, replaces its target. */
bool new_commit_config(struct wizard *wizard)
{
    char *text;
    bool ok;

    if (wizard->needs_setup && !new_write_draft(wizard)) { /* The checks came after the draft. */
        return false;
    }
    text = new_read_file(wizard, wizard->draft);
    ok = text != NULL && write_text_file(wizard, wizard->file, text);
    if (ok) {
        unlink(wizard->draft);
    }
    free(text);
    return ok;
}

bool new_remove_files(struct wizard *wizard)
{
    unlink(wizard->draft);
    if (wizard->policy_made) {
        unlink(wizard->policy);
    }
    new_remove_secrets(wizard);
    for (int i = 0; i < 2 && wizard->password_file[i] != NULL; i++) {
        unlink(wizard->password_file[i]);
    }
    if (wizard->key_made) {
        unlink(wizard->key);
        unlink(wizard->public_key);
    }
    if (wizard->known_hosts_made) {
        unlink(wizard->known_hosts);
    } else if (wizard->old_known_hosts != NULL) {
        return write_text_file(wizard, wizard->known_hosts, wizard->old_known_hosts);
    }
    return true;
}
