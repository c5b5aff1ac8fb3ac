/* Creates the etcd client from the configured endpoints, and sets up HTTP transfers to them. */
#include "live/etcd/store_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool parse_endpoint(struct store_endpoint *endpoint, const char *text)
{
    bool good =
        curl_parse_origin(text, 0, &endpoint->origin) &&
        snprintf(endpoint->url, sizeof endpoint->url, "%s", text) < (int)sizeof endpoint->url;
    size_t len = strlen(endpoint->url);

    while (len > 0 && endpoint->url[len - 1] == '/') {
        endpoint->url[--len] = 0;
    }
    return good;
}

struct store *store_new(struct live *live, char *why, size_t why_size)
{
    const struct config_etcd *etcd = config_etcd(live->config);
    struct store *store;

    if (etcd == NULL) {
        snprintf(why, why_size, "the configuration has no <etcd> element");
        return NULL;
    }
    store = calloc(1, sizeof *store);
    store->live = live;
    for (int i = 0; i < etcd->n_endpoints && store->n_endpoints < STORE_ENDPOINTS_MAX; i++) {
        if (!parse_endpoint(&store->endpoint[store->n_endpoints], etcd->endpoint[i])) {
            snprintf(
                why, why_size, "\"%.200s\" is not a valid etcd endpoint URL", etcd->endpoint[i]);
            store_free(store);
            return NULL;
        }
        store_login_init(&store->endpoint[i].login, store, i);
        store->n_endpoints++;
    }
    store->auth_disabled = etcd->user == NULL;
    return store;
}

void store_free(struct store *store)
{
    if (store == NULL) {
        return;
    }
    for (int i = 0; i < store->n_endpoints; i++) {
        store_login_reset(&store->endpoint[i].login);
        free(store->endpoint[i].address_cache);
    }
    explicit_bzero(store->token, sizeof store->token);
    free(store);
}

static void set_headers(const struct store *store, struct curl_transfer *transfer, bool post)
{
    char line[ETCD_TOKEN_MAX + 32];

    curl_transfer_add_header(transfer, "Expect:");
    if (post) {
        curl_transfer_add_header(transfer, "Content-Type: application/json");
    }
    if (store->token[0] != 0) {
        snprintf(line, sizeof line, "Authorization: %s", store->token);
        curl_transfer_add_header(transfer, line);
        explicit_bzero(line, sizeof line);
    }
}

/* Prepares a transfer without credentials. */
static void prepare_transfer(
    struct store *store, struct curl_transfer *transfer, int endpoint, const char *path,
    const char *post, curl_done_fn *done)
{
    const struct config_etcd *etcd = config_etcd(store->live->config);
    struct store_endpoint *to = &store->endpoint[endpoint];
    char url[sizeof to->url + 64];
    CURL *easy;

    curl_transfer_init(transfer, store->live, done);
    transfer->address_cache = &to->address_cache;
    transfer->use_address_cache = !to->resolve_again;
    easy = transfer->easy;
    snprintf(url, sizeof url, "%s%s", to->url, path);
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 0L);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 1L);
    curl_easy_setopt(easy, CURLOPT_TCP_NODELAY, 1L);
    curl_transfer_buffer_body(transfer, STORE_BODY_MAX - 1);
    curl_transfer_set_verify(transfer, true, etcd->ca_file);
    if (post != NULL) {
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)strlen(post));
        curl_easy_setopt(easy, CURLOPT_COPYPOSTFIELDS, post);
    }
}

bool store_start_anonymous(
    struct store *store, struct curl_transfer *transfer, int endpoint, const char *path,
    const char *post, curl_done_fn *done)
{
    const struct url_origin *origin = &store->endpoint[endpoint].origin;
    char why[ETCD_DETAIL_MAX];

    prepare_transfer(store, transfer, endpoint, path, post, done);
    curl_easy_setopt(transfer->easy, CURLOPT_FRESH_CONNECT, 1L);
    curl_easy_setopt(transfer->easy, CURLOPT_FORBID_REUSE, 1L);
    curl_easy_setopt(transfer->easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    return curl_transfer_start(transfer, origin->host, origin->port, false, why, sizeof why);
}

bool store_start_transfer(
    struct store *store, struct curl_transfer *transfer, int endpoint, const char *path,
    const char *post, curl_done_fn *done, char *why, size_t why_size)
{
    const struct config_etcd *etcd = config_etcd(store->live->config);
    const struct store_endpoint *to = &store->endpoint[endpoint];

    prepare_transfer(store, transfer, endpoint, path, post, done);
    if (etcd->certificate_file != NULL) {
        curl_easy_setopt(transfer->easy, CURLOPT_SSLCERT, etcd->certificate_file);
        curl_easy_setopt(transfer->easy, CURLOPT_SSLKEY, etcd->key_file);
    }
    set_headers(store, transfer, post != NULL);
    return curl_transfer_start(transfer, to->origin.host, to->origin.port, false, why, why_size);
}
