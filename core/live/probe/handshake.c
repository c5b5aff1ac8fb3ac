#include "live/probe/handshake.h"

#include "base/text.h"
#include "live/curl.h"
#include "live/internal.h"
#include "live/node/session.h"
#include "live/windows/winrm_internal.h"
#include "system/certificate.h"

#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>

#define HANDSHAKE_MS 3000L

struct handshake {
    struct curl_transfer transfer; /* first: a struct curl_transfer * is a struct handshake * */
    int64_t ends_ms;
    handshake_done_fn *done;
    void *arg;
};

/* SSL_CTX_set_cert_verify_callback */
static int note_end(X509_STORE_CTX *store, void *arg)
{
    struct handshake *handshake = arg;

    handshake->ends_ms = certificate_ends_ms(X509_STORE_CTX_get0_cert(store));
    return 1;
}

/* CURLOPT_SSL_CTX_FUNCTION */
static CURLcode watch_certificate(CURL *easy, void *context, void *arg)
{
    (void)easy;
    SSL_CTX_set_cert_verify_callback(context, note_end, arg);
    return CURLE_OK;
}

static void on_handshake_done(struct curl_transfer *transfer, CURLcode code)
{
    struct handshake ended = *(struct handshake *)transfer;

    (void)code; /* A server that refuses ours has shown its own before. */
    handshake_cancel((struct handshake *)transfer);
    ended.done(ended.arg, ended.ends_ms);
}

static bool handshake_run(struct handshake *handshake, const char *url)
{
    CURLU *parts = curl_url();
    char *host = NULL, *port = NULL, why[GROUP_TEXT_MAX];
    bool begun = curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK &&
                 curl_url_get(parts, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
                 curl_url_get(parts, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) == CURLUE_OK;

    if (begun) {
        host[strcspn(host, "]")] = '\0'; /* IPv6 */
        begun = curl_transfer_run(
            &handshake->transfer, host + (host[0] == '['), (int)strtol(port, NULL, 10), false, why,
            sizeof why);
    }
    curl_free(host);
    curl_free(port);
    curl_url_cleanup(parts);
    return begun;
}

struct handshake *handshake_start(
    struct world *world, const char *url, const struct config_etcd *etcd, handshake_done_fn *done,
    void *arg)
{
    struct handshake *handshake = calloc(1, sizeof *handshake);
    struct curl_transfer *transfer = &handshake->transfer;
    char why[GROUP_TEXT_MAX];

    handshake->done = done;
    handshake->arg = arg;
    if (!curl_transfer_init(transfer, live_of(world), on_handshake_done, why, sizeof why)) {
        free(handshake);
        return NULL;
    }
    curl_transfer_keep_open(transfer);
    curl_transfer_trust(transfer, false, NULL);
    curl_easy_setopt(transfer->easy, CURLOPT_URL, url);
    curl_easy_setopt(transfer->easy, CURLOPT_TIMEOUT_MS, HANDSHAKE_MS);
    curl_easy_setopt(transfer->easy, CURLOPT_SSL_CTX_FUNCTION, watch_certificate);
    curl_easy_setopt(transfer->easy, CURLOPT_SSL_CTX_DATA, handshake);
    if (etcd != NULL) { /* Without it etcd logs a rejected connection. */
        curl_easy_setopt(transfer->easy, CURLOPT_SSLCERT, etcd->certificate_file);
        curl_easy_setopt(transfer->easy, CURLOPT_SSLKEY, etcd->key_file);
    }
    if (!handshake_run(handshake, url)) {
        handshake_cancel(handshake);
        return NULL;
    }
    return handshake;
}

void handshake_cancel(struct handshake *handshake)
{
    if (handshake != NULL) {
        curl_transfer_fini(&handshake->transfer);
        free(handshake);
    }
}

/* If the configuration leaves the scheme open, the first login has chosen one. */
char *handshake_winrm_url(struct world *world, const struct config_node *node)
{
    struct winrm *winrm = sessions_transport_state(live_sessions(live_of(world)), CONFIG_WINRM);
    bool six = strchr(node->address, ':') != NULL;

    if (winrm_host_of(winrm, node)->scheme != CONFIG_HTTPS) {
        return NULL;
    }
    return text_format(
        "https://%s%s%s:%d", six ? "[" : "", node->address, six ? "]" : "",
        node->winrm.port != 0 ? node->winrm.port : CONFIG_WINRM_HTTPS_PORT);
}
