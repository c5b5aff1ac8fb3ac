/* baton history: the journal's rows, from the daemon or straight from its file. */
#include "baton/cli/baton.h"

#include "live/journal/journal.h"

#include <poll.h>
#include <string.h>

#define LIMIT_DEFAULT 100
#define LIMIT_MOST    5000 /* in one answer */
#define FOLLOW_MS     1000
#define COLUMNS_MIN   120 /* of a terminal, for a table */

static void history_append(char *text, size_t size, const char *before, const char *word)
{
    size_t used = strlen(text);

    if (word[0] != '\0' && used < size) {
        snprintf(text + used, size - used, "%s%s", used > 0 ? before : "", word);
    }
}

/* What the row says besides time, group, kind and node. */
static void row_words(const json_t *row, char *text, size_t size)
{
    bool grant = strcmp(text_at(row, "kind"), "grant") == 0;
    char step[96];

    text[0] = '\0';
    if (text_at(row, "from")[0] != '\0') {
        history_append(text, size, " ", text_at(row, "from"));
        history_append(text, size, " -> ", text_at(row, "to"));
    }
    history_append(text, size, " ", text_at(row, "step"));
    /* The name of a grant is a random number, and that of a note is a key for the engine. */
    if (!grant && strcmp(text_at(row, "kind"), "note") != 0) {
        history_append(text, size, " ", text_at(row, "name"));
    }
    history_append(text, size, " ", text_at(row, "probe"));
    if (int_at(row, "attempt") > 1) {
        snprintf(step, sizeof step, "(attempt %lld)", (long long)int_at(row, "attempt"));
        history_append(text, size, " ", step);
    }
    history_append(text, size, " ", text_at(row, "outcome"));
    if (grant) {
        snprintf(step, sizeof step, "gets epoch %lld", (long long)int_at(row, "epoch"));
        history_append(text, size, " ", step);
    }
    history_append(text, size, text[0] != '\0' ? ": " : "", text_at(row, "text"));
}

/* The journal's times are UTC; people read their own. */
static const char *local_time(const json_t *row, char *text, size_t size)
{
    return int_at(row, "wall_ms") != 0 ? print_time(int_at(row, "wall_ms"), true, text, size)
                                       : text_at(row, "time");
}

const char *history_line(const json_t *row, char *text, size_t size)
{
    const char *kind = text_at(row, "kind");
    char words[1024], when[64];

    if (strncmp(kind, "plan", 4) == 0) {
        snprintf(
            words, sizeof words, "%s %s: %s", text_at(row, "plan_kind"),
            strcmp(kind, "plan-begin") == 0 ? "begins" : text_at(row, "outcome"),
            text_at(row, "text"));
    } else {
        row_words(row, words, sizeof words);
    }
    snprintf(
        text, size, "%.8s  %s%s%s", local_time(row, when, sizeof when) + sizeof "2026-11-24",
        text_at(row, "node"), text_at(row, "node")[0] != '\0' ? "  " : "", words);
    return text;
}

/* Where a line has no room for columns: "12-18 21:59:03  server01  …", folded. */
static void print_narrow(const json_t *row)
{
    char line[1024], when[64];
    struct wrap fold;

    local_time(row, when, sizeof when);
    fprintf(
        wrap_open(&fold), "%s%.5s%s %s\n", print_dim(), when + 5, print_plain(),
        history_line(row, line, sizeof line));
    wrap_close(&fold);
}

static void print_row(const json_t *row)
{
    char words[1024], when[64];
    const char *outcome = text_at(row, "outcome");
    int rows, columns;

    print_size(&rows, &columns);
    if (print_terminal() && columns < COLUMNS_MIN) {
        print_narrow(row);
        return;
    }
    row_words(row, words, sizeof words);
    printf(
        "%s%s%s  %-12s %-11s %-14s %s%s%s\n", print_dim(), local_time(row, when, sizeof when),
        print_plain(), text_at(row, "group"), text_at(row, "kind"), text_at(row, "node"),
        strcmp(outcome, "fail") == 0 ? print_colour("fail") : "", words, print_plain());
}

static bool is_csv(const struct args *args)
{
    return args->format != NULL && strcmp(args->format, "csv") == 0;
}

static int64_t print_rows(const struct args *args, const json_t *rows, int64_t last)
{
    const json_t *row;
    size_t i;

    json_array_foreach(rows, i, row)
    {
        if (int_at(row, "id") > last) {
            last = int_at(row, "id");
        }
        if (args->json && args->follow) {
            print_json_line(row);
        } else if (is_csv(args) && !args->json) {
            csv_row(stdout, row);
        } else if (!args->json) {
            print_row(row);
        }
    }
    if (args->json && !args->follow) {
        print_json(rows);
    }
    fflush(stdout);
    return last;
}

/* All of a time that was asked for, as far as it goes. */
static int limit_of(const struct args *args)
{
    return args->limit != 0                             ? (int)args->limit
           : args->since != NULL || args->until != NULL ? LIMIT_MOST
                                                        : LIMIT_DEFAULT;
}

/* Names are not checked: the journal has also those that the configuration has no more. */
static void say_nothing(const struct args *args)
{
    const char *what = args->node != NULL ? args->node : args->probe;

    if (what == NULL) {
        fputs("nothing recorded\n", stderr);
    } else {
        fprintf(
            stderr, "nothing recorded of %s \"%s\"; baton status shows the current names\n",
            args->node != NULL ? "server" : "probe", what);
    }
}

static int64_t print_first(const struct args *args, const json_t *rows)
{
    if (is_csv(args) && !args->json) {
        csv_head(stdout);
    }
    if (json_array_size(rows) == 0 && !args->json) {
        say_nothing(args);
    }
    if (args->limit == 0 && json_array_size(rows) >= (size_t)limit_of(args)) {
        fprintf(
            stderr, "these are the newest %d; for more: --limit N, at most %d\n", limit_of(args),
            LIMIT_MOST);
    }
    return print_rows(args, rows, 0);
}

/* When the rows are from and until; 0: not said. */
struct span {
    int64_t since_ms, until_ms;
};

static int read_journal(const struct args *args, const struct span *span)
{
    struct journal_query query = {
        .group = args_group(args),
        .node = args->node,
        .kind = args->kind,
        .probe = args->probe,
        .search = args->search,
        .since_ms = span->since_ms,
        .until_ms = span->until_ms,
        .limit = limit_of(args),
        .observations = args->observations,
    };
    struct baton_error error = {0};
    json_t *rows = journal_read(args->journal, &query, &error);

    if (rows == NULL) {
        return print_error(args, BATON_NO, baton_err_name(error.code), "%s", error.text);
    }
    print_first(args, rows);
    json_decref(rows);
    return BATON_DONE;
}

static void history_set_text(json_t *request, const char *key, const char *text)
{
    json_t *value = text != NULL ? json_string(text) : NULL;

    if (text != NULL) { /* what is no UTF-8 is in no row */
        json_object_set_new(request, key, value != NULL ? value : json_string("\xEF\xBF\xBD"));
    }
}

/* The newest; or all that came after a row, however many the limit of the first answer was. */
static json_t *history_request(const struct args *args, const struct span *span, int64_t after)
{
    json_int_t limit = limit_of(args);
    json_t *request = client_request("GET /v1/history", NULL);

    json_object_set_new(request, "limit", json_integer(after != 0 ? LIMIT_MOST : limit));
    json_object_set_new(request, "observations", json_boolean(args->observations));
    history_set_text(request, "group", args_group(args));
    history_set_text(request, "node", args->node);
    history_set_text(request, "kind", args->kind);
    history_set_text(request, "search", args->search);
    history_set_text(request, "probe", args->probe);
    if (span->since_ms != 0) {
        json_object_set_new(request, "since", json_integer(span->since_ms));
    }
    if (span->until_ms != 0) {
        json_object_set_new(request, "until", json_integer(span->until_ms));
    }
    if (after != 0) {
        json_object_set_new(request, "after", json_integer(after));
    }
    return request;
}

/* New rows as they come, until the reader has had enough. */
static int history_follow(const struct args *args, int64_t last)
{
    struct client *client = client_open(args);
    bool gone = false;
    int code = BATON_DONE;

    if (client == NULL) {
        return BATON_UNREACHABLE;
    }
    while (ferror(stdout) == 0) {
        json_t *answer = client_say(
            client, history_request(args, &(struct span){0}, last), CLIENT_FOR_EVER, &gone);

        if (answer == NULL) {
            code = client_disconnected(args, client, "; the service has not");
            break;
        }
        last = print_rows(args, json_object_get(answer, "rows"), last);
        json_decref(answer);
        poll(NULL, 0, FOLLOW_MS);
    }
    client_close(client);
    return code;
}

/* False where it is no time; said. */
static bool read_time(const struct args *args, const char *option, const char *text, int64_t *ms)
{
    struct baton_error error;

    if (text == NULL || datetime_ago(text, datetime_now(), ms, &error) == BATON_OK) {
        return true;
    }
    print_error(args, BATON_USAGE, "usage", "--%s %s", option, error.text);
    return false;
}

int command_history(const struct args *args)
{
    struct span span = {0};
    int64_t last;
    json_t *answer;
    int code;

    if (!read_time(args, "since", args->since, &span.since_ms) ||
        !read_time(args, "until", args->until, &span.until_ms)) {
        return BATON_USAGE;
    }
    if (span.until_ms != 0 && span.since_ms > span.until_ms) {
        return print_error(
            args, BATON_USAGE, "usage", "--since %s is later than --until %s", args->since,
            args->until);
    }
    if (args->format != NULL && !is_csv(args) && strcmp(args->format, "text") != 0) {
        return print_error(
            args, BATON_USAGE, "usage", "--format %s: must be text or csv; for JSON use --json",
            args->format);
    }
    if (args->follow && args->until != NULL) {
        return print_error(
            args, BATON_USAGE, "usage", "--follow and --until exclude each other: leave one out");
    }
    if (args->journal != NULL) {
        return read_journal(args, &span);
    }
    answer = client_ask(args, history_request(args, &span, 0), &code);
    if (answer == NULL) {
        return code;
    }
    last = print_first(args, json_object_get(answer, "rows"));
    json_decref(answer);
    return args->follow ? history_follow(args, last) : BATON_DONE;
}

/* ---- CSV ------------------------------------------------------------------------------------- */

/* Rows of the history as CSV (RFC 4180), for spreadsheets. */

static const char *const columns[] = {"id",        "time", "group",   "kind",       "epoch", "plan",
                                      "plan_kind", "node", "step",    "attempt",    "name",  "from",
                                      "to",        "row",  "outcome", "latency_us", "text"};
#define COLUMNS (sizeof columns / sizeof columns[0])

/* A spreadsheet takes what begins so for a formula, and some of them run programs. */
static bool is_formula(const char *text)
{
    return text[0] != '\0' && strchr("=+-@\t\r", text[0]) != NULL;
}

static void put_text(FILE *out, const char *text)
{
    bool formula = is_formula(text);

    if (!formula && strpbrk(text, "\",\r\n") == NULL) {
        fputs(text, out);
        return;
    }
    fputs(formula ? "\"'" : "\"", out);
    for (; *text != '\0'; text++) {
        fputs(*text == '"' ? "\"\"" : (char[]){*text, '\0'}, out);
    }
    fputc('"', out);
}

void csv_head(FILE *out)
{
    size_t i;

    for (i = 0; i < COLUMNS; i++) {
        fprintf(out, "%s%s", i > 0 ? "," : "", columns[i]);
    }
    fputs("\r\n", out);
}

void csv_row(FILE *out, const json_t *row)
{
    size_t i;

    for (i = 0; i < COLUMNS; i++) {
        const json_t *value = json_object_get(row, columns[i]);

        fputs(i > 0 ? "," : "", out);
        if (json_is_integer(value)) {
            fprintf(out, "%lld", (long long)json_integer_value(value));
        } else if (json_is_string(value)) {
            put_text(out, json_string_value(value));
        }
    }
    fputs("\r\n", out);
}
