/* Runs the scripts of `baton new` on a Windows server, using batond's WinRM transport. */
#include "baton/wizard/new.h"

#include "base/embed.h"
#include "base/text.h"
#include "baton/cli/context.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DETECT_S  1
#define SCRIPT_MS 120000

EMBED_TEXT(nlb_clusters_ps1, BATON_NLB_CLUSTERS_PS1);
EMBED_TEXT(new_server_ps1, BATON_NEW_SERVER_PS1);

bool new_detect_winrm(struct wizard *wizard)
{
    const struct args *args = wizard->args;
    const char *address = wizard->server[0].address;

    wizard->on_windows = args->winrm_port != 0;
    if (wizard->on_windows || args->ssh_port != 0 || args->host_keys != NULL) {
        return true;
    }
    wizard->on_windows =
        new_can_connect(address, 5985, DETECT_S) || new_can_connect(address, 5986, DETECT_S);
    /* Any user of a Linux server can listen on those ports, and would get an NTLM response. */
    if (wizard->on_windows && new_can_connect(address, 22, DETECT_S)) {
        return new_fail(
            wizard, BATON_INVALID,
            "%s listens for both ssh and WinRM. Add --ssh-port 22 if it runs Linux, or "
            "--winrm-port 5985 if it runs Windows",
            wizard->server[0].host);
    }
    return true;
}

void new_print_winrm(
    const struct wizard *wizard, const struct new_server *server, const char *secret, FILE *out)
{
    int port = (int)wizard->args->winrm_port;

    new_print_escaped(out, "<winrm user=\"", wizard->user, "\"");
    fprintf(out, " password=\"%s\"", secret);
    if (strchr(server->host, '.') != NULL && strcmp(server->host, server->address) != 0) {
        fprintf(out, " host=\"%s\"", server->host); /* Kerberos needs the host name */
    }
    if (port == 0 && wizard->model != NULL) {
        port = wizard->model->winrm.port;
    }
    if (port != 0 && port != CONFIG_WINRM_HTTP_PORT) { /* That port would rule out https. */
        fprintf(out, " port=\"%d\"", port);
    }
    fprintf(out, "/>");
}

/* Writes a temporary configuration with only this server, named as the administrator typed it. */
static bool write_temporary_config(
    struct wizard *wizard, const struct new_server *server, const char *path)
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
    ok = new_write_private(wizard, path, text);
    free(text);
    return ok;
}

struct answer {
    struct new_output *output;
    bool is_done, is_ok;
};

static void on_result(void *arg, uint64_t request, const struct world_result *result)
{
    struct answer *answer = arg;
    char *to = answer->output->out;

    (void)request;
    answer->is_done = true;
    answer->output->account_refused =
        result->outcome == WORLD_UNKNOWN && result->code == WORLD_ACCOUNT_REFUSED;
    answer->is_ok = result->outcome == WORLD_OK;
    text_copy(answer->output->last_error, sizeof answer->output->last_error, result->detail);
    text_replace_controls(answer->output->last_error, "");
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
    char *script = text_format_alloc("%s%s", nlb_clusters_ps1, new_server_ps1);
    const char *const argv[] = {"powershell.exe", "-Command", script, NULL};
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = SCRIPT_MS, .group = "new"};
    struct answer answer = {.output = output};
    uint64_t id;

    request.u.exec.node = context->config->group[0].node[0].name;
    request.u.exec.argv = argv;
    request.u.exec.env = env;
    request.u.exec.n_env = n_env;
    request.u.exec.output_max = sizeof output->out - 1;
    id = world_start(context->world, &request, on_result, &answer);
    while (!answer.is_done && !context->stopped) {
        context_poll(context);
    }
    if (!answer.is_done) {
        world_cancel(context->world, id);
        new_interrupted = 1;
    }
    free(script);
    return answer.is_ok;
}

/* Sets the error for a failed WinRM script. After a refused login, replaces the transport's advice,
 * which refers to a configuration that does not exist yet. */
static bool set_winrm_error(
    struct wizard *wizard, const struct new_server *server, const char *what,
    const struct new_output *output)
{
    if (!output->account_refused) {
        return new_fail(
            wizard, BATON_IO, "%s: can't %s: %s", server->host, what, output->last_error);
    }
    return new_fail(
        wizard, BATON_REFUSED,
        "%s refuses %s. Check the password, and that the account is an administrator there. UAC "
        "filters a local account unless you run, in an elevated PowerShell: New-ItemProperty "
        "HKLM:\\SOFTWARE\\Microsoft\\Windows\\CurrentVersion\\Policies\\System "
        "LocalAccountTokenFilterPolicy -Value 1 -Type DWord -Force",
        server->host, wizard->user);
}

bool new_run_powershell(
    struct wizard *wizard, const struct new_server *server, const char *what, const char *function,
    const char *first, const char *second, struct new_output *output)
{
    const struct world_pair env[] = {
        {"BATON_FUNCTION", function}, {"BATON_FIRST", first}, {"BATON_SECOND", second}};
    char *config = text_format_alloc("%s/baton.xml", wizard->temp_dir),
         *password = text_format_alloc("%s/password", wizard->temp_dir);
    struct context context = {0};
    bool ok;

    output->last_error[0] = '\0';
    output->account_refused = false;
    ok = new_write_private(wizard, password, wizard->password) &&
         write_temporary_config(wizard, server, config) &&
         context_init(&context, config, &wizard->error) == BATON_OK &&
         (run_script(&context, env, 3, output) || set_winrm_error(wizard, server, what, output));
    context_fini(&context);
    unlink(config);
    unlink(password);
    free(config);
    free(password);
    return ok;
}
