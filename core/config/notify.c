/* Reads <notify>, and translates its attributes into the settings of the shipped hooks. */
#include "config/xml/attribute.h"

#include "base/spelling.h"
#include "base/text.h"
#include "config/xml/value.h"
#include "config/xml/xml.h"

#include <string.h>

static const struct {
    const char *target, *attribute, *setting;
    bool is_secret;
} options[] = {
    {"mail", "mail", "mail_to", false},
    {"mail", "server", "mail_server", false},
    {"mail", "from", "mail_from", false},
    {"mail", "tls", "mail_tls", false},
    {"mail", "user", "mail_user", false},
    {"mail", "password", "mail_password", true},
    {"webhook", "webhook", "webhook_url", true},
    {"webhook", "format", "webhook_format", false},
    {"webhook", "token", "webhook_token", true},
    {"webhook", "tls", "webhook_tls", false},
    {"heartbeat", "heartbeat", "heartbeat_url", true},
    {"heartbeat", "tls", "heartbeat_tls", false},
};

/* Returns true for a URL with this scheme, or with its variant for TLS. */
static bool has_scheme(const char *url, const char *scheme)
{
    size_t len = strlen(scheme);

    return strncmp(url, scheme, len) == 0 && strncmp(url + len + (url[len] == 's'), "://", 3) == 0;
}

static void read_option(
    const struct reader *r, const xmlNode *node, size_t i, struct config_receiver *to)
{
    const char *name = options[i].attribute, *value = attribute_get_text(r, node, name);
    bool is_server = strcmp(name, "server") == 0;

    if (value == NULL) {
        return;
    }
    if (to == NULL && strcmp(name, "tls") == 0) {
        return; /* tls= is for another kind of receiver */
    }
    if (to == NULL) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node), "<notify>: %s= needs %s=", name,
            options[i].target);
    } else if (is_server && strchr(value, '@') != NULL) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<notify>: server= must not contain a login: use user= and password=");
    } else if (is_server && strchr(value, '/') != NULL && !has_scheme(value, "smtp")) {
        attribute_report_invalid(
            r, node, name, value, "a host, or a URL like smtps://relay.example.com:465");
    } else if (strcmp(name, "mail") == 0 && strchr(value, '@') == NULL) {
        attribute_report_invalid(r, node, name, value, "mail addresses, separated by commas");
    } else if (options[i].is_secret && !has_scheme(value, "http")) {
        to->secret[to->n_secrets++] = (struct world_pair){options[i].setting, value};
    } else {
        to->settings = config_adopt_text(
            r->config, text_format_alloc(
                           "%s%s = %s%s\n", to->settings, options[i].setting,
                           is_server && !has_scheme(value, "smtp") ? "smtp://" : "", value));
    }
}

/* Returns the place for a further receiver, or NULL after reporting that there are too many. */
static struct config_receiver *add_receiver(
    const struct reader *r, const xmlNode *node, const char *kind)
{
    struct config *config = r->config;
    struct config_receiver *all;

    if (strcmp(kind, "heartbeat") == 0) {
        if (config->heartbeat != NULL) {
            report_add_error(
                r->report, BATON_INVALID, r->file, xml_line(node),
                "<notify>: line %d has a heartbeat= already: keep one", config->heartbeat->line);
            return NULL;
        }
        config->heartbeat = config_realloc(config, NULL, sizeof *config->heartbeat);
        return config->heartbeat;
    }
    all = attribute_grow_array(
        r, node, config->receiver, config->n_receivers, CONFIG_RECEIVERS_MAX, sizeof *all);
    if (all == NULL) {
        return NULL;
    }
    config->receiver = all;
    return &all[config->n_receivers++];
}

static void read_receiver(
    const struct reader *r, const xmlNode *node, const char *kind, const char *program,
    const char *defaults)
{
    struct config *config = r->config;
    char *target = attribute_get_raw(r, node, kind);
    struct config_receiver *to = NULL;

    if (target != NULL) {
        to = add_receiver(r, node, kind);
        if (to == NULL) {
            return;
        }
        *to = (struct config_receiver){.line = xml_line(node),
                                       .program = program,
                                       .target = target,
                                       .settings = config_copy_text(config, defaults)};
    }
    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
        if (strcmp(options[i].target, kind) == 0) {
            read_option(r, node, i, to);
        }
    }
}

/* The URL is a password. The hook checks a URL that is in a <secret>. */
static void check_plain_http(const struct reader *r, const xmlNode *node, const char *kind)
{
    const char *url = attribute_get_raw(r, node, kind);
    const char *tls = attribute_get_raw(r, node, "tls");
    bool is_plain = url != NULL && strncmp(url, "http://", 7) == 0;
    bool is_allowed = spelling_is_false(tls);

    if (is_plain && !is_allowed && !value_is_loopback_url(url)) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<notify>: http:// would expose the %s's URL and its token: use https://, or set "
            "tls=\"no\" if the network is trusted",
            kind);
    }
}

void notify_read_config(const struct reader *r, const xmlNode *node)
{
    /* Not sendmail, which needs privileges that hooks can't gain. */
    read_receiver(
        r, node, "mail", "notify-mail",
        attribute_get_raw(r, node, "server") == NULL
            ? "mail_server = smtp://localhost\nmail_tls = no\n"
            : "");
    read_receiver(r, node, "webhook", "notify-webhook", "");
    read_receiver(r, node, "heartbeat", "notify-heartbeat", "");
    check_plain_http(r, node, "webhook");
    check_plain_http(r, node, "heartbeat");
    if (attribute_get_raw(r, node, "mail") == NULL &&
        attribute_get_raw(r, node, "webhook") == NULL &&
        attribute_get_raw(r, node, "heartbeat") == NULL) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<notify> needs mail=\"ADDRESS\", webhook=\"URL\" or heartbeat=\"URL\"");
    }
}

static void check_secrets(
    const struct config *config, const struct config_receiver *receiver, struct report *report)
{
    for (int i = 0; i < receiver->n_secrets; i++) {
        const struct world_pair *secret = &receiver->secret[i];
        bool is_url = strstr(secret->name, "_url") != NULL;

        if (names_find(NAMES_OF(config->secret, config->n_secrets), secret->value) < 0) {
            report_add_error(
                report, BATON_INVALID, config->file, receiver->line,
                "<notify>: there is no <secret name=\"%s\">: add one%s", secret->value,
                is_url ? ", or give a URL that begins with https://" : "");
        }
    }
}

void notify_check_secrets(const struct config *config, struct report *report)
{
    for (int i = 0; i < config->n_receivers; i++) {
        check_secrets(config, &config->receiver[i], report);
    }
    if (config->heartbeat != NULL) {
        check_secrets(config, config->heartbeat, report);
    }
}
