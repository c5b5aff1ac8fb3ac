/* Reads the <api> element. */
#include "config/xml/attribute.h"

#include "config/xml/value.h"
#include "config/xml/xml.h"

#define CLIENTS_MAX 64

static void read_client(const struct reader *r, const xmlNode *node)
{
    static const char *const roles[] = {"observer", "operator"};
    struct config_api *api = &r->config->api;
    struct config_api_client *client,
        *more = attribute_grow_array(
            r, node, api->client, api->n_clients, CLIENTS_MAX, sizeof api->client[0]);

    if (more == NULL) {
        return;
    }
    api->client = more;
    client = &api->client[api->n_clients++];
    client->name = attribute_get_text(r, node, "name");
    client->may_act = attribute_get_choice(node, "role", roles, 2) == 1;
}

void api_read_config(const struct reader *r, const xmlNode *node)
{
    struct config_api *api = &r->config->api;
    const xmlNode *child = NULL;

    api->line = xml_line(node);
    api->enabled = attribute_get_flag(node, "enabled", true);
    attribute_override(
        &api->address, attribute_get_validated(r, node, "address", value_is_listen_address));
    api->port = (int)attribute_get_number(r, node, "port", 1, 65535, CONFIG_API_PORT);
    attribute_override(
        &api->certificate, attribute_get_trusted_path(r, node, "certificate", TRUST_FILE));
    attribute_override(&api->key, attribute_get_trusted_path(r, node, "key", TRUST_SECRET));
    attribute_override(
        &api->client_ca, attribute_get_trusted_path(r, node, "client-ca", TRUST_FILE));
    while ((child = xml_next_child(node, child, "client")) != NULL) {
        read_client(r, child);
    }
    if ((api->certificate == NULL) != (api->key == NULL)) {
        report_add_error(
            r->report, BATON_INVALID, r->file, api->line,
            "<api> has only one of certificate and key: name both files, or neither");
    }
    if (api->n_clients > 0 && api->client_ca == NULL) {
        report_add_error(
            r->report, BATON_INVALID, r->file, api->line,
            "<api>: <client> needs client-ca=\"…\", the CA that signs the clients' certificates");
    }
}
