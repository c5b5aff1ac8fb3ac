#include "live/removal/removal.h"

#include "base/embed.h"
#include "base/text.h"

#include <ctype.h>
#include <event2/event.h>
#include <stdlib.h>

EMBED_TEXT(leave_limit_sh, BATON_LIMIT_SH);
EMBED_TEXT(leave_sh, BATON_LEAVE_SH);
EMBED_TEXT(leave_ps1, BATON_LEAVE_PS1);

struct reply {
    bool has_ended;
    enum group_outcome outcome;
    char detail[GROUP_TEXT_MAX];
};

static void store_reply(struct reply *reply, enum group_outcome outcome, const char *detail)
{
    reply->has_ended = true;
    reply->outcome = outcome;
    text_copy(reply->detail, sizeof reply->detail, detail[0] != '\0' ? detail : "no answer");
}

static void on_task_done(void *arg, const struct policy_result *result)
{
    store_reply(arg, result->outcome, result->detail);
}

static void on_script_done(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    store_reply(arg, result->outcome == WORLD_OK ? GROUP_OK : GROUP_FAIL, result->detail);
}

static void await_reply(const struct removal *removal, const struct reply *reply)
{
    while (!reply->has_ended) {
        event_base_loop(removal->base, EVLOOP_ONCE);
    }
}

static struct reply run_task(
    const struct removal *removal, enum policy_entry entry, int node, int64_t timeout_ms)
{
    int64_t deadline_ms = world_now_ms(removal->world) + timeout_ms;
    struct reply reply = {0};
    struct baton_error error;

    if (policy_start_task(
            removal->policy, entry, node == removal->owner, node, deadline_ms, on_task_done, &reply,
            &error) == NULL) {
        store_reply(&reply, GROUP_FAIL, error.text);
    }
    await_reply(removal, &reply);
    return reply;
}

/* As shutdown.UNIT_PREFIX in Lua. */
static void format_unit_prefix(const char *group, struct text_buffer *out)
{
    text_append(out, "baton-");
    for (; *group != '\0'; group++) {
        text_append(out, isalnum((unsigned char)*group) ? "%c" : "_%02x", *group);
    }
}

static struct reply run_script(const struct removal *removal, int index, bool removes_leases)
{
    const struct config_group *group = removal->group;
    const struct config_node *node = &group->node[index];
    const struct removal_node *plan = &removal->node[index];
    char *tokens = config_token_directory(removal->config, group, node);
    char *script = text_format_alloc("%s%s", leave_limit_sh, leave_sh);
    char prefix[4 * GROUP_NAME_MAX];
    const char *share = removes_leases && group->share != NULL ? group->share : "";
    const char *const on_linux[] = {
        "sudo",
        "-n",
        "sh",
        "-c",
        script,
        "sh",
        group->name,
        prefix,
        tokens,
        share,
        plan->is_last ? "last" : "",
        plan->finish[0],
        plan->finish[1],
        plan->finish[2],
        NULL};
    const char *const on_windows[] = {"powershell.exe", "-Command", leave_ps1, NULL};
    const struct world_pair env[] = {{"BATON_GROUP", group->name}, {"BATON_TOKENS", tokens}};
    struct world_request request = {
        .kind = WORLD_EXEC, .timeout_ms = REMOVAL_STEP_MS, .group = group->name};
    struct reply reply = {0};

    format_unit_prefix(group->name, &(struct text_buffer){prefix, sizeof prefix, 0});
    request.u.exec.node = node->name;
    request.u.exec.output_max = 4096;
    if (config_node_is_windows(node)) {
        request.u.exec.argv = on_windows;
        request.u.exec.env = env;
        request.u.exec.n_env = 2;
    } else {
        request.u.exec.argv = on_linux + (config_node_uses_sudo(group, node) ? 0 : 2);
    }
    world_start(removal->world, &request, on_script_done, &reply);
    await_reply(removal, &reply);
    free(script);
    free(tokens);
    return reply;
}

/* Returns true if the node runs a part of the service. Records a server that does not answer. */
static bool survey_node(struct removal *removal, int node)
{
    const char *address = removal->group->node[node].address;
    struct reply reply;

    if (json_object_get(removal->silent, address) != NULL) {
        return false;
    }
    reply = run_task(removal, POLICY_SURVEY, node, REMOVAL_SURVEY_MS);
    if (reply.outcome == GROUP_UNKNOWN) {
        json_object_set_new(removal->silent, address, json_string_nocheck(reply.detail));
    }
    return reply.outcome == GROUP_OK;
}

static bool clean_node(struct removal *removal, int node, bool removes_leases)
{
    const json_t *silence = json_object_get(removal->silent, removal->group->node[node].address);
    struct reply reply;

    if (silence != NULL) {
        store_reply(&reply, GROUP_UNKNOWN, json_string_value(silence));
    } else {
        reply = run_task(removal, POLICY_REMOVE, node, REMOVAL_STEP_MS);
    }
    if (reply.outcome == GROUP_OK) {
        reply = run_script(removal, node, removes_leases);
    }
    if (reply.outcome != GROUP_OK) {
        text_copy(removal->node[node].error, GROUP_TEXT_MAX, reply.detail);
    }
    return reply.outcome == GROUP_OK;
}

void removal_run(struct removal *removal)
{
    int n_nodes = removal->group->n_nodes;
    int running = GROUP_NOBODY;
    int n_leaving = 0;
    int n_clean = 0;

    for (int i = 0; i < n_nodes; i++) {
        bool runs = removal->node[i].leaves && survey_node(removal, i);

        if (runs && (running == GROUP_NOBODY || i == removal->owner)) {
            running = i;
        }
        n_leaving += removal->node[i].leaves;
    }
    if (n_leaving == n_nodes && running != GROUP_NOBODY) {
        removal->owner = running;
    }
    /* The leases go only with the last node: a watcher that is still armed would reset its server.
     */
    for (int i = 0; i < n_nodes; i++) {
        if (removal->node[i].leaves && i != removal->owner) {
            n_clean += clean_node(removal, i, n_clean == n_nodes - 1);
        }
    }
    if (removal->owner != GROUP_NOBODY && removal->node[removal->owner].leaves) {
        clean_node(removal, removal->owner, n_clean == n_nodes - 1);
    }
}

void removal_fail(struct removal *removal, const char *why)
{
    for (int i = 0; i < removal->group->n_nodes; i++) {
        if (removal->node[i].leaves) {
            text_copy(removal->node[i].error, GROUP_TEXT_MAX, why);
        }
    }
}

void removal_format_advice(const struct removal *removal, int node, struct text_buffer *out)
{
    const struct config_group *group = removal->group;
    char *tokens = config_token_directory(removal->config, group, &group->node[node]);
    bool is_owner = node == removal->owner;

    text_append(
        out, "Baton could not reach or clean %s. Self-fencing may still be armed there, and ",
        group->node[node].name);
    if (config_node_is_windows(&group->node[node])) {
        text_append(
            out,
            "the services of %s do not start at boot. Run there: Set-Service SERVICE -StartupType "
            "%s; Remove-ItemProperty HKLM:\\SOFTWARE\\BatonWatcher.%s grant",
            group->name, is_owner ? "Automatic" : "Manual", group->name);
    } else {
        text_append(
            out,
            "Baton's drop-ins keep the units of %s from starting%s after a reboot. Run there: "
            "baton-node remove %s%s",
            group->name, is_owner ? "" : ", also", group->name, is_owner ? " --owner" : "");
    }
    if (tokens[0] != '\0') {
        text_append(out, " (the fencing tokens are %s/%s@*)", tokens, group->name);
    }
    free(tokens);
}
