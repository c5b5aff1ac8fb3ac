/* baton restrict: writes a copy of node.sh with an allowlist of all requests that the policies
 * make, for use as the forced command of Baton's ssh key.
 *
 * The list comes from a real preflight, which changes nothing, and from dry runs of each probe and
 * action, in which no request reaches a node. A command whose arguments depend on the output of
 * another command is not found this way. */
#include "base/memory.h"
#include "base/text.h"
#include "baton/cli/context.h"
#include "baton/verify/preflight.h"
#include "check/loader.h"
#include "live/journal/journal.h"
#include "live/node/node_request.h"
#include "live/node/node_script.h"
#include "live/ssh/ssh_command.h"

#include <errno.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#define VARIED_ANSWERS 6    /* number of fake I/O results whose ok/fail combinations are tried */
#define ANSWERS_MAX    100  /* maximum number of fake I/O results per policy function call */
#define LITERAL_MAX    1000 /* a longer request is listed by its hash */
#define DRY_RUN_MS     3600000

struct dry_request {
    uint64_t id;
    int64_t sleep_ms; /* -1 if the request is not a timer */
    world_done_fn *done;
    void *arg;
    struct dry_request *next;
};

struct recorder {
    struct context context;
    json_t *allowed;             /* the allowlist: an object whose keys are the entries */
    struct dry_request *pending; /* request queue; timers come last, shortest first */
    uint64_t last_id;
    const char *output; /* the stdout that every command returns in a dry run */
};

static struct recorder *get_recorder(struct world *world)
{
    return (struct recorder *)((char *)world - offsetof(struct recorder, context.front));
}

static void allow_request(struct recorder *recorder, const struct world_request *request)
{
    const struct config *config = recorder->context.config;
    const struct config_node *node =
        config_find_node(config_find_group(config, request->group), world_request_node(request));
    bool by_key = node != NULL && node->transport == CONFIG_SSH && !config_node_is_windows(node);
    char *entry = by_key ? node_request_allowlist_entry(config, request) : NULL;

    if (entry != NULL) {
        json_object_set_new_nocheck(recorder->allowed, entry, json_true());
    }
    free(entry);
}

static uint64_t recording_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    allow_request(get_recorder(world), request);
    return world_start(get_recorder(world)->context.front.behind, request, done, arg);
}

static uint64_t dry_run_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct recorder *recorder = get_recorder(world);
    struct dry_request *dry = malloc(sizeof *dry), **at = &recorder->pending;
    int64_t sleep_ms = request->kind == WORLD_SLEEP ? request->timeout_ms : -1;

    allow_request(recorder, request);
    while (*at != NULL && (*at)->sleep_ms <= sleep_ms) {
        at = &(*at)->next;
    }
    *dry = (struct dry_request){++recorder->last_id, sleep_ms, done, arg, *at};
    *at = dry;
    return dry->id;
}

static void dry_run_cancel(struct world *world, uint64_t id)
{
    struct recorder *recorder = get_recorder(world);
    struct dry_request *dry;

    LL_SEARCH_SCALAR(recorder->pending, dry, id, id);
    if (dry != NULL) {
        LL_DELETE(recorder->pending, dry);
        free(dry);
    }
}

static void on_task_done(void *task, const struct policy_result *result)
{
    (void)result;
    *(struct policy_task **)task = NULL;
}

/* Completes a policy function's pending I/O requests with fake results. Each set bit of `failures`
 * makes one request fail with the exit code for "not running". */
static void complete_requests(
    struct recorder *recorder, struct policy_task **task, unsigned failures)
{
    for (int i = 0; *task != NULL && recorder->pending != NULL && i < ANSWERS_MAX; i++) {
        struct dry_request next = *recorder->pending;
        bool fails = next.sleep_ms < 0 && (failures & 1) != 0;
        struct world_result result = {
            .outcome = fails ? WORLD_FAIL : WORLD_OK,
            .code = fails ? 3 : 0,
            .detail = "",
            .out = recorder->output,
            .out_len = strlen(recorder->output),
            .err = ""};

        failures >>= next.sleep_ms < 0;
        dry_run_cancel(recorder->context.world, next.id);
        next.done(next.arg, next.id, &result);
    }
    if (*task != NULL) {
        policy_cancel_task(*task);
    }
}

static void dry_run_function(
    struct recorder *recorder, struct policy *policy, int node, enum policy_entry entry, int index)
{
    int64_t deadline_ms = world_now_ms(recorder->context.world) + DRY_RUN_MS;
    struct baton_error error;
    struct policy_task *task;

    for (unsigned failures = 0; failures < 1U << VARIED_ANSWERS; failures++) {
        task =
            policy_start_task(policy, entry, index, node, deadline_ms, on_task_done, &task, &error);
        complete_requests(recorder, &task, failures);
    }
}

static void allow_actions(struct recorder *recorder, struct policy *policy, int node)
{
    const struct group_rules *rules = &policy_definition(policy)->rules;

    for (int i = 0; i < rules->n_resources; i++) {
        dry_run_function(recorder, policy, node, POLICY_RESOURCE_START, i);
        dry_run_function(recorder, policy, node, POLICY_RESOURCE_STOP, i);
        dry_run_function(recorder, policy, node, POLICY_RESOURCE_KILL, i);
    }
    dry_run_function(recorder, policy, node, POLICY_SYNC, 0);
    for (int i = 0; i < rules->n_fences; i++) {
        dry_run_function(recorder, policy, node, POLICY_FENCE, i);
        dry_run_function(recorder, policy, node, POLICY_FENCE_STATUS, i);
    }
}

static void allow_repairs(struct recorder *recorder, struct policy *policy, int node)
{
    const struct group_rules *rules = &policy_definition(policy)->rules;

    for (int i = 0; i < rules->n_remediations; i++) {
        if (!rules->remediation[i].restarts) {
            dry_run_function(recorder, policy, node, POLICY_REMEDIATION, i);
            recorder->output =
                "1 stopped: dry run"; /* So that a restart also reaches its start command. */
            dry_run_function(recorder, policy, node, POLICY_REMEDIATION, i);
            recorder->output = "";
        }
    }
}

/* Adds to the allowlist the commands that find which process listens on the port of a stopped
 * service. Triggers them with fake status output: service stopped, port open. */
static void allow_port_lookups(struct recorder *recorder, struct policy *policy, int node)
{
    int count = policy_definition(policy)->rules.n_resources;
    char output[2 * GROUP_RESOURCES_MAX * sizeof "999 stopped: dry run"];

    recorder->output = output;
    for (int port_item = 2; port_item <= 2 * count; port_item++) {
        struct text_buffer answer = {.text = output, .size = sizeof output};
        struct baton_error error;
        struct policy_task *task;

        for (int i = 1; i <= port_item; i++) {
            text_append(&answer, "%d %s: dry run\n", i, i == port_item ? "running" : "stopped");
        }
        task = policy_start_task(
            policy, POLICY_STATUS, 0, node, world_now_ms(recorder->context.world) + DRY_RUN_MS,
            on_task_done, &task, &error);
        complete_requests(recorder, &task, 0);
    }
    recorder->output = "";
}

static void allow_node_requests(struct recorder *recorder, struct context_group *group, int node)
{
    struct policy *policy = group->policy;
    const struct policy_table *table = policy_definition(policy);
    struct world_request request = {.kind = WORLD_FENCING_TOKEN, .group = group->config->name};
    int count;

    request.u.fencing_token.node = group->config->node[node].name;
    request.u.fencing_token.epoch = 1;
    for (int op = WORLD_FENCING_TOKEN_READ; op <= WORLD_FENCING_TOKEN_TRY; op++) {
        request.u.fencing_token.op = (enum world_fencing_token_op)op;
        allow_request(recorder, &request);
    }
    dry_run_function(recorder, policy, node, POLICY_STATUS, 0);
    dry_run_function(recorder, policy, node, POLICY_STATUS, 1);
    allow_port_lookups(recorder, policy, node);
    for (policy_readiness_checks(policy, &count); count > 0; count--) {
        dry_run_function(recorder, policy, node, POLICY_CHECK, count - 1);
    }
    for (policy_cluster_columns(policy, &count); count > 0; count--) {
        dry_run_function(recorder, policy, node, POLICY_COLUMN, count - 1);
    }
    allow_actions(recorder, policy, node);
    allow_repairs(recorder, policy, node);
    /* A remediation's requests depend on which probes have failed, so fail each probe in turn. */
    for (int i = 0; i < table->rules.n_probes; i++) {
        struct group_health *health = &group->state->node[node].health.probe[i], before = *health;

        if (table->probe[i].scripted || table->probe[i].confirmable) {
            dry_run_function(recorder, policy, node, POLICY_PROBE, i);
        }
        if (!table->probe[i].scripted && !table->rules.probe[i].external) {
            request = policy_probe_request(policy, i, node);
            allow_request(recorder, &request);
        }
        *health = (struct group_health){.status = GROUP_FAIL, .last = GROUP_FAIL, .run = 1};
        allow_repairs(recorder, policy, node);
        *health = before;
    }
}

/* Adds to the allowlist the commands saved in the journal: resources that were started under an
 * earlier configuration are still checked and stopped with those. Fake outputs make each command
 * succeed, so that the policy sends the next one. */
static void allow_saved_commands(struct recorder *recorder, struct context_group *group)
{
    struct context *context = &recorder->context;
    char *file = text_format_alloc("%s/" JOURNAL_FILE, context->state);
    struct policy_start_record record = {0};
    struct policy *policy = NULL;
    struct baton_error error;
    struct site site;

    if ((access(file, F_OK) == 0 || errno != ENOENT) &&
        (journal_read_start_commands(file, group->config->name, &record.data, &error) != BATON_OK ||
         loader_load_group(
             context->config, group->config, context->world, &site, &policy, &error) != BATON_OK)) {
        fprintf(
            stderr, "baton: the allowlist may lack the commands of running resources: %s\n",
            error.text);
    }
    for (int node = 0; policy != NULL && node < site.n_nodes; node++) {
        policy_bind_group(policy, group->state);
        policy_bind_start_record(policy, &record);
        dry_run_function(recorder, policy, node, POLICY_STATUS, 0);
        dry_run_function(recorder, policy, node, POLICY_STATUS, 1);
        dry_run_function(recorder, policy, node, POLICY_SYNC, 0);
        record.changed = false; /* else a resource's start would wait for a journal write */
        for (int i = 0; i < policy_definition(policy)->rules.n_resources; i++) {
            recorder->output = "1 running: dry run";
            dry_run_function(recorder, policy, node, POLICY_RESOURCE_START, i);
            recorder->output = "1 stopped: dry run";
            dry_run_function(recorder, policy, node, POLICY_RESOURCE_STOP, i);
            dry_run_function(recorder, policy, node, POLICY_RESOURCE_KILL, i);
        }
        recorder->output = "";
    }
    policy_free(policy);
    memory_free(record.data);
    free(file);
}

/* Writes an entry of the allowlist as is_request_allowed in node.sh expects it. */
static void write_entry(FILE *stream, const char *entry)
{
    unsigned char hash[SHA256_DIGEST_LENGTH];

    if (strlen(entry) <= LITERAL_MAX) {
        fprintf(stream, "%s\n\n", entry);
        return;
    }
    SHA256((const unsigned char *)entry, strlen(entry), hash);
    for (size_t i = 0; i < sizeof hash; i++) {
        fprintf(stream, "%02x", hash[i]);
    }
    fputs("  -\n\n", stream);
}

static void write_comment(FILE *stream, const char *text)
{
    for (const char *line = text; *line != '\0'; line += *line == '\n') {
        int len = (int)strcspn(line, "\n");

        fprintf(stream, "# %.*s\n", len, line);
        line += len;
    }
    fputc('\n', stream);
}

static char *build_script(json_t *allowed)
{
    char *list, *quoted, *text, *script = node_script_posix.format();
    size_t len;
    FILE *stream = open_memstream(&list, &len);

    fputs("\n\n", stream);
    for (void *at = json_object_iter(allowed); at != NULL;
         at = json_object_iter_next(allowed, at)) {
        write_entry(stream, json_object_iter_key(at));
    }
    fclose(stream);
    quoted = ssh_quote_argv((const char *const[]){list, NULL});
    stream = open_memstream(&text, &len);
    fprintf(
        stream,
        "#!/bin/sh\n# Written by `baton restrict` " BATON_VERSION ": see baton-security(7).\n"
        "baton_allowed=%s\n%s\n# The allowed requests:\n\n",
        quoted, script);
    for (void *at = json_object_iter(allowed); at != NULL;
         at = json_object_iter_next(allowed, at)) {
        write_comment(stream, json_object_iter_key(at));
    }
    fclose(stream);
    free(quoted);
    free(list);
    free(script);
    return text;
}

static int save_script(const struct args *args, json_t *allowed)
{
    const char *file = args->arg[0];
    char *text = build_script(allowed);
    int count = (int)json_object_size(allowed), code = BATON_DONE;

    if (count == 0) {
        code = print_error(
            args, BATON_NO, "invalid", "no key to restrict: no Linux node is reached by ssh");
    } else if (!save_file(file, text, strlen(text))) {
        code = print_error(args, BATON_NO, "io", "%s: can't be written: %s", file, strerror(errno));
    } else if (args->json) {
        print_owned_json(json_pack("{s:b,s:s,s:i}", "ok", 1, "file", file, "requests", count));
    } else {
        printf(
            "%s allows %d requests, which are listed at its end.\n"
            "Install it on each node as /usr/local/sbin/baton-only, mode 755, and put this\n"
            "before Baton's key in authorized_keys:\n\n"
            "    restrict,command=\"/usr/local/sbin/baton-only\"\n\n"
            "Then restart batond, and run `baton preflight`.\n",
            file, count);
    }
    free(text);
    return code;
}

int command_restrict(const struct args *args)
{
    struct recorder recorder = {.allowed = json_object(), .output = ""};
    struct context *context = &recorder.context;
    struct baton_error error = {0};
    json_t *preflight = NULL;
    int code = BATON_NO;

    if (context_load(context, args->config, args->n_args > 1 ? args->arg[1] : NULL, &error) !=
        BATON_OK) {
        code = print_error(args, BATON_USAGE, baton_err_name(error.code), "%s", error.text);
    } else {
        context->front.ops.start = recording_start;
        preflight = preflight_run(args, context);
    }
    if (preflight != NULL) {
        context->front.ops.start = dry_run_start;
        context->front.ops.cancel = dry_run_cancel;
        for (int i = 0; i < context->n_groups; i++) {
            for (int node = 0; node < context->group[i].config->n_nodes; node++) {
                allow_node_requests(&recorder, &context->group[i], node);
            }
            allow_saved_commands(&recorder, &context->group[i]);
        }
        code = save_script(args, recorder.allowed);
    }
    json_decref(preflight);
    json_decref(recorder.allowed);
    context_fini(context);
    return code;
}
