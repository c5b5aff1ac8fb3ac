/* Host keys, logins and sudo for `baton new`, by OpenSSH's own programs. */
#include "new.h"

#include "base/embed.h"
#include "base/text.h"
#include "live/node/frame.h"
#include "live/node/node_script.h"
#include "live/secret.h"
#include "live/ssh/ssh_command.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define SUDO_TRIES 3

EMBED_TEXT(new_server_sh, BATON_NEW_SERVER_SH);
EMBED_TEXT(new_askpass_sh, BATON_NEW_ASKPASS_SH);

/* ---- Programs ---------------------------------------------------------------------------- */

static void read_back(int fd, char *text, size_t size)
{
    ssize_t n = pread(fd, text, size - 1, 0);

    text[n > 0 ? n : 0] = '\0';
}

static void keep_last_line(char *text, struct new_output *output)
{
    size_t len = strlen(text);
    const char *last;

    while (len > 0 && strchr("\r\n ", text[len - 1]) != NULL) {
        text[--len] = '\0';
    }
    last = strrchr(text, '\n');
    text_copy(
        output->complaint, sizeof output->complaint,
        last != NULL ? last + 1
        : len > 0    ? text
                     : "it gave no reason");
    text_plain(output->complaint, "");
}

/* The program stays in our process group, because ssh asks for passwords on the terminal. Its
 * streams are files in memory, so neither side ever waits for the other to read. */
bool new_run(const char *const *argv, const char *input, struct new_output *output)
{
    posix_spawn_file_actions_t actions;
    int fd[3], i, err, status = 1;
    pid_t pid;

    posix_spawn_file_actions_init(&actions);
    for (i = 0; i < 3; i++) {
        fd[i] = memfd_create("stream", MFD_CLOEXEC);
        posix_spawn_file_actions_adddup2(&actions, fd[i], i);
    }
    if (input != NULL) {
        dprintf(fd[0], "%s\n", input);
        lseek(fd[0], 0, SEEK_SET);
    }
    err = posix_spawnp(&pid, argv[0], &actions, NULL, (char *const *)argv, environ);
    while (err == 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
        kill(pid, SIGTERM);
    }
    if (err != 0) {
        dprintf(fd[2], "%s can't be run: %s", argv[0], strerror(err));
    }
    read_back(fd[2], output->out, sizeof output->out);
    keep_last_line(output->out, output);
    read_back(fd[1], output->out, sizeof output->out);
    text_plain(output->out, "\n");
    for (i = 0; i < 3; i++) {
        close(fd[i]);
    }
    posix_spawn_file_actions_destroy(&actions);
    return status == 0;
}

/* ---- Host keys --------------------------------------------------------------------------- */

static int ssh_port(const struct wizard *wizard)
{
    return wizard->args->ssh_port != 0 ? (int)wizard->args->ssh_port : 22;
}

static bool is_named(const char *list, const char *fingerprint)
{
    size_t len = strlen(fingerprint);
    const char *at = strstr(list, fingerprint);

    return at != NULL && (at == list || at[-1] == ',') && (at[len] == '\0' || at[len] == ',');
}

/* One line for known_hosts, and its fingerprint. */
static bool scan_key(
    const struct wizard *wizard, const struct new_server *server, const char *type,
    struct new_output *line, char fingerprint[128])
{
    struct new_output listed;
    char port[16];

    snprintf(port, sizeof port, "%d", ssh_port(wizard));
    if (!new_run(
            (const char *[]){"ssh-keyscan", "-t", type, "-p", port, server->address, NULL}, NULL,
            line)) {
        return false;
    }
    line->out[strcspn(line->out, "\n")] = '\0'; /* Only the key that is shown is trusted. */
    return new_run((const char *[]){"ssh-keygen", "-l", "-f", "-", NULL}, line->out, &listed) &&
           sscanf(listed.out, "%*s %127s", fingerprint) == 1;
}

static bool remember_key(struct wizard *wizard, const char *line)
{
    char *path = text_format("%s/known_hosts", wizard->folder);
    FILE *file = fopen(path, "ae");
    bool ok = file != NULL && fprintf(file, "%s\n", line) > 0;

    ok = (file == NULL || fclose(file) == 0) && ok;
    if (!ok) {
        baton_fail(&wizard->error, BATON_IO, "%s can't be written: %s", path, strerror(errno));
    }
    free(path);
    return ok;
}

bool new_trust_host(struct wizard *wizard, struct new_server *server)
{
    static const char *const types[] = {"ed25519", "ecdsa", "rsa"};
    const char *named = wizard->args->host_keys;
    struct new_output line;
    char fingerprint[128];
    bool seen = false;
    size_t i;

    for (i = 0; i < sizeof types / sizeof types[0] && !new_stopped; i++) {
        if (!scan_key(wizard, server, types[i], &line, fingerprint)) {
            continue;
        }
        seen = true;
        fprintf(wizard->out, "%s shows the host key %s\n", server->host, fingerprint);
        if (named == NULL) {
            fprintf(
                wizard->out,
                "Compare it on its console: ssh-keygen -lf /etc/ssh/ssh_host_%s_key.pub\n",
                types[i]);
            return new_ask_yes(wizard, "Is it the same?", "--host-keys") &&
                   remember_key(wizard, line.out);
        }
        if (is_named(named, fingerprint)) {
            return remember_key(wizard, line.out);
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
        "no ssh server answers at %s port %d. Check the address, and start sshd there or name its "
        "port with --ssh-port. On a Windows server run: Enable-PSRemoting -Force",
        server->address, ssh_port(wizard));
}

/* ---- Logins ------------------------------------------------------------------------------ */

/* ssh takes a password only from a terminal or a program. The program is in memory, because /tmp
 * may be mounted noexec. */
char *new_read_password_file(struct wizard *wizard, const char *flag, const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    char line[SECRET_MAX + 1];
    bool ok = fd >= 0 && secret_read_line(fd, line);

    if (!ok) {
        baton_fail(
            &wizard->error, BATON_INVALID, "%s %s: %s", flag, path,
            fd < 0 ? strerror(errno) : "it is empty; put the password into its first line");
    }
    if (fd >= 0) {
        close(fd);
    }
    return ok ? strdup(line) : NULL;
}

bool new_read_password(struct wizard *wizard)
{
    if (wizard->args->password_file == NULL) {
        return true;
    }
    wizard->password =
        new_read_password_file(wizard, "--password-file", wizard->args->password_file);
    wizard->askpass = memfd_create("askpass", MFD_CLOEXEC);
    dprintf(wizard->askpass, "%s", new_askpass_sh);
    return wizard->password != NULL;
}

static void add_owned_option(struct ssh_words *words, char *option)
{
    ssh_words_option(words, option);
    free(option);
}

/* Under sudo the administrator's keys are not in root's home. */
static void add_own_keys(struct ssh_words *words)
{
    static const char *const names[] = {"id_ed25519", "id_ecdsa", "id_rsa"};
    const char *users[] = {getenv("SUDO_USER"), "root"};
    size_t i, j;

    for (i = 0; users[0] != NULL && i < 2; i++) {
        struct passwd entry, *user = NULL;
        char buffer[4096];

        if (getpwnam_r(users[i], &entry, buffer, sizeof buffer, &user) != 0) {
            continue;
        }
        for (j = 0; user != NULL && j < sizeof names / sizeof names[0]; j++) {
            char *path = text_format("-i%s/.ssh/%s", user->pw_dir, names[j]);

            if (access(path + 2, R_OK) == 0) {
                ssh_words_add(words, path);
            }
            free(path);
        }
    }
}

/* Ends the words in `words` as batond's do, and runs ssh. `key` NULL: the administrator's keys. */
static bool run_ssh(
    const struct wizard *wizard, const struct new_server *server, struct ssh_words *words,
    char *key, const char *command, const char *input, struct new_output *output)
{
    char *user = strdup(key != NULL ? "root" : wizard->user);
    char *known_hosts = text_format("%s/known_hosts", wizard->folder);
    struct config_node node = {
        .ssh = {
            .user = user, .port = ssh_port(wizard), .identity = key, .known_hosts = known_hosts}};
    bool ok;

    ssh_words_option(words, "ConnectTimeout=10"); /* A person waits; the first value counts. */
    ssh_words_add_login(words, &node);
    add_owned_option(words, text_format("HostName=%s", server->address));
    ssh_words_add(words, server->host);
    if (command != NULL) {
        ssh_words_add(words, command);
    }
    ok = new_run((const char *const *)words->word, input, output);
    ssh_words_free(words);
    free(known_hosts);
    free(user);
    return ok;
}

static void begin_shared(
    const struct wizard *wizard, const struct new_server *server, struct ssh_words *words)
{
    ssh_words_add(words, "ssh");
    add_owned_option(
        words, text_format("ControlPath=%s/%d", wizard->folder, (int)(server - wizard->server)));
}

/* The connection stays open, so that ssh asks for the password once. */
static bool as_user(
    const struct wizard *wizard, const struct new_server *server, const char *command,
    const char *input, struct new_output *output)
{
    struct ssh_words words = {0};
    bool ok;

    begin_shared(wizard, server, &words);
    ssh_words_option(&words, "ControlMaster=auto");
    ssh_words_option(&words, "ControlPersist=10m"); /* It ends by itself if we are killed. */
    if (wizard->password != NULL || new_can_ask(wizard)) {
        ssh_words_option(&words, "BatchMode=no");
    }
    if (wizard->password != NULL) {
        char *askpass = text_format("/proc/%d/fd/%d", (int)getpid(), wizard->askpass);

        ssh_words_option(&words, "NumberOfPasswordPrompts=1");
        setenv("SSH_ASKPASS", askpass, 1);
        setenv("SSH_ASKPASS_REQUIRE", "force", 1);
        setenv("BATON_PASSWORD", wizard->password, 1);
        free(askpass);
    }
    add_own_keys(&words);
    ok = run_ssh(wizard, server, &words, NULL, command, input, output);
    unsetenv("BATON_PASSWORD");
    return ok;
}

static bool become_root(struct wizard *wizard, struct new_server *server)
{
    struct new_output output;
    char question[3 * NEW_WORD_SIZE];
    int tries = wizard->password != NULL ? 1 : new_can_ask(wizard) ? SUDO_TRIES : 0;

    if (as_user(wizard, server, "sudo -n true", NULL, &output)) {
        return true;
    }
    if (!as_user(wizard, server, "sh -c 'command -v sudo'", NULL, &output)) {
        return new_fail(
            wizard, BATON_REFUSED,
            "%s has no sudo, so %s can't become root. As root there: apt install sudo && adduser "
            "%s sudo",
            server->host, wizard->user, wizard->user);
    }
    snprintf(output.complaint, sizeof output.complaint, "it wants a password (--password-file)");
    snprintf(
        question, sizeof question, "Password of %s for sudo on %s", wizard->user, server->host);
    while (tries-- > 0) {
        free(server->password);
        server->password = wizard->password != NULL ? strdup(wizard->password)
                                                    : new_ask_password(wizard, question);
        if (server->password == NULL) {
            return false;
        }
        if (as_user(wizard, server, "sudo -S -p '' true", server->password, &output)) {
            return true;
        }
    }
    return new_fail(
        wizard, BATON_REFUSED,
        "sudo on %s refuses %s: %s\nCheck the password, and that %s may run every command by sudo",
        server->host, wizard->user, output.complaint, wizard->user);
}

bool new_log_in(struct wizard *wizard, struct new_server *server)
{
    struct new_output output;
    bool root = strcmp(wizard->user, "root") == 0;

    fflush(wizard->out);
    if (!as_user(wizard, server, "true", NULL, &output)) {
        return new_fail(
            wizard, BATON_REFUSED, "%s can't log in to %s: %s\n%s", wizard->user, server->host,
            output.complaint,
            root ? "Debian lets root in by key only. Name a user that may use sudo: --user"
                 : "Check the user and the password; a script gives it by --password-file");
    }
    return root || become_root(wizard, server);
}

void new_log_out(struct wizard *wizard, struct new_server *server)
{
    struct ssh_words words = {0};
    struct new_output output;
    char *socket = text_format("%s/%d", wizard->folder, (int)(server - wizard->server));

    if (access(socket, F_OK) == 0) {
        begin_shared(wizard, server, &words);
        ssh_words_add(&words, "-Oexit");
        run_ssh(wizard, server, &words, NULL, NULL, NULL, &output);
        unlink(socket);
    }
    free(socket);
}

/* The script is sent on stdin, because a login shell that is not a Bourne shell would take it
 * apart. With -k, sudo always reads the password before it. */
bool new_as_root(
    struct wizard *wizard, struct new_server *server, const char *what, const char *function,
    const char *first, const char *second, struct new_output *output)
{
    const char *command = strcmp(wizard->user, "root") == 0 ? "sh"
                          : server->password != NULL        ? "sudo -k -S -p '' sh"
                                                            : "sudo -n sh";
    char *functions = node_script_functions();
    char *call = ssh_quote((const char *[]){function, first, second, NULL});
    char *input = text_format(
        "%s\n%s\n%s%s", server->password != NULL ? server->password : "", functions, new_server_sh,
        call);
    bool ok = as_user(wizard, server, command, input, output);

    frame_wipe(input);
    free(call);
    free(functions);
    return ok ||
           new_fail(wizard, BATON_IO, "can't %s on %s: %s", what, server->host, output->complaint);
}

bool new_try_key(struct wizard *wizard, const struct new_server *server)
{
    struct ssh_words words = {0};
    struct new_output output;

    ssh_words_add(&words, "ssh");
    ssh_words_add(&words, "-Fnone"); /* The administrator's keys must not help. */
    return run_ssh(wizard, server, &words, wizard->key, "true", NULL, &output) ||
           new_fail(
               wizard, BATON_REFUSED,
               "%s does not let root in by Baton's key: %s\nIts sshd_config needs "
               "\"PermitRootLogin "
               "prohibit-password\", and no AllowUsers or AuthorizedKeysFile that keeps root out",
               server->host, output.complaint);
}
