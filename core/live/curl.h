/* Transfers by libcurl's multi interface, on the loop.
 *
 * All of the world's HTTP and mail goes through one multi handle. libcurl says which
 * sockets and which moment it waits for; what is over is handed to the transfer's `done`
 * from the loop, never from within a call into libcurl.
 *
 * A probe asks anew: each transfer has its own connection, which is closed after it. No
 * proxy or .netrc of the daemon's environment, no redirects, no protocols but HTTP and
 * mail, no signals. Names are resolved by evdns and handed to libcurl: its own resolver
 * would make a thread for each and could make its caller wait for it.
 */
#ifndef BATON_LIVE_CURL_H
#define BATON_LIVE_CURL_H

#include "engine/world.h"

#include <curl/curl.h>
#include <stdbool.h>

struct live;
struct resolve;
struct curl_transfer;

/* libcurl is done with it; the easy handle can still be asked. May end the request. */
typedef void curl_done_fn(struct curl_transfer *transfer, CURLcode code);

/* Lives in the request's own struct. */
struct curl_transfer {
    struct live *live;
    CURL *easy;
    curl_done_fn *done;
    struct resolve *resolve;
    CURLcode *early; /* where what comes of the look-up goes while it begins; else NULL */
    struct curl_slist *addresses, *connect_to;
    char *host;    /* whose name is resolved */
    char **known;  /* NULL, or where its addresses are kept for later transfers, malloc'd */
    bool by_known; /* if `known` has addresses, they are used and the name is not resolved */
    int port, lane;
    curl_socket_t fd; /* the one that libcurl waits on; CURL_SOCKET_BAD: none */
    bool added;
    int socket_error; /* errno where no socket could be made or watched; libcurl doesn't tell */
    bool unwatched;   /* and will be ended for that */
    bool abrupt;      /* once it is given up the kernel sends nothing of it again, as it else does
                         for minutes. To be said before it begins */
    struct curl_transfer *next;
    char error[CURL_ERROR_SIZE];
};

/* An easy handle with what is common to all. False: libcurl makes none, with the sentence. */
bool curl_transfer_init(
    struct curl_transfer *transfer, struct live *live, curl_done_fn *done, char *why,
    size_t why_size);

/* When it is done the connection stays open for whoever asks for its socket
 * (CURLINFO_ACTIVESOCKET), until the transfer ends. To be said before it begins. */
void curl_transfer_keep_open(struct curl_transfer *transfer);

/* Check the certificate against `ca_file` (NULL: the system's), or not at all. */
void curl_transfer_trust(struct curl_transfer *transfer, bool verify, const char *ca_file);

/* Begin: `host` and `port` are those of the URL, or those that are connected to instead of
 * them. IPv6 addresses without brackets. False: it can't, with the sentence. */
bool curl_transfer_run(
    struct curl_transfer *transfer, const char *host, int port, bool instead, char *why,
    size_t why_size);

/* Close and free all; a zeroed transfer is fine. Never blocks. */
void curl_transfer_fini(struct curl_transfer *transfer);

/* What a failed transfer says, and its sentence. */
enum world_outcome curl_transfer_judge(
    struct curl_transfer *transfer, CURLcode code, char *text, size_t size);

/* Still before the first packet: the name is being looked up. */
bool curl_transfer_resolving(const struct curl_transfer *transfer);

/* As tcp_client_is_connected. */
bool curl_transfer_is_connected(const struct curl_transfer *transfer);

#endif
