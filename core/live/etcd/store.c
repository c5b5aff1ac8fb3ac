/* The store's servers, and what every transfer to one of them has. */
#include "live/etcd/store_internal.h"

#include "live/resolve.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Life ---------------------------------------------------------------------------------- */

static bool part(CURLU *url, CURLUPart what, unsigned flags, char *out, size_t size)
{
    char *text = NULL;
    bool fits = false;

    if (curl_url_get(url, what, &text, flags) == CURLUE_OK) {
        fits = snprintf(out, size, "%s", text) < (int)size;
        curl_free(text);
    }
    return fits;
}

static bool read_endpoint(struct store_endpoint *endpoint, const char *text)
{
    CURLU *url = curl_url();
    char port[8] = "";
    size_t len;
    bool good =
        curl_url_set(url, CURLUPART_URL, text, 0) == CURLUE_OK &&
        part(url, CURLUPART_HOST, 0, endpoint->host, sizeof endpoint->host) &&
        part(url, CURLUPART_PORT, CURLU_DEFAULT_PORT, port, sizeof port) &&
        snprintf(endpoint->url, sizeof endpoint->url, "%s", text) < (int)sizeof endpoint->url;

    curl_url_cleanup(url);
    endpoint->port = (int)strtol(port, NULL, 10);
    len = strlen(endpoint->host);
    if (good && endpoint->host[0] == '[') { /* IPv6 */
        memmove(endpoint->host, endpoint->host + 1, len - 2);
        endpoint->host[len - 2] = 0;
    }
    len = strlen(endpoint->url);
    while (len > 0 && endpoint->url[len - 1] == '/') {
        endpoint->url[--len] = 0;
    }
    return good;
}

struct store *store_new(struct live *live, char *why, size_t why_size)
{
    const struct config_etcd *etcd = config_etcd(live_config(live));
    struct store *store;

    if (etcd == NULL) {
        snprintf(why, why_size, "the configuration has no lease store");
        return NULL;
    }
    store = calloc(1, sizeof *store);
    store->live = live;
    for (int i = 0; i < etcd->n_endpoints && store->n_endpoints < STORE_ENDPOINTS_MAX; i++) {
        if (!read_endpoint(&store->endpoint[store->n_endpoints], etcd->endpoint[i])) {
            snprintf(why, why_size, "\"%.200s\" is not a valid store URL", etcd->endpoint[i]);
            store_free(store);
            return NULL;
        }
        store_login_init(&store->endpoint[i].login, store, i);
        store->n_endpoints++;
    }
    store->no_users = etcd->user == NULL;
    return store;
}

void store_free(struct store *store)
{
    if (store == NULL) {
        return;
    }
    for (int i = 0; i < store->n_endpoints; i++) {
        store_login_fini(&store->endpoint[i].login);
        free(store->endpoint[i].known);
    }
    explicit_bzero(store->token, sizeof store->token);
    free(store);
}

/* ---- Transfers ------------------------------------------------------------------------------ */

size_t store_transfer_keep(char *data, size_t one, size_t len, void *arg)
{
    struct store_transfer *transfer = arg;
    size_t wanted = transfer->len + len + 1;

    if (wanted > STORE_BODY_MAX) {
        return CURL_WRITEFUNC_ERROR;
    }
    if (wanted > transfer->size) {
        transfer->size = wanted < 4096 ? 4096 : wanted * 2;
        transfer->body = realloc(transfer->body, transfer->size);
    }
    memcpy(transfer->body + transfer->len, data, len);
    transfer->len += len;
    transfer->body[transfer->len] = 0;
    return one * len;
}

static void set_headers(const struct store *store, struct store_transfer *transfer, bool post)
{
    struct curl_slist *headers = curl_slist_append(NULL, "Expect:");
    char line[ETCD_TOKEN_MAX + 32];

    if (post) {
        curl_slist_append(headers, "Content-Type: application/json");
    }
    if (store->token[0] != 0) {
        snprintf(line, sizeof line, "Authorization: %s", store->token);
        curl_slist_append(headers, line);
        explicit_bzero(line, sizeof line);
    }
    transfer->headers = headers;
    curl_easy_setopt(transfer->transfer.easy, CURLOPT_HTTPHEADER, headers);
}

bool store_transfer_run(
    struct store *store, struct store_transfer *transfer, int endpoint, const char *path,
    const char *post, curl_done_fn *done, curl_write_callback on_data, void *arg, char *why,
    size_t why_size)
{
    const struct config_etcd *etcd = config_etcd(live_config(store->live));
    struct store_endpoint *to = &store->endpoint[endpoint];
    char url[sizeof to->url + 64];
    CURL *easy;

    if (!curl_transfer_init(&transfer->transfer, store->live, done, why, why_size)) {
        return false;
    }
    transfer->transfer.known = &to->known;
    transfer->transfer.by_known = !to->anew;
    easy = transfer->transfer.easy;
    snprintf(url, sizeof url, "%s%s", to->url, path);
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "baton");
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 0L);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 1L);
    curl_easy_setopt(easy, CURLOPT_TCP_NODELAY, 1L);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_data);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, arg);
    curl_transfer_trust(&transfer->transfer, true, etcd->ca_file);
    if (etcd->certificate_file != NULL) {
        curl_easy_setopt(easy, CURLOPT_SSLCERT, etcd->certificate_file);
        curl_easy_setopt(easy, CURLOPT_SSLKEY, etcd->key_file);
    }
    if (post != NULL) {
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)strlen(post));
        curl_easy_setopt(easy, CURLOPT_COPYPOSTFIELDS, post);
    }
    set_headers(store, transfer, post != NULL);
    return curl_transfer_run(&transfer->transfer, to->host, to->port, false, why, why_size);
}

void store_transfer_fini(struct store_transfer *transfer)
{
    curl_transfer_fini(&transfer->transfer);
    curl_slist_free_all(transfer->headers);
    free(transfer->body);
    memset(transfer, 0, sizeof *transfer);
}
