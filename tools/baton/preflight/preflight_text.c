/* Prints the preflight result as a table with a column for each node. The details and advice of a
 * check that did not pass follow its row. */
#include "preflight.h"

#include "report/status/problem.h"

#include <string.h>

#define PREFLIGHT_NODES_MAX 16

/* A group's checks as a table: a row for each check name, a column for each node. */
struct preflight_grid {
    const json_t *group;
    int n_nodes;
    const char *node[PREFLIGHT_NODES_MAX];
    int count, ok, fail, unknown, skipped;
};

static void fill_grid(struct preflight_grid *grid, const json_t *group)
{
    const json_t *check;
    size_t i;

    memset(grid, 0, sizeof *grid);
    grid->group = group;
    json_array_foreach(json_object_get(group, "checks"), i, check)
    {
        const char *node = json_text_at(check, "node"), *outcome = json_text_at(check, "outcome");
        int at = 0;

        if (preflight_is_advice(check)) {
            continue;
        }
        grid->count += !json_bool_at(check, "skipped");
        grid->skipped += json_bool_at(check, "skipped");
        grid->ok += problem_has_passed(check);
        grid->fail += strcmp(outcome, "fail") == 0;
        grid->unknown += strcmp(outcome, "unknown") == 0;
        while (at < grid->n_nodes && strcmp(grid->node[at], node) != 0) {
            at++;
        }
        if (node[0] != '\0' && at == grid->n_nodes && at < PREFLIGHT_NODES_MAX) {
            grid->node[grid->n_nodes++] = node;
        }
    }
}

/* Returns the check `name` of a node (-1: of the group), or NULL if there is none. */
static const json_t *find_check(const struct preflight_grid *grid, const char *name, int node)
{
    const char *wanted = node >= 0 && node < grid->n_nodes ? grid->node[node] : "";
    const json_t *check;
    size_t i;

    json_array_foreach(json_object_get(grid->group, "checks"), i, check)
    {
        if (strcmp(json_text_at(check, "name"), name) == 0 &&
            strcmp(json_text_at(check, "node"), wanted) == 0) {
            return check;
        }
    }
    return NULL;
}

/* Returns true if the check's outcome is unknown because its node is unreachable, which the check
 * "reached" already reports. */
static bool is_unreachable(const struct preflight_grid *grid, const json_t *check)
{
    const json_t *other;
    size_t i;

    if (strcmp(json_text_at(check, "outcome"), "unknown") != 0 ||
        json_text_at(check, "node")[0] == '\0') {
        return false;
    }
    json_array_foreach(json_object_get(grid->group, "checks"), i, other)
    {
        if (other != check && strcmp(json_text_at(other, "name"), "reached") == 0 &&
            strcmp(json_text_at(other, "node"), json_text_at(check, "node")) == 0) {
            return strcmp(json_text_at(other, "outcome"), "ok") != 0;
        }
    }
    return false;
}

#define GROUP_HEAD   "group"
#define SYMBOL_WIDTH 3 /* width of an outcome symbol, in columns */

/* Returns the symbol for a check's outcome. All symbols have the same display width. */
static const char *get_outcome_symbol(const json_t *check)
{
    const char *outcome = json_text_at(check, "outcome");

    if (check == NULL) {
        return "   ";
    }
    if (preflight_is_advice(check)) {
        return "tip";
    }
    if (json_bool_at(check, "skipped")) {
        return " - ";
    }
    if (json_bool_at(check, "question")) {
        return "ask";
    }
    if (strcmp(outcome, "ok") == 0) {
        return ansi_is_enabled() ? " ✓ " : "ok ";
    }
    if (strcmp(outcome, "fail") == 0) {
        return ansi_is_enabled() ? " ✗ " : "NO ";
    }
    return " ? ";
}

static const char *get_outcome_colour(const json_t *check)
{
    if (json_bool_at(check, "question")) {
        return ansi_status_colour("unknown");
    }
    return preflight_is_advice(check) || json_bool_at(check, "skipped")
               ? ansi_dim()
               : ansi_status_colour(json_text_at(check, "outcome"));
}

static int get_column_width(const char *head)
{
    int width = (int)strlen(head);

    return width > SYMBOL_WIDTH ? width : SYMBOL_WIDTH;
}

/* Prints a check's outcome symbol, centred below the column heading `head`. */
static void print_outcome_symbol(const json_t *check, const char *head)
{
    int width = get_column_width(head), before = (width - SYMBOL_WIDTH) / 2;

    printf(
        "%*s%s%s%s%*s  ", before, "", check != NULL ? get_outcome_colour(check) : "",
        get_outcome_symbol(check), check != NULL ? ansi_reset() : "", width - SYMBOL_WIDTH - before,
        "");
}

static int get_title_indent(const struct preflight_grid *grid)
{
    int indent = get_column_width(GROUP_HEAD) + 2;

    for (int node = 0; node < grid->n_nodes; node++) {
        indent += get_column_width(grid->node[node]) + 2;
    }
    return indent;
}

static bool is_check_ok(const json_t *check)
{
    return check == NULL || (problem_has_passed(check) && !json_bool_at(check, "question"));
}

/* Returns a check's result text if it passed with the same text on all nodes, else "". */
static const char *find_shared_detail(const struct preflight_grid *grid, const char *name)
{
    const char *detail = NULL;

    for (int node = -1; node < grid->n_nodes; node++) {
        const json_t *check = find_check(grid, name, node);

        if (!is_check_ok(check) || (check != NULL && detail != NULL &&
                                    strcmp(json_text_at(check, "detail"), detail) != 0)) {
            return "";
        }
        detail = check != NULL ? json_text_at(check, "detail") : detail;
    }
    return detail != NULL ? detail : "";
}

static void print_check_row(const struct preflight_grid *grid, const json_t *check)
{
    const char *name = json_text_at(check, "name"), *detail = find_shared_detail(grid, name);

    print_outcome_symbol(find_check(grid, name, -1), GROUP_HEAD);
    for (int node = 0; node < grid->n_nodes; node++) {
        print_outcome_symbol(find_check(grid, name, node), grid->node[node]);
    }
    printf("%s", json_text_at(check, "title"));
    if (detail[0] != '\0') {
        printf("%s: %s%s", ansi_dim(), detail, ansi_reset());
    }
    putchar('\n');
}

/* Returns true if a preflight check's details are printed for each node even though it passed. They
 * show how Baton logs in to each Windows server. */
static bool needs_node_details(const struct preflight_grid *grid, const char *name)
{
    return (strcmp(name, "login") == 0 || strcmp(name, "reached") == 0) &&
           find_check(grid, "login", 0) != NULL && find_shared_detail(grid, name)[0] == '\0';
}

/* Prints the detail and advice of failed checks, unwrapped so that commands can be copied. */
static void print_details(const struct preflight_grid *grid, const char *name, int indent)
{
    const char *last_advice = "";

    for (int node = -1; node < grid->n_nodes; node++) {
        const json_t *check = find_check(grid, name, node);
        const char *advice = json_text_at(check, "advice");

        if (check == NULL || (is_check_ok(check) && !needs_node_details(grid, name)) ||
            is_unreachable(grid, check)) {
            continue;
        }
        printf(
            "%*s%s%s%s%s%s\n", indent, "", get_outcome_colour(check),
            node >= 0 && node < grid->n_nodes ? grid->node[node] : "", node >= 0 ? ": " : "",
            json_text_at(check, "detail"), ansi_reset());
        if (advice[0] != '\0' && strcmp(advice, last_advice) != 0) {
            printf("%*sdo this: %s\n", indent, "", advice);
            last_advice = advice;
        }
    }
}

static void print_group(const json_t *group)
{
    const json_t *check, *checks = json_object_get(group, "checks");
    struct preflight_grid grid;
    size_t i;

    fill_grid(&grid, group);
    printf(
        "%s%s%s  %d of %d passed", ansi_bold(), json_text_at(group, "group"), ansi_reset(), grid.ok,
        grid.count);
    if (grid.fail > 0) {
        printf(", %d failed", grid.fail);
    }
    if (grid.unknown > 0) {
        printf(", %d unknown", grid.unknown);
    }
    if (grid.skipped > 0) {
        printf(", %d not checked", grid.skipped);
    }
    printf("\n\n" GROUP_HEAD "  ");
    for (int node = 0; node < grid.n_nodes; node++) {
        printf("%-*s  ", get_column_width(grid.node[node]), grid.node[node]);
    }
    printf("\n");
    json_array_foreach(checks, i, check)
    {
        if (json_find_item(checks, "name", json_text_at(check, "name")) ==
            check) { /* print one row per check name */
            print_check_row(&grid, check);
            print_details(&grid, json_text_at(check, "name"), get_title_indent(&grid));
        }
    }
}

void preflight_print_tables(const json_t *result)
{
    const json_t *groups = json_object_get(result, "groups"), *group;
    size_t i;

    json_array_foreach(groups, i, group)
    {
        if (i > 0) {
            putchar('\n');
        }
        print_group(group);
    }
}
