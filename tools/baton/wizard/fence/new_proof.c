/* Tries the status of a power fence: before it is installed, and again in batond. */
#include "power.h"

#include "base/text.h"
#include "baton/cli/context.h"
#include "baton/cli/preflight_run.h"

#include <stdlib.h>
#include <string.h>

#define STATUS_CHECK                                                                               \
    "fence-1" /* of the first <fence>; the names of its other checks begin so too */

/* The server that is tried is local, so that the trial logs in nowhere. A local node also always
 * answers, so its check fails for "off". The others are there to find equal settings. */
static char *format_group(const struct wizard *wizard, const struct new_server *tried)
{
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);

    fputs(
        "<group name=\"" NEW_TRIAL "\"><resources><unit name=\"none.service\"/></resources>", out);
    new_print_power(wizard, wizard->power.password != NULL ? NEW_TRIAL : NULL, "", out);
    for (int i = 0; i < wizard->n_servers; i++) {
        fprintf(
            out, "<node name=\"%s\" address=\"%s\"><%s/></node>", wizard->server[i].name,
            wizard->server[i].address, &wizard->server[i] == tried ? "local" : "ssh");
    }
    fputs("</group>", out);
    fclose(out);
    return text;
}

static bool fail_check(struct wizard *wizard, const char *where, const json_t *check)
{
    return new_fail(
        wizard, BATON_REFUSED, "the fence does not work for %s%s: %s", json_text_at(check, "node"),
        where, json_text_at(check, "detail"));
}

static bool check_results(struct wizard *wizard, const json_t *checks)
{
    const json_t *check;
    size_t i;

    json_array_foreach(checks, i, check)
    {
        if (!text_equals(json_text_at(check, "outcome"), "ok")) {
            return fail_check(wizard, "", check);
        }
    }
    return json_find_item(checks, "name", STATUS_CHECK) != NULL ||
           new_fail(wizard, BATON_REFUSED, "the fence has no status");
}

static bool try_server(struct wizard *wizard, const struct new_server *server)
{
    char *group = format_group(wizard, server);
    json_t *checks = NULL;
    struct context trial;
    bool ok = new_open_trial(wizard, group, wizard->power.password, &trial);

    if (ok) {
        checks = preflight_run_some(wizard->args, &trial, STATUS_CHECK, server->name);
        ok = check_results(wizard, checks);
    }
    if (ok && text_equals(wizard->power.kind, "agent")) {
        ok = new_confirm_agent_status(wizard, &trial, server);
    }
    new_close_trial(wizard, &trial);
    json_decref(checks);
    free(group);
    return ok;
}

bool new_try_power(struct wizard *wizard)
{
    for (int i = 0; i < wizard->n_servers; i++) {
        bool is_on;

        new_show_progress(wizard, "%s: ask %s", wizard->server[i].name, wizard->power.name);
        is_on = try_server(wizard, &wizard->server[i]);
        new_end_progress(wizard);
        if (!is_on) {
            return false;
        }
        fprintf(
            wizard->out, "%s says that %s is on.\n", wizard->power.name, wizard->server[i].name);
    }
    return true;
}

bool new_check_power(struct wizard *wizard, const json_t *group, int index)
{
    const json_t *check;
    char name[32];
    size_t i;

    snprintf(name, sizeof name, "fence-%d", index + 1);
    json_array_foreach(json_object_get(json_object_get(group, "readiness"), "checks"), i, check)
    {
        if (text_equals(json_text_at(check, "name"), name) &&
            text_equals(json_text_at(check, "outcome"), "fail")) {
            return fail_check(
                wizard, " in batond, whose programs can't use /home, /root or /tmp", check);
        }
    }
    return true;
}
