/* Handles logins and sudo for `baton new`, using the OpenSSH programs. */
#include "baton/wizard/new.h"

#include "base/embed.h"
#include "base/text.h"
#include "engine/known_ports.h"
#include "live/node/frame.h"
#include "live/node/node_script.h"
#include "live/secret.h"
#include "live/ssh/ssh_command.h"
#include "system/descriptor.h"
#include "system/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define PASSWORD_TRIES 3
#define SSH_FAILED     255 /* The exit code for an error of ssh itself. */
#define ENGLISH_SUDO   "env LC_ALL=C sudo"
#define PENALTY_MAX_S  40 /* With sshd's defaults, failed logins cause a lockout of about 20 s. */

EMBED_TEXT(new_server_sh, BATON_NEW_SERVER_SH);
EMBED_TEXT(new_cgroup_sh, BATON_CGROUP_SH);
EMBED_TEXT(new_mounts_sh, BATON_MOUNTS_SH);
EMBED_TEXT(new_disk_users_sh, BATON_DISK_USERS_SH);
EMBED_TEXT(new_properties_sh, BATON_PROPERTIES_SH);
EMBED_TEXT(new_failed_stop_sh, BATON_FAILED_STOP_SH);
EMBED_TEXT(new_unit_sh, BATON_UNIT_SH);
EMBED_TEXT(new_members_sh, BATON_MEMBERS_SH);
EMBED_TEXT(new_askpass_sh, BATON_NEW_ASKPASS_SH);
EMBED_TEXT(new_keys_sh, BATON_KEYS_SH);
EMBED_TEXT(new_account_sh, BATON_ACCOUNT_SH);
EMBED_TEXT(new_undo_sh, BATON_UNDO_SH);
EMBED_TEXT(new_disk_mark_sh, BATON_DISK_MARK_SH);
EMBED_TEXT(new_replication_sh, BATON_REPLICATION_SH);
EMBED_TEXT(new_unit_links_sh, BATON_UNIT_LINKS_SH);
EMBED_TEXT(new_site_sh, BATON_SITE_SH);
EMBED_TEXT(new_postfix_queue_sh, BATON_POSTFIX_QUEUE_SH);

static void read_captured_output(int fd, char *text, size_t size)
{
    ssize_t n = pread(fd, text, size - 1, 0);

    text[n > 0 ? n : 0] = '\0';
}

static void save_last_error(char *text, struct new_output *output)
{
    size_t len = strlen(text);
    const char *last, *methods;

    while (len > 0 && strchr("\r\n ", text[len - 1]) != NULL) {
        text[--len] = '\0';
    }
    last = strrchr(text, '\n');
    last = last != NULL ? last + 1 : text;
    methods = strstr(last, "Permission denied (");
    output->is_dropped = strstr(last, "Connection closed by ") != NULL ||
                         strstr(last, "Connection reset by ") != NULL;
    output->account_refused = methods != NULL;
    output->takes_password = methods != NULL && strstr(methods, "password") != NULL;
    output->lacks_password =
        strstr(last, "password") != NULL || strcasestr(last, "authentication") != NULL;
    text_copy(output->last_error, sizeof output->last_error, len > 0 ? last : "no error message");
    text_replace_controls(output->last_error, "");
}

/* The program stays in this process group, because ssh prompts for passwords on the terminal. Its
 * stdin, stdout and stderr are memfds, so neither side can block on a full pipe. */
bool new_run_program(const char *const *argv, const char *input, struct new_output *output)
{
    posix_spawn_file_actions_t actions;
    int fd[3], err, status = 1;
    pid_t pid;

    posix_spawn_file_actions_init(&actions);
    for (int i = 0; i < 3; i++) {
        fd[i] = memfd_create("stream", MFD_CLOEXEC);
        fchmod(fd[i], 0600); /* ssh-keygen refuses a key that others can read. */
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
    read_captured_output(fd[2], output->out, sizeof output->out);
    save_last_error(output->out, output);
    read_captured_output(fd[1], output->out, sizeof output->out);
    text_replace_controls(output->out, "\n");
    for (int i = 0; i < 3; i++) {
        close(fd[i]);
    }
    posix_spawn_file_actions_destroy(&actions);
    output->is_locked_out = false;
    output->is_cut_off = !WIFEXITED(status) || WEXITSTATUS(status) == SSH_FAILED;
    return status == 0;
}

int new_ssh_get_port(const struct wizard *wizard)
{
    if (wizard->args->ssh_port != 0) {
        return (int)wizard->args->ssh_port;
    }
    if (wizard->model != NULL && wizard->model->ssh.port != 0) {
        return wizard->model->ssh.port;
    }
    return 22;
}

/* A dropped connection does not prolong the penalty. */
bool new_ssh_await_admission(
    const struct wizard *wizard, const struct new_server *server, int port,
    struct new_output *failure)
{
    if (!new_greets_with(server->address, port, SSH_DROP_NOTICE)) {
        return false;
    }
    new_end_progress(wizard);
    fprintf(
        wizard->out,
        "sshd on %s locks the controller out, as after several failed logins "
        "(PerSourcePenalties).\n"
        "Waiting for up to %d s.\n",
        server->host, PENALTY_MAX_S);
    fflush(wizard->out);
    for (int second = 0; second < PENALTY_MAX_S && !new_interrupted; second++) {
        sleep(1);
        if (!new_greets_with(server->address, port, SSH_DROP_NOTICE)) {
            return true;
        }
    }
    failure->is_locked_out = true;
    text_copy(failure->last_error, sizeof failure->last_error, SSH_DROP_REASON);
    return false;
}

char *new_read_password(struct wizard *wizard, const char *flag, const char *path)
{
    struct baton_error error;
    char line[SECRET_MAX + 1];

    if (!secret_read_line(path, line, &error)) {
        baton_set_error(&wizard->error, BATON_INVALID, "%s %s", flag, error.text);
        return NULL;
    }
    return strdup(line);
}

/* Prepares the SSH_ASKPASS script, because ssh takes a password only from a terminal or a program,
 * and reads --password-file. The script is a memfd, because /tmp may be mounted noexec. */
bool new_prepare_askpass(struct wizard *wizard)
{
    wizard->askpass = memfd_create("askpass", MFD_CLOEXEC);
    dprintf(wizard->askpass, "%s", new_askpass_sh);
    if (wizard->args->password_file == NULL) {
        return true;
    }
    wizard->password = new_read_password(wizard, "--password-file", wizard->args->password_file);
    return wizard->password != NULL;
}

/* Takes ownership of `option`. */
static void add_option(struct ssh_args *words, char *option)
{
    ssh_args_add_option(words, option);
    free(option);
}

/* Adds the key files of the sudo user and of root: under sudo, ssh would find only root's. */
static void add_identities(struct ssh_args *words)
{
    static const char *const names[] = {"id_ed25519", "id_ecdsa", "id_rsa"};
    const char *users[] = {getenv("SUDO_USER"), "root"};

    for (size_t i = 0; users[0] != NULL && i < 2; i++) {
        struct passwd entry, *user = NULL;
        char buffer[4096];

        if (getpwnam_r(users[i], &entry, buffer, sizeof buffer, &user) != 0) {
            continue;
        }
        for (size_t j = 0; user != NULL && j < sizeof names / sizeof names[0]; j++) {
            char *path = text_format_alloc("-i%s/.ssh/%s", user->pw_dir, names[j]);

            if (access(path + 2, R_OK) == 0) {
                ssh_args_add(words, path);
            }
            free(path);
        }
    }
}

/* Appends batond's login options, the host and the command to `words`, and runs ssh. If `key` is
 * NULL, logs in as the administrator. */
static bool run_ssh(
    const struct wizard *wizard, const struct new_server *server, struct ssh_args *words, char *key,
    const char *command, const char *input, struct new_output *output)
{
    char *user = strdup(key != NULL ? server->account : wizard->user);
    char *known_hosts = strdup(wizard->temp_hosts);
    struct config_node node = {
        .ssh = {
            .user = user,
            .port = new_ssh_get_port(wizard),
            .identity = key,
            .known_hosts = known_hosts}};
    bool ok, may_be_dropped;

    if (server->login != NULL) {
        node.ssh = server->login->ssh;
        node.ssh.known_hosts = known_hosts;
    }
    /* ssh uses the first ConnectTimeout given; keep it short, because the user is waiting. */
    ssh_args_add_option(words, "ConnectTimeout=10");
    ssh_args_add_login(words, &node);
    add_option(words, text_format_alloc("HostName=%s", server->address));
    ssh_args_add(words, server->host);
    if (command != NULL) {
        ssh_args_add(words, command);
    }
    ok = new_run_program((const char *const *)words->arg, input, output);
    /* OpenSSH 10 prints nothing if sshd closes the connection before its greeting. */
    may_be_dropped = output->is_cut_off && !output->account_refused && output->out[0] == '\0';
    if (may_be_dropped && !new_interrupted &&
        new_ssh_await_admission(wizard, server, node.ssh.port != 0 ? node.ssh.port : 22, output)) {
        ok = new_run_program((const char *const *)words->arg, input, output);
    }
    ssh_args_free(words);
    free(known_hosts);
    free(user);
    return ok;
}

static void add_control_path(
    const struct wizard *wizard, const struct new_server *server, struct ssh_args *words)
{
    ssh_args_add(words, "ssh");
    add_option(
        words,
        text_format_alloc("ControlPath=%s/%d", wizard->temp_dir, (int)(server - wizard->server)));
}

/* Runs a command as the login user. The ssh connection is reused, to avoid password prompts. */
static bool run_as_user(
    const struct wizard *wizard, const struct new_server *server, const char *command,
    const char *input, struct new_output *output)
{
    bool gets_password =
        wizard->password != NULL && server >= wizard->server + wizard->password_from;
    struct ssh_args words = {0};
    bool ok;

    add_control_path(wizard, server, &words);
    ssh_args_add_option(&words, "ControlMaster=auto");
    ssh_args_add_option(
        &words, "ControlPersist=10m"); /* ssh's master exits even if baton is killed. */
    if (server->login != NULL) {
        return run_ssh(wizard, server, &words, NULL, command, input, output);
    }
    if (gets_password || wizard->lets_ssh_ask) {
        ssh_args_add_option(&words, "BatchMode=no");
    }
    if (gets_password && !wizard->lets_ssh_ask) {
        char *askpass = text_format_alloc("/proc/%d/fd/%d", (int)getpid(), wizard->askpass);

        ssh_args_add_option(&words, "NumberOfPasswordPrompts=1");
        setenv("SSH_ASKPASS", askpass, 1);
        setenv("SSH_ASKPASS_REQUIRE", "force", 1);
        setenv("BATON_PASSWORD", wizard->password, 1);
        free(askpass);
    }
    add_identities(&words);
    ok = run_ssh(wizard, server, &words, NULL, command, input, output);
    unsetenv("BATON_PASSWORD");
    unsetenv("SSH_ASKPASS_REQUIRE");
    return ok;
}

/* Asks for the administrator's password, which then is tried for the login and for sudo, on this
 * server and on the later ones. An earlier server could get it by ending its connection. */
static bool replace_password(
    struct wizard *wizard, const struct new_server *server, const char *account)
{
    free(wizard->password);
    wizard->password_from = (int)(server - wizard->server);
    wizard->password = new_prompt_password(wizard, account, wizard->password_from);
    return wizard->password != NULL;
}

static bool may_ask_password(const struct wizard *wizard)
{
    return wizard->args->password_file == NULL && new_can_prompt(wizard) && !new_interrupted;
}

static bool try_sudo(struct wizard *wizard, struct new_server *server, struct new_output *output)
{
    if (wizard->password == NULL ||
        !run_as_user(wizard, server, ENGLISH_SUDO " -S -p '' true", wizard->password, output)) {
        return false;
    }
    server->password = strdup(wizard->password);
    return true;
}

/* Fails for an account that no password would make root. */
static bool fail_without_sudo(
    struct wizard *wizard, const struct new_server *server, const char *refusal)
{
    struct new_output output;
    bool is_debian = run_as_user(wizard, server, "test -e /usr/bin/apt", NULL, &output);
    bool is_suse = run_as_user(wizard, server, "test -e /usr/bin/zypper", NULL, &output);
    const char *rpm_installer = is_suse ? "zypper" : "dnf";
    const char *group = is_debian ? "sudo" : "wheel";

    if (!run_as_user(wizard, server, "sh -c 'command -v sudo'", NULL, &output)) {
        return new_fail(
            wizard, BATON_REFUSED,
            "%s has no sudo, so %s can't become root. As root there: %s install sudo && usermod "
            "-aG %s %s",
            server->host, wizard->user, is_debian ? "apt" : rpm_installer, group, wizard->user);
    }
    return new_fail(
        wizard, BATON_REFUSED,
        "sudo on %s refuses %s: %s\nThe password is not the cause. Name a --user that may run "
        "every command by sudo. Or, as root there: usermod -aG %s %s",
        server->host, wizard->user, refusal, group, wizard->user);
}

static bool check_sudo_access(struct wizard *wizard, struct new_server *server)
{
    struct new_output output;
    char account[2 * NEW_WORD_SIZE];
    bool ok = run_as_user(wizard, server, ENGLISH_SUDO " -n true", NULL, &output) ||
              (output.lacks_password && try_sudo(wizard, server, &output));

    snprintf(account, sizeof account, "%s for sudo", wizard->user);
    for (int i = 0; !ok && i < PASSWORD_TRIES && may_ask_password(wizard) && output.lacks_password;
         i++) {
        if (!replace_password(wizard, server, account)) {
            return false;
        }
        ok = try_sudo(wizard, server, &output);
    }
    if (!ok && output.lacks_password) {
        return new_fail(
            wizard, BATON_REFUSED,
            "sudo on %s refuses %s: %s\nCheck the password; in a script, use --password-file",
            server->host, wizard->user, output.last_error);
    }
    return ok || fail_without_sudo(wizard, server, output.last_error);
}

static bool try_login(
    struct wizard *wizard, const struct new_server *server, struct new_output *output)
{
    bool ok;

    new_show_progress(wizard, "%s: log in", server->host);
    ok = run_as_user(wizard, server, "true", NULL, output);
    new_end_progress(wizard);
    return ok;
}

/* Tries the keys and the known password, and then asks for a password. If the server takes none, or
 * the answer is empty, ssh itself prompts for a passphrase or a one-time code. */
static bool authenticate(
    struct wizard *wizard, const struct new_server *server, struct new_output *output)
{
    bool ok = try_login(wizard, server, output);

    for (int i = 0; !ok && i < PASSWORD_TRIES && may_ask_password(wizard); i++) {
        bool takes_password = output->takes_password;

        if (i > 0 && output->account_refused) {
            fprintf(wizard->out, "Refused. To use a key with a passphrase, just press Enter.\n");
        }
        if (!output->account_refused ||
            (takes_password && !replace_password(wizard, server, wizard->user))) {
            return false;
        }
        if (takes_password && wizard->password[0] != '\0') {
            ok = try_login(wizard, server, output);
            continue;
        }
        free(wizard->password);
        wizard->password = NULL;
        wizard->lets_ssh_ask = true;
        ok = run_as_user(wizard, server, "true", NULL, output);
        wizard->lets_ssh_ask = false;
        break;
    }
    return ok;
}

bool new_ssh_log_in(struct wizard *wizard, struct new_server *server)
{
    struct new_output output;
    bool root = strcmp(wizard->user, "root") == 0;

    if (!authenticate(wizard, server, &output)) {
        if (output.is_locked_out) {
            return new_fail(wizard, BATON_IO, "%s: %s", server->host, output.last_error);
        }
        return new_fail(
            wizard, BATON_REFUSED, "%s can't log in to %s: %s\n%s", wizard->user, server->host,
            output.last_error,
            root ? "Baton needs no root login. Name a user that may use sudo: --user"
                 : "Check the user and the password; in a script, use --password-file");
    }
    return root || check_sudo_access(wizard, server);
}

void new_ssh_log_out(struct wizard *wizard, struct new_server *server)
{
    struct ssh_args words = {0};
    struct new_output output;
    char *socket = text_format_alloc("%s/%d", wizard->temp_dir, (int)(server - wizard->server));

    if (access(socket, F_OK) == 0) {
        add_control_path(wizard, server, &words);
        ssh_args_add(&words, "-Oexit");
        run_ssh(wizard, server, &words, NULL, NULL, NULL, &output);
        unlink(socket);
    }
    free(socket);
}

/* Sends the script on stdin, because a login shell that is not a Bourne shell would mangle it as an
 * argument. With -k, sudo always consumes the password line that precedes the script. */
bool new_ssh_run(
    struct wizard *wizard, struct new_server *server, const char *what, const char *function,
    const char *first, const char *second, struct new_output *output)
{
    const char *user = server->login != NULL ? server->login->ssh.user : wizard->user;
    const char *sudo_shell = server->password != NULL ? "sudo -k -S -p '' sh" : "sudo -n sh";
    const char *command = strcmp(user, "root") == 0 ? "sh" : sudo_shell;
    char *functions = node_script_library();
    char *call = ssh_quote_argv((const char *[]){function, first, second, NULL});
    char *input = text_format_alloc(
        "%s\n%s\n%s%s%s%s%s%s%s%s%s%s%s%s%s%s%s%sSMTP_PORTS='%s' MAILBOX_PORTS='%s%s'\n%s",
        server->password != NULL ? server->password : "", functions, new_cgroup_sh, new_mounts_sh,
        new_disk_users_sh, new_properties_sh, new_failed_stop_sh, new_unit_sh, new_members_sh,
        new_undo_sh, new_keys_sh, new_account_sh, new_unit_links_sh, new_site_sh,
        new_postfix_queue_sh, new_disk_mark_sh, new_replication_sh, new_server_sh,
        known_ports_list("smtp"), known_ports_list("imap"), known_ports_list("pop3"), call);
    bool ok;

    new_show_progress(wizard, "%s: %s", server->host, what);
    ok = run_as_user(wizard, server, command, input, output);
    new_end_progress(wizard);
    frame_free_string(input);
    free(call);
    free(functions);
    return ok ||
           new_fail(wizard, BATON_IO, "can't %s on %s: %s", what, server->host, output->last_error);
}

/* Returns false if another user could choose the key that root's ssh opens, or edit its ssh_config,
 * which can name commands. */
static bool is_safe_login(const struct config_node *node)
{
    struct stat status;

    if (trust_find_untrusted_owner(node->ssh.identity) != 0) {
        return false;
    }
    if (node->ssh.config == NULL || geteuid() != 0) {
        return true;
    }
    return trust_find_untrusted_owner(node->ssh.config) == 0 &&
           stat(node->ssh.config, &status) == 0 && trust_is_administrator(status.st_uid) &&
           (status.st_mode & 022) == 0;
}

bool new_ssh_reuse_login(
    struct wizard *wizard, struct new_server *server, const struct config_node *node, bool is_known)
{
    struct new_output output;
    struct stat before = {0};

    if (node->ssh.identity == NULL || node->ssh.user == NULL ||
        (is_known && node->ssh.known_hosts == NULL) || !is_safe_login(node)) {
        return false;
    }
    stat(wizard->temp_hosts, &before);
    if (is_known) {
        char *known_hosts = new_read_file(wizard, node->ssh.known_hosts);

        new_find_host_keys(node, known_hosts, &output);
        free(known_hosts);
        output.out[strcspn(output.out, "\n")] = '\0';
        new_add_known_host(wizard, output.out);
    }
    server->login = node;
    if (!new_ssh_run(wizard, server, "log in", "echo", "logged", "in", &output) ||
        strstr(output.out, "logged in\n") == NULL) {
        new_ssh_log_out(wizard, server);
        server->login = NULL;
        if (truncate(wizard->temp_hosts, before.st_size) != 0) { /* The host key may be outdated. */
            unlink(wizard->temp_hosts);
        }
    }
    return server->login != NULL;
}

bool new_ssh_find_client(
    struct wizard *wizard, const struct new_server *server, char address[INET6_ADDRSTRLEN])
{
    struct new_output output;
    const char *line = NULL;

    if (run_as_user(wizard, server, "sh", "echo \"baton-client $SSH_CONNECTION\"", &output)) {
        line = strstr(output.out, "baton-client ");
    }
    if (line == NULL || sscanf(line, "baton-client %45[0-9a-f.:]", address) != 1) {
        return new_fail(
            wizard, BATON_IO, "can't read this machine's address from $SSH_CONNECTION on %s: %s",
            server->host, output.last_error);
    }
    return true;
}

bool new_ssh_test_key(struct wizard *wizard, const struct new_server *server)
{
    struct ssh_args words = {0};
    struct new_output output;

    ssh_args_add(&words, "ssh");
    ssh_args_add(&words, "-Fnone"); /* Ignore ssh_config, so that only Baton's key is tried. */
    return run_ssh(wizard, server, &words, wizard->key, "true", NULL, &output) ||
           new_fail(
               wizard, BATON_REFUSED,
               "%s does not let %s in by Baton's key: %s\nIts sshd logs the reason. Name another "
               "account "
               "with --user, or install a key by hand; see baton-setup(7)",
               server->host, server->account, output.last_error);
}
