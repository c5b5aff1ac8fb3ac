#include "live/curl.h"

#include "live/probe/tcp_client.h"
#include "live/request.h"
#include "live/resolve.h"

#include <assert.h>
#include <errno.h>
#include <event2/event_struct.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

#define CURL_BUFFER_SIZE   4096 /* of each handle; answers to probes are short */
#define CURL_ADDRESSES_MAX 8    /* of a name that are tried */
#define CURL_NAME_MAX      255  /* RFC 1035, 2.3.4 */
#define CURL_LANES         17
#define CURL_LANE_FULL     64  /* transfers, from which on another one is used */
#define CURL_CA_CACHE_S    300 /* until a CA file is read again; some hold 150 CAs */

/* A multi handle on the loop, with its connections. */
struct lane {
    struct event_base *base;
    CURLM *multi;
    struct event timer;
    struct curl_transfer *unwatched; /* libcurl would wait for their sockets in vain */
    int count;                       /* transfers under way */
};

/* To let go of a connection that stays open for us (CURLOPT_CONNECT_ONLY) libcurl looks through all
 * that its multi handle has, twice: so those go to others, which are made when they are needed. All
 * else is on the first one. */
struct live_curl {
    struct lane lane[CURL_LANES];
};

/* ---- The multi handle on the loop ------------------------------------------------------- */

static void forget_unwatched(struct lane *lane, struct curl_transfer *transfer)
{
    if (transfer->unwatched) {
        LL_DELETE(lane->unwatched, transfer);
        transfer->unwatched = false;
    }
}

static void hand_out_done(struct lane *lane)
{
    CURLMsg *message;
    int left;

    while ((message = curl_multi_info_read(lane->multi, &left)) != NULL) {
        struct curl_transfer *transfer = NULL;
        CURLcode code = message->data.result;

        assert(message->msg == CURLMSG_DONE);
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, (char **)&transfer);
        transfer->done(transfer, code); /* may free the transfer, may start others */
    }
    while (lane->unwatched != NULL) {
        struct curl_transfer *transfer = lane->unwatched;

        forget_unwatched(lane, transfer);
        transfer->done(transfer, CURLE_COULDNT_CONNECT);
    }
}

static void on_transfer_timer(evutil_socket_t fd, short what, void *arg)
{
    struct lane *lane = arg;
    int running;

    (void)fd;
    (void)what;
    curl_multi_socket_action(lane->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    hand_out_done(lane);
}

static void on_transfer_socket(evutil_socket_t fd, short what, void *arg)
{
    struct lane *lane = arg;
    int mask = ((what & EV_READ) != 0 ? CURL_CSELECT_IN : 0) |
               ((what & EV_WRITE) != 0 ? CURL_CSELECT_OUT : 0);
    int running;

    curl_multi_socket_action(lane->multi, fd, mask, &running);
    hand_out_done(lane);
}

/* CURLMOPT_TIMERFUNCTION */
static int want_timer(CURLM *multi, long timeout_ms, void *arg)
{
    struct lane *lane = arg;
    struct timeval timeout = {timeout_ms / 1000, timeout_ms % 1000 * 1000};

    (void)multi;
    if (timeout_ms < 0) {
        event_del(&lane->timer);
    } else {
        event_add(&lane->timer, &timeout);
    }
    return 0;
}

/* It ends on the next turn of the loop. */
static void remember_unwatched(struct lane *lane, CURL *easy, int error)
{
    struct curl_transfer *transfer = NULL;

    curl_easy_getinfo(easy, CURLINFO_PRIVATE, (char **)&transfer);
    if (!transfer->unwatched) {
        transfer->socket_error = error;
        transfer->unwatched = true;
        LL_PREPEND(lane->unwatched, transfer);
        event_active(&lane->timer, EV_TIMEOUT, 0);
    }
}

/* libcurl names a transfer's socket only when that has ended. */
static void note_socket(CURL *easy, curl_socket_t fd, bool watched)
{
    struct curl_transfer *transfer = NULL;

    curl_easy_getinfo(easy, CURLINFO_PRIVATE, (char **)&transfer);
    if (transfer != NULL && (watched || transfer->fd == fd)) {
        transfer->fd = watched ? fd : CURL_SOCKET_BAD;
    }
}

/* CURLMOPT_SOCKETFUNCTION. Whoever returns -1 here ends all transfers of the handle, for good. */
static int want_socket(CURL *easy, curl_socket_t fd, int what, void *arg, void *socket_arg)
{
    struct lane *lane = arg;
    struct event *event = socket_arg;
    short mask = EV_PERSIST;

    if (event != NULL) {
        event_free(event);
        event = NULL;
    }
    mask |= what == CURL_POLL_IN || what == CURL_POLL_INOUT ? EV_READ : 0;
    mask |= what == CURL_POLL_OUT || what == CURL_POLL_INOUT ? EV_WRITE : 0;
    if (what != CURL_POLL_REMOVE) {
        event = event_new(lane->base, fd, mask, on_transfer_socket, lane);
        if (event_add(event, NULL) != 0) {
            remember_unwatched(lane, easy, errno);
        }
    }
    note_socket(easy, fd, what != CURL_POLL_REMOVE);
    curl_multi_assign(lane->multi, fd, event);
    return 0;
}

static bool lane_init(struct lane *lane, struct event_base *base)
{
    lane->base = base;
    lane->multi = curl_multi_init();
    if (lane->multi == NULL) {
        return false;
    }
    event_assign(&lane->timer, base, -1, 0, on_transfer_timer, lane);
    curl_multi_setopt(lane->multi, CURLMOPT_SOCKETFUNCTION, want_socket);
    curl_multi_setopt(lane->multi, CURLMOPT_SOCKETDATA, lane);
    curl_multi_setopt(lane->multi, CURLMOPT_TIMERFUNCTION, want_timer);
    curl_multi_setopt(lane->multi, CURLMOPT_TIMERDATA, lane);
    return true;
}

enum baton_err live_curl_new(
    struct event_base *base, struct live_curl **out, struct baton_error *error)
{
    struct live_curl *curl = calloc(1, sizeof *curl);

    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK || !lane_init(&curl->lane[0], base)) {
        live_curl_free(curl);
        return baton_fail(error, BATON_IO, "libcurl can't be initialized");
    }
    *out = curl;
    return BATON_OK;
}

void live_curl_turn(struct live_curl *curl, int timeout_ms)
{
    struct lane *lane = &curl->lane[0];
    int running;

    curl_multi_poll(lane->multi, NULL, 0, timeout_ms, NULL);
    curl_multi_perform(lane->multi, &running);
    hand_out_done(lane);
}

void live_curl_free(struct live_curl *curl)
{
    int i;

    if (curl == NULL) {
        return;
    }
    for (i = 0; i < CURL_LANES && curl->lane[i].multi != NULL; i++) {
        curl_multi_cleanup(curl->lane[i].multi);
        event_del(&curl->lane[i].timer);
    }
    curl_global_cleanup();
    free(curl);
}

/* ---- One transfer ------------------------------------------------------------------------ */

/* CURLOPT_OPENSOCKETFUNCTION */
static curl_socket_t open_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct curl_transfer *transfer = arg;
    int type = address->socktype | SOCK_CLOEXEC | SOCK_NONBLOCK;
    curl_socket_t fd = socket(address->family, type, address->protocol);

    (void)purpose;
    transfer->socket_error = fd == CURL_SOCKET_BAD ? errno : 0;
    if (transfer->abrupt) {
        setsockopt(
            fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1}, sizeof(struct linger));
    }
    return fd; /* libcurl's from now on */
}

bool curl_transfer_init(
    struct curl_transfer *transfer, struct live *live, curl_done_fn *done, char *why,
    size_t why_size)
{
    /* Never one that was used before: where an answer begins with a folded header, libcurl before
     * 8.1 appends it to the last header of the handle's transfer before, which is freed. */
    CURL *easy = transfer->easy = curl_easy_init();

    if (easy == NULL) {
        snprintf(why, why_size, "libcurl can't begin a transfer");
        return false;
    }
    transfer->live = live;
    transfer->done = done;
    transfer->fd = CURL_SOCKET_BAD;
    curl_easy_setopt(easy, CURLOPT_PRIVATE, transfer);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, transfer->error);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, transfer);
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https,smtp,smtps,imap,imaps,pop3,pop3s");
    curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 0L);
    curl_easy_setopt(easy, CURLOPT_PROXY, ""); /* not even http_proxy */
    curl_easy_setopt(easy, CURLOPT_NETRC, (long)CURL_NETRC_IGNORED);
    curl_easy_setopt(easy, CURLOPT_KEYPASSWD, ""); /* or it is asked for at the terminal */
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);
    curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, (long)CURL_BUFFER_SIZE);
    /* Names are resolved anew for each; and each would look through all that others have left. */
    curl_easy_setopt(easy, CURLOPT_DNS_CACHE_TIMEOUT, 0L);
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    return true;
}

void curl_transfer_keep_open(struct curl_transfer *transfer)
{
    struct lane *lane = live_curl(transfer->live)->lane;
    int i = 1;

    while (i < CURL_LANES - 1 && lane[i].count >= CURL_LANE_FULL) {
        i++;
    }
    transfer->lane = lane[i].multi != NULL || lane_init(&lane[i], lane[0].base) ? i : 0;
    curl_easy_setopt(transfer->easy, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(transfer->easy, CURLOPT_FORBID_REUSE, 0L); /* would close it at its end */
}

void curl_transfer_trust(struct curl_transfer *transfer, bool verify, const char *ca_file)
{
    curl_easy_setopt(transfer->easy, CURLOPT_SSL_VERIFYPEER, verify ? 1L : 0L);
    curl_easy_setopt(transfer->easy, CURLOPT_SSL_VERIFYHOST, verify ? 2L : 0L);
    if (ca_file != NULL) {
        curl_easy_setopt(transfer->easy, CURLOPT_CAINFO, ca_file);
    }
    /* With a directory too, libcurl would read all of the CAs anew for each transfer. */
    curl_easy_setopt(transfer->easy, CURLOPT_CAPATH, NULL);
    curl_easy_setopt(transfer->easy, CURLOPT_CA_CACHE_TIMEOUT, (long)CURL_CA_CACHE_S);
}

static struct lane *lane_of(const struct curl_transfer *transfer)
{
    return &live_curl(transfer->live)->lane[transfer->lane];
}

static bool transfer_add(struct curl_transfer *transfer)
{
    transfer->added = curl_multi_add_handle(lane_of(transfer)->multi, transfer->easy) == CURLM_OK;
    lane_of(transfer)->count += transfer->added;
    return transfer->added;
}

/* Connecting a datagram socket sends nothing, it only looks for a route. */
static bool has_route(const struct evutil_addrinfo *address)
{
    int fd = socket(address->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool found;

    if (fd < 0) {
        return true;
    }
    found = connect(fd, address->ai_addr, (socklen_t)address->ai_addrlen) == 0;
    close(fd);
    return found;
}

/* "name:port:address,[address],…" for CURLOPT_RESOLVE, in the place of what was there. libcurl
 * reports the error of the last address only: those without a route are left out, so that
 * they don't hide that another one refused. */
static struct curl_slist *addresses_for_curl(
    const char *host, int port, const struct evutil_addrinfo *found, bool all)
{
    char text[1024], number[INET6_ADDRSTRLEN + 20];
    int len = snprintf(text, sizeof text, "%.256s:%d:", host, port), n = 0;

    for (; found != NULL && n < CURL_ADDRESSES_MAX; found = found->ai_next) {
        bool six = found->ai_family == AF_INET6;

        if (getnameinfo(
                found->ai_addr, (socklen_t)found->ai_addrlen, number, sizeof number, NULL, 0,
                NI_NUMERICHOST) != 0 ||
            (!all && !has_route(found))) {
            continue;
        }
        len += snprintf(
            text + len, sizeof text - (size_t)len, "%s%s%s%s", n > 0 ? "," : "", six ? "[" : "",
            number, six ? "]" : "");
        assert(len < (int)sizeof text);
        n++;
    }
    return n > 0 ? curl_slist_append(NULL, text) : NULL;
}

static void remember_addresses(const struct curl_transfer *transfer)
{
    if (transfer->known != NULL && transfer->addresses != NULL) {
        free(*transfer->known);
        *transfer->known = strdup(transfer->addresses->data);
    }
}

/* libcurl's own words where it has some. */
static const char *words(const struct curl_transfer *transfer, CURLcode code)
{
    return transfer->error[0] != 0 ? transfer->error : curl_easy_strerror(code);
}

static void on_resolved(void *arg, struct evutil_addrinfo *found, const char *why)
{
    struct curl_transfer *transfer = arg;
    CURLcode code = CURLE_OK;

    transfer->resolve = NULL;
    if (found != NULL) {
        transfer->addresses = addresses_for_curl(transfer->host, transfer->port, found, false);
        if (transfer->addresses == NULL) {
            transfer->addresses = addresses_for_curl(transfer->host, transfer->port, found, true);
        }
        curl_easy_setopt(transfer->easy, CURLOPT_RESOLVE, transfer->addresses);
        remember_addresses(transfer);
        evutil_freeaddrinfo(found);
    } else {
        snprintf(transfer->error, sizeof transfer->error, "%s", why);
    }
    if (found == NULL || transfer->addresses == NULL) {
        code = CURLE_COULDNT_RESOLVE_HOST;
    } else if (!transfer_add(transfer)) {
        code = CURLE_FAILED_INIT;
    }
    if (transfer->early != NULL) {
        *transfer->early = code;
    } else if (code != CURLE_OK) {
        transfer->done(transfer, code);
    }
}

bool curl_transfer_run(
    struct curl_transfer *transfer, const char *host, int port, bool instead, char *why,
    size_t why_size)
{
    struct sockaddr_storage address;
    CURLcode early = CURLE_OK;
    socklen_t len;
    bool literal = resolve_literal(host, port, &address, &len);
    bool six = literal && address.ss_family == AF_INET6;
    char text[320];

    if (instead) {
        snprintf(text, sizeof text, "::%s%.256s%s:%d", six ? "[" : "", host, six ? "]" : "", port);
        transfer->connect_to = curl_slist_append(NULL, text);
        curl_easy_setopt(transfer->easy, CURLOPT_CONNECT_TO, transfer->connect_to);
    }
    if (!literal && transfer->by_known && *transfer->known != NULL) {
        transfer->addresses = curl_slist_append(NULL, *transfer->known);
        curl_easy_setopt(transfer->easy, CURLOPT_RESOLVE, transfer->addresses);
    } else if (!literal) {
        if (strlen(host) > CURL_NAME_MAX) {
            snprintf(why, why_size, "a host name of more than %d characters", CURL_NAME_MAX);
            return false;
        }
        transfer->port = port;
        transfer->host = strdup(host);
        transfer->early = &early;
        transfer->resolve = resolve_start(transfer->live, host, port, on_resolved, transfer);
        transfer->early = NULL;
        if (early != CURLE_OK) {
            snprintf(why, why_size, "%s", words(transfer, early));
        }
        return early == CURLE_OK;
    }
    if (!transfer_add(transfer)) {
        snprintf(why, why_size, "libcurl takes no more transfers");
        return false;
    }
    return true;
}

void curl_transfer_fini(struct curl_transfer *transfer)
{
    resolve_cancel(transfer->resolve);
    if (transfer->easy != NULL) {
        struct lane *lane = lane_of(transfer);

        forget_unwatched(lane, transfer);
        if (transfer->added) {
            curl_multi_remove_handle(lane->multi, transfer->easy);
            lane->count--;
        }
        curl_easy_cleanup(transfer->easy);
    }
    curl_slist_free_all(transfer->addresses);
    curl_slist_free_all(transfer->connect_to);
    free(transfer->host);
}

bool curl_transfer_resolving(const struct curl_transfer *transfer)
{
    return transfer->resolve != NULL;
}

bool curl_transfer_is_connected(const struct curl_transfer *transfer)
{
    curl_socket_t fd = transfer->fd;

    if (fd == CURL_SOCKET_BAD) {
        curl_easy_getinfo(transfer->easy, CURLINFO_ACTIVESOCKET, &fd);
    }
    return fd != CURL_SOCKET_BAD && tcp_client_keeps(fd);
}

/* Has the server said anything? */
static bool request_was_sent(const struct curl_transfer *transfer)
{
    long bytes = 0;

    curl_easy_getinfo(transfer->easy, CURLINFO_REQUEST_SIZE, &bytes);
    return bytes > 0;
}

static enum world_outcome transfer_judge(
    struct curl_transfer *transfer, CURLcode code, char *text, size_t size)
{
    long error = 0;

    switch (code) {
    case CURLE_COULDNT_CONNECT:
        curl_easy_getinfo(transfer->easy, CURLINFO_OS_ERRNO, &error);
        error = transfer->socket_error != 0 ? transfer->socket_error : error;
        if (error == 0) {
            snprintf(text, size, "%.250s", words(transfer, code));
            return WORLD_UNKNOWN;
        }
        snprintf(text, size, "%s", tcp_client_sentence((int)error));
        return tcp_client_outcome((int)error);
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
        snprintf(text, size, "connection broken: %.200s", words(transfer, code));
        return WORLD_FAIL;
    case CURLE_PEER_FAILED_VERIFICATION:
        snprintf(text, size, "certificate refused: %.200s", words(transfer, code));
        return WORLD_FAIL;
    case CURLE_SSL_CONNECT_ERROR:
        snprintf(text, size, "no TLS: %.200s", words(transfer, code));
        return WORLD_FAIL;
    case CURLE_USE_SSL_FAILED:
        snprintf(text, size, "no STARTTLS: %.200s", words(transfer, code));
        return WORLD_FAIL;
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_REMOTE_ACCESS_DENIED:
    case CURLE_LOGIN_DENIED:
    case CURLE_OPERATION_TIMEDOUT:
    case CURLE_HTTP2:
        snprintf(text, size, "%.250s", words(transfer, code));
        return WORLD_FAIL;
    case CURLE_WRITE_ERROR: /* whoever of us refuses a piece does so for its length */
        snprintf(text, size, "the answer is too long");
        return WORLD_UNKNOWN;
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_BAD_CONTENT_ENCODING:
#if LIBCURL_VERSION_NUM >= 0x080600
    case CURLE_TOO_LARGE: /* a header; older ones call that a lack of memory */
#endif
        if (request_was_sent(transfer)) {
            snprintf(text, size, "the answer is not HTTP: %.200s", words(transfer, code));
            return WORLD_FAIL;
        }
        snprintf(text, size, "%.250s", words(transfer, code)); /* a libcurl without TLS */
        return WORLD_UNKNOWN;
    default: /* name not resolved, CA file not readable: ours */
        snprintf(text, size, "%.250s", words(transfer, code));
        return WORLD_UNKNOWN;
    }
}

enum world_outcome curl_transfer_judge(
    struct curl_transfer *transfer, CURLcode code, char *text, size_t size)
{
    enum world_outcome outcome = transfer_judge(transfer, code, text, size);

    tcp_client_printable(text);
    return outcome;
}
