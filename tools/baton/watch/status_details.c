/* What `baton status` adds with --details or --why. */
#include "baton/watch/status.h"

#include <string.h>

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

void status_print_shadow_move(FILE *out, const json_t *group)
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

/* Prints the conditions that restrict failovers, such as shadow mode or maintenance. */
static void print_move_restrictions(FILE *out, const json_t *group)
{
    const json_t *blocked = json_object_get(group, "blocked");

    status_print_shadow_move(out, group);
    if (json_is_object(blocked)) {
        fprintf(
            out, "  %sBLOCKED%s (%s) for %s\n", ansi_status_colour("blocked"), ansi_reset(),
            json_text_at(blocked, "name"), json_duration_text(blocked, "for_ms").text);
    }
    status_print_maintenance(out, group);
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

void status_print_current_move(FILE *out, const json_t *move)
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

static const char *name_move(const json_t *verdict)
{
    if (strcmp(json_text_at(verdict, "from"), "Active") == 0) {
        return "planned move from";
    }
    if (strcmp(json_text_at(verdict, "to"), "FailingBack") == 0) {
        return "failback to";
    }
    return strcmp(json_text_at(verdict, "from"), "Degraded") == 0 ? "last-resort failover to"
                                                                  : "failover to";
}

static void print_reasons(FILE *out, const json_t *group, const char *indent)
{
    const json_t *verdict;
    size_t i;

    json_array_foreach(json_object_get(group, "why"), i, verdict)
    {
        bool is_wanted = strcmp(json_text_at(verdict, "wants"), "yes") == 0;

        fprintf(
            out, "%s%s %s %s: %s", indent, is_wanted ? "the policy wants a" : "no",
            name_move(verdict), json_text_at(verdict, "node"), json_text_at(verdict, "reason"));
        if (json_object_get(verdict, "again_in_ms") != NULL) {
            fprintf(out, " (checked again in %s)", json_duration_text(verdict, "again_in_ms").text);
        }
        if (json_text_at(verdict, "illegal")[0] != '\0' &&
            !json_is_object(json_object_get(group, "blocked"))) {
            fprintf(out, "; not allowed now: %s", json_text_at(verdict, "illegal"));
        }
        if (json_object_get(verdict, "hold") != nullptr) {
            fprintf(out, " (hold %s)", json_text_at(verdict, "hold"));
        }
        fputc('\n', out);
    }
}

static void print_readiness(FILE *out, const json_t *group)
{
    const json_t *checks = json_object_get(json_object_get(group, "readiness"), "checks"), *check;
    int passed = 0, pending = 0;
    size_t i;

    if (json_array_size(checks) == 0) {
        return;
    }
    json_array_foreach(checks, i, check)
    {
        passed += strcmp(json_text_at(check, "outcome"), "ok") == 0;
        pending += json_text_at(check, "since")[0] == '\0';
    }
    fprintf(out, "  %d of %zu periodic checks passed", passed, json_array_size(checks));
    if (pending > 0) {
        fprintf(out, ", %d not run yet", pending);
    }
    fputc('\n', out);
}

void status_print_details(FILE *out, const json_t *group)
{
    const json_t *move = json_object_get(group, "move");
    const json_t *moves = json_object_get(group, "moves");

    if (json_object_get(group, "unknown_why") != NULL) {
        return;
    }
    print_move_restrictions(out, group);
    status_print_nodes(out, group);
    status_print_resources(out, json_object_get(group, "nodes"));
    status_print_current_move(out, move);
    print_wait(out, json_object_get(group, "waiting"));
    status_print_alert(out, group);
    /* If failovers are blocked, the group's summary line has already given the reason. */
    if (!json_is_object(move) && json_array_size(json_object_get(group, "why")) > 0 &&
        !json_is_object(json_object_get(group, "blocked")) && !json_bool_at(group, "stopped")) {
        fprintf(out, "  why the service does not move\n");
        print_reasons(out, group, "    ");
    }
    print_readiness(out, group);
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

void status_print_blockers(FILE *out, const json_t *group)
{
    print_move_restrictions(out, group);
    status_print_current_move(out, json_object_get(group, "move"));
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
}

static void print_member(FILE *out, const json_t *member, const char *self)
{
    const json_t *groups = json_object_get(member, "groups");
    const char *name = json_text_at(member, "name");

    fprintf(out, "  %s%s: ", name, strcmp(name, self) == 0 ? " (this one)" : "");
    if (strcmp(json_text_at(member, "state"), "running") != 0) {
        fprintf(out, "%s\n", json_text_at(member, "state"));
    } else if (json_array_size(groups) == 0) {
        fputs(json_object_get(member, "unfit") != NULL ? "could not take over\n" : "spare\n", out);
    } else if (json_array_size(groups) == 1) {
        fprintf(out, "runs %s\n", json_string_value(json_array_get(groups, 0)));
    } else {
        fprintf(out, "runs %zu groups\n", json_array_size(groups));
    }
}

void status_print_pool(FILE *out, const json_t *pool)
{
    const json_t *member;
    size_t i;

    if (pool != NULL) {
        fprintf(out, "\n%sControllers%s\n", ansi_bold(), ansi_reset());
    }
    json_array_foreach(json_object_get(pool, "members"), i, member)
    {
        print_member(out, member, json_text_at(pool, "self"));
    }
}
