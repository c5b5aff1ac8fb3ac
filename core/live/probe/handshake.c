#include "live/probe/handshake.h"

#include "base/text.h"
#include "live/curl.h"
#include "live/node/session.h"
#include "live/request.h"
#include "live/windows/winrm_internal.h"
#include "system/certificate.h"

#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>

#define HANDSHAKE_MS 3000L

struct handshake {
    struct curl_transfer transfer; /* must be first, so that pointers can be cast */
    int64_t ends_ms;
    handshake_done_fn *done;
    void *arg;
};

/* Records the certificate's expiry and accepts it (SSL_CTX_set_cert_verify_callback). */
static int record_expiry(X509_STORE_CTX *store, void *arg)
{
    struct handshake *handshake = arg;

    handshake->ends_ms = certificate_expiry_ms(X509_STORE_CTX_get0_cert(store));
    return 1;
}

/* Installs the certificate callback (CURLOPT_SSL_CTX_FUNCTION). */
static CURLcode on_tls_context(CURL *easy, void *context, void *arg)
{
    (void)easy;
    SSL_CTX_set_cert_verify_callback(context, record_expiry, arg);
    return CURLE_OK;
}

static void report_expiry(struct curl_transfer *transfer, CURLcode code)
{
    struct handshake ended = *(struct handshake *)transfer;

    (void)code; /* Even a server that rejects our certificate has sent its own. */
    handshake_cancel((struct handshake *)transfer);
    ended.done(ended.arg, ended.ends_ms);
}

struct handshake *handshake_start(
    struct world *world, const char *url, const struct config_etcd *etcd, handshake_done_fn *done,
    void *arg)
{
    struct handshake *handshake = calloc(1, sizeof *handshake);
    struct curl_transfer *transfer = &handshake->transfer;
    struct url_origin origin;
    char why[GROUP_TEXT_MAX];

    handshake->done = done;
    handshake->arg = arg;
    curl_transfer_init(transfer, live_from_world(world), report_expiry);
    curl_transfer_keep_open(transfer);
    curl_transfer_set_verify(transfer, false, NULL);
    curl_easy_setopt(transfer->easy, CURLOPT_URL, url);
    curl_easy_setopt(transfer->easy, CURLOPT_TIMEOUT_MS, HANDSHAKE_MS);
    curl_easy_setopt(transfer->easy, CURLOPT_SSL_CTX_FUNCTION, on_tls_context);
    curl_easy_setopt(transfer->easy, CURLOPT_SSL_CTX_DATA, handshake);
    if (etcd != NULL) { /* Without a client certificate etcd logs a rejected connection. */
        curl_easy_setopt(transfer->easy, CURLOPT_SSLCERT, etcd->certificate_file);
        curl_easy_setopt(transfer->easy, CURLOPT_SSLKEY, etcd->key_file);
    }
    if (!curl_parse_origin(url, 0, &origin) ||
        !curl_transfer_start(transfer, origin.host, origin.port, false, why, sizeof why)) {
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

/* Returns the https URL of a node's WinRM. If no scheme is configured, the first login detects
 * it. */
char *handshake_winrm_url(struct world *world, const struct config_node *node)
{
    struct winrm *winrm = sessions_get_transport(live_from_world(world)->sessions, CONFIG_WINRM);
    bool six = strchr(node->address, ':') != NULL;

    if (winrm_get_host(winrm, node)->scheme != CONFIG_HTTPS) {
        return NULL;
    }
    return text_format_alloc(
        "https://%s%s%s:%d", six ? "[" : "", node->address, six ? "]" : "",
        node->winrm.port != 0 ? node->winrm.port : CONFIG_WINRM_HTTPS_PORT);
}
