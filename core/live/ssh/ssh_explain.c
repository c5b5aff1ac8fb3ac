/* Turns the errors of the ssh client into messages with advice. */
#include "live/ssh/ssh_pool.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Returns true if ssh's user can't read the file, as after another user ran `ssh-keygen -R`. */
static bool is_unreadable(const struct ssh *ssh, const char *file)
{
    struct stat info;

    if (ssh->user[0] == 0) {
        return access(file, R_OK) != 0 && errno == EACCES;
    }
    return stat(file, &info) == 0 &&
           (info.st_mode & (info.st_uid == ssh->uid ? S_IRUSR : S_IRGRP | S_IROTH)) == 0;
}

void ssh_explain_error(
    const struct ssh_endpoint *endpoint, const char *name, const char *err, size_t err_len,
    char *text, size_t size)
{
    const char *known =
        endpoint->known_hosts != NULL ? endpoint->known_hosts : endpoint->ssh->known_hosts;
    char line[200];

    child_last_line(err, err_len, line, sizeof line);
    if (strstr(err, "REMOTE HOST IDENTIFICATION HAS CHANGED") != NULL) {
        snprintf(
            text, size, "host key of %s has changed. If you expected that: baton replace %s", name,
            name);
    } else if (
        strstr(err, "Host key verification failed") != NULL && endpoint->known_hosts != NULL &&
        is_unreadable(endpoint->ssh, known)) {
        snprintf(
            text, size,
            "host key of %s can't be verified: the daemon's user can't read known_hosts: chown %u "
            "%s",
            name, (unsigned)endpoint->ssh->uid, known);
    } else if (strstr(err, "Host key verification failed") != NULL) {
        snprintf(
            text, size, "host key of %s is not known; check it and add it to known_hosts %s", name,
            known);
    } else if (strstr(err, "Permission denied (") != NULL && endpoint->windows) {
        snprintf(
            text, size,
            "%s refused the login: check user and identity. An administrator's key belongs in "
            "C:\\ProgramData\\ssh\\administrators_authorized_keys, which only Administrators and "
            "SYSTEM may write",
            name);
    } else if (strstr(err, "Permission denied (") != NULL) {
        snprintf(
            text, size,
            "%s refused the login (Permission denied): check user, that identity has no "
            "passphrase, and that authorized_keys has the key, with this controller in any from=",
            name);
    } else if (strstr(err, "Too many authentication failures") != NULL) {
        snprintf(
            text, size,
            "%s refused the login: ssh offered more keys than sshd's MaxAuthTries allows; name "
            "the right one with identity= of <ssh>",
            name);
    } else if (strstr(err, SSH_DROP_NOTICE) != NULL) {
        snprintf(text, size, "ssh to %s failed: %s", name, SSH_DROP_REASON);
    } else if (line[0] != 0) {
        snprintf(text, size, "ssh to %s failed: %s", name, line);
    } else {
        snprintf(
            text, size, "ssh to %s failed: the connection was lost. Was the node restarted?", name);
    }
}

void ssh_explain_login(
    const struct ssh_endpoint *endpoint, const char *name, bool earlier, char *text, size_t size)
{
    const struct ssh_login *login = &endpoint->login;
    size_t len;

    ssh_explain_error(endpoint, name, login->errors, strlen(login->errors), text, size);
    len = strlen(text);
    if (earlier) {
        snprintf(
            text + len, size - len, " (next login within %d s)", (int)(login->pause_us / 1000000));
    }
}
