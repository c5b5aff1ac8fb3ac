/* The files that `baton new` writes on this machine. */
#include "new.h"

#include "base/text.h"
#include "baton/cli/context.h"
#include "system/trust.h"

#include <errno.h>
#include <libgen.h>
#include <libxml/entities.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define END_TAG "</baton"

static char *folder_of(const char *file)
{
    char *copy = strdup(file), *folder = strdup(dirname(copy));

    free(copy);
    return folder;
}

/* ssh-keygen writes beside the configuration, and the key is given away with chown. */
static bool check_folder_owner(struct wizard *wizard)
{
    uid_t uid = trust_path_owner(wizard->file, TRUST_PEOPLE);

    return uid == 0 ||
           new_fail(
               wizard, BATON_REFUSED,
               "%s is in a folder that user %u controls, and baton new would write there as root. "
               "Keep the configuration in a folder of root, such as /etc/baton",
               wizard->file, (unsigned)uid);
}

bool new_read_existing(struct wizard *wizard)
{
    char *folder = folder_of(wizard->file);
    bool ok = wizard->args->dry_run || access(folder, W_OK) == 0;

    if (!ok) {
        baton_fail(
            &wizard->error, BATON_REFUSED, "%s can't be written: %s. %s", folder, strerror(errno),
            errno == ENOENT ? "Install the package batond, or make that folder"
                            : "Run: sudo baton new");
    }
    free(folder);
    ok = ok && check_folder_owner(wizard);
    if (!ok || access(wizard->file, F_OK) != 0) {
        return ok;
    }
    /* Once more, because the configuration may name the daemon's user. */
    if (config_load(wizard->file, &wizard->existing, &wizard->error) != BATON_OK ||
        !check_folder_owner(wizard)) {
        return false;
    }
    return config_etcd(wizard->existing) == NULL ||
           new_fail(
               wizard, BATON_REFUSED,
               "%s is shared by several Batons, and baton new changes only this machine. Add the "
               "group by hand: see baton.xml(5)",
               wizard->file);
}

void new_name_files(struct wizard *wizard)
{
    char *folder = folder_of(wizard->file);

    wizard->key = text_format("%s/%s.ssh-key", folder, wizard->group);
    wizard->public_key = text_format("%s.pub", wizard->key);
    wizard->known_hosts = text_format("%s/%s.known_hosts", folder, wizard->group);
    wizard->draft = text_format("%s.new-%d", wizard->file, (int)getpid());
    free(folder);
}

static void print_escaped(FILE *out, const char *before, const char *text, const char *after)
{
    xmlChar *escaped = xmlEncodeSpecialChars(NULL, (const xmlChar *)text);

    fprintf(out, "%s%s%s", before, (const char *)escaped, after);
    xmlFree(escaped);
}

static void print_parameter(FILE *out, const char *name, const char *value)
{
    fprintf(out, "        <set name=\"%s\"", name);
    print_escaped(out, " value=\"", value, "\"/>\n");
}

static void print_disk(const struct wizard *wizard, FILE *out)
{
    const char *drbd = new_disk_fact(wizard, "drbd");
    const char *volume_group = new_disk_fact(wizard, "volume-group");

    if (drbd != NULL) {
        print_escaped(out, "      <drbd name=\"", drbd, "\"/>\n");
    } else if (volume_group != NULL) {
        fprintf(out, "      <ocf name=\"volumes\" agent=\"LVM-activate\">\n");
        print_parameter(out, "vgname", volume_group);
        print_parameter(out, "vg_access_mode", "system_id");
        fprintf(out, "      </ocf>\n");
    }
    fprintf(out, "      <ocf name=\"data\" agent=\"Filesystem\">\n");
    print_parameter(out, "device", wizard->device);
    print_parameter(out, "directory", wizard->directory);
    print_parameter(out, "fstype", new_disk_fact(wizard, "fstype"));
    fprintf(out, "      </ocf>\n");
}

static void print_unit(const struct wizard *wizard, FILE *out, const char *before)
{
    print_escaped(out, before, wizard->unit, "\"");
    if (wizard->port != 0) {
        fprintf(out, " port=\"%d\"", wizard->port);
    }
    fprintf(out, "/>\n");
}

static void print_resources(const struct wizard *wizard, FILE *out)
{
    if (wizard->shape == NEW_PROXY) {
        print_unit(wizard, out, "    <require unit=\"");
    }
    fprintf(out, "    <resources>\n");
    if (wizard->shape == NEW_DISK) {
        print_disk(wizard, out);
    }
    if (wizard->floating[0] != '\0') { /* Before the service, so that it can bind it. */
        fprintf(out, "      <address ip=\"%s/%d\"", wizard->floating, wizard->prefix);
        print_escaped(out, " interface=\"", wizard->interface, "\"/>\n");
    }
    if (wizard->shape != NEW_PROXY) {
        print_unit(wizard, out, "      <unit name=\"");
    }
    fprintf(out, "    </resources>\n");
}

void new_print_group(const struct wizard *wizard, FILE *out)
{
    char port[32] = "";
    int i;

    fprintf(out, "  <group name=\"%s\">\n", wizard->group);
    print_resources(wizard, out);
    if (wizard->share[0] != '\0') {
        print_escaped(out, "    <share path=\"", wizard->share, "\"/>\n");
    }
    if (wizard->has_fence) {
        fprintf(out, "    <fence kind=\"%s\"/>\n", new_fence_kind(wizard));
    }
    if (wizard->share[0] != '\0' && !wizard->share_mounted) {
        fprintf(out, "    <policy><set name=\"share_mounted\" value=\"false\"/></policy>\n");
    }
    if (wizard->args->ssh_port != 0) {
        snprintf(port, sizeof port, " port=\"%d\"", (int)wizard->args->ssh_port);
    }
    for (i = 0; i < wizard->n_servers; i++) {
        fprintf(
            out,
            "    <node name=\"%s\" address=\"%s\" priority=\"%d\">\n"
            "      <ssh user=\"root\"%s identity=\"%s.ssh-key\" known-hosts=\"%s.known_hosts\"/>\n"
            "    </node>\n",
            wizard->server[i].name, wizard->server[i].address, i + 1, port, wizard->group,
            wizard->group);
    }
    fprintf(out, "  </group>\n");
}

/* malloc'd; NULL with an error. */
static char *text_of_file(struct wizard *wizard, const char *path)
{
    FILE *file = fopen(path, "re");
    char *text = NULL;
    size_t size = 0;

    if (file == NULL || getdelim(&text, &size, '\0', file) < 0) {
        baton_fail(&wizard->error, BATON_IO, "%s can't be read: %s", path, strerror(errno));
        free(text);
        text = NULL;
    }
    if (file != NULL) {
        fclose(file);
    }
    return text;
}

static bool write_text(struct wizard *wizard, const char *path, const char *text)
{
    return save_file(path, text, strlen(text)) ||
           new_fail(wizard, BATON_IO, "%s can't be written: %s", path, strerror(errno));
}

/* The group is put in as text, so that the rest of the file stays byte for byte. */
static bool write_draft(struct wizard *wizard)
{
    char *old = wizard->existing != NULL ? text_of_file(wizard, wizard->file)
                                         : strdup("<baton>\n  <log to=\"journald\"/>\n</baton>\n");
    const char *end = NULL, *at;
    char *text = NULL;
    struct stat status;
    size_t len;
    FILE *out;
    bool ok;

    if (old == NULL) {
        return false;
    }
    for (at = old; (at = strstr(at, END_TAG)) != NULL; at++) {
        end = at;
    }
    end = end != NULL ? end : old; /* The check of the draft says what is wrong then. */
    out = open_memstream(&text, &len);
    fwrite(old, 1, (size_t)(end - old), out);
    new_print_group(wizard, out);
    fputs(end, out);
    fclose(out);
    ok = write_text(wizard, wizard->draft, text);
    if (ok && stat(wizard->file, &status) == 0 &&
        (chown(wizard->draft, status.st_uid, status.st_gid) != 0 ||
         chmod(wizard->draft, status.st_mode & 0777) != 0)) {
        ok = new_fail(
            wizard, BATON_IO, "%s can't get its owner: %s", wizard->draft, strerror(errno));
    }
    free(text);
    free(old);
    return ok;
}

/* A key that is there is used: an earlier run may have put it on the servers. */
static bool make_key(struct wizard *wizard)
{
    char *comment = text_format("baton-%s", wizard->group);
    const char *argv[] = {"ssh-keygen", "-qted25519", "-N",        "",  "-C",
                          comment,      "-f",         wizard->key, NULL};
    struct new_output output;
    bool ok;

    wizard->key_made = access(wizard->key, F_OK) != 0;
    ok = !wizard->key_made || new_run(argv, NULL, &output) ||
         new_fail(wizard, BATON_IO, "%s can't be made: %s", wizard->key, output.complaint);
    free(comment);
    return ok;
}

static bool give_key_to_batond(struct wizard *wizard)
{
    struct passwd entry, *user = NULL;
    char buffer[4096];
    struct config *config;
    bool ok;

    if (config_load(wizard->draft, &config, &wizard->error) != BATON_OK) {
        return false;
    }
    context_name_user(config);
    if (config->user != NULL) {
        getpwnam_r(config->user, &entry, buffer, sizeof buffer, &user);
    }
    ok = user == NULL || chown(wizard->key, user->pw_uid, user->pw_gid) == 0 ||
         new_fail(
             wizard, BATON_IO, "%s can't be given to %s: %s", wizard->key, config->user,
             strerror(errno));
    config_free(config);
    return ok;
}

bool new_write_files(struct wizard *wizard)
{
    char *trusted = text_format("%s/known_hosts", wizard->folder),
         *hosts = text_of_file(wizard, trusted);
    bool ok;

    umask(022); /* batond must read these files, and refuses them if others can write them. */
    wizard->known_hosts_made = access(wizard->known_hosts, F_OK) != 0;
    ok = hosts != NULL && make_key(wizard) && write_text(wizard, wizard->known_hosts, hosts) &&
         write_draft(wizard) && give_key_to_batond(wizard);
    free(hosts);
    free(trusted);
    return ok;
}

/* If the configuration is a link, the link stays. */
bool new_install_draft(struct wizard *wizard)
{
    char path[PATH_MAX];

    return rename(wizard->draft, realpath(wizard->file, path) != NULL ? path : wizard->file) == 0 ||
           new_fail(wizard, BATON_IO, "%s can't be written: %s", wizard->file, strerror(errno));
}

void new_remove_files(struct wizard *wizard)
{
    unlink(wizard->draft);
    if (wizard->known_hosts_made) {
        unlink(wizard->known_hosts);
    }
    if (wizard->key_made) {
        unlink(wizard->key);
        unlink(wizard->public_key);
    }
}
