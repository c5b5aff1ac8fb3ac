/* <etcd>: the store of <peers> or of <controllers>. */
#include "config/etcd.h"

#include "config/xml/value.h"
#include "config/xml/xml.h"

#include <stdlib.h>
#include <string.h>

#define ENDPOINTS_MAX 16

static void read_endpoint(const struct reader *r, const xmlNode *node, struct config_etcd *etcd)
{
    char *url = attribute_checked(r, node, "url", value_endpoint), **more;
    int i;

    for (i = 0; url != NULL && i < etcd->n_endpoints; i++) {
        if (strcmp(url, etcd->endpoint[i]) == 0) {
            report_add(
                r->report, BATON_INVALID, r->file, xml_line(node),
                "<endpoint>: %s is there twice: keep one", url);
        }
    }
    more = url == NULL ? NULL
                       : attribute_room(
                             r, node, etcd->endpoint, etcd->n_endpoints, ENDPOINTS_MAX,
                             sizeof etcd->endpoint[0]);
    if (more == NULL) {
        free(url);
        return;
    }
    etcd->endpoint = more;
    etcd->endpoint[etcd->n_endpoints++] = url;
}

static bool is_plain(const char *url)
{
    return strncmp(url, "http://", 7) == 0;
}

/* Who can change what the store says decides who serves. */
static void check_plain(const struct reader *r, const xmlNode *node, const struct config_etcd *etcd)
{
    bool allowed = attribute_flag(node, "allow-plain", false);
    int i;

    for (i = 0; i < etcd->n_endpoints; i++) {
        const char *url = etcd->endpoint[i];

        if (is_plain(url) && etcd->password_secret != NULL) {
            report_add(
                r->report, BATON_INVALID, r->file, xml_line(node),
                "<etcd>: the password would go to %s for all to read: use https", url);
        } else if (is_plain(url) && !value_is_loopback(url) && !allowed) {
            report_add(
                r->report, BATON_INVALID, r->file, xml_line(node),
                "<etcd>: on the way to %s anybody can read and change who owns the group: use "
                "https, or set allow-plain=\"yes\" if nobody else is on that network",
                url);
        }
    }
}

/* A file without its other half. */
static void check_pair(
    const struct reader *r, const xmlNode *node, const char *one, const char *other,
    const char *name_one, const char *name_other)
{
    if ((one == NULL) != (other == NULL)) {
        report_add(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<%s> has a %s but no %s: name both, or none", node->name,
            one != NULL ? name_one : name_other, one != NULL ? name_other : name_one);
    }
}

void etcd_read(const struct reader *r, const xmlNode *node, struct config_etcd *etcd)
{
    const xmlNode *child;

    etcd->line = xml_line(node);
    attribute_replace(&etcd->prefix, strdup("/baton"));
    attribute_replace(&etcd->prefix, attribute_checked(r, node, "prefix", value_prefix));
    attribute_replace(&etcd->ca_file, attribute_file(r, node, "ca", FILES_TRUSTED));
    attribute_replace(
        &etcd->certificate_file, attribute_file(r, node, "certificate", FILES_TRUSTED));
    attribute_replace(&etcd->key_file, attribute_file(r, node, "key", FILES_SECRET));
    attribute_replace(&etcd->user, attribute_checked(r, node, "user", value_user));
    attribute_replace(&etcd->password_secret, attribute_checked(r, node, "password", value_name));
    for (child = attribute_next_element(node->children); child != NULL;
         child = attribute_next_element(child->next)) {
        if (attribute_element_is(child, "endpoint")) {
            read_endpoint(r, child, etcd);
        }
    }
    check_pair(r, node, etcd->certificate_file, etcd->key_file, "certificate", "key");
    check_pair(r, node, etcd->user, etcd->password_secret, "user", "password");
    check_plain(r, node, etcd);
}

void etcd_check(const struct config *config, const struct config_etcd *etcd, struct report *report)
{
    int i;

    for (i = 0; etcd->password_secret != NULL && i < config->n_secrets; i++) {
        if (config->secret[i].name != NULL &&
            strcmp(config->secret[i].name, etcd->password_secret) == 0) {
            return;
        }
    }
    if (etcd->password_secret != NULL) {
        report_add(
            report, BATON_INVALID, config->file, etcd->line,
            "<etcd>: there is no <secret name=\"%s\">: add it, it names the file with the password",
            etcd->password_secret);
    }
}

void etcd_fini(struct config_etcd *etcd)
{
    int i;

    for (i = 0; i < etcd->n_endpoints; i++) {
        free(etcd->endpoint[i]);
    }
    free(etcd->endpoint);
    free(etcd->prefix);
    free(etcd->ca_file);
    free(etcd->certificate_file);
    free(etcd->key_file);
    free(etcd->user);
    free(etcd->password_secret);
}
