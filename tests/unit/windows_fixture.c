#include "windows_fixture.h"

#include "live_server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <glob.h>
#include <netinet/in.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

/* Not a child of ours: the tests look for those that are left. It ends when `keep` is closed. */
static FILE *start_apart(const char *const *words, int *keep)
{
    const char *argv[40] = {"/bin/sh", "-c", "exec 3<&0; \"$@\" <&3 3<&- & exit 0", "sh"};
    posix_spawn_file_actions_t actions;
    int in[2], out[2], status;
    pid_t pid;

    for (int i = 0; words[i] != NULL; i++) {
        argv[4 + i] = words[i];
    }
    ck_assert_int_eq(pipe2(in, O_CLOEXEC), 0);
    ck_assert_int_eq(pipe2(out, O_CLOEXEC), 0);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, in[0], 0);
    posix_spawn_file_actions_adddup2(&actions, out[1], 1);
    ck_assert_int_eq(posix_spawn(&pid, argv[0], &actions, NULL, (char *const *)argv, environ), 0);
    waitpid(pid, &status, 0);
    posix_spawn_file_actions_destroy(&actions);
    close(in[0]);
    close(out[1]);
    *keep = in[1];
    return fdopen(out[0], "r");
}

static void set_path(const struct windows *w, const char *name, const char *file)
{
    char text[256];

    snprintf(text, sizeof text, "%s/%s", w->f.dir, file);
    setenv(name, text, 1);
}

static void kdc_up(struct windows *w)
{
    char port[16], text[64] = "";
    FILE *said;

    w->kdc_port = port_closed();
    snprintf(port, sizeof port, "%d", w->kdc_port);
    said = start_apart(
        (const char *[]){SOURCE_DIR "/tests/windows/kdc", w->f.dir, port, WINDOWS_PASSWORD, NULL},
        &w->kdc_keep);
    ck_assert_ptr_nonnull(fgets(text, sizeof text, said));
    ck_assert_str_eq(text, "ready\n");
    fclose(said);
    set_path(w, "KRB5_KTNAME", "hosts.keytab");
}

static void lab_up(struct windows *w)
{
    char key[128], line[128], name[32], address[32];
    const char *argv[] = {
        WINDOWS_LAB,
        "--cert",
        w->ca,
        "--key",
        key,
        "--user",
        "baton",
        "--password-file",
        w->secret_file[0],
        "--host",
        "server01=127.0.0.1:0",
        "--host",
        "server02=127.0.0.1:0",
        "--http",
        "server01=127.0.0.1:0",
        "--http",
        "server02=127.0.0.1:0",
        "--ssh",
        "server01",
        "--control",
        "127.0.0.1:0",
        NULL};
    int *port[] = {&w->https[0], &w->https[1], &w->http[0], &w->http[1], &w->ssh, &w->control};
    FILE *said;

    snprintf(key, sizeof key, "%s/key.pem", w->f.dir);
    said = start_apart(argv, &w->keep);
    for (size_t i = 0; i < sizeof port / sizeof port[0]; i++) {
        ck_assert_ptr_nonnull(fgets(line, sizeof line, said));
        ck_assert_int_eq(sscanf(line, "%31s %31s %d", name, address, port[i]), 3);
    }
    ck_assert_ptr_nonnull(fgets(line, sizeof line, said));
    fclose(said);
}

static void take_fingerprint(struct windows *w)
{
    char command[256], text[256] = "";
    FILE *pipe;

    snprintf(command, sizeof command, "openssl x509 -in %s -outform DER | sha256sum", w->ca);
    pipe = popen(command, "r"); /* NOLINT(cert-env33-c): the test's own folder */
    ck_assert_ptr_nonnull(fgets(text, sizeof text, pipe));
    pclose(pipe);
    snprintf(w->fingerprint, sizeof w->fingerprint, "%.64s", text);
}

static void by_winrm(struct windows *w, bool basic)
{
    w->group.n_nodes = 2;
    for (int i = 0; i < 2; i++) {
        struct config_node *node = &w->group.node[i];

        node->name = (char *)(i == 0 ? "server01" : "server02");
        node->address = (char *)"127.0.0.1";
        node->transport = CONFIG_WINRM;
        node->winrm.user = (char *)"baton";
        node->winrm.secret = w->secret[0].name;
        node->winrm.port = basic ? w->https[i] : w->http[i];
        node->winrm.auth = basic ? CONFIG_BASIC : CONFIG_NEGOTIATE;
        node->winrm.scheme = basic ? CONFIG_HTTPS : CONFIG_EITHER;
        node->winrm.ca_file = basic ? w->ca : NULL;
    }
}

/* The key may run one command only, which takes the place of cmd.exe. */
static void by_ssh(struct windows *w, bool real)
{
    char key[1024];
    int at;

    sshd_keys(&w->sshd, w->f.dir);
    if (real) {
        at = snprintf(
            key, sizeof key,
            "command=\"TMPDIR=$HOME DOTNET_EnableDiagnostics=0 POWERSHELL_TELEMETRY_OPTOUT=1 "
            "XDG_CACHE_HOME=" PWSH ".cache " /* it writes there after the test has ended */
            "exec " PWSH " ${SSH_ORIGINAL_COMMAND#powershell.exe}\" ");
    } else {
        at = snprintf(
            key, sizeof key, "command=\"exec " WINDOWS_LAB " --shell 127.0.0.1:%d\" ", w->ssh);
    }
    snprintf(key + at, sizeof key - (size_t)at, "%s", fixture_text(&w->f, "client.pub"));
    fixture_file(&w->f, "client.pub", 0600, key);
    sshd_begin(&w->sshd, "host");
    sshd_group(&w->sshd, &w->group);
    w->group.node[0].ssh.powershell = true;
}

void windows_up(struct windows *w, enum windows_way way, bool domain)
{
    memset(w, 0, sizeof *w);
    fixture_prepare(&w->f);
    server_certificate(w->f.dir, "server01.lan");
    fixture_file(&w->f, "password", 0600, WINDOWS_PASSWORD "\n");
    fixture_file(&w->f, "share", 0600, "sh'are $ü\n");
    for (int i = 0; i < 2; i++) {
        snprintf(
            w->secret_file[i], sizeof w->secret_file[i], "%s/%s", w->f.dir,
            i == 0 ? "password" : "share");
        w->secret[i].name = (char *)(i == 0 ? "windows" : "share");
        w->secret[i].file = w->secret_file[i];
    }
    snprintf(w->ca, sizeof w->ca, "%s/cert.pem", w->f.dir);
    take_fingerprint(w);
    set_path(w, "KRB5_CONFIG", "krb5-lab.conf");
    setenv("KRB5RCACHENAME", "none:", 1); /* nothing beside the fixture's folder */
    if (domain) {
        kdc_up(w);
    } else {
        fixture_file(&w->f, "krb5-lab.conf", 0644, "[libdefaults]\ndns_lookup_kdc = false\n");
    }
    lab_up(w);
    w->f.n_descriptors += 1 + domain;
    if (way >= WINDOWS_SSH) {
        by_ssh(w, way == WINDOWS_PWSH);
    } else {
        by_winrm(w, way == WINDOWS_BASIC);
    }
    w->group.name = (char *)"mail";
    w->group.share = (char *)WINDOWS_SHARE;
    w->f.config.n_secrets = 2;
    w->f.config.secret = w->secret;
    w->f.config.n_groups = 1;
    w->f.config.group = &w->group;
    fixture_begin(&w->f);
}

static bool has_one_thread(void *arg)
{
    glob_t tasks;
    bool one = glob("/proc/self/task/*", 0, NULL, &tasks) == 0 && tasks.gl_pathc == 1;

    (void)arg;
    globfree(&tasks);
    return one;
}

void windows_down(struct windows *w, bool tidy)
{
    answer_fini(&w->a);
    live_free(w->f.world);
    w->f.world = NULL;
    fixture_until(&w->f, has_one_thread, NULL); /* One that renews a ticket has a socket open. */
    if (w->sshd.pid != 0) {
        windows_until(w, "return lab.counts 'server01'", "0 shells, 0 commands");
        sshd_kill(&w->sshd);
    } else if (tidy) {
        ck_assert_str_eq(windows_lua(w, "return lab.counts 'server01'"), "0 shells, 0 commands");
    }
    fixture_down(&w->f);
    close(w->keep);
    if (w->kdc_keep != 0) {
        close(w->kdc_keep);
    }
}

int windows_ways(enum windows_way last)
{
    if (last >= WINDOWS_SSH && sshd_missing() != NULL) {
        printf("skipped: %s\n", sshd_missing());
        return WINDOWS_SSH;
    }
    if (last == WINDOWS_PWSH && access(PWSH, X_OK) != 0) {
        printf("skipped: there is no real PowerShell (tests/windows/fetch)\n");
        return WINDOWS_PWSH;
    }
    return (int)last + 1;
}

void windows_start_anew(struct windows *w)
{
    live_free(w->f.world);
    event_base_free(w->f.base);
    fixture_begin(&w->f);
}

void windows_reload(struct windows *w)
{
    live_set_config(w->f.world, &w->f.config);
}

const char *windows_lua(struct windows *w, const char *chunk)
{
    static char text[16384];
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    size_t len = 0;
    ssize_t n;
    char *body;

    address.sin_port = htons((uint16_t)w->control);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    dprintf(
        fd, "POST / HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: %zu\r\n\r\n%s",
        strlen(chunk), chunk);
    while ((n = read(fd, text + len, sizeof text - 1 - len)) > 0) {
        len += (size_t)n;
    }
    close(fd);
    text[len] = '\0';
    ck_assert_msg(strncmp(text, "HTTP/1.1 200", 12) == 0, "%s: %s", chunk, text);
    body = strstr(text, "\r\n\r\n") + 4;
    body[strcspn(body, "\n")] = '\0';
    return body;
}

struct wanted {
    struct windows *w;
    const char *chunk, *text;
};

static bool returns(void *arg)
{
    const struct wanted *wanted = arg;

    return strcmp(windows_lua(wanted->w, wanted->chunk), wanted->text) == 0;
}

void windows_until(struct windows *w, const char *chunk, const char *text)
{
    fixture_until(&w->f, returns, &(struct wanted){w, chunk, text});
}

struct world_request windows_request(const char *const *argv, int64_t timeout_ms)
{
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = timeout_ms, .group = "mail"};

    request.u.exec.node = "server01";
    request.u.exec.argv = argv;
    request.u.exec.output_max = 65536;
    return request;
}

void windows_ask(struct windows *w, const char *script)
{
    struct world_request request = windows_request(WINDOWS_SCRIPT(script), 25000);

    fixture_ask(&w->f, &request, &w->a);
}
