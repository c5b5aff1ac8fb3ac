/* Sends HTTP requests on a dedicated connection. A Kerberos or NTLM login is valid for one
 * connection, so libcurl must neither share that connection nor silently open a new one. */
#include "live/request.h"
#include "live/windows/winrm_internal.h"

#include "base/text.h"

#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define BINDING_NAME "tls-server-end-point:"

int winrm_http_port(const struct winrm_http *http)
{
    if (http->host->port != 0) {
        return http->host->port;
    }
    return http->tls ? CONFIG_WINRM_HTTPS_PORT : CONFIG_WINRM_HTTP_PORT;
}

bool winrm_http_is_verified(const struct winrm_http *http)
{
    return http->tls && !http->is_unverified;
}

void winrm_http_format_url(const struct winrm_http *http, char *url, size_t size)
{
    const char *name = http->host->alias != NULL ? http->host->alias : http->host->address;
    bool six = strchr(name, ':') != NULL;

    snprintf(
        url, size, "%s://%s%.255s%s:%d/wsman", http->tls ? "https" : "http", six ? "[" : "", name,
        six ? "]" : "", winrm_http_port(http));
}

/* Accepts only the pinned certificate, whatever its issuer (SSL_CTX_set_cert_verify_callback). */
static int verify_pinned_certificate(X509_STORE_CTX *store, void *arg)
{
    const char *wanted = arg;
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned int len = 0;
    char text[2 * EVP_MAX_MD_SIZE + 1] = "";
    X509 *cert = X509_STORE_CTX_get0_cert(store);

    if (cert != NULL && X509_digest(cert, EVP_sha256(), digest, &len) == 1) {
        for (unsigned int i = 0; i < len; i++) {
            snprintf(text + (size_t)2 * i, 3, "%02x", digest[i]);
        }
    }
    if (strcmp(text, wanted) != 0) {
        X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REJECTED);
        return 0;
    }
    return 1;
}

static CURLcode on_tls_context(CURL *easy, void *context, void *arg)
{
    (void)easy;
    SSL_CTX_set_cert_verify_callback(context, verify_pinned_certificate, arg);
    return CURLE_OK;
}

static void set_tls_verification(CURL *easy, const struct winrm_http *http)
{
    const struct winrm_host *host = http->host;
    bool checks_name = host->fingerprint == NULL && !http->is_unverified;

    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, http->is_unverified ? 0L : 1L);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, checks_name ? 2L : 0L);
    curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
    if (host->fingerprint != NULL) {
        curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, on_tls_context);
        curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, host->fingerprint);
    } else if (host->ca_file != NULL) {
        curl_easy_setopt(easy, CURLOPT_CAINFO, host->ca_file);
    }
}

#if BATON_WINRM
/* Computes the TLS channel binding: the hash of the server's certificate, with the algorithm of its
 * signature, or SHA-256 in place of MD5 and SHA-1 (RFC 5929, 4.1). */
static void compute_channel_binding(struct winrm_http *http)
{
    const struct curl_tlssessioninfo *tls = NULL;
    size_t at = strlen(BINDING_NAME);
    const EVP_MD *digest = NULL;
    unsigned int len = 0;
    int nid = NID_undef;
    X509 *cert;

    http->binding_len = 0;
    curl_easy_getinfo(http->transfer.easy, CURLINFO_TLS_SSL_PTR, &tls);
    cert = tls != NULL && tls->internals != NULL ? SSL_get0_peer_certificate(tls->internals) : NULL;
    if (cert != NULL && X509_get_signature_info(cert, &nid, NULL, NULL, NULL) == 1) {
        digest = nid == NID_md5 || nid == NID_sha1 ? EVP_sha256() : EVP_get_digestbynid(nid);
    }
    if (digest != NULL &&
        X509_digest(cert, digest, (unsigned char *)http->binding + at, &len) == 1) {
        memcpy(http->binding, BINDING_NAME, at);
        http->binding_len = at + len;
    }
}

/* Aborts a resend or an unexpected new connection (CURLOPT_PREREQFUNCTION). If a connection breaks,
 * libcurl resends the request on a new one, and the host would execute it twice. */
static int prevent_resend(void *arg, char *their_ip, char *our_ip, int their_port, int our_port)
{
    struct winrm_http *http = arg;

    (void)their_ip;
    (void)our_ip;
    (void)their_port;
    if (http->sent || (http->same_connection && our_port != http->local_port)) {
        return CURL_PREREQFUNC_ABORT;
    }
    http->sent = true;
    http->local_port = our_port;
    compute_channel_binding(http);
    return CURL_PREREQFUNC_OK;
}

/* Returns false if libcurl can't be kept from sending a request twice. */
static bool send_only_once(struct winrm_http *http)
{
    CURL *easy = http->transfer.easy;

    curl_easy_setopt(easy, CURLOPT_PREREQDATA, http);
    return curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, prevent_resend) == CURLE_OK;
}

static const char *get_response_header(
    const struct winrm_http *http, const char *name, size_t index)
{
    struct curl_header *header;

    return curl_easy_header(http->transfer.easy, name, index, CURLH_HEADER, -1, &header) ==
                   CURLHE_OK
               ? header->value
               : NULL;
}
#else
static bool send_only_once(struct winrm_http *http)
{
    (void)http;
    return false;
}

static const char *get_response_header(
    const struct winrm_http *http, const char *name, size_t index)
{
    (void)http;
    (void)name;
    (void)index;
    return NULL;
}
#endif

static void on_transfer_done(struct curl_transfer *transfer, CURLcode code)
{
    struct winrm_http *http =
        (struct winrm_http *)((char *)transfer - offsetof(struct winrm_http, transfer));

    http->busy = false;
    http->host->winrm->requests--;
    curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &http->status);
    http->done(http, code);
}

static void set_options(struct winrm_http *http, const struct winrm_post *post)
{
    CURL *easy = http->transfer.easy;
    char url[320], *type = text_format_alloc("Content-Type: %s", post->content_type);

    winrm_http_format_url(http, url, sizeof url);
    curl_transfer_add_header(&http->transfer, "Expect:");
    curl_transfer_add_header(&http->transfer, type);
    free(type);
    if (post->authorization != NULL) {
        curl_transfer_add_header(&http->transfer, post->authorization);
    }
    if (post->password != NULL) {
        curl_easy_setopt(easy, CURLOPT_USERNAME, http->host->user);
        curl_easy_setopt(easy, CURLOPT_PASSWORD, post->password);
    }
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)post->len);
    curl_easy_setopt(easy, CURLOPT_COPYPOSTFIELDS, post->len > 0 ? post->body : "");
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)post->timeout_ms);
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)post->connect_ms);
    curl_easy_setopt(easy, CURLOPT_SHARE, http->connection);
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 0L);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 0L);
    curl_transfer_buffer_body(&http->transfer, WSMAN_RESPONSE_MAX);
    set_tls_verification(easy, http);
}

bool winrm_http_post(struct winrm_http *http, const struct winrm_post *post, char *why, size_t size)
{
    struct winrm_host *host = http->host;
    struct curl_transfer *transfer = &http->transfer;

    winrm_http_cancel(http);
    if (http->connection == NULL) {
        http->connection = curl_share_init();
        curl_share_setopt(http->connection, CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT);
    }
    http->same_connection = post->same_connection;
    http->sent = false;
    transfer->reset_on_close = true;
    transfer->address_cache = &host->addresses;
    transfer->use_address_cache = post->same_connection || host->winrm->ending;
    curl_transfer_init(transfer, host->winrm->live, on_transfer_done);
    if (!send_only_once(http)) {
        text_copy(why, size, CONFIG_NO_WINRM);
        return false;
    }
    set_options(http, post);
    http->busy =
        curl_transfer_start(transfer, host->address, winrm_http_port(http), true, why, size);
    host->winrm->requests += http->busy;
    return http->busy;
}

void winrm_http_cancel(struct winrm_http *http)
{
    http->host->winrm->requests -= http->busy;
    http->busy = false;
    curl_transfer_fini(&http->transfer);
}

void winrm_http_close(struct winrm_http *http)
{
    winrm_http_cancel(http);
    if (http->connection != NULL) {
        curl_share_cleanup(http->connection);
        http->connection = NULL;
    }
}

/* One WWW-Authenticate header may list several schemes, separated by commas (RFC 9110, 11.6.1). */
const char *winrm_http_find_challenge(const struct winrm_http *http, const char *scheme)
{
    size_t len = strlen(scheme);
    const char *value;

    for (size_t i = 0; (value = get_response_header(http, "WWW-Authenticate", i)) != NULL; i++) {
        for (; value != NULL; value = strchr(value, ',')) {
            value += strspn(value, ", ");
            if (strncasecmp(value, scheme, len) == 0 && strchr(", ", value[len]) != NULL) {
                return value[len] == ' ' ? value + len + 1 : "";
            }
        }
    }
    return NULL;
}

long winrm_http_clock_skew_s(const struct winrm_http *http)
{
    const char *date = get_response_header(http, "Date", 0);
    time_t theirs = date != NULL ? curl_getdate(date, NULL) : -1;

    return theirs > 0 ? (long)(theirs - time(NULL)) : 0;
}
