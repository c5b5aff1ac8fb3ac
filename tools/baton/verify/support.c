/* baton support: what somebody needs who wants to know why a real Windows server answers otherwise
 * than the model of the tests. */
#include "base/text.h"
#include "baton/cli/context.h"
#include "live/secret.h"
#include "preflight.h"
#include "redact.h"

#include <curl/curl.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <utlist.h>

#define LEFT_OUT "(left out: the content of a file)"

struct exchange {
    char *node, *question, *answer; /* `answer` NULL: there is none yet */
    bool confidential;
    world_done_fn *done;
    void *arg;
    struct exchange *next;
};

struct support {
    struct context context;
    struct exchange *exchanges;
    struct redact *redact;
};

/* ---- Listening in ---------------------------------------------------------------------------- */

static void on_exchange_done(void *arg, uint64_t request, const struct world_result *result)
{
    struct exchange *exchange = arg;

    exchange->answer = text_format(
        "%s, after %lld ms\n%s%s%s", result->detail, (long long)(result->latency_us / 1000),
        exchange->confidential ? LEFT_OUT : result->out, result->err_len > 0 ? "\nerrors:\n" : "",
        result->err);
    exchange->done(exchange->arg, request, result);
}

static uint64_t support_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct support *support =
        (struct support *)((char *)world - offsetof(struct support, context.front));
    struct world *live = support->context.front.behind;
    const struct config_node *node = NULL;
    struct exchange *exchange;
    size_t len;
    FILE *words;

    for (int i = 0; request->kind == WORLD_EXEC && i < support->context.n_groups; i++) {
        const struct config_group *group = support->context.group[i].config;

        node = node != NULL ? node : config_find_node(group, world_node(request));
    }
    if (node == NULL || !config_node_is_windows(node)) {
        return world_start(live, request, done, arg);
    }
    exchange = calloc(1, sizeof *exchange);
    *exchange = (struct exchange){
        .node = node->name, .confidential = request->u.exec.confidential, .done = done, .arg = arg};
    words = open_memstream(&exchange->question, &len);
    for (const char *const *word = request->u.exec.argv; *word != NULL; word++) {
        fprintf(words, "%s%s", *word, word[1] == NULL ? "" : word[2] == NULL ? "\n" : " ");
    }
    fclose(words);
    LL_APPEND(support->exchanges, exchange);
    return world_start(live, request, on_exchange_done, exchange);
}

/* ---- The report ------------------------------------------------------------------------------ */

static void learn_names(struct support *support)
{
    struct redact *redact = support->redact;
    const struct exchange *exchange;
    struct utsname machine;

    for (int i = 0; i < support->context.n_groups; i++) {
        const struct config_group *group = support->context.group[i].config;

        for (int n = 0; n < group->n_nodes; n++) {
            const struct config_node *node = &group->node[n];

            redact_name(redact, "node", node->name);
            redact_name(redact, "host", node->address);
            redact_name(redact, "host", node->winrm.host);
            redact_name(redact, "host", node->ssh.host);
            redact_name(redact, "account", node->winrm.user);
            redact_name(redact, "account", node->ssh.user);
        }
        for (int h = 0; h < group->n_hosts; h++) {
            redact_name(redact, "host", group->host[h].name);
            redact_name(redact, "host", group->host[h].address);
            redact_name(redact, "host", group->host[h].winrm.host);
            redact_name(redact, "account", group->host[h].winrm.user);
        }
        redact_name(redact, "group", group->name);
        redact_name(redact, "share", group->share);
        redact_name(redact, "account", group->share_user);
    }
    if (uname(&machine) == 0) {
        redact_name(redact, "monitor", machine.nodename);
    }
    LL_FOREACH(support->exchanges, exchange)
    {
        redact_learn(redact, exchange->answer != NULL ? exchange->answer : "");
    }
}

/* Before names are replaced: a secret may hold one. */
static void write_blotted(struct support *support, FILE *out, const char *text, bool script)
{
    const struct config *config = support->context.config;
    char secret[SECRET_MAX + 1], why[384], *copy = strdup(text);

    for (int i = 0; i < config->n_secrets; i++) {
        if (secret_read(config, config->secret[i].name, secret, why, sizeof why)) {
            secret_blot(copy, strlen(copy), secret);
        }
    }
    explicit_bzero(secret, sizeof secret);
    text_mend(copy);
    text_plain(copy, "\n\t");
    redact_write(support->redact, out, copy, script);
    fputs(copy[0] != '\0' && copy[strlen(copy) - 1] == '\n' ? "" : "\n", out);
    free(copy);
}

static void write_checks(struct support *support, FILE *out, const json_t *result)
{
    const json_t *group, *check;
    size_t g, c;

    json_array_foreach(json_object_get(result, "groups"), g, group)
    {
        json_array_foreach(json_object_get(group, "checks"), c, check)
        {
            char *line = text_format(
                "%s: %s", text_at(check, "node")[0] != '\0' ? text_at(check, "node") : "all",
                text_at(check, "detail"));

            fprintf(out, "%-8s%-17s", text_at(check, "outcome"), text_at(check, "name"));
            write_blotted(support, out, line, false);
            free(line);
        }
    }
}

static char *report_of(struct support *support, const json_t *result, size_t *len, int *count)
{
    const struct exchange *exchange;
    struct utsname machine = {0};
    char *text = NULL;
    FILE *out = open_memstream(&text, len);

    uname(&machine);
    learn_names(support);
    fprintf(
        out, "== Versions\nbaton %s\n%s %s %s\n%s\n\n== Checks\n", BATON_VERSION, machine.sysname,
        machine.release, machine.machine, curl_version());
    write_checks(support, out, result);
    LL_FOREACH(support->exchanges, exchange)
    {
        fprintf(out, "\n== Question %d to ", ++*count);
        write_blotted(support, out, exchange->node, false);
        write_blotted(support, out, exchange->question, true);
        fputs("-- Answer: ", out);
        write_blotted(support, out, exchange->answer != NULL ? exchange->answer : "none", false);
    }
    fclose(out);
    return text;
}

static int save_report(const struct args *args, struct support *support, const json_t *result)
{
    const char *file = args->word[0];
    int count = 0, code = BATON_DONE;
    size_t len = 0;
    char *text = report_of(support, result, &len, &count);
    json_t *said;

    if (!save_file(file, text, len)) {
        code = print_error(args, BATON_NO, "io", "%s: can't be written: %s", file, strerror(errno));
    } else if (args->json) {
        said = json_pack("{s:b,s:s,s:i}", "ok", 1, "file", file, "questions", count);
        print_json(said);
        json_decref(said);
    } else {
        printf(
            "%s has %d questions to Windows servers, and their answers.\n"
            "Secrets, names and addresses are replaced. Read it before you pass it on.\n",
            file, count);
    }
    free(text);
    return code;
}

int command_support(const struct args *args)
{
    struct support support = {.redact = redact_new()};
    struct baton_error error = {0};
    struct exchange *exchange, *next;
    json_t *result = NULL;
    int code;

    if (context_open(
            &support.context, args->config, args->n_words > 1 ? args->word[1] : NULL, &error) !=
        BATON_OK) {
        code = print_error(args, BATON_USAGE, baton_err_name(error.code), "%s", error.text);
    } else {
        support.context.front.ops.start = support_start;
        result = preflight_ask(args, &support.context);
        code = result != NULL ? save_report(args, &support, result) : BATON_NO;
    }
    json_decref(result);
    context_close(&support.context);
    LL_FOREACH_SAFE(support.exchanges, exchange, next)
    {
        free(exchange->question);
        free(exchange->answer);
        free(exchange);
    }
    redact_free(support.redact);
    return code;
}
