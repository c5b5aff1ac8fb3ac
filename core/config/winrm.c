#include "config/winrm.h"

#include "config/xml/value.h"
#include "config/xml/xml.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define FINGERPRINT_DIGITS 64 /* SHA-256 */

/* With or without colons, in either case; as 64 small digits. NULL, reported, where it is none. */
static char *take_fingerprint(const struct reader *r, const xmlNode *node)
{
    char *text = attribute_text(r, node, "fingerprint"), *to = text;
    const char *from = text;

    if (text == NULL) {
        return NULL;
    }
    for (; *from != '\0' && (isxdigit((unsigned char)*from) != 0 || *from == ':'); from++) {
        if (*from != ':') {
            *to++ = (char)tolower((unsigned char)*from);
        }
    }
    if (*from != '\0' || to - text != FINGERPRINT_DIGITS) {
        attribute_report_wrong(
            r, node, "fingerprint", from,
            "the SHA-256 of the certificate, 64 hexadecimal digits (openssl x509 -noout -sha256 "
            "-fingerprint)");
        free(text);
        return NULL;
    }
    *to = '\0';
    return text;
}

static void check_auth(const struct reader *r, const struct config_node *node, const xmlChar *tag)
{
    const char *wrong = NULL;

    if (node->winrm.auth == CONFIG_BASIC && node->winrm.secret == NULL) {
        wrong = "auth=\"basic\" needs password=\"…\", the name of a <secret>";
    } else if (node->winrm.auth == CONFIG_BASIC && node->winrm.keytab != NULL) {
        wrong = "a keytab is for auth=\"negotiate\"";
    } else if (
        node->winrm.auth == CONFIG_NEGOTIATE &&
        (node->winrm.secret == NULL) == (node->winrm.keytab == NULL)) {
        wrong = "auth=\"negotiate\" needs one of password=\"…\" (a <secret>) and keytab=\"…\"";
    } else if (node->winrm.ca_file != NULL && node->winrm.fingerprint != NULL) {
        wrong = "ca and fingerprint both say whom to trust: keep one";
    }
    if (wrong != NULL) {
        report_add(
            r->report, BATON_INVALID, r->file, node->line, "<winrm> of %s \"%s\": %s",
            (const char *)tag, node->name != NULL ? node->name : "?", wrong);
    }
}

static enum config_winrm_scheme scheme_of(const struct config_node *node)
{
    if (node->winrm.auth == CONFIG_BASIC || node->winrm.ca_file != NULL ||
        node->winrm.fingerprint != NULL || node->winrm.port == CONFIG_WINRM_HTTPS_PORT) {
        return CONFIG_HTTPS;
    }
    return CONFIG_EITHER;
}

int winrm_port(const struct config_node *node)
{
    if (node->winrm.port != 0 || node->winrm.scheme == CONFIG_EITHER) {
        return node->winrm.port;
    }
    return CONFIG_WINRM_HTTPS_PORT;
}

void winrm_read(const struct reader *r, const xmlNode *node, struct config_node *to)
{
    static const char *const auth[] = {"negotiate", "basic"};
    int word = attribute_word(node, "auth", auth, 2);

    to->winrm.auth = word == 1 ? CONFIG_BASIC : CONFIG_NEGOTIATE;
    attribute_replace(&to->winrm.user, attribute_text(r, node, "user"));
    attribute_replace(&to->winrm.secret, attribute_checked(r, node, "password", value_name));
    attribute_replace(&to->winrm.keytab, attribute_file(r, node, "keytab", FILES_SECRET));
    to->winrm.port = (int)attribute_number(r, node, "port", 1, 65535, 0);
    attribute_replace(&to->winrm.ca_file, attribute_file(r, node, "ca", FILES_TRUSTED));
    attribute_replace(&to->winrm.fingerprint, take_fingerprint(r, node));
    to->winrm.scheme = scheme_of(to);
    attribute_replace(&to->winrm.host, attribute_checked(r, node, "host", value_host));
    check_auth(r, to, node->parent->name);
}

static bool has_secret(const struct config *config, const char *name)
{
    for (int i = 0; i < config->n_secrets; i++) {
        if (config->secret[i].name != NULL && strcmp(config->secret[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static void check_secret(
    const struct config *config, struct report *report, const char *file, int line,
    const char *element, const char *of, const char *secret)
{
    if (secret != NULL && !has_secret(config, secret)) {
        report_add(
            report, BATON_INVALID, file, line,
            "%s \"%s\": there is no <secret name=\"%s\">: add it, it names the file with the "
            "password",
            element, of != NULL ? of : "?", secret);
    }
}

static void check_share_login(
    const struct config *config, struct report *report, const struct config_group *group)
{
    const char *wrong = NULL;

    if ((group->share_user == NULL) != (group->share_secret == NULL)) {
        wrong = "user and password (the name of a <secret>) go together: give both";
    } else if (group->share_user != NULL && group->share != NULL && group->share[0] == '/') {
        wrong =
            "user and password are for a share of Windows nodes, like \\\\NAS\\mail: remove them";
    }
    if (wrong != NULL) {
        report_add(
            report, BATON_INVALID, group->file, group->line, "<share> of group \"%s\": %s",
            group->name != NULL ? group->name : "?", wrong);
    }
    check_secret(
        config, report, group->file, group->line, "<share> of group", group->name,
        group->share_secret);
}

void winrm_check(const struct config *config, struct report *report)
{
    for (int g = 0; g < config->n_groups; g++) {
        check_share_login(config, report, &config->group[g]);
        for (int n = 0; n < config->group[g].n_nodes; n++) {
            const struct config_node *node = &config->group[g].node[n];

            check_secret(
                config, report, config->group[g].file, node->line, "<winrm> of node", node->name,
                node->winrm.secret);
        }
        for (int h = 0; h < config->group[g].n_hosts; h++) {
            const struct config_node *host = &config->group[g].host[h];

            check_secret(
                config, report, config->group[g].file, host->line, "<winrm> of host", host->name,
                host->winrm.secret);
        }
    }
}

void winrm_fini(struct config_node *node)
{
    free(node->winrm.user);
    free(node->winrm.secret);
    free(node->winrm.keytab);
    free(node->winrm.ca_file);
    free(node->winrm.fingerprint);
    free(node->winrm.host);
}
