#include "live/resolve.h"

#include "live/request.h"

#include <arpa/inet.h>
#include <event2/dns.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct resolve {
    struct evdns_getaddrinfo_request *query;
    resolve_done_fn *done; /* NULL: cancelled; the evdns callback still runs and frees this */
    void *arg;
    bool starting, answered;
    char host[];
};

/* Parses a scoped IPv6 address, which inet_pton rejects. AI_NUMERICHOST prevents a DNS query. */
static bool parse_scoped_ipv6(const char *host, struct sockaddr_storage *out, socklen_t *len)
{
    struct addrinfo hints = {.ai_family = AF_INET6, .ai_flags = AI_NUMERICHOST};
    struct addrinfo *found = NULL;

    if (strchr(host, '%') == NULL || getaddrinfo(host, NULL, &hints, &found) != 0) {
        return false;
    }
    *len = found->ai_addrlen;
    memcpy(out, found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    return true;
}

bool resolve_parse_literal(const char *host, int port, struct sockaddr_storage *out, socklen_t *len)
{
    struct sockaddr_in *in = (struct sockaddr_in *)out;
    struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)out;

    memset(out, 0, sizeof *out);
    if (inet_pton(AF_INET, host, &in->sin_addr) == 1) {
        in->sin_family = AF_INET;
        in->sin_port = htons((uint16_t)port);
        *len = sizeof *in;
        return true;
    }
    if (inet_pton(AF_INET6, host, &in6->sin6_addr) == 1) {
        in6->sin6_family = AF_INET6;
        *len = sizeof *in6;
    } else if (!parse_scoped_ipv6(host, out, len)) {
        return false;
    }
    in6->sin6_port = htons((uint16_t)port);
    return true;
}

static void on_resolved(int result, struct evutil_addrinfo *found, void *arg)
{
    struct resolve *resolve = arg;
    resolve_done_fn *done = resolve->done;
    void *done_arg = resolve->arg;
    char why[384];

    snprintf(
        why, sizeof why, "name %.255s not resolved: %s", resolve->host,
        result != 0 ? evutil_gai_strerror(result) : "no address");
    resolve->answered = true;
    if (!resolve->starting) {
        free(resolve);
    }
    if (done == NULL) {
        if (found != NULL) {
            evutil_freeaddrinfo(found);
        }
        return;
    }
    done(done_arg, result == 0 ? found : NULL, why);
}

struct resolve *resolve_start(
    struct live *live, const char *host, int port, resolve_done_fn *done, void *arg)
{
    struct evutil_addrinfo hints = {
        .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_protocol = IPPROTO_TCP};
    struct evdns_base *dns = live_get_resolver(live);
    struct evdns_getaddrinfo_request *query;
    struct resolve *resolve;
    char service[16];

    if (dns == NULL) {
        done(arg, NULL, "can't resolve host names: the DNS resolver could not be initialised");
        return NULL;
    }
    resolve = calloc(1, sizeof *resolve + strlen(host) + 1);
    resolve->done = done;
    resolve->arg = arg;
    memcpy(resolve->host, host, strlen(host) + 1);
    snprintf(service, sizeof service, "%d", port);
    /* Avoid AI_ADDRCONFIG: libevent checks for a default route only once per process. */
    hints.ai_flags = EVUTIL_AI_NUMERICSERV;
    resolve->starting = true;
    query = evdns_getaddrinfo(dns, host, service, &hints, on_resolved, resolve);
    resolve->starting = false;
    if (resolve->answered) {
        free(resolve);
        return NULL;
    }
    resolve->query = query;
    return resolve;
}

void resolve_cancel(struct resolve *resolve)
{
    if (resolve == NULL) {
        return;
    }
    resolve->done = NULL;
    evdns_getaddrinfo_cancel(resolve->query);
}
