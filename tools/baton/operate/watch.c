/* baton status --watch: drawn anew on a terminal, one line for each event in a pipe. */
#include "baton/cli/baton.h"
#include "screen.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define REDRAW_MS   1000 /* ages grow even where nothing happens */
#define PATIENCE_MS 3000 /* then it is said that batond does not answer */
#define ROWS        80   /* of the history that are asked for; most are steps */

/* What the screen shows. batond may end and come back meanwhile. */
struct watch {
    const struct args *args;
    struct client *events; /* NULL: not connected */
    struct client *client; /* for questions; there as long as `events` is */
    json_t *status, *rows; /* its last answers */
    char refused[256];     /* what it said in the place of one */
    int64_t answered_ms, asked_ms;
    bool waits;     /* for an answer */
    bool news, old; /* something happened; the rows are of before */
    bool ended;     /* nobody listened on the socket at the last attempt to connect */
    bool help;
    int top; /* the first line that is shown */
};

static int64_t steady_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void ask_for_events(const struct args *args, struct client *client)
{
    client_send(client, client_request("GET /v1/events", args_group(args)));
}

static bool begin_watch(const struct args *args, struct client *client, int *code)
{
    json_t *answer;
    bool gone, good;

    ask_for_events(args, client);
    answer = client_next(client, 10000, &gone);
    good = bool_at(answer, "ok");
    if (answer == NULL) {
        *code = client_silent(args, client, gone);
    } else if (!good) {
        *code = client_refused(args, answer);
    }
    json_decref(answer);
    return good;
}

/* ---- In a pipe -------------------------------------------------------------------------- */

static void print_event(const struct args *args, const json_t *line)
{
    const char *word = text_at(line, "notice");

    if (args->json) {
        print_json_line(line);
        return;
    }
    printf(
        "%s %s %s%s%s: %s\n", text_at(line, "time"), text_at(line, "group"),
        word[0] != '\0' ? word : text_at(line, "event"),
        text_at(line, "node")[0] != '\0' ? " " : "", text_at(line, "node"), text_at(line, "text"));
    fflush(stdout);
}

static int stream(const struct args *args, struct client *client)
{
    while (ferror(stdout) == 0) {
        bool gone;
        json_t *line = client_next(client, CLIENT_FOR_EVER, &gone);

        if (line == NULL && gone) {
            return client_disconnected(args, client, "; the service has not");
        }
        if (json_object_get(line, "event") != NULL) { /* not how a group stands */
            print_event(args, line);
        }
        json_decref(line);
    }
    return BATON_DONE;
}

/* ---- On a terminal: what is asked ------------------------------------------------------------ */

static void ask_for_status(struct watch *watch)
{
    client_send(watch->client, client_request("GET /v1/groups", args_group(watch->args)));
}

/* The history, if it was asked for, comes before the status. */
static void watch_take(struct watch *watch, json_t *answer)
{
    watch->waits = json_object_get(answer, "rows") != NULL;
    snprintf(
        watch->refused, sizeof watch->refused, "%s",
        text_at(json_object_get(answer, "error"), "text"));
    if (watch->waits) {
        json_decref(watch->rows);
        watch->rows = answer;
        ask_for_status(watch);
    } else if (bool_at(answer, "ok")) {
        json_decref(watch->status);
        watch->status = answer;
        watch->answered_ms = steady_ms();
    } else {
        json_decref(answer);
    }
}

static void lose(struct watch *watch)
{
    client_close(watch->events);
    client_close(watch->client);
    watch->events = watch->client = NULL;
    watch->waits = false;
    watch->news = true; /* connect again at once: batond may only have closed the connection */
}

/* False if batond is not there. */
static bool watch_connect(struct watch *watch)
{
    if (watch->client != NULL || !client_listens(watch->args->socket)) {
        return watch->client != NULL;
    }
    if (watch->events == NULL && (watch->events = client_open(watch->args)) != NULL) {
        ask_for_events(watch->args, watch->events);
    }
    watch->client = watch->events != NULL ? client_open(watch->args) : NULL;
    watch->old = true;
    return watch->client != NULL;
}

static void watch_ask(struct watch *watch, int64_t now_ms)
{
    bool due = now_ms - watch->asked_ms >= (watch->news ? REDRAW_MS / 10 : REDRAW_MS);

    if (!due || watch->waits) {
        return;
    }
    watch->asked_ms = now_ms;
    watch->ended = !watch_connect(watch);
    if (watch->ended) {
        lose(watch);
        watch->news = false;
        return;
    }
    if (watch->old) {
        json_t *request = client_request("GET /v1/history", args_group(watch->args));

        json_object_set_new(request, "limit", json_integer(ROWS));
        client_send(watch->client, request);
    } else {
        ask_for_status(watch);
    }
    watch->waits = true;
    watch->news = watch->old = false;
}

/* All that has come. True if there was something. */
static bool listen_to(struct watch *watch)
{
    bool gone = false, heard = false;
    json_t *line;

    while (watch->waits && (line = client_next(watch->client, 0, &gone)) != NULL) {
        watch_take(watch, line);
        heard = true;
    }
    while (!gone && watch->events != NULL &&
           (line = client_next(watch->events, 0, &gone)) != NULL) {
        heard = watch->news = watch->old = true;
        json_decref(line);
    }
    if (gone) {
        lose(watch);
    }
    return heard || gone;
}

/* ---- On a terminal: what is shown ------------------------------------------------------------ */

static const char *without_batond(const json_t *status)
{
    const json_t *group = json_array_get(json_object_get(status, "groups"), 0);

    return json_is_object(json_object_get(group, "peers"))
               ? "If this server serves, its guardian stops the service within seconds, and "
                 "another server takes over."
               : "The service stays where it is, and nobody moves it.";
}

static void print_silence(FILE *out, const struct watch *watch, int64_t now_ms)
{
    int64_t silent_ms = now_ms - watch->answered_ms;
    char age[64];

    if (watch->refused[0] != '\0') {
        fprintf(out, "%s%s%s\n\n", print_colour("fail"), watch->refused, print_plain());
    } else if (watch->ended || silent_ms > PATIENCE_MS) {
        fprintf(
            out, "%sbatond %s%s. This status is from %s ago. %s See: systemctl status batond\n\n",
            print_colour("fail"), watch->ended ? "has ended" : "does not answer", print_plain(),
            date_span(silent_ms / 1000 * 1000, age, sizeof age), without_batond(watch->status));
    }
}

/* Steps are in the plan above, as long as it runs, and grants in what follows them. */
static bool is_shown(const json_t *row)
{
    const char *kind = text_at(row, "kind");

    return strncmp(kind, "step", 4) != 0 && strcmp(kind, "grant") != 0;
}

static void print_rows(FILE *out, const json_t *rows, int room, int columns)
{
    size_t i = json_array_size(rows), first = i;
    char text[1024];
    int n = 0;

    while (first > 0 && n < room) {
        n += is_shown(json_array_get(rows, --first));
    }
    for (; first < i; first++) {
        const json_t *row = json_array_get(rows, first);

        if (is_shown(row)) {
            fputs("  ", out);
            wrap_cut(out, history_line(row, text, sizeof text), columns - 2);
            fputc('\n', out);
        }
    }
}

static void print_keys(FILE *out, const struct args *args)
{
    const char *group = args->n_words > 0 ? args->word[0] : "GROUP";

    fprintf(
        out,
        "%sKeys%s\n"
        "  q, Esc, Ctrl-C        leave; this changes nothing\n"
        "  up, down, space, b    scroll\n"
        "  ?                     show or hide this help\n\n",
        print_bold(), print_plain());
    fprintf(
        out,
        "%sIn another terminal%s\n"
        "  what blocks a move    baton why %s\n"
        "  what happened         baton history %s --since 2h\n"
        "  move it, and back     baton failover %s --wait; baton failback %s --wait\n"
        "  work on a server      baton pause %s; then: baton resume %s\n"
        "  what to do when …     man baton-failures\n",
        print_bold(), print_plain(), group, group, group, group, group, group);
}

static void watch_draw(struct watch *watch)
{
    int rows, columns, lines = 0;
    char *text = NULL, *folded = NULL, foot[96] = "";
    size_t size = 0, folded_size = 0, i;
    time_t now = time(NULL);
    struct tm local;
    FILE *out = open_memstream(&text, &size), *fits;

    print_size(&rows, &columns);
    if (watch->help) {
        print_keys(out, watch->args);
    } else {
        print_silence(out, watch, steady_ms());
        status_print(out, watch->status);
    }
    fclose(out);
    fits = open_memstream(&folded, &folded_size);
    wrap_text(fits, text, columns);
    fflush(fits);
    for (i = 0; i < folded_size; i++) {
        lines += folded[i] == '\n';
    }
    if (!watch->help && rows - lines >= 5) {
        fprintf(fits, "\n%sLately%s\n", print_bold(), print_plain());
        print_rows(fits, json_object_get(watch->rows, "rows"), rows - lines - 3, columns);
    }
    fclose(fits);
    if (localtime_r(&now, &local) != NULL) {
        strftime(foot, sizeof foot, "%H:%M:%S  q leaves  ? helps", &local);
    }
    watch->top = screen_draw(folded, watch->top, foot);
    free(text);
    free(folded);
}

static bool obey(struct watch *watch, enum screen_key key)
{
    int rows, columns;

    print_size(&rows, &columns);
    switch (key) {
    case SCREEN_LEAVE:
        return false;
    case SCREEN_HELP:
        watch->help = !watch->help;
        watch->top = 0;
        break;
    case SCREEN_UP:
        watch->top--;
        break;
    case SCREEN_DOWN:
        watch->top++;
        break;
    case SCREEN_PAGE_UP:
        watch->top -= rows - 2;
        break;
    case SCREEN_PAGE_DOWN:
        watch->top += rows - 2;
        break;
    case SCREEN_OTHER:
        watch->help = false;
        break;
    case SCREEN_NONE:
        break;
    }
    return true;
}

static void run_screen(struct watch *watch)
{
    enum screen_key key = SCREEN_NONE;

    screen_begin();
    while (obey(watch, key)) {
        watch_ask(watch, steady_ms());
        if (watch->status != NULL || watch->client == NULL) {
            watch_draw(watch);
        }
        do {
            key = screen_wait(
                watch->client != NULL ? client_fd(watch->waits ? watch->client : watch->events)
                                      : -1,
                watch->news ? REDRAW_MS / 10 : REDRAW_MS);
        } while (key == SCREEN_NONE && listen_to(watch) && watch->waits);
    }
    screen_end();
    json_decref(watch->status);
    json_decref(watch->rows);
}

int status_watch(const struct args *args)
{
    struct watch watch = {.args = args, .events = client_open(args), .old = true};
    int code = BATON_DONE;

    if (watch.events == NULL) {
        return BATON_UNREACHABLE;
    }
    if (!begin_watch(args, watch.events, &code)) {
        client_close(watch.events);
        return code;
    }
    if (print_terminal() && !args->json) {
        watch.answered_ms = steady_ms();
        run_screen(&watch);
    } else {
        code = stream(args, watch.events);
    }
    lose(&watch);
    return code;
}
