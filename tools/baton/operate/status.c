/* baton status: prints the state of a group as text for the person on call. */
#include "api/status/headline.h"
#include "baton/cli/baton.h"

#include <libsmartcols.h>
#include <stdlib.h>
#include <string.h>

/* ---- The table of nodes ---- */

enum {
    NODE,
    STATE,
    SINCE,
    HEALTHY,
    STATUS,
    PROBES,
    REASON,
    COLUMNS
};

void status_set_cell(
    struct libscols_line *line, size_t column, const char *text, const char *colour)
{
    scols_line_set_data(line, column, text);
    if (colour[0] != '\0') {
        scols_cell_set_color(scols_line_get_cell(line, column), colour);
    }
}

/* Lists the probes that are not ok. If there are none, formats a summary such as "3 ok". */
static const char *summarize_probes(const json_t *node, char *text, size_t size)
{
    const json_t *probes = json_object_get(node, "probes"), *probe;
    size_t i, used = 0;
    int ok = 0, resting = 0;

    text[0] = '\0';
    json_array_foreach(probes, i, probe)
    {
        const char *status = json_text_at(probe, "status");

        if (json_bool_at(probe, "resting")) {
            resting++;
        } else if (strcmp(status, "ok") == 0) {
            ok++;
        } else if (used < size) {
            used += (size_t)snprintf(
                text + used, size - used, "%s%s %s", used > 0 ? ", " : "",
                json_text_at(probe, "name"), status);
        }
    }
    if (used == 0 && strcmp(json_text_at(node, "status"), "unknown") == 0) {
        snprintf(text, size, "status unknown");
    } else if (used == 0) {
        snprintf(text, size, ok > 0 ? "%d ok" : resting > 0 ? "resting" : "none", ok);
    }
    return text;
}

static void add_node_row(struct libscols_table *table, const json_t *node)
{
    struct libscols_line *line = scols_table_new_line(table, NULL);
    const char *state = json_text_at(node, "state");
    char name[128], probes[512];

    snprintf(
        name, sizeof name, "%s %s", json_bool_at(node, "owns_group") ? "*" : " ",
        json_text_at(node, "name"));
    status_set_cell(line, NODE, name, json_bool_at(node, "owns_group") ? ansi_bold() : "");
    status_set_cell(line, STATE, state, ansi_status_colour(state));
    status_set_cell(line, SINCE, json_duration_text(node, "for_ms").text, "");
    status_set_cell(
        line, HEALTHY, json_text_at(node, "healthy"),
        ansi_status_colour(json_text_at(node, "healthy")));
    status_set_cell(line, STATUS, json_text_at(node, "status"), "");
    status_set_cell(line, PROBES, summarize_probes(node, probes, sizeof probes), "");
    status_set_cell(line, REASON, json_text_at(node, "health_why"), "");
}

/* Prints the node table with the reason below each unhealthy node, to keep the table narrow. */
static void print_node_table(FILE *out, struct libscols_table *table, const json_t *nodes)
{
    char *text = NULL, *line, *save = NULL;
    size_t i = 0;

    if (scols_print_table_to_string(table, &text) != 0) {
        return;
    }
    for (line = strtok_r(text, "\n", &save); line != NULL; line = strtok_r(NULL, "\n", &save)) {
        const json_t *node = i == 0 ? NULL : json_array_get(nodes, i - 1);

        fprintf(out, "%s\n", line);
        if (node != NULL && strcmp(json_text_at(node, "healthy"), "yes") != 0) {
            fprintf(out, "      %s\n", json_text_at(node, "health_why"));
        }
        i++;
    }
    free(text);
}

/* Prints the nodes whose status check failed. Such a node may be healthy, but can't be confirmed
 * stopped in a move. */
static void print_failed_checks(FILE *out, const json_t *nodes)
{
    const json_t *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        if (strcmp(json_text_at(node, "status"), "unknown") == 0 &&
            json_text_at(node, "status_why")[0] != '\0') {
            fprintf(
                out, "  the status check of %s failed: %s\n", json_text_at(node, "name"),
                json_text_at(node, "status_why"));
        }
    }
}

static void print_nodes(FILE *out, const json_t *group)
{
    static const char *const heads[COLUMNS] = {"  NODE", "STATE",  "FOR", "HEALTHY",
                                               "STATUS", "PROBES", "WHY"};
    const json_t *nodes = json_object_get(group, "nodes");
    struct libscols_table *table = scols_new_table();
    const json_t *node;
    size_t i;

    for (i = 0; i < COLUMNS; i++) {
        scols_table_new_column(
            table, heads[i], i == REASON ? 0.4 : 0.1,
            i == REASON && stdout_is_tty() ? SCOLS_FL_HIDDEN : 0);
    }
    scols_table_set_column_separator(table, "  ");
    scols_table_enable_colors(table, ansi_is_enabled());
    scols_table_set_stream(table, out);
    json_array_foreach(nodes, i, node)
    {
        add_node_row(table, node);
    }
    if (stdout_is_tty()) {
        /* keep libsmartcols from truncating columns to the terminal's width */
        scols_table_set_termforce(table, SCOLS_TERMFORCE_NEVER);
        print_node_table(out, table, nodes);
    } else {
        scols_print_table(table);
    }
    scols_unref_table(table);
    print_failed_checks(out, nodes);
}

/* ---- The table of resources ---- */

static bool is_settled(const json_t *resource)
{
    const char *state = json_text_at(resource, "state");

    return strcmp(state, "running") == 0 || strcmp(state, "stopped") == 0;
}

/* Sets a resource's table cell, e.g. to "running". On an unreachable node that is "was running",
 * until a fence or an operator has confirmed that the node is stopped. */
static void set_resource_cell(
    struct libscols_line *line, size_t column, const json_t *node, const json_t *resource)
{
    const char *state = json_text_at(resource, "state");
    bool known = strcmp(state, "unknown") != 0;
    bool old = known && strcmp(json_text_at(node, "status"), "unknown") == 0 &&
               !json_bool_at(node, "answers");
    bool timed = known && !old && !is_settled(resource);
    char text[128];

    if (old && json_bool_at(node, "clear")) {
        status_set_cell(line, column, "confirmed stopped", "");
        return;
    }
    snprintf(
        text, sizeof text, "%s%s%s%s", old ? "was " : "", state, timed ? " for " : "",
        timed ? json_duration_text(resource, "for_ms").text : "");
    status_set_cell(
        line, column, text,
        timed ? ansi_status_colour(strcmp(state, "failed") == 0 ? "fail" : "paused") : "");
}

/* Returns true if a standby could take over, and the health of all nodes is known. */
static bool has_ready_standby(const json_t *nodes)
{
    const json_t *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        if (strcmp(json_text_at(node, "state"), "Standby") == 0 &&
            json_text_at(node, "unrepaired")[0] == '\0') {
            return json_find_item(nodes, "healthy", "unsure") == NULL;
        }
    }
    return false;
}

static void print_conditions(FILE *out, const char *node, const json_t *resources)
{
    const json_t *resource;
    size_t i;

    json_array_foreach(resources, i, resource)
    {
        bool has_failed = strcmp(json_text_at(resource, "condition"), "failed") == 0;
        bool has_detail = !is_settled(resource) && json_text_at(resource, "detail")[0] != '\0';

        if (has_failed || has_detail) {
            fprintf(out, "  on %s, %s\n", node, json_text_at(resource, "reason"));
        }
    }
}

/* Prints details that don't fit a cell: resource errors, failed starts, unexpected listeners. */
static void print_resource_errors(FILE *out, const json_t *node)
{
    const json_t *failure = json_object_get(node, "start_failure");
    const char *name = json_text_at(node, "name");

    print_conditions(out, name, json_object_get(node, "resources"));
    print_conditions(out, name, json_object_get(node, "required"));
    if (json_is_object(failure)) {
        fprintf(
            out, "  \"%s\" failed on %s %s ago: %s\n", json_text_at(failure, "step"), name,
            json_duration_text(failure, "age_ms").text, json_text_at(failure, "error"));
    }
    if (json_text_at(node, "stop_error")[0] != '\0') {
        fprintf(out, "  the last stop failed: %s\n", json_text_at(node, "stop_error"));
    }
    if (json_text_at(node, "listener")[0] != '\0') {
        fprintf(out, "  unexpected listener on %s: %s\n", name, json_text_at(node, "listener"));
    }
}

static bool are_addresses_alike(const json_t *nodes, size_t first, size_t second)
{
    const json_t *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        const json_t *a = json_array_get(json_object_get(node, "resources"), first);
        const json_t *b = json_array_get(json_object_get(node, "resources"), second);

        if (strcmp(json_text_at(a, "kind"), "address") != 0 ||
            strcmp(json_text_at(b, "kind"), "address") != 0 ||
            strcmp(json_text_at(a, "state"), json_text_at(b, "state")) != 0) {
            return false;
        }
    }
    return true;
}

/* Prints a table of resources by nodes. Five or more addresses in the same state share a row. */
static void print_resources(FILE *out, const json_t *nodes)
{
    const json_t *first = json_object_get(json_array_get(nodes, 0), "resources"), *node, *resource;
    struct libscols_table *table = scols_new_table();
    size_t row, i;

    scols_table_new_column(table, "  RESOURCE", 0, 0);
    json_array_foreach(nodes, i, node)
    {
        scols_table_new_column(table, json_text_at(node, "name"), 0, 0);
    }
    json_array_foreach(first, row, resource)
    {
        struct libscols_line *line = scols_table_new_line(table, NULL);
        char name[128], more[32] = "";
        size_t alike = 0;

        while (are_addresses_alike(nodes, row, row + alike + 1)) {
            alike++;
        }
        if (alike >= 4) {
            snprintf(more, sizeof more, " and %zu more", alike);
            row += alike;
        }
        snprintf(name, sizeof name, "  %s%s", json_text_at(resource, "name"), more);
        status_set_cell(line, 0, name, "");
        json_array_foreach(nodes, i, node)
        {
            set_resource_cell(
                line, i + 1, node, json_array_get(json_object_get(node, "resources"), row));
        }
    }
    scols_table_set_column_separator(table, "  ");
    scols_table_enable_colors(table, ansi_is_enabled());
    scols_table_set_termforce(table, SCOLS_TERMFORCE_NEVER);
    scols_table_set_stream(table, out);
    if (json_array_size(first) > 0) {
        scols_print_table(table);
    }
    scols_unref_table(table);
    json_array_foreach(nodes, i, node)
    {
        print_resource_errors(out, node);
    }
}

static void print_wait(FILE *out, const json_t *wait)
{
    if (!json_is_object(wait)) {
        return;
    }
    fprintf(
        out, "  %swaiting%s  %s on %s, for %s", ansi_status_colour("running"), ansi_reset(),
        json_text_at(wait, "what"), json_text_at(wait, "node"),
        json_duration_text(wait, "for_ms").text);
    if (json_object_get(wait, "due_in_ms") != NULL) {
        fprintf(out, "; timeout in %s", json_duration_text(wait, "due_in_ms").text);
    }
    fputc('\n', out);
}

/* ---- The header of a group ---- */

/* Prints the group's state and its cause, and the advice on a separate line. */
static void print_headline(FILE *out, const json_t *group, struct headline *headline)
{
    static const char *const colours[] = {"ok", "paused", "fail", "unknown"};

    headline_compute(group, headline);
    fprintf(
        out, "%s%s%s %s.%s %s%s\n", ansi_bold(), ansi_status_colour(colours[headline->level]),
        json_text_at(group, "name"), headline->state, ansi_reset(), headline->text,
        headline->level == HEADLINE_OK || (headline->busy && headline->level == HEADLINE_WARNING)
            ? " Nothing to do."
            : "");
    if (headline->advice[0] != '\0') {
        fprintf(out, "%s\n", headline->advice);
    }
}

static void print_shadow_move(FILE *out, const json_t *group)
{
    const json_t *would = json_object_get(group, "would");

    if (!json_bool_at(group, "shadow")) {
        return;
    }
    fprintf(out, "  %sSHADOW%s  takes no action", ansi_status_colour("paused"), ansi_reset());
    if (!json_is_object(would)) {
        fputs("; batond would not have moved the service so far\n", out);
        return;
    }
    fprintf(
        out, "; %s ago it %s\n", json_duration_text(would, "for_ms").text,
        json_text_at(would, "text"));
    if (json_text_at(would, "ended")[0] != '\0') {
        fprintf(
            out, "    the first step that shadow mode skipped: %s\n", json_text_at(would, "ended"));
    }
}

/* Prints the conditions that restrict failovers, such as shadow mode, a pause or maintenance. */
static void print_move_restrictions(FILE *out, const json_t *group)
{
    const json_t *blocked = json_object_get(group, "blocked");

    print_shadow_move(out, group);
    if (json_bool_at(group, "paused")) {
        fprintf(
            out, "  %sPAUSED%s  %s\n    to do: baton resume %s, when the work is done\n",
            ansi_status_colour("paused"), ansi_reset(), json_text_at(group, "paused_why"),
            json_text_at(group, "name"));
    }
    if (json_is_object(blocked)) {
        fprintf(
            out, "  %sBLOCKED%s (%s) for %s\n", ansi_status_colour("blocked"), ansi_reset(),
            json_text_at(blocked, "name"), json_duration_text(blocked, "for_ms").text);
    }
    status_print_maintenance(out, group, true);
}

/* ---- The current move, and why no move happens ---- */

static void print_move_steps(FILE *out, const json_t *steps)
{
    const json_t *step;
    char words[192];
    size_t i;

    json_array_foreach(steps, i, step)
    {
        const char *status = json_text_at(step, "status");
        bool waits = strcmp(status, "pending") == 0;

        fprintf(
            out, "    %s%s%s %s%s%s on %s", ansi_status_colour(status),
            waits ? " " : get_step_symbol(status), ansi_reset(), waits ? ansi_dim() : "",
            format_step_name(step, words, sizeof words), waits ? ansi_reset() : "",
            json_text_at(step, "node"));
        print_step_result(out, step, true);
        fputc('\n', out);
    }
}

static void print_current_move(FILE *out, const json_t *move)
{
    const json_t *steps = json_object_get(move, "steps");
    const json_t *step = json_array_get(steps, json_array_size(steps) - 1);
    char words[192];

    if (!json_is_object(move)) {
        return;
    }
    fprintf(
        out, "  %snow%s  %s", ansi_status_colour("running"), ansi_reset(),
        json_text_at(move, "kind"));
    if (json_text_at(move, "from")[0] != '\0') {
        fprintf(out, " from %s", json_text_at(move, "from"));
    }
    if (json_text_at(move, "target")[0] != '\0') {
        fprintf(
            out, " %s %s", strcmp(json_text_at(move, "kind"), "evict") == 0 ? "on" : "to",
            json_text_at(move, "target"));
    }
    fprintf(out, " for %s", json_duration_text(move, "for_ms").text);
    if (step != NULL && !stdout_is_tty()) {
        fprintf(
            out, ", step %lld: %s on %s, %s (attempt %lld of %lld)",
            (long long)json_array_size(steps), format_step_name(step, words, sizeof words),
            json_text_at(step, "node"), json_text_at(step, "status"),
            (long long)json_int_at(step, "attempt"), (long long)json_int_at(step, "attempts"));
    }
    fprintf(out, "\n    why: %s\n", json_text_at(move, "why"));
    if (stdout_is_tty()) {
        print_move_steps(out, steps);
    }
}

static void print_reasons(FILE *out, const json_t *group, const char *indent)
{
    const json_t *why;
    size_t i;

    json_array_foreach(json_object_get(group, "why"), i, why)
    {
        fprintf(
            out, "%s%s %s %s: %s", indent, json_text_at(why, "node"),
            ansi_is_enabled() ? "→" : "->", json_text_at(why, "to"), json_text_at(why, "reason"));
        if (json_object_get(why, "again_in_ms") != NULL) {
            fprintf(out, " (checked again in %s)", json_duration_text(why, "again_in_ms").text);
        }
        if (json_text_at(why, "illegal")[0] != '\0' &&
            !json_is_object(json_object_get(group, "blocked"))) {
            fprintf(out, "; not allowed now: %s", json_text_at(why, "illegal"));
        }
        fputc('\n', out);
    }
}

/* Prints how many readiness checks passed, and the first check that did not. */
static void print_readiness(FILE *out, const json_t *group, bool names_first)
{
    const json_t *readiness = json_object_get(group, "readiness"), *check, *first = NULL;
    int count = 0, asked = 0, ok = 0;
    bool is_untested = false;
    size_t i;

    json_array_foreach(json_object_get(readiness, "checks"), i, check)
    {
        const char *outcome = json_text_at(check, "outcome");
        bool is_asked = json_is_string(json_object_get(check, "since"));

        if (strcmp(json_text_at(check, "name"), "drill") == 0 && strcmp(outcome, "unknown") == 0) {
            is_untested = is_asked;
            continue;
        }
        count++;
        asked += is_asked;
        ok += strcmp(outcome, "ok") == 0;
        if (is_asked && strcmp(outcome, "ok") != 0 &&
            (first == NULL || (strcmp(json_text_at(first, "outcome"), "fail") != 0 &&
                               strcmp(outcome, "fail") == 0))) {
            first = check;
        }
    }
    /* Checks that passed some minutes ago don't make an unhealthy standby ready. */
    bool is_misleading = first == NULL && !has_ready_standby(json_object_get(group, "nodes"));

    if (asked == 0 || is_misleading) {
        return;
    }
    fprintf(
        out, "  %s%s%s  %d of %d periodic checks passed",
        ansi_status_colour(first == NULL ? "ok" : json_text_at(first, "outcome")),
        first == NULL ? asked == count ? "ready" : "ready so far"
        : strcmp(json_text_at(first, "outcome"), "fail") == 0 ? "NOT READY"
                                                              : "failover readiness unknown",
        ansi_reset(), ok, count);
    if (asked < count) {
        fprintf(out, ", %d not run yet", count - asked);
    }
    if (first != NULL && names_first) {
        fprintf(
            out, "; %s%s%s: %s, for %s. See baton preflight %s", json_text_at(first, "node"),
            json_text_at(first, "node")[0] != '\0' ? ": " : "", json_text_at(first, "title"),
            json_text_at(first, "detail"), json_duration_text(first, "for_ms").text,
            json_text_at(group, "name"));
    } else if (is_untested) {
        fputs("; no planned move has been tested yet", out);
    }
    fputc('\n', out);
}

static void print_group(FILE *out, const json_t *group)
{
    const json_t *move = json_object_get(group, "move");
    const json_t *moves = json_object_get(group, "moves");
    struct headline headline;

    print_headline(out, group, &headline);
    if (json_object_get(group, "unknown_why") != NULL) {
        return;
    }
    print_move_restrictions(out, group);
    print_nodes(out, group);
    print_resources(out, json_object_get(group, "nodes"));
    print_current_move(out, move);
    print_wait(out, json_object_get(group, "waiting"));
    status_print_alert(out, group);
    /* If failovers are blocked, the group's summary line has already given the reason. */
    if (!json_is_object(move) && json_array_size(json_object_get(group, "why")) > 0 &&
        !json_is_object(json_object_get(group, "blocked")) && !json_bool_at(group, "stopped")) {
        fprintf(out, "  why the service does not move\n");
        print_reasons(out, group, "    ");
    }
    print_readiness(out, group, true);
    if (json_is_false(json_object_get(group, "has_fence")) && !json_bool_at(group, "shadow")) {
        fputs("  no fence: a dead server will need a person to confirm that it is off\n", out);
    }
    status_print_drill(out, group);
    fprintf(out, "  epoch %lld", (long long)json_int_at(group, "epoch"));
    if (json_text_at(group, "controller")[0] != '\0') {
        fprintf(out, "; controller %s", json_text_at(group, "controller"));
    }
    if (json_int_at(moves, "count") > 0) {
        fprintf(
            out, "; %lld unplanned move%s within a day%s%s", (long long)json_int_at(moves, "count"),
            json_int_at(moves, "count") == 1 ? "" : "s",
            json_int_at(moves, "damped_ms") > 0
                ? ": no automatic move away from a working node for "
                : "",
            json_int_at(moves, "damped_ms") > 0 ? json_duration_text(moves, "damped_ms").text : "");
    }
    fputc('\n', out);
}

static void print_member(FILE *out, const json_t *member, const char *self)
{
    const json_t *groups = json_object_get(member, "groups");
    const char *name = json_text_at(member, "name");

    fprintf(out, "  %s%s: ", name, strcmp(name, self) == 0 ? " (this one)" : "");
    if (strcmp(json_text_at(member, "state"), "running") != 0) {
        fprintf(out, "%s\n", json_text_at(member, "state"));
    } else if (json_array_size(groups) == 0) {
        fputs("spare\n", out);
    } else if (json_array_size(groups) == 1) {
        fprintf(out, "runs %s\n", json_string_value(json_array_get(groups, 0)));
    } else {
        fprintf(out, "runs %zu groups\n", json_array_size(groups));
    }
}

static void print_pool(FILE *out, const json_t *pool)
{
    const json_t *member, *problem;
    size_t i;

    fprintf(out, "%sControllers%s\n", ansi_bold(), ansi_reset());
    json_array_foreach(json_object_get(pool, "members"), i, member)
    {
        print_member(out, member, json_text_at(pool, "self"));
    }
    json_array_foreach(json_object_get(pool, "problems"), i, problem)
    {
        fprintf(
            out, "  %sPROBLEM%s  %s\n    %s\n", ansi_status_colour("fail"), ansi_reset(),
            json_text_at(problem, "text"), json_text_at(problem, "advice"));
    }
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
        print_pool(out, pool);
    } else if (json_array_size(groups) == 0) {
        fputs("batond is running, but its configuration has no enabled group\n", out);
    }
}

static void print_wrapped_status(const struct args *args, const json_t *answer)
{
    struct wrap fold;

    (void)args;
    status_print(wrap_open(&fold), answer);
    wrap_close(&fold);
}

int status_show_summary(const struct args *args)
{
    struct headline headline;
    int code;
    json_t *answer =
        client_request(args, client_new_request("GET /v1/groups/{group}", args->arg[0]), &code);

    if (answer != NULL) {
        print_headline(stdout, json_object_get(answer, "group"), &headline);
    }
    json_decref(answer);
    return code;
}

static void print_failover_blockers(const json_t *group)
{
    struct headline headline;
    struct wrap fold;
    FILE *out = wrap_open(&fold);

    print_headline(out, group, &headline);
    print_move_restrictions(out, group);
    print_current_move(out, json_object_get(group, "move"));
    print_wait(out, json_object_get(group, "waiting"));
    status_print_alert(out, group);
    if (json_is_object(json_object_get(group, "decision"))) {
        fprintf(out, "  now  %s\n", json_text_at(json_object_get(group, "decision"), "why"));
    }
    if (json_array_size(json_object_get(group, "why")) == 0 &&
        json_object_get(group, "unknown_why") == NULL) {
        fprintf(out, "  the policy has not been evaluated yet; try again in a moment\n");
    }
    print_reasons(out, group, "  ");
    status_print_drill(out, group);
    wrap_close(&fold);
}

static void print_all_blockers(const struct args *args, const json_t *answer)
{
    const json_t *group;
    size_t i;

    (void)args;
    json_array_foreach(json_object_get(answer, "groups"), i, group)
    {
        print_failover_blockers(group);
    }
}

int command_status(const struct args *args)
{
    if (args->watch + args->why + args->list_servers > 1 ||
        (args->config != NULL && !args->list_servers)) {
        return print_error(
            args, BATON_USAGE, "usage",
            "give only one of --watch, --why and --servers, and --config only with --servers");
    }
    if (args->watch || args->list_servers) {
        return args->watch ? watch_status(args) : command_cluster(args);
    }
    return client_run_request(
        args, client_new_status_request(args_group_name(args)),
        args->why ? print_all_blockers : print_wrapped_status);
}
