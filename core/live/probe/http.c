#include "live/curl.h"
#include "live/request.h"
#include "live/secret.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HTTP_BODY_DEFAULT ((size_t)65536)
#define HTTP_BODY_STEP    ((size_t)4096)
#define HTTP_SECRETS_MAX  3

struct http {
    struct live_request head;
    struct curl_transfer transfer;
    struct curl_slist *headers;
    int expect;
    char *match;
    size_t body_max, len, size;
    char *body; /* len bytes and a 0; NULL: none yet */
    bool cut;
    char *sent; /* a body with a secret in it, sent_len bytes; NULL: none */
    size_t sent_len;
    int n_secrets;
    char *secrets[HTTP_SECRETS_MAX]; /* secrets, as they were sent */
};

static struct http *http_of(struct live_request *request)
{
    return (struct http *)request;
}

/* ---- The answer ------------------------------------------------------------------------- */

static void body_grow(struct http *http, size_t wanted)
{
    size_t size = http->size > 0 ? http->size : HTTP_BODY_STEP;

    while (size < wanted + 1) {
        size *= 2;
    }
    if (size > http->size) {
        http->body = realloc(http->body, size);
        http->size = size;
    }
}

/* CURLOPT_WRITEFUNCTION. What is too much ends the transfer: it might never end by itself. */
static size_t on_body(char *data, size_t one, size_t len, void *arg)
{
    struct http *http = arg;
    size_t room = http->body_max - http->len;
    size_t taken = len < room ? len : room;

    body_grow(http, http->len + taken);
    memcpy(http->body + http->len, data, taken);
    http->len += taken;
    http->body[http->len] = 0;
    http->cut = taken < len;
    return http->cut ? CURL_WRITEFUNC_ERROR : one * len;
}

static void blot(struct http *http)
{
    for (int i = 0; i < http->n_secrets; i++) {
        secret_blot(http->body, http->len, http->secrets[i]);
    }
}

static bool has_match(const struct http *http)
{
    return http->match == NULL ||
           (http->body != NULL &&
            memmem(http->body, http->len, http->match, strlen(http->match)) != NULL);
}

static enum world_outcome http_judge(const struct http *http, int status, char *text, size_t size)
{
    bool wanted = http->expect != 0 ? status == http->expect : status < 400;

    if (!wanted && http->expect != 0) {
        snprintf(text, size, "HTTP status %d instead of %d", status, http->expect);
    } else if (!wanted) {
        snprintf(text, size, "HTTP status %d", status);
    } else if (!has_match(http)) {
        snprintf(
            text, size, "HTTP status %d, but \"%.100s\" is not in %s", status, http->match,
            http->cut ? "the first part of the body" : "the body");
    } else {
        snprintf(text, size, "HTTP status %d", status);
        return WORLD_OK;
    }
    return WORLD_FAIL;
}

static void on_http_done(struct curl_transfer *transfer, CURLcode code)
{
    struct http *http = (struct http *)((char *)transfer - offsetof(struct http, transfer));
    char text[320];
    struct world_result result = {
        .code = -1, .detail = text, .out = http->body, .out_len = http->len, .cut = http->cut};
    long status = 0;

    blot(http);
    curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    if (status > 0) {
        result.code = (int)status;
    }
    if (code == CURLE_OK || (code == CURLE_WRITE_ERROR && http->cut)) {
        result.outcome = http_judge(http, (int)status, text, sizeof text);
    } else {
        result.outcome = curl_transfer_judge(transfer, code, text, sizeof text);
    }
    live_request_end(&http->head, &result);
}

/* ---- The question ----------------------------------------------------------------------- */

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

/* A header's text goes on the wire as it stands: a line break would make another one. */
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
        http->headers = curl_slist_append(http->headers, line);
    }
    /* No waiting for "100 Continue". */
    http->headers = curl_slist_append(http->headers, "Expect:");
    curl_easy_setopt(http->transfer.easy, CURLOPT_HTTPHEADER, http->headers);
    return true;
}

struct place { /* of a URL */
    bool tls;
    char host[256]; /* IPv6 without brackets */
    int port;
};

static bool part(CURLU *url, CURLUPart what, unsigned flags, char *out, size_t size)
{
    char *text = NULL;
    bool fits;

    if (curl_url_get(url, what, &text, flags) != CURLUE_OK) {
        return false;
    }
    fits = snprintf(out, size, "%s", text) < (int)size;
    curl_free(text);
    return fits;
}

static bool place_of(const char *text, struct place *out)
{
    CURLU *url = curl_url();
    char scheme[16] = "", host[256] = "", port[8] = "";
    bool good = curl_url_set(url, CURLUPART_URL, text, CURLU_DISALLOW_USER) == CURLUE_OK &&
                part(url, CURLUPART_SCHEME, 0, scheme, sizeof scheme) &&
                part(url, CURLUPART_HOST, 0, host, sizeof host) &&
                part(url, CURLUPART_PORT, CURLU_DEFAULT_PORT, port, sizeof port);
    size_t len = strlen(host);

    curl_url_cleanup(url);
    if (!good || (strcmp(scheme, "http") != 0 && strcmp(scheme, "https") != 0)) {
        return false;
    }
    out->tls = strcmp(scheme, "https") == 0;
    out->port = (int)strtol(port, NULL, 10);
    if (host[0] == '[' && host[len - 1] == ']') {
        host[len - 1] = 0;
        snprintf(out->host, sizeof out->host, "%s", host + 1);
    } else {
        snprintf(out->host, sizeof out->host, "%s", host);
    }
    return true;
}

static bool is_loopback(const char *host)
{
    struct in_addr address;

    return strcmp(host, "::1") == 0 ||
           (inet_pton(AF_INET, host, &address) == 1 && ntohl(address.s_addr) >> 24 == 127);
}

static void http_remember(struct http *http, const char *secret)
{
    http->secrets[http->n_secrets++] = strdup(secret);
}

/* A bearer token opens the door to whoever reads it: never in clear over a network. */
static bool set_secret(
    struct http *http, const char *name, const struct place *place, const char *to, char *why,
    size_t why_size)
{
    char secret[SECRET_MAX + 1];
    bool good;

    if (!place->tls && !is_loopback(to)) {
        snprintf(why, why_size, "secret %.64s is sent over https only", name);
        return false;
    }
    good = secret_read(live_config(http->head.live), name, secret, why, why_size);
    if (good) {
        http_remember(http, secret);
        curl_easy_setopt(http->transfer.easy, CURLOPT_XOAUTH2_BEARER, secret);
        curl_easy_setopt(http->transfer.easy, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    }
    explicit_bzero(secret, sizeof secret);
    return good;
}

#define HOLE "{{secret}}"

/* A byte as it stands within quotes in JSON (RFC 8259, 7). Returns how many it takes. */
static size_t put_escaped(char *out, unsigned char c)
{
    static const char digits[] = "0123456789abcdef";

    if (c == '"' || c == '\\') {
        out[0] = '\\';
        out[1] = (char)c;
        return 2;
    }
    if (c >= 32) {
        out[0] = (char)c;
        return 1;
    }
    out[0] = '\\';
    out[1] = 'u';
    out[2] = out[3] = '0';
    out[4] = digits[c >> 4];
    out[5] = digits[c & 15];
    return 6;
}

static char *escape(const char *secret)
{
    char *text = calloc(strlen(secret) * 6 + 1, 1), *to = text;

    for (const char *at = secret; *at != '\0'; at++) {
        to += put_escaped(to, (unsigned char)*at);
    }
    return text;
}

/* The body with the secret, escaped, in each hole, to be wiped when it is sent. False: there is no
 * hole. */
static bool fill(struct http *http, const char *body, size_t len, const char *secret)
{
    const char *end = body + len, *hole = body;
    size_t holes = 0;

    while ((hole = memmem(hole, (size_t)(end - hole), HOLE, strlen(HOLE))) != NULL) {
        hole += strlen(HOLE);
        holes++;
    }
    if (holes == 0) {
        return false;
    }
    http->sent = malloc(len + holes * strlen(secret));
    while ((hole = memmem(body, (size_t)(end - body), HOLE, strlen(HOLE))) != NULL) {
        memcpy(http->sent + http->sent_len, body, (size_t)(hole - body));
        http->sent_len += (size_t)(hole - body);
        memcpy(http->sent + http->sent_len, secret, strlen(secret));
        http->sent_len += strlen(secret);
        body = hole + strlen(HOLE);
    }
    memcpy(http->sent + http->sent_len, body, (size_t)(end - body));
    http->sent_len += (size_t)(end - body);
    return true;
}

/* A password in the body, under the same rule as a bearer token. */
static bool set_body_secret(
    struct http *http, const struct world_request *wanted, const struct place *place,
    const char *to, char *why, size_t why_size)
{
    const char *name = wanted->u.http.body_secret, *body = wanted->u.http.body;
    char secret[SECRET_MAX + 1], *escaped;
    bool good;

    if (!place->tls && !is_loopback(to)) {
        snprintf(why, why_size, "secret %.64s is sent over https only", name);
        return false;
    }
    good = secret_read(live_config(http->head.live), name, secret, why, why_size);
    if (good) {
        escaped = escape(secret);
        http_remember(http, secret);
        http_remember(http, escaped);
        good = fill(
            http, body != NULL ? body : "", body != NULL ? wanted->u.http.body_len : 0, escaped);
        if (!good) {
            snprintf(why, why_size, "secret %.64s: the body has no " HOLE, name);
        }
        explicit_bzero(escaped, strlen(escaped));
        free(escaped);
    }
    explicit_bzero(secret, sizeof secret);
    if (good) { /* not copied: there is one place to wipe */
        curl_easy_setopt(http->transfer.easy, CURLOPT_POSTFIELDSIZE, (long)http->sent_len);
        curl_easy_setopt(http->transfer.easy, CURLOPT_POSTFIELDS, http->sent);
    }
    return good;
}

static void keep_wanted(struct http *http, const struct world_request *wanted)
{
    const char *match = wanted->u.http.match;

    http->expect = wanted->u.http.expect;
    http->body_max = wanted->u.http.body_max != 0 ? wanted->u.http.body_max : HTTP_BODY_DEFAULT;
    if (match != NULL && match[0] != 0) {
        http->match = strdup(match);
    }
}

static bool http_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct http *http = http_of(request);
    const char *instead = wanted->u.http.connect_to;
    struct place place;
    const char *to;

    if (wanted->u.http.url == NULL || !place_of(wanted->u.http.url, &place)) {
        snprintf(why, why_size, "not an http or https URL, or one with a user in it");
        return false;
    }
    to = instead != NULL ? instead : place.host;
    if (!curl_transfer_init(&http->transfer, request->live, on_http_done, why, why_size)) {
        return false;
    }
    keep_wanted(http, wanted);
    if (!set_method(http->transfer.easy, wanted) || !set_headers(http, wanted)) {
        snprintf(why, why_size, "a method or header that can't be sent");
        return false;
    }
    curl_easy_setopt(http->transfer.easy, CURLOPT_URL, wanted->u.http.url);
    curl_easy_setopt(http->transfer.easy, CURLOPT_USERAGENT, "baton");
    /* Of no use where all is said in one piece. */
    curl_easy_setopt(
        http->transfer.easy, CURLOPT_TCP_NODELAY, (long)(place.tls || wanted->u.http.body != NULL));
    curl_easy_setopt(http->transfer.easy, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(http->transfer.easy, CURLOPT_WRITEDATA, http);
    curl_transfer_trust(&http->transfer, wanted->u.http.verify, wanted->u.http.ca_file);
    if (wanted->u.http.secret != NULL &&
        !set_secret(http, wanted->u.http.secret, &place, to, why, why_size)) {
        return false;
    }
    if (wanted->u.http.body_secret != NULL &&
        !set_body_secret(http, wanted, &place, to, why, why_size)) {
        return false;
    }
    return curl_transfer_run(&http->transfer, to, place.port, instead != NULL, why, why_size);
}

static void http_at_deadline(struct live_request *request, struct world_result *result)
{
    static char text[128];
    struct http *http = http_of(request);
    double seconds = (double)request->timeout_ms / 1000;
    curl_off_t connected_us = 0;

    curl_easy_getinfo(http->transfer.easy, CURLINFO_CONNECT_TIME_T, &connected_us);
    if (curl_transfer_resolving(&http->transfer)) {
        result->outcome = WORLD_UNKNOWN;
        snprintf(text, sizeof text, "name not resolved within %.6g s", seconds);
    } else if (connected_us == 0) {
        snprintf(text, sizeof text, "no answer within %.6g s", seconds);
    } else {
        snprintf(text, sizeof text, "connected, but no complete answer within %.6g s", seconds);
    }
    blot(http);
    result->detail = text;
    result->out = http->body;
    result->out_len = http->len;
}

static bool http_is_connected(struct live_request *request)
{
    return curl_transfer_is_connected(&http_of(request)->transfer);
}

static void http_stop(struct live_request *request)
{
    struct http *http = http_of(request);

    curl_transfer_fini(&http->transfer);
    if (http->sent != NULL) {
        explicit_bzero(http->sent, http->sent_len);
        free(http->sent);
    }
    for (int i = 0; i < http->n_secrets; i++) {
        explicit_bzero(http->secrets[i], strlen(http->secrets[i]));
        free(http->secrets[i]);
    }
    curl_slist_free_all(http->headers);
    free(http->match);
    free(http->body);
}

const struct live_kind live_kind_http = {
    .size = sizeof(struct http),
    .start = http_start,
    .stop = http_stop,
    .on_deadline = WORLD_FAIL,
    .observes = true,
    .at_deadline = http_at_deadline,
    .is_connected = http_is_connected,
};
