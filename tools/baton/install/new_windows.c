/* What `baton new` makes of a Windows server's NLB cluster and its SmarterMail. */
#include "new.h"

#include "base/text.h"

#include <stdlib.h>
#include <string.h>

/* ---- NLB --------------------------------------------------------------------------------- */

/* The interface of the server's cluster with this address; NULL if it is in no such cluster. */
static const char *find_interface(const struct new_server *server, const char *ip)
{
    size_t i, len = strlen(ip);
    const char *fact;

    for (i = 0; (fact = new_fact(server, "cluster", i)) != NULL; i++) {
        if (strncmp(fact, ip, len) == 0 && fact[len] == '/' && strchr(fact, ' ') != NULL) {
            return strchr(fact, ' ') + 1;
        }
    }
    return NULL;
}

bool new_join_cluster(struct wizard *wizard)
{
    struct new_server *server, *end = wizard->server + wizard->n_servers, *outside = NULL;
    bool is_one_name = true;

    wizard->has_nlb = false;
    for (server = wizard->server; server < end; server++) {
        const char *interface = find_interface(server, wizard->floating);

        if (interface == NULL) {
            outside = server;
            continue;
        }
        is_one_name = is_one_name && (!wizard->has_nlb || !strcmp(wizard->interface, interface));
        text_copy(wizard->interface, sizeof wizard->interface, interface);
        server->has_address = new_has_fact(server, "started", wizard->floating);
        wizard->has_nlb = true;
    }
    if (!is_one_name) {
        wizard->interface[0] = '\0';
    }
    return !wizard->has_nlb || outside == NULL ||
           new_fail(
               wizard, BATON_REFUSED,
               "%s is not in the NLB cluster %s. Add it in Network Load Balancing Manager: Add "
               "Host to Cluster",
               outside->name, wizard->floating);
}

/* The clients' address comes first. The node carries the cluster's other addresses too. */
static void print_addresses(const struct wizard *wizard, FILE *out)
{
    const char *interface = find_interface(wizard->server, wizard->floating), *fact;
    size_t i, len = strlen(wizard->floating);

    for (int is_first = 1; is_first >= 0; is_first--) {
        for (i = 0; (fact = new_fact(wizard->server, "cluster", i)) != NULL; i++) {
            int end = (int)strcspn(fact, " ");

            if (fact[end] == ' ' && strcmp(fact + end + 1, interface) == 0 &&
                is_first == (strncmp(fact, wizard->floating, len) == 0 && fact[len] == '/')) {
                fprintf(out, "      <address ip=\"%.*s\"/>\n", end, fact);
            }
        }
    }
}

void new_print_cluster(const struct wizard *wizard, FILE *out)
{
    print_addresses(wizard, out);
    if (new_has_policy(wizard)) {
        return;
    }
    fprintf(out, "      <nlb");
    if (wizard->interface[0] != '\0') {
        new_print_escaped(out, " interface=\"", wizard->interface, "\"");
    }
    fprintf(out, "/>\n");
}

/* ---- SmarterMail ------------------------------------------------------------------------- */

bool new_is_smartermail(const struct wizard *wizard)
{
    return new_has_fact(wizard->server, "smartermail", wizard->unit);
}

bool new_has_policy(const struct wizard *wizard)
{
    return wizard->has_nlb && new_is_smartermail(wizard);
}

const char *new_smartermail_fact(const struct wizard *wizard, const char *kind)
{
    return new_fact(wizard->owner != NULL ? wizard->owner : wizard->server, kind, 0);
}

static void print_setting(FILE *out, const char *name, const char *value, const char *by_default)
{
    if (value != NULL && strcasecmp(value, by_default) != 0) {
        fprintf(out, "      <set name=\"%s\"", name);
        new_print_escaped(out, " value=\"", value, "\"/>\n");
    }
}

/* A port that a running SmarterMail has not opened is not in use. One that is still starting has
 * opened none. */
static void print_unused_ports(const struct wizard *wizard, FILE *out)
{
    static const char *const ports[][2] = {
        {"smtp_port", "25"},
        {"submission_port", "587"},
        {"imap_port", "143"},
        {"pop3_port", "110"}};
    char fact[NEW_WORD_SIZE + 8];

    for (size_t i = 0; wizard->owner != NULL && i < sizeof ports / sizeof ports[0]; i++) {
        snprintf(fact, sizeof fact, "%s %s", wizard->unit, ports[i][1]);
        if (new_has_fact(wizard->owner, "listens", fact)) {
            continue;
        }
        if (i == 0) {
            return;
        }
        print_setting(out, ports[i][0], "0", "");
    }
}

void new_print_policy(const struct wizard *wizard, FILE *out)
{
    const char *pool = new_smartermail_fact(wizard, "pool");
    const char *web_port = new_smartermail_fact(wizard, "web_port");

    fprintf(out, "    <policy file=\"smartermail-nlb.lua\">\n");
    print_setting(out, "interface", wizard->interface, "");
    print_setting(out, "service", wizard->unit, "MailService");
    print_setting(out, "pool", pool != NULL ? pool : "", "SmarterMail");
    print_setting(out, "web_port", web_port != NULL ? web_port : "0", "80");
    print_setting(out, "web_host", new_smartermail_fact(wizard, "web_host"), "");
    print_setting(
        out, "service_folder", new_smartermail_fact(wizard, "service_folder"),
        "C:\\Program Files (x86)\\SmarterTools\\SmarterMail\\Service");
    print_setting(
        out, "mail_folder", new_smartermail_fact(wizard, "mail_folder"), "C:\\SmarterMail");
    print_unused_ports(wizard, out);
    fprintf(out, "    </policy>\n");
}

void new_print_smartermail(const struct wizard *wizard)
{
    const char *site = new_smartermail_fact(wizard, "site");

    fprintf(wizard->out, "%s is SmarterMail", wizard->unit);
    if (site != NULL) {
        fprintf(
            wizard->out, ", with the IIS site %s in the pool %s", site,
            new_smartermail_fact(wizard, "pool"));
    }
    fprintf(wizard->out, ".\n");
}

void new_print_set_up(const struct wizard *wizard)
{
    const char *mail = new_smartermail_fact(wizard, "mail_folder");
    const char *command = mail != NULL ? "migrate" : "init";
    char *config = wizard->args->config != NULL ? text_format(" --config %s", wizard->file) : NULL;

    fprintf(
        wizard->out,
        "\n%s is written. SmarterMail does not work from %s yet, so batond was not started.\n"
        "%s%s. Next:\n\n  baton %s %s%s\n\nWith --dry-run it only says what it would change.\n",
        wizard->file, wizard->share, mail != NULL ? "It has mail in " : "It has no domains",
        mail != NULL ? mail : "", command, wizard->group, config != NULL ? config : "");
    if (wizard->args->json) {
        printf("{\"ok\":true,\"next\":\"%s\"}\n", command);
    }
    free(config);
}
