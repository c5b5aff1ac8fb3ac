#include "cli_fixture.h"
#include "temporary.h"
#include "terminal.h"

#include <check.h>
#include <fcntl.h>
#include <pty.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PATIENCE_S 30
#define WORDS_MAX  32

char cli_out[1 << 18];
int cli_code;

static char folder[64];

/* ---- Its folder -------------------------------------------------------------------------- */

void cli_up(void)
{
    snprintf(folder, sizeof folder, "%s/baton-cli-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    setenv("BATON_SOCKET", cli_path("control.sock"), 1);
    setenv("TERM", "xterm", 1);
    setenv("LC_ALL", "C.UTF-8", 1);
    setenv("TZ", "UTC", 1);
    unsetenv("NO_COLOR");
    unsetenv("SUDO_USER");
}

void cli_down(void)
{
    ck_assert_msg(temporary_remove(folder), "%s can't be removed", folder);
}

const char *cli_path(const char *name)
{
    static char text[4][256];
    static int turn;

    turn = (turn + 1) % 4;
    snprintf(text[turn], sizeof text[turn], "%s/%s", folder, name);
    return text[turn];
}

void cli_put(const char *name, const char *text)
{
    FILE *file = fopen(cli_path(name), "w");

    ck_assert_ptr_nonnull(file);
    fputs(text, file);
    fclose(file);
    chmod(cli_path(name), 0600);
}

const char *cli_get(const char *name)
{
    static char text[65536];
    FILE *file = fopen(cli_path(name), "r");
    size_t n = file != NULL ? fread(text, 1, sizeof text - 1, file) : 0;

    text[n] = '\0';
    if (file != NULL) {
        fclose(file);
    }
    return text;
}

bool cli_has(const char *name)
{
    return access(cli_path(name), F_OK) == 0;
}

void cli_wait_for(const char *name)
{
    const struct timespec pause = {0, 10000000};
    int i;

    for (i = 0; i < PATIENCE_S * 100 && !cli_has(name); i++) {
        nanosleep(&pause, NULL);
    }
    ck_assert_msg(cli_has(name), "%s does not come", name);
}

/* ---- Running it -------------------------------------------------------------------------- */

static void become(const char *words)
{
    char copy[1024], *argv[WORDS_MAX] = {(char *)"baton"}, *save = NULL, *word;
    int n = 1;

    snprintf(copy, sizeof copy, "%s", words);
    for (word = strtok_r(copy, " ", &save); word != NULL && n + 1 < WORDS_MAX; n++) {
        argv[n] = word;
        word = strtok_r(NULL, " ", &save);
    }
    if (getenv("BATON_TEST_LONG") == NULL) { /* to look for leaks takes as long as most commands */
        setenv("ASAN_OPTIONS", "detect_leaks=0", 1);
    }
    execv(BATON_PATH, argv);
    _exit(99);
}

const char *cli_here(const char *words)
{
    static char line[512];

    snprintf(line, sizeof line, "%s --config %s", words, cli_path("baton.xml"));
    return line;
}

struct cli cli_begin(const char *words)
{
    struct cli cli = {0};
    int fd[2];

    ck_assert_int_eq(pipe2(fd, O_CLOEXEC), 0);
    cli.fd = fd[0];
    cli.pid = fork();
    ck_assert_int_ge(cli.pid, 0);
    if (cli.pid == 0) {
        dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
        dup2(fd[1], STDOUT_FILENO);
        dup2(fd[1], STDERR_FILENO);
        become(words);
    }
    close(fd[1]);
    return cli;
}

struct cli cli_begin_on(int rows, int columns, const char *words)
{
    struct winsize size = {.ws_row = (unsigned short)rows, .ws_col = (unsigned short)columns};
    struct cli cli = {0};

    cli.pid = forkpty(&cli.fd, NULL, NULL, &size);
    ck_assert_int_ge(cli.pid, 0);
    if (cli.pid == 0) {
        become(words);
    }
    return cli;
}

static bool hear(struct cli *cli)
{
    ssize_t n = 0;

    if (cli->used + 1 < sizeof cli_out) {
        n = terminal_read(cli->fd, cli_out + cli->used, sizeof cli_out - 1 - cli->used);
    }
    cli->used += n > 0 ? (size_t)n : 0;
    cli_out[cli->used] = '\0';
    return n > 0;
}

void cli_until(struct cli *cli, const char *part)
{
    const char *at;

    cli_out[cli->used] = '\0';
    while ((at = strstr(cli_out + cli->seen, part)) == NULL) {
        ck_assert_msg(hear(cli), "\"%s\" does not come:\n%s", part, cli_out + cli->seen);
    }
    cli->seen = (size_t)(at - cli_out) + strlen(part);
}

void cli_type(const struct cli *cli, const char *keys)
{
    ck_assert_int_eq(write(cli->fd, keys, strlen(keys)), (ssize_t)strlen(keys));
}

void cli_end(struct cli *cli)
{
    int status;

    while (hear(cli)) {
    }
    close(cli->fd);
    ck_assert_int_eq(waitpid(cli->pid, &status, 0), cli->pid);
    cli_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static void finish(struct cli cli)
{
    cli_end(&cli);
    ck_assert_msg(cli_code < 128, "baton died by signal %d:\n%s", cli_code - 128, cli_out);
}

void cli_run(const char *words)
{
    finish(cli_begin(words));
}

void cli_run_on(int columns, const char *words)
{
    finish(cli_begin_on(40, columns, words));
}

void cli_says(const char *part)
{
    ck_assert_msg(strstr(cli_out, part) != NULL, "does not say \"%s\":\n%s", part, cli_out);
}

void cli_says_not(const char *part)
{
    ck_assert_msg(strstr(cli_out, part) == NULL, "says \"%s\":\n%s", part, cli_out);
}

void cli_ends(int code)
{
    ck_assert_msg(cli_code == code, "ended with %d, not %d:\n%s", cli_code, code, cli_out);
}
