#include "config/api.h"

#include "config/xml/value.h"
#include "config/xml/xml.h"

#include <stdlib.h>
#include <string.h>

#define CLIENTS_MAX 64

void api_defaults(struct config_api *api)
{
    api->enabled = true;
    api->address = strdup("127.0.0.1");
    api->port = CONFIG_API_PORT;
}

static void read_client(const struct reader *r, const xmlNode *node)
{
    static const char *const roles[] = {"observer", "operator"};
    struct config_api *api = &r->config->api;
    struct config_api_client *client,
        *more = attribute_room(
            r, node, api->client, api->n_clients, CLIENTS_MAX, sizeof api->client[0]);

    if (more == NULL) {
        return;
    }
    api->client = more;
    client = &api->client[api->n_clients++];
    client->name = attribute_text(r, node, "name");
    client->may_act = attribute_word(node, "role", roles, 2) == 1;
}

void api_read(const struct reader *r, const xmlNode *node)
{
    struct config_api *api = &r->config->api;
    const xmlNode *child;

    api->line = xml_line(node);
    api->enabled = attribute_flag(node, "enabled", true);
    attribute_replace(&api->address, attribute_checked(r, node, "address", value_listen));
    api->port = (int)attribute_number(r, node, "port", 1, 65535, CONFIG_API_PORT);
    attribute_replace(&api->certificate, attribute_file(r, node, "certificate", FILES_TRUSTED));
    attribute_replace(&api->key, attribute_file(r, node, "key", FILES_SECRET));
    attribute_replace(&api->client_ca, attribute_file(r, node, "client-ca", FILES_TRUSTED));
    for (child = attribute_next_element(node->children); child != NULL;
         child = attribute_next_element(child->next)) {
        if (attribute_element_is(child, "client")) {
            read_client(r, child);
        }
    }
    if ((api->certificate == NULL) != (api->key == NULL)) {
        report_add(
            r->report, BATON_INVALID, r->file, api->line,
            "<api>: certificate and key belong together: name both files, or neither");
    }
    if (api->n_clients > 0 && api->client_ca == NULL) {
        report_add(
            r->report, BATON_INVALID, r->file, api->line,
            "<api>: <client> needs client-ca=\"…\", whose certificates are trusted");
    }
}

void api_fini(struct config_api *api)
{
    int i;

    for (i = 0; i < api->n_clients; i++) {
        free(api->client[i].name);
    }
    free(api->client);
    free(api->address);
    free(api->certificate);
    free(api->key);
    free(api->client_ca);
}
