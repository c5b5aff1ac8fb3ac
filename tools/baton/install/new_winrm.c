/* How `baton new` reaches a Windows server: by batond's own WinRM transport. */
#include "new.h"

#include "base/embed.h"
#include "base/text.h"
#include "baton/cli/context.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DETECT_S  1
#define SCRIPT_MS 120000

EMBED_TEXT(new_server_ps1, BATON_NEW_SERVER_PS1);

bool new_has_winrm(const struct wizard *wizard)
{
    const char *address = wizard->server[0].address;

    return wizard->args->winrm_port != 0 ||
           (wizard->args->ssh_port == 0 && wizard->args->host_keys == NULL &&
            (new_connect(address, 5985, DETECT_S) || new_connect(address, 5986, DETECT_S)));
}

void new_print_winrm(
    const struct wizard *wizard, const struct new_server *server, const char *secret, FILE *out)
{
    new_print_escaped(out, "<winrm user=\"", wizard->user, "\"");
    fprintf(out, " password=\"%s\"", secret);
    if (strchr(server->host, '.') != NULL && strcmp(server->host, server->address) != 0) {
        fprintf(out, " host=\"%s\"", server->host); /* for Kerberos */
    }
    if (wizard->args->winrm_port != 0) {
        fprintf(out, " port=\"%d\"", (int)wizard->args->winrm_port);
    }
    fprintf(out, "/>");
}

/* A configuration with this one node, which has the name that the administrator has typed. */
static bool write_config(struct wizard *wizard, const struct new_server *server, const char *path)
{
    char *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    bool ok;

    fprintf(
        out,
        "<baton><secret name=\"login\" file=\"password\"/><group name=\"new\">"
        "<resources><service name=\"none\"/></resources><node name=\"%.63s\" address=\"%s\">",
        strchr(server->host, ':') == NULL ? server->host : "server", server->address);
    new_print_winrm(wizard, server, "login", out);
    fprintf(out, "</node></group></baton>\n");
    fclose(out);
    ok = new_write_secret(wizard, path, text);
    free(text);
    return ok;
}

struct answer {
    struct new_output *output;
    bool has_come, is_ok;
};

static void on_answer(void *arg, uint64_t request, const struct world_result *result)
{
    struct answer *answer = arg;
    char *to = answer->output->out;

    (void)request;
    answer->has_come = true;
    answer->is_ok = result->outcome == WORLD_OK;
    text_copy(answer->output->complaint, sizeof answer->output->complaint, result->detail);
    for (size_t i = 0; i < result->out_len; i++) {
        if (result->out[i] != '\r') {
            *to++ = result->out[i];
        }
    }
    *to = '\0';
}

static bool run_script(
    struct context *context, const struct world_pair *env, int n_env, struct new_output *output)
{
    const char *const argv[] = {"powershell.exe", "-Command", new_server_ps1, NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = SCRIPT_MS, .group = "new"};
    struct answer answer = {.output = output};
    uint64_t id;

    request.u.exec.node = context->config->group[0].node[0].name;
    request.u.exec.argv = argv;
    request.u.exec.env = env;
    request.u.exec.n_env = n_env;
    request.u.exec.output_max = sizeof output->out - 1;
    id = world_start(context->world, &request, on_answer, &answer);
    while (!answer.has_come && !context->stopped) {
        context_turn(context);
    }
    if (!answer.has_come) {
        world_cancel(context->world, id);
        new_stopped = 1;
    }
    return answer.is_ok;
}

/* The transport's own advice is about a configuration, which does not exist yet. */
static bool report_failure(
    struct wizard *wizard, const struct new_server *server, const char *what, const char *complaint)
{
    if (strstr(complaint, "<secret>") == NULL && strstr(complaint, "an administrator") == NULL) {
        return new_fail(wizard, BATON_IO, "%s: can't %s: %s", server->host, what, complaint);
    }
    return new_fail(
        wizard, BATON_REFUSED,
        "%s refuses %s. Check the password, and that the account is an administrator there. UAC "
        "filters a local account unless you run, in an elevated PowerShell: New-ItemProperty "
        "HKLM:\\SOFTWARE\\Microsoft\\Windows\\CurrentVersion\\Policies\\System "
        "LocalAccountTokenFilterPolicy -Value 1 -Type DWord -Force",
        server->host, wizard->user);
}

bool new_in_powershell(
    struct wizard *wizard, const struct new_server *server, const char *what, const char *function,
    const char *first, const char *second, struct new_output *output)
{
    const struct world_pair env[] = {
        {"BATON_FUNCTION", function}, {"BATON_FIRST", first}, {"BATON_SECOND", second}};
    char *config = text_format("%s/baton.xml", wizard->folder),
         *password = text_format("%s/password", wizard->folder);
    struct context context = {0};
    bool ok;

    output->complaint[0] = '\0';
    ok = new_write_secret(wizard, password, wizard->password) &&
         write_config(wizard, server, config) &&
         context_open_world(&context, config, &wizard->error) == BATON_OK &&
         (run_script(&context, env, 3, output) ||
          report_failure(wizard, server, what, output->complaint));
    context_close(&context);
    unlink(config);
    unlink(password);
    free(config);
    free(password);
    return ok;
}
