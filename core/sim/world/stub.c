/* Applies the answers that a scenario prescribes for a policy's own probes, commands and URLs. */
#include "base/text.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COMMAND_MAX 8192 /* bytes of a command line that are searched */
#define BLANKS      " \t'\""

static const struct sim_stub *find_stub(const struct sim *sim, int kind, int node, const char *text)
{
    bool is_name = kind == SIM_STUB_PROBE || kind == SIM_STUB_CHECK || kind == SIM_STUB_VALUE;
    bool is_of_group = kind == SIM_STUB_CHECK && node == GROUP_NOBODY;

    for (int i = sim->n_stubs - 1; i >= 0; i--) {
        const struct sim_stub *stub = sim->stub[i];

        if ((int)stub->kind == kind &&
            (stub->node == GROUP_NOBODY || stub->node == node || is_of_group) &&
            (is_name ? strcmp(text, stub->match) == 0 : strstr(text, stub->match) != NULL)) {
            return stub;
        }
    }
    return NULL;
}

void sim_add_stub(struct sim *sim, const struct sim_stub *stub)
{
    int kept = 0;

    for (int i = 0; i < sim->n_stubs; i++) {
        const struct sim_stub *old = sim->stub[i];

        if (old->kind != stub->kind || old->node != stub->node ||
            strcmp(old->match, stub->match) != 0) {
            sim->stub[kept++] = old;
        }
    }
    sim->stub[kept] = stub;
    sim->n_stubs = kept + 1;
}

enum group_outcome stub_find_check(const struct sim *sim, int node, const char *check)
{
    const struct sim_stub *stub = find_stub(sim, SIM_STUB_CHECK, node, check);
    bool is_answered = stub == NULL && sim->data.is_modelled && strcmp(check, "local-data") == 0;

    if (!sim->models_checks || is_answered) {
        return GROUP_UNKNOWN;
    }
    return stub != NULL && stub->code != 0 ? GROUP_FAIL : GROUP_OK;
}

enum group_outcome stub_find_probe(const struct sim *sim, int node, const char *probe)
{
    const struct sim_stub *stub = find_stub(sim, SIM_STUB_PROBE, node, probe);

    if (stub == NULL || model_is_host_unresponsive(sim, SIM_NODE + node)) {
        return GROUP_UNKNOWN;
    }
    return stub->code == 0 ? GROUP_OK : GROUP_FAIL;
}

bool stub_find_value(const struct sim *sim, int node, const char *probe, double *value)
{
    const struct sim_stub *stub = find_stub(sim, SIM_STUB_VALUE, node, probe);

    if (stub == NULL || model_is_host_unresponsive(sim, SIM_NODE + node)) {
        return false;
    }
    *value = strtod(stub->out, NULL);
    return true;
}

static void join_arguments(const struct world_request *request, char text[COMMAND_MAX])
{
    struct text_buffer line = {.text = text, .size = COMMAND_MAX};

    text[0] = '\0';
    for (const char *const *word = request->u.exec.argv; *word != NULL; word++) {
        text_append(&line, "%s ", *word);
    }
}

static size_t measure_stem(const char *unit)
{
    const char *suffix = strstr(unit, ".service");

    return suffix != NULL ? (size_t)(suffix - unit) : strlen(unit);
}

/* Returns true, and writes the model's name, if the group has this unit. */
static bool find_unit(const struct sim *sim, const char *unit, char found[SIM_NAME_MAX])
{
    char buffer[SIM_NAME_MAX], wanted[SIM_NAME_MAX];
    const char *name;

    snprintf(wanted, sizeof wanted, "service:%.*s", (int)measure_stem(unit), unit);
    for (int i = 0; (name = fault_targets_resource_name(sim, i, buffer)) != NULL; i++) {
        if (measure_stem(name) == strlen(wanted) && strncmp(name, wanted, strlen(wanted)) == 0) {
            text_copy(found, SIM_NAME_MAX, name);
            return true;
        }
    }
    return false;
}

bool sim_find_restarted(
    const struct sim *sim, const struct world_request *request, int node,
    char service[SIM_NAME_MAX])
{
    static const char *const commands[] = {"systemctl restart ", "Restart-Service "};
    char text[COMMAND_MAX];

    if (request->kind != WORLD_EXEC || !request->acts || request->u.exec.effect != NULL ||
        request->u.exec.query != NULL) {
        return false;
    }
    join_arguments(request, text);
    if (find_stub(sim, SIM_STUB_COMMAND, node, text) != NULL) {
        return false;
    }
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        for (const char *at = text; (at = strstr(at, commands[i])) != NULL;) {
            size_t len;

            at += strlen(commands[i]);
            for (at += strspn(at, BLANKS); (len = strcspn(at, BLANKS ";&|\n")) > 0;) {
                char unit[SIM_NAME_MAX];

                snprintf(unit, sizeof unit, "%.*s", (int)len, at);
                if (find_unit(sim, unit, service)) {
                    return true;
                }
                at += len + strspn(at + len, BLANKS);
            }
        }
    }
    return false;
}

/* The text of one of Baton's own scripts may match by chance, so of the commands that the model
 * answers, only the queries about a service are replaced, and that of its open files by name. */
static void attach_command(
    const struct sim *sim, struct event *event, const struct world_request *request)
{
    const char *query = request->u.exec.query;
    char text[COMMAND_MAX];

    event->invented = query == NULL && request->u.exec.effect == NULL;
    if (sim->n_stubs > 0 &&
        (event->invented || (query != NULL && strstr(query, "service:") != NULL))) {
        join_arguments(request, text);
        event->stub = find_stub(sim, SIM_STUB_COMMAND, event->node, text);
    } else if (sim->n_stubs > 0 && query != nullptr && strncmp(query, "page:", 5) == 0) {
        const char *host = strchr(query + 5, ':') + 1;

        /* The arguments of probe/page.sh: sh -c SCRIPT sh ADDRESS URL SECONDS */
        event->stub = find_stub(
            sim, SIM_STUB_URL, sim_request_find_node(sim, event->to, host),
            request->u.exec.argv[5]);
    } else if (query != nullptr && strcmp(query, "local_files") == 0) {
        const struct sim_stub *stub = find_stub(sim, SIM_STUB_COMMAND, event->node, query);

        event->stub = stub != nullptr && strcmp(stub->match, query) == 0 ? stub : nullptr;
    }
}

void stub_attach(const struct sim *sim, struct event *event, const struct world_request *request)
{
    if (request->kind == WORLD_EXEC) {
        attach_command(sim, event, request);
    } else if (request->kind == WORLD_HTTP) {
        const struct sim_stub *stub =
            find_stub(sim, SIM_STUB_URL, event->node, request->u.http.url);
        const char *match = request->u.http.match;
        int expect = request->u.http.expect;

        event->stub = stub;
        event->invented = request->u.http.query == NULL && request->u.http.effect == NULL;
        event->bad_body = stub != NULL && match != NULL && strstr(stub->out, match) == NULL;
        event->mismatch = event->bad_body ||
                          (stub != NULL && (expect > 0 ? stub->code != expect : stub->code >= 400));
    }
}

void stub_apply(const struct event *event, struct world_result *result, char detail[GROUP_TEXT_MAX])
{
    const struct sim_stub *stub = event->stub;
    bool is_url = event->kind == EVENT_PROBE;

    if (result->outcome == WORLD_UNKNOWN || event->end == END_NO_RESPONSE ||
        event->end == END_TIMEOUT || event->end == END_NO_PROGRAM) {
        return;
    }
    if (stub == NULL) {
        result->invented = event->invented;
        return;
    }
    if (!is_url && stub->kind == SIM_STUB_URL) { /* A node has requested the page. */
        if (result->outcome == WORLD_OK) {
            result->out_len = (size_t)snprintf(detail, GROUP_TEXT_MAX, "%d ", stub->code);
            result->out = result->detail = detail;
        }
        return;
    }
    result->outcome = (is_url ? event->mismatch : stub->code != 0) ? WORLD_FAIL : WORLD_OK;
    result->bad_body = is_url && event->bad_body;
    result->refused = false;
    result->code = stub->code;
    result->out = stub->out;
    result->out_len = strlen(stub->out);
    snprintf(detail, GROUP_TEXT_MAX, "%s %d", is_url ? "status" : "exit code", stub->code);
    result->detail = detail;
}
