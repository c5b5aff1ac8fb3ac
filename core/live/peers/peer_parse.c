/* Parses the one HTTP request that the peer listener accepts, with a minimal subset of RFC 9112. */
#include "live/peers/peer.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define REQUEST_PREFIX "POST /v1/peer/"

/* Parses the request line, "POST /v1/peer/GROUP HTTP/1.1". Returns an HTTP status. */
static int parse_request_line(const char *line, size_t len, struct peer_request *out)
{
    static const char end[] = " HTTP/1.1";
    const size_t before = sizeof REQUEST_PREFIX - 1, behind = sizeof end - 1;
    size_t name;

    if (len < before + behind || memcmp(line + len - behind, end, behind) != 0) {
        return 400;
    }
    if (memcmp(line, REQUEST_PREFIX, before) != 0) {
        return 404;
    }
    name = len - before - behind;
    if (name == 0 || name >= sizeof out->group || memchr(line + before, 0, name) != NULL) {
        return 404;
    }
    memcpy(out->group, line + before, name);
    out->group[name] = 0;
    return 200;
}

static bool has_header_name(const char *line, size_t len, const char *name)
{
    size_t name_len = strlen(name);

    return len > name_len && strncasecmp(line, name, name_len) == 0 && line[name_len] == ':';
}

/* Parses the value of Content-Length. Returns -1 if it is invalid. */
static long parse_content_length(const char *text, size_t len)
{
    long value = 0;

    while (len > 0 && (*text == ' ' || *text == '\t')) {
        text++;
        len--;
    }
    while (len > 0 && (text[len - 1] == ' ' || text[len - 1] == '\t')) {
        len--;
    }
    if (len == 0 || len > 9) {
        return -1;
    }
    for (size_t i = 0; i < len; i++) {
        if (text[i] < '0' || text[i] > '9') {
            return -1;
        }
        value = value * 10 + (text[i] - '0');
    }
    return value;
}

/* Parses the request line and the headers. Returns an HTTP status. */
static int parse_request_head(const char *head, size_t len, struct peer_request *out, long *body)
{
    const char *line = head, *end = head + len;
    int status = 0;

    *body = -1;
    while (line < end) {
        const char *stop = memmem(line, (size_t)(end - line), "\r\n", 2);
        size_t line_len = (size_t)(stop - line);

        if (status == 0) {
            status = parse_request_line(line, line_len, out);
            if (status != 200) {
                return status;
            }
        } else if (has_header_name(line, line_len, "Transfer-Encoding")) {
            return 400;
        } else if (has_header_name(line, line_len, "Content-Length")) {
            const size_t name_len = sizeof "Content-Length:" - 1;

            if (*body >= 0) {
                return 400; /* duplicate Content-Length */
            }
            *body = parse_content_length(line + name_len, line_len - name_len);
            if (*body < 0) {
                return 400;
            }
        }
        line = stop + 2;
    }
    return *body < 0 ? 411 : 200;
}

static int parse_request_body(const char *text, size_t len, struct peer_request *out)
{
    json_t *body = json_loadb(text, len, JSON_REJECT_DUPLICATES, NULL);
    const char *owner = json_string_value(json_object_get(body, "owner"));
    const json_t *epoch = json_object_get(body, "epoch"),
                 *consent = json_object_get(body, "consent_ms");
    int status = 400;

    if (owner != NULL && strlen(owner) < sizeof out->owner && json_is_integer(epoch) &&
        json_is_integer(consent)) {
        snprintf(out->owner, sizeof out->owner, "%s", owner);
        out->epoch = json_integer_value(epoch);
        out->consent_ms = json_integer_value(consent);
        if (out->epoch >= 0 && out->consent_ms > 0 && out->consent_ms <= PEER_CONSENT_MAX_MS) {
            status = 200;
        }
    }
    json_decref(body);
    return status;
}

int peer_parse_request(const char *text, size_t len, struct peer_request *out)
{
    const char *end = len > 0 ? memmem(text, len, "\r\n\r\n", 4) : NULL;
    size_t head;
    long body;
    int status;

    if (end == NULL) {
        return len >= PEER_BYTES_MAX ? 413 : 0;
    }
    head = (size_t)(end - text) + 4;
    status = parse_request_head(text, head - 2, out, &body);
    if (status != 200) {
        return status;
    }
    if (body > PEER_BYTES_MAX - (long)head) {
        return 413;
    }
    if (len - head < (size_t)body) {
        return 0;
    }
    return parse_request_body(text + head, (size_t)body, out);
}
