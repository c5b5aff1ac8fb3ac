/* The store's servers, and what every transfer to one of them has. */
#include "base/text_json.h"
#include "world/live/store_internal.h"

#include "world/live/resolve.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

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
            snprintf(why, why_size, "\"%.200s\" is no URL of a store", etcd->endpoint[i]);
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
    while (store->groups != NULL) {
        struct store_group *group = store->groups;

        store->groups = group->next;
        free(group);
    }
    for (int i = 0; i < store->n_endpoints; i++) {
        store_login_fini(&store->endpoint[i].login);
        free(store->endpoint[i].known);
    }
    explicit_bzero(store->token, sizeof store->token);
    free(store);
}

/* ---- Groups -------------------------------------------------------------------------------- */

static const struct config_group *configured_group(const struct config *config, const char *name)
{
    for (int i = 0; i < config->n_groups; i++) {
        if (strcmp(config->group[i].name, name) == 0) {
            return &config->group[i];
        }
    }
    return NULL;
}

void store_share(struct store *store, struct etcd_site *site, const char *service)
{
    const struct config *config = live_config(store->live);
    const struct config_group *group = configured_group(config, site->group);
    const struct lease_times *times;
    json_t *servers, *shared;
    char *text;

    if (group == NULL || config->peers == NULL) {
        return;
    }
    times = &config->peers->times;
    servers = json_object();
    for (int i = 0; i < group->n_nodes; i++) {
        json_object_set_new(servers, group->node[i].name, text_json(group->node[i].address));
    }
    shared = json_pack(
        "{s:s, s:s*, s:o, s:o, s:o}", "group", group->name, "address", group->floating, "service",
        text_json(service), "servers", servers, "lease",
        json_sprintf(
            "ttl=%lldms stop=%lldms guardian=%lldms margin=%lldms", (long long)times->ttl_ms,
            (long long)times->stop_ms, (long long)times->guardian_ms, (long long)times->margin_ms));
    text = json_dumps(shared, JSON_COMPACT | JSON_SORT_KEYS);
    snprintf(site->shared, sizeof site->shared, "%s", text);
    free(text);
    json_decref(shared);
}

/* Containers share the kernel's boot id, but each has a network of its own. */
static uint32_t machine_number(void)
{
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    struct stat network;
    char id[9] = "";
    bool known = file != NULL && fgets(id, sizeof id, file) != NULL &&
                 stat("/proc/self/ns/net", &network) == 0;

    if (file != NULL) {
        fclose(file);
    }
    return known ? (uint32_t)(strtoul(id, NULL, 16) + network.st_ino) : 0;
}

static bool store_describe(
    struct store *store, const char *name, const char *self, struct etcd_site *site)
{
    const struct config *config = live_config(store->live);
    const struct config_group *group = configured_group(config, name);

    if (group == NULL) {
        return false;
    }
    snprintf(site->prefix, sizeof site->prefix, "%s", config_etcd(config)->prefix);
    snprintf(site->group, sizeof site->group, "%s", name);
    snprintf(site->self, sizeof site->self, "%s", self);
    site->machine = machine_number();
    site->n_nodes = group->n_nodes;
    for (int i = 0; i < group->n_nodes; i++) {
        snprintf(site->node[i], sizeof site->node[i], "%s", group->node[i].name);
    }
    return true;
}

struct store_group *store_group(
    struct store *store, const char *group, const char *self, char *why, size_t why_size)
{
    struct store_group *found = store->groups;

    while (found != NULL &&
           (strcmp(found->site.group, group) != 0 || strcmp(found->site.self, self) != 0)) {
        found = found->next;
    }
    if (found != NULL) {
        return found;
    }
    found = calloc(1, sizeof *found);
    if (!store_describe(store, group, self, &found->site)) {
        snprintf(why, why_size, "no such group");
        free(found);
        return NULL;
    }
    found->next = store->groups;
    store->groups = found;
    return found;
}

struct etcd_pool_memory *store_pool(struct store *store)
{
    return &store->pool;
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
