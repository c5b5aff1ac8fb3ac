/* Runs a ClusterLabs fence agent for the wizard, as the user who runs it for batond. */
#include "power.h"

#include "base/text.h"
#include "baton/cli/context.h"

#include <libxml/parser.h>
#include <stdlib.h>
#include <string.h>

#define AGENT_MS   60000
#define OUTPUT_MAX 65536
#define NOT_FOUND  127 /* the shell's exit code */

struct reply {
    struct context_result result;
    char *out;
    int code;
};

static void on_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct reply *reply = arg;

    context_store_result(&reply->result, request, result);
    reply->out = strndup(result->out_len > 0 ? result->out : "", result->out_len);
    reply->code = result->code;
}

/* The caller frees `reply->out`, also after a failure. */
static bool run_agent(
    struct context *trial, const char *agent, const char *input, struct reply *reply)
{
    const char *const argv[] = {"sh", "-c", "exec \"$0\"", agent, NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = AGENT_MS, .group = NEW_TRIAL};
    bool ok;

    request.u.exec.argv = argv;
    request.u.exec.input = input;
    request.u.exec.input_len = strlen(input);
    request.u.exec.output_max = OUTPUT_MAX;
    ok = context_await(trial, world_start(trial->world, &request, on_reply, reply), &reply->result);
    new_interrupted |= trial->stopped;
    return ok;
}

static bool has_attribute(const xmlNode *node, const char *name, const char *value)
{
    xmlChar *found = xmlGetProp(node, (const xmlChar *)name);
    bool matches = value != NULL ? text_equals((const char *)found, value) : found != NULL;

    xmlFree(found);
    return matches;
}

static xmlNode *find_child(xmlNode *parent, const char *tag)
{
    xmlNode *child = xmlFirstElementChild(parent);

    while (child != NULL && !text_equals((const char *)child->name, tag)) {
        child = xmlNextElementSibling(child);
    }
    return child;
}

static json_t *parse_metadata(const char *text)
{
    xmlDoc *doc = xmlReadMemory(
        text, (int)strlen(text), NULL, NULL,
        XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
    xmlNode *node = find_child(find_child(xmlDocGetRootElement(doc), "parameters"), "parameter");
    json_t *parameters = json_object();

    for (; node != NULL; node = xmlNextElementSibling(node)) {
        xmlChar *name = xmlGetProp(node, (const xmlChar *)"name");
        bool is_required = has_attribute(node, "required", "1") &&
                           !has_attribute(find_child(node, "content"), "default", NULL);

        if (name != NULL && !has_attribute(node, "deprecated", "1") &&
            !text_equals((const char *)name, "action")) {
            json_object_set_new(parameters, (const char *)name, json_boolean(is_required));
        }
        xmlFree(name);
    }
    xmlFreeDoc(doc);
    return parameters;
}

json_t *new_list_parameters(struct wizard *wizard)
{
    const char *agent = wizard->power.name;
    struct reply reply = {0};
    json_t *parameters = NULL;
    struct context trial;

    if (new_open_trial(wizard, "", NULL, &trial)) {
        new_show_progress(wizard, "ask %s for its parameters", agent);
        run_agent(&trial, agent, "action=metadata\n", &reply);
        new_end_progress(wizard);
        if (reply.code == NOT_FOUND) {
            baton_set_error(
                &wizard->error, BATON_REFUSED,
                "%s is not installed on the controller. Correct the name, or install fence-agents",
                agent);
        } else {
            parameters = parse_metadata(reply.out != NULL ? reply.out : "");
        }
    }
    new_close_trial(wizard, &trial);
    free(reply.out);
    return parameters;
}

static char *format_status_request(const struct new_power *power, const char *server)
{
    const char *secret = new_get_setting(power->settings, NULL, "secret-parameter"), *key;
    json_t *value;
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);

    json_object_foreach(power->settings, key, value)
    {
        const char *name = strchr(key, '/') != NULL ? strchr(key, '/') + 1 : key;
        bool applies = new_get_setting(power->settings, server, name) == json_string_value(value);

        if (applies && !new_is_power_attribute(name)) {
            fprintf(out, "%s=%s\n", name, json_string_value(value));
        }
    }
    if (power->password != NULL) {
        fprintf(out, "%s=%s\n", secret != NULL ? secret : "password", power->password);
    }
    fputs("action=status\n", out);
    fclose(out);
    return text;
}

bool new_confirm_agent_status(
    struct wizard *wizard, struct context *trial, const struct new_server *server)
{
    char *input = format_status_request(&wizard->power, server->name), *rest;
    struct reply reply = {0};
    bool is_on = false;

    if (run_agent(trial, wizard->power.name, input, &reply)) {
        for (const char *line = strtok_r(reply.out, "\n", &rest); line != NULL;
             line = strtok_r(NULL, "\n", &rest)) {
            is_on = is_on || text_equals(line, "Status: ON");
        }
    }
    free(reply.out);
    free(input);
    return is_on || new_fail(
                        wizard, BATON_REFUSED,
                        "the fence does not work for %s: %s has not printed \"Status: ON\"",
                        server->name, wizard->power.name);
}
