/* The transport winrm: a program on a Windows node by WS-Management.
 *
 * Each channel has a shell and a connection of its own. The connection logs in by Kerberos or NTLM,
 * and over http all messages are encrypted by that login; over https Basic is possible, too. A
 * shell that is closed is deleted in the background, and what runs in it ends with it. If the host
 * can't be reached for that, it deletes the shell itself after WINRM_LOST_MS.
 *
 * An abandoned request never goes on beside a later one: its packets are not sent again, and the
 * host is sent nothing else before its shell is deleted or forgotten.
 *
 *   winrm.c         hosts, and the life of it all
 *   winrm_shell.c   a shell and its program, from Create to Delete
 *   winrm_link.c    a connection: its login, and one message at a time
 *   winrm_http.c    one request on that connection
 *   winrm_gss.c     the tokens of a login, and encryption by it
 *   winrm_ticket.c  Kerberos tickets, got on a thread
 */
#ifndef BATON_LIVE_WINDOWS_WINRM_INTERNAL_H
#define BATON_LIVE_WINDOWS_WINRM_INTERNAL_H

#include "live/curl.h"
#include "live/node/transport.h"
#include "live/windows/wsman/wsman.h"

#include <event2/event.h>
#include <gssapi/gssapi.h>

#define WINRM_WHY_MAX 320
#define WINRM_LOST_MS 180000 /* until the host deletes an unused shell by itself */

struct winrm {
    struct live *live;
    struct winrm_host *hosts; /* those of an older configuration too, while they have shells */
    struct winrm_ticket *tickets;
    bool ending;  /* the loop runs no more: only libcurl goes on */
    int requests; /* under way in libcurl */
};

struct winrm_host {
    struct winrm *winrm;
    char *endpoint; /* see transport.h */
    char *name, *address;
    char *alias; /* NULL, or its name in the certificate and in Kerberos */
    char *user, *secret, *keytab, *ca_file, *fingerprint;
    char *addresses; /* NULL, or what `address` was resolved to last */
    enum config_winrm_auth auth;
    enum config_winrm_scheme scheme; /* CONFIG_EITHER until WinRM has answered at one */
    int port;                        /* 0: the scheme's own */
    struct winrm_shell *shells;
    struct winrm_host *prev, *next;
};

/* The node's host, as it is configured now; made when needed. */
struct winrm_host *winrm_host_of(struct winrm *winrm, const struct config_node *node);

/* ---- winrm_shell.c --------------------------------------------------------------------------- */

/* Members of winrm_transport: see transport.h. */
bool winrm_shell_open(
    void *state, const struct config_node *node, struct channel *channel, char *why, size_t size);
bool winrm_shell_write(struct channel *channel, const char *data, size_t len);
void winrm_shell_close(struct channel *channel, bool abandoned);

/* Try once more to delete the host's closed shells. */
void winrm_shells_delete(struct winrm_host *host);
void winrm_shells_free(struct winrm_host *host);

/* ---- winrm_link.c ---------------------------------------------------------------------------- */

struct winrm_link;

/* `answer` NULL: there is none, and `why` says why. The link may be freed from within. */
typedef void winrm_answered_fn(void *arg, const struct wsman_answer *answer, const char *why);

struct winrm_link *winrm_link_new(struct winrm_host *host, winrm_answered_fn *done, void *arg);
void winrm_link_free(struct winrm_link *link);
/* Log in if need be, and send it, once. `ask` needs no `to` and no `message_id`; its texts must
 * last until the answer. `done` is never called from within. */
void winrm_link_ask(struct winrm_link *link, const struct wsman_ask *ask);
/* Is it between two steps that only the loop can bring on? */
bool winrm_link_sleeps(const struct winrm_link *link);
/* Give the message up, without `done`. */
void winrm_link_cancel(struct winrm_link *link);
const char *winrm_link_login(const struct winrm_link *link);

/* ---- winrm_http.c ---------------------------------------------------------------------------- */

#define WINRM_BINDING_MAX 96

struct winrm_http;

typedef void winrm_http_fn(struct winrm_http *http, CURLcode code);

/* Zeroed, with the first three set. */
struct winrm_http {
    struct winrm_host *host;
    winrm_http_fn *done;
    void *arg;
    bool tls;
    CURLSH *connection; /* libcurl keeps it there between two requests, for nobody else */
    int local_port;     /* of the connection */
    bool same;          /* the request may only go over the connection of the last one */
    bool sent;          /* it may have reached the host */
    bool busy;
    struct curl_transfer transfer;
    struct curl_slist *headers;
    char binding[WINRM_BINDING_MAX]; /* of the connection's certificate: RFC 5929, 4 */
    size_t binding_len;
    long status;
    char *answer;
    size_t len;
};

struct winrm_post {
    const char *authorization; /* NULL, or the whole header */
    const char *password;      /* NULL, or for Basic */
    const char *content_type, *body;
    size_t len;
    int64_t timeout_ms, connect_ms;
    bool same;
};

int winrm_http_port(const struct winrm_http *http);
void winrm_http_url(const struct winrm_http *http, char *url, size_t size);
/* False: it can't begin, with the sentence. What the last request has left is gone. */
bool winrm_http_post(
    struct winrm_http *http, const struct winrm_post *post, char *why, size_t size);
/* What follows the scheme in the answer's WWW-Authenticate, "" if nothing; NULL: it is not offered.
 */
const char *winrm_http_offer(const struct winrm_http *http, const char *scheme);
/* By how many seconds the host's clock is ahead, as its answer says; 0: it does not say. */
long winrm_http_skew_s(const struct winrm_http *http);
/* End the request. */
void winrm_http_stop(struct winrm_http *http);
/* End the request, and close the connection. */
void winrm_http_close(struct winrm_http *http);

/* ---- winrm_gss.c ----------------------------------------------------------------------------- */

struct winrm_gss { /* zeroed: no login */
    gss_cred_id_t account;
    gss_name_t service;
    gss_ctx_id_t context;
    bool kerberos, complete;
};

/* Each of these returns false with a sentence in `why`, of WINRM_WHY_MAX bytes. */
bool winrm_gss_by_ticket(struct winrm_gss *gss, const char *cache, const char *service, char *why);
bool winrm_gss_by_password(
    struct winrm_gss *gss, const char *user, const char *password, const char *host, char *why);
/* Take the host's token (base64; "" for the first step), and make the next one: malloc'd, NULL if
 * there is none. */
bool winrm_gss_step(
    struct winrm_gss *gss, struct winrm_http *http, const char *theirs, char **ours, char *why);
/* Encrypt `text`, which is spoilt by that. The body is malloc'd; NULL: it can't. */
char *winrm_gss_seal(
    struct winrm_gss *gss, bool kerberos_scheme, char *text, size_t *len, char *why);
/* Decrypt in place: the text is the first `len` bytes of `body` afterwards. */
bool winrm_gss_unseal(struct winrm_gss *gss, char *body, size_t *len, char *why);
void winrm_gss_fini(struct winrm_gss *gss);

/* ---- winrm_ticket.c -------------------------------------------------------------------------- */

enum winrm_ticket_state {
    WINRM_TICKET_READY = 0,
    WINRM_TICKET_COMING,  /* ask again in a moment */
    WINRM_TICKET_NONE,    /* Kerberos can't be had now; NTLM may */
    WINRM_TICKET_REFUSED, /* the password is wrong, or the account is locked */
};

struct winrm_ticket_said { /* its texts last until the next call */
    enum winrm_ticket_state state;
    const char *cache, *service; /* READY */
    const char *why;             /* NONE, REFUSED */
    bool password_is_right;      /* the KDC has taken it */
    bool remembered;             /* the KDC was not asked this time */
};

/* A ticket for the host. If there is none, or it grows old, one is got meanwhile. */
struct winrm_ticket_said winrm_ticket_for(struct winrm_host *host);
/* The host did not take it. False: it is a new one, so another would fare no better. */
bool winrm_ticket_drop(struct winrm_host *host);
void winrm_tickets_free(struct winrm *winrm);

#endif
