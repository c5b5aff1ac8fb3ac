#include "screen.h"

#include "baton/cli/baton.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#define ENTER "\033[?1049h\033[?25l\033[2J" /* the other screen, no cursor */
#define LEAVE "\033[?25h\033[?1049l"

static volatile sig_atomic_t left, stopped;
static struct termios before;
static bool keys;      /* there is a terminal that they are typed at */
static char typed[64]; /* and not yet obeyed: a key that is held comes many times at once */

static void on_end(int number)
{
    (void)number;
    left = 1;
}

static void on_stop(int number)
{
    (void)number;
    stopped = 1;
}

/* Nothing to do: that poll ends is enough, the size is asked for each time. */
static void on_size(int number)
{
    (void)number;
}

/* Whole, also where a signal comes in between. */
static void screen_put(const char *text, size_t len)
{
    fflush(stdout);
    while (len > 0) {
        ssize_t n = write(STDOUT_FILENO, text, len);

        if (n < 0 && errno != EINTR) {
            return;
        }
        text += n > 0 ? n : 0;
        len -= n > 0 ? (size_t)n : 0;
    }
}

static void enter(void)
{
    struct termios raw = before;

    if (keys) {
        raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
        tcsetattr(STDIN_FILENO, TCSANOW, &raw);
    }
    screen_put(ENTER, sizeof ENTER - 1);
}

void screen_begin(void)
{
    static const int ends[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    struct sigaction action = {.sa_handler = on_end}; /* no restart: poll ends */
    size_t i;

    for (i = 0; i < sizeof ends / sizeof ends[0]; i++) {
        sigaction(ends[i], &action, NULL);
    }
    action.sa_handler = on_stop;
    sigaction(SIGTSTP, &action, NULL);
    action.sa_handler = on_size;
    sigaction(SIGWINCH, &action, NULL);
    keys = tcgetattr(STDIN_FILENO, &before) == 0;
    enter();
}

void screen_end(void)
{
    screen_put(LEAVE, sizeof LEAVE - 1);
    if (keys) {
        tcsetattr(STDIN_FILENO, TCSANOW, &before);
    }
}

static enum screen_key read_key(void)
{
    static const struct {
        const char *typed;
        enum screen_key key;
    } known[] = {
        {"q", SCREEN_LEAVE},     {"Q", SCREEN_LEAVE},     {"\033", SCREEN_LEAVE},
        {"?", SCREEN_HELP},      {"h", SCREEN_HELP},      {"\033[A", SCREEN_UP},
        {"\033OA", SCREEN_UP},   {"k", SCREEN_UP},        {"\033[B", SCREEN_DOWN},
        {"\033OB", SCREEN_DOWN}, {"j", SCREEN_DOWN},      {"\033[5~", SCREEN_PAGE_UP},
        {"b", SCREEN_PAGE_UP},   {" ", SCREEN_PAGE_DOWN}, {"\033[6~", SCREEN_PAGE_DOWN},
    };
    size_t i, len;
    ssize_t n;

    if (typed[0] == '\0') {
        n = read(STDIN_FILENO, typed, sizeof typed - 1);
        if (n <= 0) {
            return SCREEN_LEAVE; /* the terminal is gone */
        }
        typed[n] = '\0';
    }
    for (i = 0; i < sizeof known / sizeof known[0]; i++) {
        len = strlen(known[i].typed);
        if (strncmp(typed, known[i].typed, len) == 0 &&
            (typed[len] == '\0' || strcmp(known[i].typed, "\033") != 0)) {
            memmove(typed, typed + len, strlen(typed + len) + 1);
            return known[i].key;
        }
    }
    typed[0] = '\0';
    return SCREEN_OTHER;
}

enum screen_key screen_wait(int fd, int wait_ms)
{
    struct pollfd wait[2] = {{.fd = STDIN_FILENO, .events = POLLIN}, {.fd = fd, .events = POLLIN}};

    if (typed[0] != '\0' || (poll(wait, 2, wait_ms) > 0 && wait[0].revents != 0)) {
        return read_key();
    }
    if (stopped) { /* as every program: the shell's own screen, until it goes on */
        stopped = 0;
        screen_end();
        raise(SIGSTOP);
        enter();
    }
    return left ? SCREEN_LEAVE : SCREEN_NONE;
}

/* One write for all, so that no half of it is ever seen. */
int screen_draw(const char *text, int top, const char *foot)
{
    int rows, columns, lines = 0, row;
    char *frame = NULL;
    size_t size = 0;
    const char *at;
    FILE *out;

    print_size(&rows, &columns);
    for (at = strchr(text, '\n'); at != NULL; at = strchr(at + 1, '\n')) {
        lines++;
    }
    top = top > lines - (rows - 1) ? lines - (rows - 1) : top;
    top = top < 0 ? 0 : top;
    out = open_memstream(&frame, &size);
    for (row = 0, at = text; row < top; row++) {
        at = strchr(at, '\n') + 1;
    }
    fputs("\033[H", out);
    for (row = 0; row < rows - 1; row++) {
        int len = (int)strcspn(at, "\n");

        fprintf(out, "%.*s\033[K\r\n", len, at);
        at += len + (at[len] == '\n');
    }
    fprintf(
        out, "%s%.*s%s%s\033[K", print_dim(), columns - 1, foot,
        lines > top + rows - 1 ? "  ↓ more"
        : top > 0              ? "  ↑ more"
                               : "",
        print_plain());
    fclose(out);
    screen_put(frame, size);
    free(frame);
    return top;
}
