/* Fetches, verifies and finds the ssh host keys of servers. */
#include "baton/wizard/new.h"

#include "base/text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static bool is_fingerprint_listed(const char *list, const char *fingerprint)
{
    size_t len = strlen(fingerprint);
    const char *at = strstr(list, fingerprint);

    return at != NULL && (at == list || at[-1] == ',') && (at[len] == '\0' || at[len] == ',');
}

bool new_scan_host_keys(const char *address, int port, const char *type, struct new_output *lines)
{
    char number[16];

    snprintf(number, sizeof number, "%d", port);
    return new_run_program(
        (const char *[]){"ssh-keyscan", "-t", type, "-p", number, "--", address, NULL}, NULL,
        lines);
}

/* Fetches the server's host key of this type, as a known_hosts line and as a fingerprint. */
static bool scan_host_key(
    const struct wizard *wizard, const struct new_server *server, const char *type,
    struct new_output *line, char fingerprint[128])
{
    struct new_output listed;
    const char *key;
    int port = new_ssh_get_port(wizard);
    bool ok = new_scan_host_keys(server->address, port, type, line);

    if (!ok && line->is_dropped && new_ssh_await_admission(wizard, server, port, line)) {
        ok = new_scan_host_keys(server->address, port, type, line);
    }
    if (!ok) {
        return false;
    }
    /* Keep only the first host key. Since OpenSSH 9.8, comment lines precede it. */
    key = line->out;
    while (key[0] == '#' && strchr(key, '\n') != NULL) {
        key = strchr(key, '\n') + 1;
    }
    memmove(line->out, key, strlen(key) + 1);
    line->out[strcspn(line->out, "\n")] = '\0';
    return new_run_program(
               (const char *[]){"ssh-keygen", "-l", "-f", "-", NULL}, line->out, &listed) &&
           sscanf(listed.out, "%*s %127s", fingerprint) == 1;
}

bool new_add_known_host(struct wizard *wizard, const char *line)
{
    FILE *file = fopen(wizard->temp_hosts, "ae");
    bool ok = file != NULL && fprintf(file, "%s\n", line) > 0;

    ok = (file == NULL || fclose(file) == 0) && ok;
    return ok ||
           new_fail(
               wizard, BATON_IO, "%s can't be written: %s", wizard->temp_hosts, strerror(errno));
}

/* Returns true if the administrator's own ssh trusts the key in this line of known_hosts. */
static bool is_trusted(const char *line)
{
    char *host = strndup(line, strcspn(line, " "));
    const char *const argv[] = {"ssh-keygen", "-q", "-F", host, nullptr};
    const char *key = line + strlen(host), *at;
    struct new_output found;
    bool has_lines = new_run_program(argv, nullptr, &found);

    free(host);
    if (!has_lines || strstr(found.out, "@revoked") != nullptr ||
        strstr(found.out, "@cert-authority") != nullptr) {
        return false;
    }
    at = strstr(found.out, key);
    return at != nullptr && strchr(" \n", at[strlen(key)]) != nullptr;
}

/* Prints and records the server's host key. With --host-keys, it must be one of those. */
static bool fetch_host_key(
    struct wizard *wizard, const struct new_server *server, const char **type, bool *is_new)
{
    static const char *const types[] = {"ed25519", "ecdsa", "rsa"};
    const char *named = wizard->args->host_keys;
    struct new_output line;
    char fingerprint[128];
    bool seen = false;

    for (size_t i = 0; i < sizeof types / sizeof types[0] && !new_interrupted; i++) {
        bool is_found;

        new_show_progress(wizard, "%s: fetch the host key", server->host);
        is_found = scan_host_key(wizard, server, types[i], &line, fingerprint);
        new_end_progress(wizard);
        if (line.is_locked_out) {
            return new_fail(wizard, BATON_IO, "%s: %s", server->host, line.last_error);
        }
        if (!is_found) {
            continue;
        }
        seen = true;
        fprintf(wizard->out, "%s presents the host key %s\n", server->host, fingerprint);
        if (named == NULL || is_fingerprint_listed(named, fingerprint)) {
            *type = *type == NULL || *type == types[i] ? types[i] : "TYPE";
            *is_new = named != nullptr || !new_can_prompt(wizard) || !is_trusted(line.out);
            if (!*is_new) {
                fprintf(wizard->out, "Your ~/.ssh/known_hosts has that key.\n");
            }
            return new_add_known_host(wizard, line.out);
        }
    }
    if (seen) {
        return new_fail(
            wizard, BATON_REFUSED,
            "no host key of %s is in --host-keys. Another machine may answer in its place. "
            "Compare on its console: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub",
            server->host);
    }
    return new_fail(
        wizard, BATON_IO,
        "no ssh server answers at %s port %d. Check the address, and that the server is on. Start "
        "sshd there, or name its port with --ssh-port. On Windows, run: Enable-PSRemoting -Force",
        server->address, new_ssh_get_port(wizard));
}

bool new_verify_host_key(struct wizard *wizard, struct new_server *server)
{
    const char *type = NULL;
    int count = 0;

    for (struct new_server *next = server; next < wizard->server + wizard->n_servers; next++) {
        bool is_due = next == server || !next->is_configured;

        if (is_due && !next->has_known_key) {
            bool is_new = true;

            if (!fetch_host_key(wizard, next, &type, &is_new)) {
                return false;
            }
            next->has_known_key = true;
            count += is_new;
        }
    }
    if (count == 0 || wizard->args->host_keys != NULL) {
        return true;
    }
    fprintf(
        wizard->out, "Compare on %s console: ssh-keygen -lf /etc/ssh/ssh_host_%s_key.pub\n",
        count > 1 ? "each server's" : "the server's", type);
    return new_prompt_yes_no(
        wizard, count > 1 ? "Are they the same fingerprints?" : "Is it the same fingerprint?",
        "--host-keys");
}

void new_find_host_keys(
    const struct config_node *node, const char *known_hosts, struct new_output *lines)
{
    char *host = node->ssh.port != 0 && node->ssh.port != 22
                     ? text_format_alloc("[%s]:%d", node->address, node->ssh.port)
                     : strdup(node->address);

    new_run_program(
        (const char *[]){"ssh-keygen", "-q", "-F", host, "-f", "/dev/stdin", NULL}, known_hosts,
        lines);
    free(host);
}
