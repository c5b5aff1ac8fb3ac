/* The floating address of `baton new`: its prefix and interface are those of the servers' network.
 */
#include "new.h"

#include "base/text.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

bool new_has_ip(const struct new_server *server, const char *ip)
{
    size_t i, len = strlen(ip);
    const char *fact;

    for (i = 0; (fact = new_fact(server, "address", i)) != NULL; i++) {
        if (strncmp(fact, ip, len) == 0 && fact[len] == '/') {
            return true;
        }
    }
    return false;
}

struct network {
    int family, prefix; /* Prefix -1: none was given. */
    unsigned char bytes[16];
    char interface[NEW_WORD_SIZE];
};

/* Of "10.9.0.1", "10.9.0.1/24" or "10.9.0.1/24 eth0". */
static bool read_network(const char *text, struct network *network)
{
    char ip[INET6_ADDRSTRLEN], *end;
    size_t len = strcspn(text, "/");
    long prefix;

    *network = (struct network){.prefix = -1};
    snprintf(ip, sizeof ip, "%.*s", (int)len, text);
    if (text[len] == '/') {
        prefix = strtol(text + len + 1, &end, 10);
        if (prefix < 1 || prefix > (strchr(ip, ':') != NULL ? 128 : 32) ||
            strchr(" ", *end) == NULL) {
            return false;
        }
        network->prefix = (int)prefix;
        text_copy(network->interface, sizeof network->interface, end + (*end == ' '));
    }
    network->family = strchr(ip, ':') != NULL ? AF_INET6 : AF_INET;
    return inet_pton(network->family, ip, network->bytes) == 1;
}

static bool is_within(const struct network *network, const struct network *address)
{
    int bit;

    for (bit = 0; bit < network->prefix; bit++) {
        if (((network->bytes[bit / 8] ^ address->bytes[bit / 8]) & 0x80 >> bit % 8) != 0) {
            return false;
        }
    }
    return network->family == address->family;
}

/* The server's narrowest network that holds the floating address; prefix 0 if it has none. A single
 * address is no network. */
static struct network network_of(const struct new_server *server, const struct network *floating)
{
    struct network best = {0}, own;
    const char *fact;
    size_t i;

    for (i = 0; (fact = new_fact(server, "address", i)) != NULL; i++) {
        if (read_network(fact, &own) && is_within(&own, floating) && own.prefix > best.prefix &&
            own.prefix < (own.family == AF_INET ? 32 : 128)) {
            best = own;
        }
    }
    return best;
}

static bool place_address(
    struct wizard *wizard, struct new_server *server, const struct network *floating)
{
    struct network own = network_of(server, floating);

    if (strcmp(server->address, wizard->floating) == 0) {
        return new_fail(
            wizard, BATON_INVALID, "%s is %s's own address. The floating address must be another",
            wizard->floating, server->name);
    }
    if (own.prefix == 0) {
        return new_fail(
            wizard, BATON_INVALID, "%s is in no network of %s. Take a free address next to %s",
            wizard->floating, server->name, server->address);
    }
    if (server != wizard->server && strcmp(own.interface, wizard->interface) != 0) {
        return new_fail(
            wizard, BATON_REFUSED,
            "that network is on %s on %s, and on %s on %s. Give both one name", wizard->interface,
            wizard->server[0].name, own.interface, server->name);
    }
    text_copy(wizard->interface, sizeof wizard->interface, own.interface);
    wizard->prefix = floating->prefix > 0 ? floating->prefix : own.prefix;
    server->has_address = new_has_ip(server, wizard->floating);
    return true;
}

bool new_take_address(struct wizard *wizard, const char *answer)
{
    struct network floating;
    bool used = false;
    int i;

    wizard->floating[0] = '\0';
    wizard->has_nlb = false;
    for (i = 0; i < wizard->n_servers; i++) {
        wizard->server[i].has_address = false;
    }
    if (strcmp(answer, NEW_NONE) == 0) {
        return wizard->shape != NEW_PROXY ||
               new_fail(
                   wizard, BATON_INVALID, "a proxy needs a floating address: nothing else moves");
    }
    if (!read_network(answer, &floating) || floating.interface[0] != '\0') {
        return new_fail(wizard, BATON_INVALID, "%s is not an IP address, like 10.9.0.100", answer);
    }
    inet_ntop(floating.family, floating.bytes, wizard->floating, sizeof wizard->floating);
    if (!new_join_cluster(wizard)) {
        return false;
    }
    for (i = 0; !wizard->has_nlb && i < wizard->n_servers; i++) {
        if (!place_address(wizard, &wizard->server[i], &floating)) {
            return false;
        }
        used = used || wizard->server[i].has_address;
    }
    return wizard->has_nlb || used ||
           (new_look_at_address(wizard, wizard->server) &&
            (!new_has_fact(wizard->server, "answers", "yes") ||
             new_fail(
                 wizard, BATON_REFUSED, "another machine answers at %s. Take a free address",
                 wizard->floating)));
}
