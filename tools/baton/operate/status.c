/* baton status, baton why: how a group is, in words for the middle of the night. */
#include "api/status/verdict.h"
#include "baton/cli/baton.h"

#include <libsmartcols.h>
#include <stdlib.h>
#include <string.h>

/* ---- The table of nodes --------------------------------------------------------------- */

enum {
    NODE,
    STATE,
    SINCE,
    HEALTHY,
    STATUS,
    BATON, /* among peers */
    PROBES,
    REASON,
    COLUMNS
};

static void set_cell(struct libscols_line *line, int column, const char *text, const char *colour)
{
    struct libscols_cell *cell = scols_line_get_cell(line, (size_t)column);

    scols_line_set_data(line, (size_t)column, text);
    if (cell != NULL && colour[0] != '\0') {
        scols_cell_set_color(cell, colour);
    }
}

/* Only what is not well is named; all well is one word. */
static const char *sum_up_probes(const json_t *node, char *text, size_t size)
{
    const json_t *probes = json_object_get(node, "probes"), *probe;
    size_t i, used = 0;
    int ok = 0, resting = 0;

    text[0] = '\0';
    json_array_foreach(probes, i, probe)
    {
        const char *status = text_at(probe, "status");

        if (bool_at(probe, "resting")) {
            resting++;
        } else if (strcmp(status, "ok") == 0) {
            ok++;
        } else if (used < size) {
            used += (size_t)snprintf(
                text + used, size - used, "%s%s %s", used > 0 ? ", " : "", text_at(probe, "name"),
                status);
        }
    }
    if (used == 0) {
        snprintf(text, size, ok > 0 ? "%d ok" : resting > 0 ? "resting" : "none", ok);
    }
    return text;
}

static void add_node(struct libscols_table *table, const json_t *node)
{
    struct libscols_line *line = scols_table_new_line(table, NULL);
    const char *state = text_at(node, "state");
    char name[128], age[64], probes[512], own[96];

    if (line == NULL) {
        return;
    }
    snprintf(
        name, sizeof name, "%s %s", bool_at(node, "owns_group") ? "*" : " ", text_at(node, "name"));
    set_cell(line, NODE, name, bool_at(node, "owns_group") ? print_bold() : "");
    set_cell(line, STATE, state, print_colour(state));
    set_cell(line, SINCE, date_span(int_at(node, "for_ms"), age, sizeof age), "");
    set_cell(line, HEALTHY, text_at(node, "healthy"), print_colour(text_at(node, "healthy")));
    set_cell(line, STATUS, text_at(node, "status"), "");
    set_cell(
        line, BATON, peers_node(node, own, sizeof own),
        bool_at(node, "alive") ? "" : print_colour("fail"));
    set_cell(line, PROBES, sum_up_probes(node, probes, sizeof probes), "");
    set_cell(line, REASON, text_at(node, "health_why"), "");
}

/* On a terminal a reason has the line below its node, so that the table stays narrow. */
static void print_with_reasons(FILE *out, struct libscols_table *table, const json_t *nodes)
{
    char *text = NULL, *line, *save = NULL;
    size_t i = 0;

    if (scols_print_table_to_string(table, &text) != 0) {
        return;
    }
    for (line = strtok_r(text, "\n", &save); line != NULL; line = strtok_r(NULL, "\n", &save)) {
        const json_t *node = i == 0 ? NULL : json_array_get(nodes, i - 1);

        fprintf(out, "%s\n", line);
        if (node != NULL && strcmp(text_at(node, "healthy"), "yes") != 0) {
            fprintf(out, "      %s\n", text_at(node, "health_why"));
        }
        i++;
    }
    free(text);
}

/* Who can't be looked at may still be healthy, but can't be confirmed stopped when something moves.
 */
static void print_unseen(FILE *out, const json_t *nodes)
{
    const json_t *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        if (strcmp(text_at(node, "status"), "unknown") == 0 &&
            text_at(node, "status_why")[0] != '\0') {
            fprintf(
                out, "  the status check of %s failed: %s\n", text_at(node, "name"),
                text_at(node, "status_why"));
        }
    }
}

static void print_nodes(FILE *out, const json_t *group)
{
    static const char *const heads[COLUMNS] = {"  NODE", "STATE", "FOR",    "HEALTHY",
                                               "STATUS", "BATON", "PROBES", "WHY"};
    const json_t *nodes = json_object_get(group, "nodes");
    bool peers = json_is_object(json_object_get(group, "peers"));
    struct libscols_table *table = scols_new_table();
    const json_t *node;
    size_t i;

    if (table == NULL) {
        return;
    }
    for (i = 0; i < COLUMNS; i++) {
        scols_table_new_column(
            table, heads[i], i == REASON ? 0.4 : 0.1,
            (i == BATON && !peers) || (i == REASON && print_terminal()) ? SCOLS_FL_HIDDEN : 0);
    }
    scols_table_set_column_separator(table, "  ");
    scols_table_enable_colors(table, print_fancy());
    scols_table_set_stream(table, out);
    json_array_foreach(nodes, i, node)
    {
        add_node(table, node);
    }
    if (print_terminal()) {
        scols_table_set_termforce(table, SCOLS_TERMFORCE_NEVER); /* folded later */
        print_with_reasons(out, table, nodes);
    } else {
        scols_print_table(table);
    }
    scols_unref_table(table);
    print_unseen(out, nodes);
}

/* ---- The table of resources ------------------------------------------------------------ */

static bool is_settled(const json_t *resource)
{
    const char *state = text_at(resource, "state");

    return strcmp(state, "running") == 0 || strcmp(state, "stopped") == 0;
}

/* "running", "starting 45 s"; or "was running" if the node does not answer. */
static void set_resource_cell(
    struct libscols_line *line, int column, const json_t *node, const json_t *resource)
{
    const char *state = text_at(resource, "state");
    bool known = strcmp(state, "unknown") != 0;
    bool old =
        known && strcmp(text_at(node, "status"), "unknown") == 0 && !bool_at(node, "answers");
    bool timed = known && !old && !is_settled(resource);
    char text[128], age[64];

    snprintf(
        text, sizeof text, "%s%s%s%s", old ? "was " : "", state, timed ? " for " : "",
        timed ? date_span(int_at(resource, "for_ms"), age, sizeof age) : "");
    set_cell(
        line, column, text,
        timed ? print_colour(strcmp(state, "failed") == 0 ? "fail" : "paused") : "");
}

/* What a cell has no room for: why a resource is not settled, a failed start, a foreign listener.
 */
static void print_resource_details(FILE *out, const json_t *node)
{
    const json_t *failure = json_object_get(node, "start_failure"), *resource;
    const char *name = text_at(node, "name");
    char age[64];
    size_t i;

    json_array_foreach(json_object_get(node, "resources"), i, resource)
    {
        if (!is_settled(resource) && text_at(resource, "detail")[0] != '\0') {
            fprintf(
                out, "  %s on %s: %s\n", text_at(resource, "name"), name,
                text_at(resource, "detail"));
        }
    }
    if (json_is_object(failure)) {
        fprintf(
            out, "  \"%s\" failed on %s %s ago: %s\n", text_at(failure, "step"), name,
            date_span(int_at(failure, "age_ms"), age, sizeof age), text_at(failure, "error"));
    }
    if (text_at(node, "stop_error")[0] != '\0') {
        fprintf(out, "  the last stop failed: %s\n", text_at(node, "stop_error"));
    }
    if (text_at(node, "listener")[0] != '\0') {
        fprintf(out, "  unexpected listener on %s: %s\n", name, text_at(node, "listener"));
    }
}

static bool are_alike_addresses(const json_t *nodes, size_t first, size_t second)
{
    const json_t *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        const json_t *a = json_array_get(json_object_get(node, "resources"), first);
        const json_t *b = json_array_get(json_object_get(node, "resources"), second);

        if (strcmp(text_at(a, "kind"), "address") != 0 ||
            strcmp(text_at(b, "kind"), "address") != 0 ||
            strcmp(text_at(a, "state"), text_at(b, "state")) != 0) {
            return false;
        }
    }
    return true;
}

/* A row for each resource, a column for each node. Many addresses in one state share a row. */
static void print_resources(FILE *out, const json_t *nodes)
{
    const json_t *first = json_object_get(json_array_get(nodes, 0), "resources"), *node, *resource;
    struct libscols_table *table = scols_new_table();
    size_t row, i;

    if (table == NULL) {
        return;
    }
    scols_table_new_column(table, "  RESOURCE", 0, 0);
    json_array_foreach(nodes, i, node)
    {
        scols_table_new_column(table, text_at(node, "name"), 0, 0);
    }
    json_array_foreach(first, row, resource)
    {
        struct libscols_line *line = scols_table_new_line(table, NULL);
        char name[128], more[32] = "";
        size_t alike = 0;

        while (are_alike_addresses(nodes, row, row + alike + 1)) {
            alike++;
        }
        if (alike >= 4) {
            snprintf(more, sizeof more, " and %zu more", alike);
            row += alike;
        }
        snprintf(name, sizeof name, "  %s%s", text_at(resource, "name"), more);
        set_cell(line, 0, name, "");
        json_array_foreach(nodes, i, node)
        {
            set_resource_cell(
                line, (int)i + 1, node, json_array_get(json_object_get(node, "resources"), row));
        }
    }
    scols_table_set_column_separator(table, "  ");
    scols_table_enable_colors(table, print_fancy());
    scols_table_set_termforce(table, SCOLS_TERMFORCE_NEVER);
    scols_table_set_stream(table, out);
    if (json_array_size(first) > 0) {
        scols_print_table(table);
    }
    scols_unref_table(table);
    json_array_foreach(nodes, i, node)
    {
        print_resource_details(out, node);
    }
}

static void print_wait(FILE *out, const json_t *wait)
{
    char age[64];

    if (!json_is_object(wait)) {
        return;
    }
    fprintf(
        out, "  %swaiting%s  %s on %s, for %s", print_colour("running"), print_plain(),
        text_at(wait, "what"), text_at(wait, "node"),
        date_span(int_at(wait, "for_ms"), age, sizeof age));
    if (json_object_get(wait, "due_in_ms") != NULL) {
        fprintf(out, "; timeout in %s", date_span(int_at(wait, "due_in_ms"), age, sizeof age));
    }
    fputc('\n', out);
}

/* ---- The head of a group --------------------------------------------------------------- */

/* The consequence, the cause, and on a line of its own the action. */
static void print_headline(FILE *out, const json_t *group, struct verdict *verdict)
{
    static const char *const colours[] = {"ok", "paused", "fail", "unknown"};

    verdict_judge(group, verdict);
    fprintf(
        out, "%s%s%s %s.%s %s%s\n", print_bold(), print_colour(colours[verdict->level]),
        text_at(group, "name"), verdict->state, print_plain(), verdict->text,
        verdict->level == VERDICT_OK || verdict->busy ? " Nothing to do." : "");
    if (verdict->advice[0] != '\0') {
        fprintf(out, "%s\n", verdict->advice);
    }
}

static void print_shadow(FILE *out, const json_t *group)
{
    const json_t *would = json_object_get(group, "would");
    char age[64];

    if (!bool_at(group, "shadow")) {
        return;
    }
    fprintf(out, "  %sSHADOW%s  takes no action", print_colour("paused"), print_plain());
    if (!json_is_object(would)) {
        fputs("; nothing yet that it would have done\n", out);
        return;
    }
    fprintf(
        out, "; %s ago it %s\n", date_span(int_at(would, "for_ms"), age, sizeof age),
        text_at(would, "text"));
    if (text_at(would, "ended")[0] != '\0') {
        fprintf(out, "    ended at: %s\n", text_at(would, "ended"));
    }
}

/* What the headline had no room for. */
static void print_stops(FILE *out, const json_t *group, const struct verdict *verdict)
{
    const json_t *blocked = json_object_get(group, "blocked");
    char age[64];

    print_shadow(out, group);
    if (bool_at(group, "paused") && verdict->topic != VERDICT_PAUSE) {
        fprintf(
            out, "  %sPAUSED%s  %s\n    to do: baton resume %s, when the work is done\n",
            print_colour("paused"), print_plain(), text_at(group, "paused_why"),
            text_at(group, "name"));
    }
    if (json_is_object(blocked)) {
        fprintf(
            out, "  %sBLOCKED%s (%s) for %s\n", print_colour("blocked"), print_plain(),
            text_at(blocked, "name"), date_span(int_at(blocked, "for_ms"), age, sizeof age));
    }
    status_print_maintenance(out, group, verdict->topic != VERDICT_MAINTENANCE);
    peers_print(out, group);
}

/* ---- What runs, and why nothing moves -------------------------------------------------- */

static void print_steps(FILE *out, const json_t *steps)
{
    const json_t *step;
    char age[64], words[192];
    size_t i;

    json_array_foreach(steps, i, step)
    {
        const char *status = text_at(step, "status");
        bool waits = strcmp(status, "pending") == 0;

        fprintf(
            out, "    %s%s%s %s%s%s on %s", print_colour(status),
            waits ? " " : print_step_sign(status), print_plain(), waits ? print_dim() : "",
            print_step_words(step, words, sizeof words), waits ? print_plain() : "",
            text_at(step, "node"));
        if (int_at(step, "attempt") > 1) {
            fprintf(
                out, ", attempt %lld of %lld", (long long)int_at(step, "attempt"),
                (long long)int_at(step, "attempts"));
        }
        if (json_object_get(step, "took_ms") != NULL) {
            fprintf(out, ", %s", date_span(int_at(step, "took_ms"), age, sizeof age));
        }
        if (strcmp(status, "failed") == 0 || strcmp(status, "resting") == 0) {
            fprintf(out, ": %s", text_at(step, "detail"));
        }
        fputc('\n', out);
    }
}

static void print_current_move(FILE *out, const json_t *move)
{
    const json_t *steps = json_object_get(move, "steps");
    const json_t *step = json_array_get(steps, json_array_size(steps) - 1);
    char age[64], words[192];

    if (!json_is_object(move)) {
        return;
    }
    fprintf(out, "  %snow%s  %s", print_colour("running"), print_plain(), text_at(move, "kind"));
    if (text_at(move, "from")[0] != '\0') {
        fprintf(out, " from %s", text_at(move, "from"));
    }
    if (text_at(move, "target")[0] != '\0') {
        fprintf(
            out, " %s %s", strcmp(text_at(move, "kind"), "evict") == 0 ? "on" : "to",
            text_at(move, "target"));
    }
    fprintf(out, " for %s", date_span(int_at(move, "for_ms"), age, sizeof age));
    if (step != NULL && !print_terminal()) {
        fprintf(
            out, ", step %lld: %s on %s, %s (attempt %lld of %lld)",
            (long long)json_array_size(steps), print_step_words(step, words, sizeof words),
            text_at(step, "node"), text_at(step, "status"), (long long)int_at(step, "attempt"),
            (long long)int_at(step, "attempts"));
    }
    fprintf(out, "\n    why: %s\n", text_at(move, "why"));
    if (print_terminal()) {
        print_steps(out, steps);
    }
}

void status_print_reasons(FILE *out, const json_t *group, const char *indent)
{
    const json_t *why;
    size_t i;

    json_array_foreach(json_object_get(group, "why"), i, why)
    {
        char age[64];

        fprintf(
            out, "%s%s %s %s: %s", indent, text_at(why, "node"), print_fancy() ? "→" : "->",
            text_at(why, "to"), text_at(why, "reason"));
        if (json_object_get(why, "again_in_ms") != NULL) {
            fprintf(
                out, " (checked again in %s)",
                date_span(int_at(why, "again_in_ms"), age, sizeof age));
        }
        if (text_at(why, "illegal")[0] != '\0' &&
            !json_is_object(json_object_get(group, "blocked"))) {
            fprintf(out, "; not allowed now: %s", text_at(why, "illegal"));
        }
        fputc('\n', out);
    }
}

/* One line: how many checks passed, and the first that did not. */
static void print_readiness(FILE *out, const json_t *group, bool names_first)
{
    const json_t *readiness = json_object_get(group, "readiness"), *check, *first = NULL;
    int count = 0, asked = 0, ok = 0;
    char age[64];
    size_t i;

    json_array_foreach(json_object_get(readiness, "checks"), i, check)
    {
        const char *outcome = text_at(check, "outcome");
        bool is_asked = json_is_string(json_object_get(check, "since"));

        count++;
        asked += is_asked;
        ok += strcmp(outcome, "ok") == 0;
        if (is_asked && strcmp(outcome, "ok") != 0 &&
            (first == NULL ||
             (strcmp(text_at(first, "outcome"), "fail") != 0 && strcmp(outcome, "fail") == 0))) {
            first = check;
        }
    }
    if (count == 0 || asked == 0) {
        return;
    }
    fprintf(
        out, "  %s%s%s  %d of %d checks passed",
        print_colour(first == NULL ? "ok" : text_at(first, "outcome")),
        first == NULL                                    ? asked == count ? "ready" : "ready so far"
        : strcmp(text_at(first, "outcome"), "fail") == 0 ? "NOT READY"
                                                         : "not known to be ready",
        print_plain(), ok, count);
    if (asked < count) {
        fprintf(out, ", %d not made yet", count - asked);
    }
    if (first != NULL && names_first) {
        fprintf(
            out, "; %s%s%s: %s, for %s. See baton preflight %s", text_at(first, "node"),
            text_at(first, "node")[0] != '\0' ? ": " : "", text_at(first, "title"),
            text_at(first, "detail"), date_span(int_at(first, "for_ms"), age, sizeof age),
            text_at(group, "name"));
    }
    fputc('\n', out);
}

static void print_group(FILE *out, const json_t *group)
{
    const json_t *move = json_object_get(group, "move");
    const json_t *moves = json_object_get(group, "moves");
    struct verdict verdict;
    char age[64];

    print_headline(out, group, &verdict);
    print_stops(out, group, &verdict);
    print_nodes(out, group);
    print_resources(out, json_object_get(group, "nodes"));
    print_current_move(out, move);
    print_wait(out, json_object_get(group, "waiting"));
    alerts_print(out, group);
    /* In a hold the headline has the one reason. */
    if (!json_is_object(move) && json_array_size(json_object_get(group, "why")) > 0 &&
        !json_is_object(json_object_get(group, "blocked"))) {
        fprintf(out, "  why it stays\n");
        status_print_reasons(out, group, "    ");
    }
    print_readiness(
        out, group, verdict.topic != VERDICT_READINESS && verdict.level != VERDICT_CRITICAL);
    status_print_drill(out, group);
    fprintf(out, "  epoch %lld", (long long)int_at(group, "epoch"));
    if (int_at(moves, "count") > 0) {
        fprintf(
            out, "; %lld unplanned move%s within a day%s%s", (long long)int_at(moves, "count"),
            int_at(moves, "count") == 1 ? "" : "s",
            int_at(moves, "kept_ms") > 0 ? ": a node that serves is kept for " : "",
            int_at(moves, "kept_ms") > 0 ? date_span(int_at(moves, "kept_ms"), age, sizeof age)
                                         : "");
    }
    fputc('\n', out);
}

/* Where several controllers share the groups: who else to ask. */
static void print_controllers(FILE *out, const json_t *pool)
{
    const json_t *there = json_object_get(pool, "there"), *name;
    const char *self = text_at(pool, "self");
    const char *before = "; the others are with ";
    size_t i;

    fprintf(
        out, "%s watches %lld of %lld groups", self, (long long)int_at(pool, "here"),
        (long long)int_at(pool, "groups"));
    json_array_foreach(there, i, name)
    {
        if (strcmp(json_string_value(name), self) != 0) {
            fprintf(out, "%s%s", before, json_string_value(name));
            before = ", ";
        }
    }
    if (text_at(pool, "other")[0] != '\0') {
        fprintf(
            out,
            "; %s has other groups or nodes in its configuration: some may be watched by nobody",
            text_at(pool, "other"));
    }
    if (text_at(pool, "error")[0] != '\0') {
        fprintf(out, "; its lease is not renewed: %s", text_at(pool, "error"));
    }
    fputc('\n', out);
}

void status_print(FILE *out, const json_t *status)
{
    const json_t *groups = json_object_get(status, "groups"), *group;
    const json_t *pool = json_object_get(status, "controllers");
    size_t i;

    json_array_foreach(groups, i, group)
    {
        if (i > 0) {
            fputc('\n', out);
        }
        print_group(out, group);
    }
    if (pool != NULL) {
        fputs(json_array_size(groups) > 0 ? "\n" : "", out);
        print_controllers(out, pool);
    } else if (json_array_size(groups) == 0) {
        fputs("batond runs, but watches no group: its configuration has none enabled\n", out);
    }
}

int command_status(const struct args *args)
{
    json_t *answer;
    int code;

    if (args->watch) {
        return status_watch(args);
    }
    answer = client_ask(args, client_status(args_group(args)), &code);
    if (answer == NULL) {
        return code;
    }
    if (args->json) {
        print_json(answer);
    } else {
        struct wrap fold;

        status_print(wrap_open(&fold), answer);
        wrap_close(&fold);
    }
    json_decref(answer);
    return BATON_DONE;
}

int status_headline(const struct args *args)
{
    struct verdict verdict;
    int code;
    json_t *answer =
        client_ask(args, client_request("GET /v1/groups/{group}", args->word[0]), &code);

    if (answer != NULL) {
        print_headline(stdout, json_object_get(answer, "group"), &verdict);
    }
    json_decref(answer);
    return code;
}

static void print_why(FILE *out, const json_t *group)
{
    struct verdict verdict;

    print_headline(out, group, &verdict);
    print_stops(out, group, &verdict);
    print_current_move(out, json_object_get(group, "move"));
    print_wait(out, json_object_get(group, "waiting"));
    alerts_print(out, group);
    if (json_is_object(json_object_get(group, "decision"))) {
        fprintf(out, "  now  %s\n", text_at(json_object_get(group, "decision"), "why"));
    }
    if (json_array_size(json_object_get(group, "why")) == 0) {
        fprintf(out, "  the policy has not been asked yet; ask again in a moment\n");
    }
    status_print_reasons(out, group, "  ");
    status_print_drill(out, group);
}

int command_why(const struct args *args)
{
    json_t *answer;
    const json_t *group;
    int code;

    answer = client_ask(args, client_request("GET /v1/groups/{group}", args->word[0]), &code);
    if (answer == NULL) {
        return code;
    }
    group = json_object_get(answer, "group");
    if (args->json) {
        print_json(answer);
    } else {
        struct wrap fold;

        print_why(wrap_open(&fold), group);
        wrap_close(&fold);
    }
    json_decref(answer);
    return BATON_DONE;
}
