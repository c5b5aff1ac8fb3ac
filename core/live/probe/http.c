#include "base/text.h"
#include "live/curl.h"
#include "live/probe/tcp_client.h"
#include "live/request.h"
#include "live/secret.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HTTP_BODY_DEFAULT ((size_t)65536)
#define HTTP_SECRETS_MAX  3
#define HTTP_REDIRECT_MS  5000L /* to connect to the target of a redirect */

struct http {
    struct live_request head;
    struct curl_transfer transfer;
    int expect;
    char *match;
    char *sent; /* request body with the secret substituted, or NULL */
    size_t sent_len;
    bool may_send_secrets; /* the server is reached by https or loopback */
    int n_secrets;
    char **secrets; /* secrets as sent, to redact them in the response; NULL-terminated */

    /* Only for the probe of a site; see `is_site` in world.h. */
    char *url;    /* of the current transfer; NULL for any other request */
    char *server; /* the host to which each transfer connects */
    bool has_name;
    int redirects;
};

static bool body_matches(const struct http *http)
{
    const char *body = http->transfer.body, *match = http->match;

    return match == NULL ||
           (body != NULL && memmem(body, http->transfer.body_len, match, strlen(match)) != NULL);
}

static enum world_outcome evaluate_response(
    const struct http *http, int status, char *text, size_t size)
{
    bool wanted = http->expect != 0 ? status == http->expect : status < 400;

    if (!wanted && http->expect != 0) {
        snprintf(text, size, "HTTP status %d instead of %d", status, http->expect);
    } else if (!wanted) {
        snprintf(text, size, "HTTP status %d", status);
    } else if (!body_matches(http)) {
        snprintf(
            text, size, "HTTP status %d, but \"%.100s\" is not in %s", status, http->match,
            http->transfer.truncated ? "the first part of the response body" : "the body");
    } else {
        snprintf(text, size, "HTTP status %d", status);
        return WORLD_OK;
    }
    return WORLD_FAIL;
}

static void on_transfer_done(struct curl_transfer *transfer, CURLcode code);

/* Requests `target` from the same server. Returns false, and fills `why`, if that can't begin. */
static bool follow_redirect(struct http *http, const char *target, char *why, size_t why_size)
{
    struct url_origin origin;

    free(http->url);
    http->url = strdup(target); /* `target` ends with the old transfer */
    http->redirects++;
    curl_parse_origin(http->url, 0, &origin);
    curl_transfer_fini(&http->transfer);
    curl_transfer_init(&http->transfer, http->head.live, on_transfer_done);
    curl_easy_setopt(http->transfer.easy, CURLOPT_URL, http->url);
    curl_easy_setopt(http->transfer.easy, CURLOPT_CONNECTTIMEOUT_MS, HTTP_REDIRECT_MS);
    curl_transfer_buffer_body(&http->transfer, HTTP_BODY_DEFAULT);
    curl_transfer_set_verify(&http->transfer, false, NULL);
    return curl_transfer_start(&http->transfer, http->server, origin.port, true, why, why_size);
}

/* Ends the probe of a site, or follows its redirect. The server has answered if it has redirected,
 * and the target may be served elsewhere, as by a proxy that ends TLS. So after a redirect, only
 * a 5xx or a hang fails. */
static void continue_site(struct http *http, struct world_result result)
{
    char text[512], why[160], *target = NULL;

    if (result.outcome == WORLD_OK) {
        curl_easy_getinfo(http->transfer.easy, CURLINFO_REDIRECT_URL, &target);
    }
    snprintf(text, sizeof text, "%s from %.120s", result.detail, http->url);
    result.detail = text;
    if (target == NULL) {
        result.misfit = http->redirects > 0 && result.outcome != WORLD_OK && result.code < 0;
    } else if (!curl_is_same_site(http->url, target)) {
        result.misfit = !http->has_name; /* The target may have the name that the probe lacks. */
        snprintf(text, sizeof text, "%.100s only redirects to %.120s", http->url, target);
    } else if (http->redirects == CURL_REDIRECTS_MAX) {
        result.misfit = true;
        snprintf(text, sizeof text, "too many redirects, the last to %.120s", target);
    } else if (follow_redirect(http, target, why, sizeof why)) {
        return;
    } else {
        result = (struct world_result){.outcome = WORLD_UNKNOWN, .code = -1, .detail = why};
    }
    if (result.misfit) {
        result.outcome = WORLD_OK;
    }
    live_request_end(&http->head, &result);
}

static void on_transfer_done(struct curl_transfer *transfer, CURLcode code)
{
    struct http *http = (struct http *)((char *)transfer - offsetof(struct http, transfer));
    char text[320];
    struct world_result result = {
        .code = -1,
        .detail = text,
        .out = http->transfer.body,
        .out_len = http->transfer.body_len,
        .truncated = http->transfer.truncated};
    long status = 0, error = 0;

    curl_easy_getinfo(http->transfer.easy, CURLINFO_OS_ERRNO, &error);
    result.refused = code == CURLE_COULDNT_CONNECT && error == ECONNREFUSED;
    result.unreachable = code == CURLE_COULDNT_CONNECT && tcp_client_is_unreachable((int)error);
    secrets_redact(http->secrets, http->transfer.body, http->transfer.body_len);
    curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    if (status > 0) {
        result.code = (int)status;
    }
    if (code == CURLE_OK || (code == CURLE_WRITE_ERROR && http->transfer.truncated)) {
        result.outcome = evaluate_response(http, (int)status, text, sizeof text);
        result.bad_body = !body_matches(http);
    } else {
        result.outcome = curl_transfer_classify(transfer, code, text, sizeof text);
        result.truncated = result.bad_body = status > 0; /* The response has broken off. */
    }
    if (http->url != NULL) {
        continue_site(http, result);
    } else {
        live_request_end(&http->head, &result);
    }
}

static bool set_method(CURL *easy, const struct world_request *wanted)
{
    const char *method = wanted->u.http.method != NULL ? wanted->u.http.method : "GET";
    bool body = wanted->u.http.body != NULL;

    if (strspn(method, "ABCDEFGHIJKLMNOPQRSTUVWXYZ-") != strlen(method) || method[0] == 0) {
        return false;
    }
    if (body || strcmp(method, "POST") == 0) {
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)(body ? wanted->u.http.body_len : 0));
        curl_easy_setopt(easy, CURLOPT_COPYPOSTFIELDS, body ? wanted->u.http.body : "");
    } else if (strcmp(method, "HEAD") == 0) {
        curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
        return true;
    }
    curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, method);
    return true;
}

/* Sets the request headers. A line break is rejected, because it would inject another header. */
static bool set_headers(struct http *http, const struct world_request *wanted)
{
    char line[2048];

    for (int i = 0; i < wanted->u.http.n_headers; i++) {
        const char *name = wanted->u.http.header[i].name;
        const char *value = wanted->u.http.header[i].value;
        int len = value[0] != 0 ? snprintf(line, sizeof line, "%s: %s", name, value)
                                : snprintf(line, sizeof line, "%s;", name);

        if (name[0] == 0 || strpbrk(name, ":; \t\r\n") != NULL || strpbrk(value, "\r\n") != NULL ||
            len >= (int)sizeof line) {
            return false;
        }
        curl_transfer_add_header(&http->transfer, line);
    }
    curl_transfer_add_header(&http->transfer, "Expect:"); /* do not wait for "100 Continue" */
    return true;
}

static bool is_loopback(const char *host)
{
    struct in_addr address;

    return strcmp(host, "::1") == 0 ||
           (inet_pton(AF_INET, host, &address) == 1 && ntohl(address.s_addr) >> 24 == 127);
}

/* Reads a secret, but only for https or loopback, because any eavesdropper could use it. Returns
 * NULL on failure. The secret is kept for redaction, and wiped when the request ends. */
static const char *read_secret(struct http *http, const char *name, char *why, size_t why_size)
{
    char secret[SECRET_MAX + 1], *copy = NULL;

    if (!http->may_send_secrets) {
        snprintf(why, why_size, "secret %.64s may only be sent to an https URL", name);
    } else if (secret_read(http->head.live->config, name, secret, why, why_size)) {
        copy = http->secrets[http->n_secrets++] = strdup(secret);
    }
    explicit_bzero(secret, sizeof secret);
    return copy;
}

static bool set_bearer_token(struct http *http, const char *name, char *why, size_t why_size)
{
    const char *secret = read_secret(http, name, why, why_size);

    if (secret != NULL) {
        curl_easy_setopt(http->transfer.easy, CURLOPT_XOAUTH2_BEARER, secret);
        curl_easy_setopt(http->transfer.easy, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    }
    return secret != NULL;
}

#define PLACEHOLDER "{{secret}}"

/* Escapes a secret for a JSON string (RFC 8259, 7). Returns a malloc'd string. */
static char *escape_json_string(const char *secret)
{
    size_t size = strlen(secret) * 6 + 1;
    struct text_buffer escaped = {.text = calloc(size, 1), .size = size};

    for (const unsigned char *c = (const unsigned char *)secret; *c != '\0'; c++) {
        if (*c < 32) {
            text_append(&escaped, "\\u%04x", *c);
        } else {
            text_append(&escaped, "%s%c", *c == '"' || *c == '\\' ? "\\" : "", *c);
        }
    }
    return escaped.text;
}

/* Builds http->sent from `body`, with each {{secret}} replaced by `secret`. Returns false if the
 * body has no placeholder. */
static bool replace_placeholders(
    struct http *http, const char *body, size_t len, const char *secret)
{
    const char *end = body + len, *placeholder = body;
    size_t count = 0;

    while ((placeholder = memmem(
                placeholder, (size_t)(end - placeholder), PLACEHOLDER, strlen(PLACEHOLDER))) !=
           NULL) {
        placeholder += strlen(PLACEHOLDER);
        count++;
    }
    if (count == 0) {
        return false;
    }
    http->sent = malloc(len + count * strlen(secret));
    while ((placeholder = memmem(body, (size_t)(end - body), PLACEHOLDER, strlen(PLACEHOLDER))) !=
           NULL) {
        memcpy(http->sent + http->sent_len, body, (size_t)(placeholder - body));
        http->sent_len += (size_t)(placeholder - body);
        memcpy(http->sent + http->sent_len, secret, strlen(secret));
        http->sent_len += strlen(secret);
        body = placeholder + strlen(PLACEHOLDER);
    }
    memcpy(http->sent + http->sent_len, body, (size_t)(end - body));
    http->sent_len += (size_t)(end - body);
    return true;
}

/* Substitutes a secret into the request body. */
static bool insert_secret(
    struct http *http, const struct world_request *wanted, char *why, size_t why_size)
{
    const char *name = wanted->u.http.body_secret, *body = wanted->u.http.body;
    const char *secret = read_secret(http, name, why, why_size);

    if (secret == NULL) {
        return false;
    }
    secret = http->secrets[http->n_secrets++] = escape_json_string(secret);
    if (body == NULL || !replace_placeholders(http, body, wanted->u.http.body_len, secret)) {
        snprintf(why, why_size, "secret %.64s: the body has no " PLACEHOLDER, name);
        return false;
    }
    /* libcurl does not copy this request body, so it leaves no second copy of the secret to
     * wipe. */
    curl_easy_setopt(http->transfer.easy, CURLOPT_POSTFIELDSIZE, (long)http->sent_len);
    curl_easy_setopt(http->transfer.easy, CURLOPT_POSTFIELDS, http->sent);
    return true;
}

static bool http_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct http *http = (struct http *)request;
    const char *connect_to_host = wanted->u.http.connect_to;
    const char *match = wanted->u.http.match, *to;
    size_t body_max = wanted->u.http.body_max;
    struct url_origin origin;
    bool tls;

    if (wanted->u.http.url == NULL ||
        !curl_parse_origin(wanted->u.http.url, CURLU_DISALLOW_USER, &origin) ||
        (strcmp(origin.scheme, "http") != 0 && strcmp(origin.scheme, "https") != 0)) {
        snprintf(why, why_size, "the URL must be http or https, and must not contain a user name");
        return false;
    }
    to = connect_to_host != NULL ? connect_to_host : origin.host;
    tls = strcmp(origin.scheme, "https") == 0;
    http->may_send_secrets = tls || is_loopback(to);
    http->secrets = calloc(HTTP_SECRETS_MAX + 1, sizeof *http->secrets);
    http->expect = wanted->u.http.expect;
    http->match = match != NULL && match[0] != 0 ? strdup(match) : NULL;
    if (wanted->u.http.is_site) {
        http->url = strdup(wanted->u.http.url);
        http->server = strdup(to);
        http->has_name = connect_to_host != NULL;
    }
    curl_transfer_init(&http->transfer, request->live, on_transfer_done);
    if (!set_method(http->transfer.easy, wanted) || !set_headers(http, wanted)) {
        snprintf(why, why_size, "invalid HTTP method or header");
        return false;
    }
    curl_easy_setopt(http->transfer.easy, CURLOPT_URL, wanted->u.http.url);
    /* TCP_NODELAY is useless if the whole request is sent in one write. */
    curl_easy_setopt(
        http->transfer.easy, CURLOPT_TCP_NODELAY, (long)(tls || wanted->u.http.body != NULL));
    curl_transfer_buffer_body(&http->transfer, body_max != 0 ? body_max : HTTP_BODY_DEFAULT);
    curl_transfer_set_verify(&http->transfer, wanted->u.http.verify, wanted->u.http.ca_file);
    if (wanted->u.http.secret != NULL &&
        !set_bearer_token(http, wanted->u.http.secret, why, why_size)) {
        return false;
    }
    if (wanted->u.http.body_secret != NULL && !insert_secret(http, wanted, why, why_size)) {
        return false;
    }
    return curl_transfer_start(
        &http->transfer, to, origin.port, connect_to_host != NULL, why, why_size);
}

static void on_timeout(struct live_request *request, struct world_result *result)
{
    static char text[128];
    struct http *http = (struct http *)request;
    double seconds = (double)request->timeout_ms / 1000;
    curl_off_t connected_us = 0;

    curl_easy_getinfo(http->transfer.easy, CURLINFO_CONNECT_TIME_T, &connected_us);
    if (http->transfer.resolve != NULL) {
        result->outcome = WORLD_UNKNOWN;
        snprintf(text, sizeof text, "name not resolved within %.6g s", seconds);
    } else if (connected_us == 0) {
        snprintf(text, sizeof text, "no answer within %.6g s", seconds);
    } else {
        snprintf(text, sizeof text, "connected, but no complete answer within %.6g s", seconds);
    }
    secrets_redact(http->secrets, http->transfer.body, http->transfer.body_len);
    result->detail = text;
    result->out = http->transfer.body;
    result->out_len = http->transfer.body_len;
}

static bool http_is_connected(struct live_request *request)
{
    struct http *http = (struct http *)request;

    return curl_transfer_is_connected(&http->transfer) || http->redirects > 0;
}

static void http_stop(struct live_request *request)
{
    struct http *http = (struct http *)request;

    curl_transfer_fini(&http->transfer);
    if (http->sent != NULL) {
        explicit_bzero(http->sent, http->sent_len);
        free(http->sent);
    }
    secrets_free(http->secrets);
    free(http->match);
    free(http->url);
    free(http->server);
}

const struct live_kind live_kind_http = {
    .size = sizeof(struct http),
    .start = http_start,
    .stop = http_stop,
    .on_deadline = WORLD_FAIL,
    .observes = true,
    .at_deadline = on_timeout,
    .is_connected = http_is_connected,
};
