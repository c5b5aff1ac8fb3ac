/* The WinRM transport: runs a program on a Windows node through WS-Management.
 *
 * Each channel has its own shell and connection. The connection authenticates with Kerberos or
 * NTLM, which over http also encrypt all messages; over https Basic is possible too. A closed shell
 * is deleted in the background, which ends its program. If the host is unreachable, it deletes the
 * shell itself after WINRM_SHELL_IDLE_MS.
 *
 * An abandoned request never runs concurrently with a later one: its packets are not retransmitted,
 * and the host gets no other input until its shell is deleted or has expired.
 *
 *   winrm.c         the transport's state and its hosts
 *   winrm_shell.c   a shell and its program, from Create to Delete
 *   winrm_link.c    a connection: its login, and one message at a time
 *   winrm_http.c    one HTTP request on that connection
 *   winrm_gss.c     authentication tokens and encryption
 *   winrm_ticket.c  Kerberos tickets, fetched on a thread */
#pragma once

#include "live/curl.h"
#include "live/node/transport.h"
#include "live/windows/wsman/wsman.h"

#include <event2/event.h>
#include <gssapi/gssapi.h>

#define WINRM_WHY_MAX       320
#define WINRM_SHELL_IDLE_MS 180000 /* idle time after which the host deletes a shell */

struct winrm {
    struct live *live;
    struct winrm_host *hosts; /* WinRM hosts, including removed ones that still have shells */
    struct winrm_ticket *tickets;
    bool ending;  /* shutting down: the event loop has stopped, only libcurl runs */
    int requests; /* number of transfers in progress in libcurl */
};

struct winrm_host {
    struct winrm *winrm;
    char *endpoint; /* key that identifies the host's address and login */
    char *name, *address;
    char *alias; /* host name for the certificate and for Kerberos, or NULL */
    char *user, *secret, *keytab, *ca_file, *fingerprint;
    char *addresses; /* cached resolution of `address`, or NULL */
    enum config_winrm_auth auth;
    enum config_winrm_scheme scheme; /* http or https; CONFIG_EITHER until detected */
    int port;                        /* 0 for the scheme's default port */
    bool may_upgrade;                /* neither scheme nor port is configured */
    bool is_unverified;              /* https was detected, but its certificate is not trusted */
    struct winrm_shell *shells;
    struct winrm_host *prev, *next;
};

/* Returns the host for the node's current configuration, creating it if necessary. */
struct winrm_host *winrm_get_host(struct winrm *winrm, const struct config_node *node);

/* ---- winrm_shell.c --------------------------------------------------------------------------- */

/* Members of winrm_transport: see transport.h. */
bool winrm_shell_open(
    void *state, const struct config_node *node, struct channel *channel, char *why, size_t size);
bool winrm_shell_write(struct channel *channel, const char *data, size_t len);
void winrm_shell_close(struct channel *channel, bool abandoned);

/* Retries deleting the closed WinRM shells on the host. */
void winrm_shell_delete_closed(struct winrm_host *host);
void winrm_shell_free_all(struct winrm_host *host);

/* ---- winrm_link.c ---------------------------------------------------------------------------- */

struct winrm_link;

/* Receives a WinRM response, or NULL with the error in `why`. May free the connection. */
typedef void winrm_response_fn(void *arg, const struct wsman_response *answer, const char *why);

struct winrm_link *winrm_link_new(struct winrm_host *host, winrm_response_fn *done, void *arg);
void winrm_link_free(struct winrm_link *link);
/* Logs in if necessary, and sends a message exactly once. The link fills in `to` and `message_id`;
 * the other strings must stay valid until the response. `done` is never called synchronously. */
void winrm_link_send(struct winrm_link *link, const struct wsman_message *message);
/* Returns true if the WinRM connection is waiting for a timer, which needs the event loop. */
bool winrm_link_has_timer(const struct winrm_link *link);
/* Returns true if the current message has failed because of the account or its password. */
bool winrm_link_is_account_refused(const struct winrm_link *link);
/* Cancels the current message without calling `done`. */
void winrm_link_cancel(struct winrm_link *link);
/* Returns true if the last request has failed without any response from the host. */
bool winrm_link_is_unanswered(const struct winrm_link *link);
const char *winrm_link_describe_login(const struct winrm_link *link);

/* ---- winrm_http.c ---------------------------------------------------------------------------- */

#define WINRM_BINDING_MAX 96

struct winrm_http;

typedef void winrm_http_fn(struct winrm_http *http, CURLcode code);

/* One HTTP connection. The caller zeroes the struct and sets `host`, `done` and `arg`. */
struct winrm_http {
    struct winrm_host *host;
    winrm_http_fn *done;
    void *arg;
    bool tls, is_unverified; /* With the latter, any certificate is accepted. */
    CURLSH *connection;      /* private libcurl cache that keeps the connection between requests */
    int local_port;          /* local port, which identifies the connection */
    bool same_connection;    /* the request must reuse the previous connection */
    bool sent;               /* the request may have reached the host */
    bool busy;
    struct curl_transfer transfer;
    char binding[WINRM_BINDING_MAX]; /* TLS channel binding (RFC 5929, 4) */
    size_t binding_len;
    long status;
};

struct winrm_post {
    const char *authorization; /* complete Authorization header, or NULL */
    const char *password;      /* password for Basic authentication, or NULL */
    const char *content_type, *body;
    size_t len;
    int64_t timeout_ms, connect_ms;
    bool same_connection;
};

int winrm_http_port(const struct winrm_http *http);
/* Returns true if TLS authenticates the host, so that messages need no encryption of their own. */
bool winrm_http_is_verified(const struct winrm_http *http);
void winrm_http_format_url(const struct winrm_http *http, char *url, size_t size);
/* Starts a POST and discards the previous response. Returns false with the error in `why`. */
bool winrm_http_post(
    struct winrm_http *http, const struct winrm_post *post, char *why, size_t size);
/* Returns the text after `scheme` in the response's WWW-Authenticate header ("" if there is none),
 * or NULL if the scheme is not offered. */
const char *winrm_http_find_challenge(const struct winrm_http *http, const char *scheme);
/* Returns how many seconds the host's clock is ahead, by the Date header; 0 if there is none. */
long winrm_http_clock_skew_s(const struct winrm_http *http);
/* Ends the current request, but keeps the connection. */
void winrm_http_cancel(struct winrm_http *http);
/* Ends the current request and closes the connection. */
void winrm_http_close(struct winrm_http *http);

/* ---- winrm_gss.c ----------------------------------------------------------------------------- */

struct winrm_gss { /* GSSAPI state of a login; zeroed if there is none */
    gss_cred_id_t account;
    gss_name_t service;
    gss_ctx_id_t context;
    bool kerberos, complete;
};

/* On failure, the following functions write an error into `why`, which has WINRM_WHY_MAX bytes. */
bool winrm_gss_init_kerberos(
    struct winrm_gss *gss, const char *cache, const char *service, char *why);
bool winrm_gss_init_ntlm(
    struct winrm_gss *gss, const char *user, const char *password, const char *host, char *why);
/* Processes the server's token (base64; "" for the first step), and produces the next client token:
 * malloc'd, or NULL if there is none. */
bool winrm_gss_step(
    struct winrm_gss *gss, struct winrm_http *http, const char *server_token, char **client_token,
    char *why);
/* Encrypts `text`, which may be overwritten. Returns a malloc'd HTTP body, or NULL on failure. */
char *winrm_gss_encrypt(
    struct winrm_gss *gss, bool kerberos_scheme, char *text, size_t *len, char *why);
/* Decrypts `body` in place, and sets `len` to the length of the plaintext. */
bool winrm_gss_decrypt(struct winrm_gss *gss, char *body, size_t *len, char *why);
void winrm_gss_fini(struct winrm_gss *gss);

/* ---- winrm_ticket.c -------------------------------------------------------------------------- */

enum winrm_ticket_state {
    WINRM_TICKET_READY = 0,
    WINRM_TICKET_PENDING, /* the ticket is being fetched: retry shortly */
    WINRM_TICKET_NONE,    /* Kerberos is unavailable; NTLM may work */
    WINRM_TICKET_REFUSED, /* the password is wrong, or the account is locked */
};

struct winrm_ticket_result { /* the strings are valid until the next call */
    enum winrm_ticket_state state;
    const char *cache, *service; /* set for WINRM_TICKET_READY */
    const char *why;             /* error for WINRM_TICKET_NONE and _REFUSED */
    bool password_is_right;      /* the KDC has accepted the password */
    bool remembered;             /* the failure is from an earlier attempt, not a new one */
};

/* Returns the host's Kerberos ticket. A missing or old ticket is fetched in the background. */
struct winrm_ticket_result winrm_ticket_get(struct winrm_host *host);
/* Discards a rejected ticket. Returns false if it is fresh, so that a new one would not help. */
bool winrm_ticket_discard(struct winrm_host *host);
void winrm_ticket_free_all(struct winrm *winrm);
