/* A connection to a WinRM host: authenticates, and then sends one message at a time.
 *
 * A login consists of empty requests (RFC 4559): the first discovers the host's authentication
 * schemes, and the next ones carry the tokens. Kerberos is tried if the account may be a domain
 * account. If no ticket is available or the host rejects it, the link falls back to NTLM, as
 * Windows does. With a keytab there is no fallback.
 *
 * Without a configured port, a host that answers on http is also tried on https, which hides the
 * NTLM exchange from eavesdroppers. If its certificate can't be verified, the messages are
 * encrypted inside TLS too, as they would be on http. */
#include "live/request.h"
#include "live/secret.h"
#include "live/windows/lockout.h"
#include "live/windows/winrm_internal.h"

#include "base/base64.h"
#include "base/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#define CONNECT_MS       10000
#define CONNECT_FIRST_MS 2500  /* connect timeout for http if https is the fallback */
#define CONNECT_TLS_MS   1500  /* ... for https after http has answered; firewalls drop it */
#define RESPONSE_MS      10000 /* timeout of a login step; also added to OperationTimeout */
#define RETRY_US         20000 /* poll interval for a pending ticket or password attempt */
#define SKEW_MAX_S       300   /* clock skew that Kerberos allows by default */
#define SOAP             "application/soap+xml;charset=UTF-8"

typedef void link_step_fn(struct winrm_link *link);

enum link_upgrade {
    UPGRADE_UNTRIED = 0,
    UPGRADE_TRYING,
    UPGRADE_FAILED
}; /* from http to https */

struct winrm_link {
    struct winrm_host *host;
    struct winrm_http http;
    struct winrm_gss gss;
    link_step_fn *next; /* step to run when the response arrives or the timer fires */
    struct event *timer;
    /* State of the login: */
    bool logged_in;
    enum link_upgrade upgrade;
    bool kerberos_scheme, negotiate_scheme; /* schemes that the host offers */
    long skew_s;
    char *token;         /* next Kerberos or NTLM token to send */
    bool is_first_token; /* `token` begins a login, so a new connection may be used */
    enum lockout_stage stage;
    bool attempting; /* lockout_end_attempt must still be called */
    struct lockout_attempt attempt;
    char fallback_reason[WINRM_WHY_MAX]; /* why Kerberos or http failed; "" if not tried */
    char login[WINRM_WHY_MAX];
    /* State of the current message: */
    struct wsman_message message;
    char message_id[WSMAN_ID_MAX];
    bool unanswered; /* the last HTTP request got neither a response nor a certificate */
    int logins;      /* number of logins started for this message */
    char why[2 * WINRM_WHY_MAX];
    bool account_refused;
    winrm_response_fn *done;
    void *arg;
};

static void begin_authentication(struct winrm_link *link);
static void send_message(struct winrm_link *link);

/* Generates a message ID from a version 4 UUID (RFC 4122, 4.4). */
static void generate_message_id(char out[WSMAN_ID_MAX])
{
    unsigned char r[16] = {0};

    if (getrandom(r, sizeof r, 0) != (ssize_t)sizeof r) {
        memset(r, 7, sizeof r);
    }
    snprintf(
        out, WSMAN_ID_MAX,
        "uuid:%02X%02X%02X%02X-%02X%02X-4%01X%02X-A%01X%02X-%02X%02X%02X%02X%02X%02X", r[0], r[1],
        r[2], r[3], r[4], r[5], r[6] & 15, r[7], r[8] & 15, r[9], r[10], r[11], r[12], r[13], r[14],
        r[15]);
}

/* ---- Steps and failures ---- */

static void record_attempt(struct winrm_link *link, enum lockout_answer answer)
{
    if (link->attempting) {
        lockout_end_attempt(link->host->winrm->live->lockout, &link->attempt, answer);
    }
    link->attempting = false;
}

static void reset_connection(struct winrm_link *link)
{
    record_attempt(link, LOCKOUT_UNANSWERED);
    event_del(link->timer);
    winrm_http_close(&link->http);
    winrm_gss_fini(&link->gss);
    free(link->token);
    link->token = NULL;
    link->next = NULL;
    link->logged_in = false;
}

static void schedule_callback(struct winrm_link *link, link_step_fn *next, long us)
{
    link->next = next;
    event_add(link->timer, &(struct timeval){0, us});
}

static void run_callback(evutil_socket_t fd, short what, void *arg)
{
    struct winrm_link *link = arg;

    (void)fd;
    (void)what;
    link->next(link);
}

static void report_failure(struct winrm_link *link)
{
    link->next = NULL;
    link->done(link->arg, NULL, link->why);
}

__attribute__((format(printf, 2, 3))) static void fail_connection(
    struct winrm_link *link, const char *format, ...)
{
    TEXT_FORMAT_ARGUMENTS(link->why, sizeof link->why, format);
    text_repair_utf8(link->why);
    reset_connection(link);
    schedule_callback(link, report_failure, 0);
}

static int choose_connect_ms(const struct winrm_link *link)
{
    if (link->upgrade == UPGRADE_TRYING) {
        return CONNECT_TLS_MS;
    }
    return link->host->scheme == CONFIG_EITHER && !link->http.tls ? CONNECT_FIRST_MS : CONNECT_MS;
}

static void post_request(struct winrm_link *link, struct winrm_post *post, link_step_fn *next)
{
    char why[WINRM_WHY_MAX];

    post->content_type = post->content_type != NULL ? post->content_type : SOAP;
    post->connect_ms = choose_connect_ms(link);
    post->timeout_ms += RESPONSE_MS;
    link->next = next;
    if (!winrm_http_post(&link->http, post, why, sizeof why)) {
        fail_connection(link, "%s", why);
    }
}

/* Logs in again after the authenticated connection was lost before the message was executed. */
static void log_in_again(struct winrm_link *link)
{
    if (link->logins >= 3) {
        fail_connection(
            link, "the server drops each login immediately. Remove any proxy in between: Baton "
                  "needs a direct connection");
    } else {
        reset_connection(link);
        begin_authentication(link);
    }
}

static void fail_http_status(struct winrm_link *link)
{
    const struct winrm_http *http = &link->http;
    int port = winrm_http_port(http);

    if (http->transfer.body_len > 0 && strcasestr(http->transfer.body, "<html") != NULL) {
        fail_connection(
            link,
            "a web page (HTTP %ld) answers on port %d, not WinRM: check port=, and remove any "
            "proxy in between",
            http->status, port);
    } else if (http->status == 500 && http->transfer.body_len == 0) {
        fail_connection(
            link, "HTTP 500 with no body: the server requires encrypted messages, but did not "
                  "accept the login for encryption. Remove any proxy in between, or run on the "
                  "server: Restart-Service WinRM");
    } else {
        fail_connection(
            link,
            "HTTP status %ld: check that port %d is WinRM. On the server: Enable-PSRemoting -Force",
            http->status, port);
    }
}

static void fail_password(struct winrm_link *link, bool remembered)
{
    const char *advice = lockout_advice(link->host->winrm->live->lockout, remembered);

    link->account_refused = true;
    if (link->fallback_reason[0] != '\0') {
        fail_connection(
            link,
            "%s. The NTLM login was refused too: if the password is wrong, correct the <secret>. "
            "%s",
            link->fallback_reason, advice);
        return;
    }
    fail_connection(
        link,
        "the account %.64s is refused: correct its <secret>, or make it an administrator on the "
        "server%s. %s",
        link->host->user, link->host->auth == CONFIG_BASIC ? ", and allow Basic" : "", advice);
}

/* Returns true if the password may be tried without risking an account lockout. Otherwise schedules
 * `retry`, or reports the login as refused. */
static bool check_lockout(struct winrm_link *link, link_step_fn *retry)
{
    struct winrm *winrm = link->host->winrm;
    enum lockout_verdict verdict;

    link->attempt.at_ms = live_wall_ms();
    verdict = lockout_begin_attempt(winrm->live->lockout, &link->attempt);
    link->attempting = verdict == LOCKOUT_GO;
    if (verdict == LOCKOUT_DENY) {
        fail_password(link, true);
        return false;
    }
    if (verdict == LOCKOUT_WAIT && !winrm->ending) {
        schedule_callback(link, retry, RETRY_US);
        return false;
    }
    return true;
}

static bool read_password(struct winrm_link *link, char password[SECRET_MAX + 1])
{
    const struct winrm_host *host = link->host;
    char why[WINRM_WHY_MAX];

    if (!secret_read(host->winrm->live->config, host->secret, password, why, sizeof why)) {
        fail_connection(link, "%s", why);
        return false;
    }
    link->attempt =
        lockout_make_attempt(link->stage, host->user, password, host->name, live_wall_ms());
    return true;
}

/* ---- The login ------------------------------------------------------------------------------- */

static const char *get_auth_scheme(const struct winrm_link *link)
{
    return link->gss.kerberos && link->kerberos_scheme ? "Kerberos" : "Negotiate";
}

static void record_login(struct winrm_link *link, const char *how)
{
    const char *tls =
        link->http.is_unverified ? "encrypted, in TLS with an unverified certificate" : "in TLS";

    record_attempt(link, LOCKOUT_ACCEPTED);
    link->logged_in = true;
    snprintf(
        link->login, sizeof link->login, "by %s, %s, on port %d%s%.200s", how,
        link->http.tls ? tls : "encrypted", winrm_http_port(&link->http),
        link->fallback_reason[0] != '\0' ? "; " : "", link->fallback_reason);
}

static void handle_token_response(struct winrm_link *link);

/* Sends the next authentication token. Only NTLM's second token proves the password, so only that
 * one counts towards the lockout. Windows closes the connection after a 401 without a token. */
static void send_token(struct winrm_link *link)
{
    struct winrm_post post = {.same_connection = !link->is_first_token};
    char *header;

    if (!link->gss.kerberos && link->gss.complete && !check_lockout(link, send_token)) {
        return;
    }
    post.authorization = header =
        text_format_alloc("Authorization: %s %s", get_auth_scheme(link), link->token);
    post_request(link, &post, handle_token_response);
    free(header);
}

static bool generate_token(struct winrm_link *link, const char *server_token, char *why)
{
    free(link->token);
    link->is_first_token = server_token[0] == '\0';
    return winrm_gss_step(&link->gss, &link->http, server_token, &link->token, why);
}

static void begin_ntlm_login(struct winrm_link *link)
{
    const struct winrm_host *host = link->host;
    char password[SECRET_MAX + 1], why[WINRM_WHY_MAX];

    if (host->keytab != NULL || (!link->negotiate_scheme && link->fallback_reason[0] != '\0')) {
        fail_connection(link, "%s", link->fallback_reason);
    } else if (!link->negotiate_scheme) {
        fail_connection(
            link, "the server does not offer NTLM. On the server: Set-Item "
                  "WSMan:\\localhost\\Service\\Auth\\Negotiate $true");
    } else if (read_password(link, password)) {
        if (winrm_gss_init_ntlm(
                &link->gss, host->user, password, host->alias != NULL ? host->alias : host->address,
                why) &&
            generate_token(link, "", why)) {
            send_token(link);
        } else {
            fail_connection(
                link, "%s%s%s", link->fallback_reason,
                link->fallback_reason[0] != '\0' ? "; and " : "", why);
        }
    }
    explicit_bzero(password, sizeof password);
}

static void begin_kerberos_login(struct winrm_link *link);

/* Retries with a new ticket, because the old one may have expired or be for an outdated host key;
 * then falls back to NTLM. */
static void handle_kerberos_failure(struct winrm_link *link, const char *why)
{
    if (labs(link->skew_s) >= SKEW_MAX_S) {
        snprintf(
            link->fallback_reason, sizeof link->fallback_reason,
            "the server's clock is %ld min off, too much for Kerberos. On the server: w32tm "
            "/resync /force",
            labs(link->skew_s) / 60);
    } else if (link->logins++ < 2 && winrm_ticket_discard(link->host)) {
        begin_kerberos_login(link);
        return;
    } else {
        snprintf(
            link->fallback_reason, sizeof link->fallback_reason,
            "the Kerberos ticket of %.64s is refused%s%.100s. Check host=, and that the account is "
            "an administrator on the server",
            link->host->user, why[0] != '\0' ? ": " : "", why);
    }
    begin_ntlm_login(link);
}

static void begin_kerberos_login(struct winrm_link *link)
{
    struct winrm_ticket_result ticket = winrm_ticket_get(link->host);
    char why[WINRM_WHY_MAX];

    link->stage = ticket.password_is_right ? LOCKOUT_AFTER_KDC : LOCKOUT_LOGIN;
    switch (ticket.state) {
    case WINRM_TICKET_PENDING:
        schedule_callback(link, begin_kerberos_login, RETRY_US);
        break;
    case WINRM_TICKET_REFUSED:
        fail_connection(
            link, "%s. %s", ticket.why,
            lockout_advice(link->host->winrm->live->lockout, ticket.remembered));
        break;
    case WINRM_TICKET_NONE:
        snprintf(link->fallback_reason, sizeof link->fallback_reason, "%s", ticket.why);
        begin_ntlm_login(link);
        break;
    case WINRM_TICKET_READY:
        if (winrm_gss_init_kerberos(&link->gss, ticket.cache, ticket.service, why) &&
            generate_token(link, "", why)) {
            send_token(link);
        } else {
            handle_kerberos_failure(link, why);
        }
    }
}

static void handle_token_response(struct winrm_link *link)
{
    const char *server_token = winrm_http_find_challenge(&link->http, get_auth_scheme(link));
    bool refused = link->http.status == 401,
         has_token = server_token != NULL && server_token[0] != '\0';
    bool was_last = link->gss.complete, ok = true;
    char why[WINRM_WHY_MAX] = "";

    if (!was_last && has_token) {
        ok = generate_token(link, server_token, why);
    }
    if (!refused && link->http.status != 200) {
        fail_http_status(link);
    } else if (link->gss.kerberos && (refused || !ok)) {
        handle_kerberos_failure(link, why);
    } else if (!ok) {
        fail_connection(link, "%s", why);
    } else if (refused && was_last) {
        record_attempt(link, LOCKOUT_REFUSED);
        fail_password(link, false);
    } else if (refused && !has_token) {
        fail_connection(
            link, "the server does not accept NTLM: %s",
            link->fallback_reason[0] != '\0' ? link->fallback_reason
                                             : "use a domain account, user=\"name@REALM\"");
    } else if (refused) {
        send_token(link);
    } else if (link->gss.complete && (was_last || link->gss.kerberos)) {
        record_login(link, link->gss.kerberos ? "Kerberos" : "NTLM");
        send_message(link);
    } else {
        fail_connection(
            link,
            "the server did not complete the login, so encryption is impossible and nothing was "
            "sent. Check that port %d is WinRM",
            winrm_http_port(&link->http));
    }
}

static void choose_mechanism(struct winrm_link *link)
{
    struct winrm_host *host = link->host;

    if (link->http.status != 401) {
        fail_http_status(link);
        return;
    }
    host->scheme = link->http.tls ? CONFIG_HTTPS : CONFIG_HTTP;
    host->is_unverified = link->http.is_unverified;
    link->upgrade = UPGRADE_UNTRIED;
    link->kerberos_scheme = winrm_http_find_challenge(&link->http, "Kerberos") != NULL;
    link->negotiate_scheme = winrm_http_find_challenge(&link->http, "Negotiate") != NULL;
    link->skew_s = winrm_http_clock_skew_s(&link->http);
    link->fallback_reason[0] = '\0';
    link->stage = LOCKOUT_LOGIN;
    if (!link->kerberos_scheme && !link->negotiate_scheme && link->http.transfer.body_len > 0) {
        fail_http_status(link);
    } else if (
        host->keytab != NULL || strchr(host->user, '@') != NULL ||
        (link->kerberos_scheme && strchr(host->user, '\\') == NULL)) {
        begin_kerberos_login(link);
    } else {
        begin_ntlm_login(link);
    }
}

static void begin_authentication(struct winrm_link *link)
{
    link->logins++;
    link->upgrade = UPGRADE_UNTRIED;
    link->http.tls = link->host->scheme == CONFIG_HTTPS;
    link->http.is_unverified = link->http.tls && link->host->is_unverified;
    if (link->host->auth == CONFIG_BASIC) {
        send_message(link);
    } else {
        post_request(link, &(struct winrm_post){0}, choose_mechanism);
    }
}

/* ---- The message ----------------------------------------------------------------------------- */

/* Redacts the Basic password in a fault, because a server may echo it and faults are logged. */
static void redact_basic_password(struct winrm_link *link)
{
    const struct winrm_host *host = link->host;
    char secret[SECRET_MAX + 1] = "", why[WINRM_WHY_MAX], *both, *header;

    if (secret_read(host->winrm->live->config, host->secret, secret, why, sizeof why)) {
        both = text_format_alloc("%s:%s", host->user, secret);
        header = base64_encode(both, strlen(both));
        secret_redact(link->http.transfer.body, link->http.transfer.body_len, secret);
        secret_redact(link->http.transfer.body, link->http.transfer.body_len, header);
        explicit_bzero(both, strlen(both));
        free(both);
        free(header);
    }
    explicit_bzero(secret, sizeof secret);
}

static void deliver_response(struct winrm_link *link)
{
    struct wsman_response answer;
    struct baton_error error;

    if (wsman_parse_response(
            &link->message, link->http.transfer.body, link->http.transfer.body_len, &answer,
            &error) != BATON_OK) {
        fail_connection(
            link, "%s; check the network connection, and remove any proxy in between", error.text);
    } else {
        winrm_http_cancel(&link->http);
        link->next = NULL;
        link->done(link->arg, &answer, "");
    }
    wsman_response_fini(&answer);
}

static void handle_response(struct winrm_link *link)
{
    struct winrm_http *http = &link->http;
    bool basic = link->host->auth == CONFIG_BASIC;
    bool sealed =
        http->transfer.body_len > 0 && strncmp(http->transfer.body, "--", 2) == 0 && !basic;
    char why[WINRM_WHY_MAX];

    if (http->status == 401 && basic) {
        link->attempting = true;
        record_attempt(link, LOCKOUT_REFUSED);
        fail_password(link, false);
    } else if (http->status == 401) {
        log_in_again(link);
    } else if (
        (http->status != 200 && http->status != 500) || http->transfer.body_len == 0 ||
        (!sealed && strcasestr(http->transfer.body, "<html") != NULL)) {
        fail_http_status(link);
    } else if (!sealed && !winrm_http_is_verified(&link->http)) {
        fail_connection(
            link, "the response was rejected because it is not encrypted and could be forged. "
                  "Remove any proxy in between, or use https");
    } else if (
        sealed &&
        !winrm_gss_decrypt(&link->gss, http->transfer.body, &http->transfer.body_len, why)) {
        fail_connection(link, "%s", why);
    } else {
        if (basic && !link->logged_in) {
            record_login(link, "Basic");
        }
        if (basic && http->status == 500) {
            redact_basic_password(link);
        }
        deliver_response(link);
    }
}

static void send_message(struct winrm_link *link)
{
    bool basic = link->host->auth == CONFIG_BASIC;
    bool kerberos_scheme = link->gss.kerberos && link->kerberos_scheme;
    char password[SECRET_MAX + 1], url[320], type[160], why[WINRM_WHY_MAX], *text, *body = NULL;
    struct winrm_post post = {.timeout_ms = link->message.timeout_ms, .same_connection = !basic};
    size_t len;

    if (basic && (!read_password(link, password) ||
                  (!link->logged_in && !check_lockout(link, send_message)))) {
        explicit_bzero(password, sizeof password);
        return;
    }
    winrm_http_format_url(&link->http, url, sizeof url);
    link->message.to = url;
    post.body = text = wsman_format_envelope(&link->message, &len);
    link->message.to = NULL;
    post.len = len;
    post.password = basic ? password : NULL;
    if (!winrm_http_is_verified(&link->http)) {
        snprintf(
            type, sizeof type,
            "multipart/encrypted;protocol=\"%s\";boundary=\"" WSMAN_BOUNDARY "\"",
            wsman_encrypted_protocol(kerberos_scheme));
        post.content_type = type;
        post.body = body = winrm_gss_encrypt(&link->gss, kerberos_scheme, text, &post.len, why);
    }
    if (post.body != NULL) {
        post_request(link, &post, handle_response);
    } else {
        fail_connection(link, "%s", why);
    }
    explicit_bzero(password, sizeof password);
    /* NOLINTNEXTLINE(*NonNullParamChecker): only a sealed body can be NULL */
    explicit_bzero(text, len);
    free(text);
    free(body);
}

/* ---- Results from libcurl ---- */

static void format_transfer_error(struct winrm_link *link, CURLcode code, char *why, size_t size)
{
    char error_text[WINRM_WHY_MAX];

    curl_transfer_classify(&link->http.transfer, code, error_text, sizeof error_text);
    if (code == CURLE_ABORTED_BY_CALLBACK) {
        snprintf(error_text, sizeof error_text, "connection broken before the response");
    } else if (code == CURLE_OPERATION_TIMEDOUT) {
        snprintf(error_text, sizeof error_text, link->http.sent ? "timed out" : "no answer");
    }
    snprintf(why, size, "port %d: %.160s", winrm_http_port(&link->http), error_text);
}

static void repeat_first_request(struct winrm_link *link, bool tls, bool is_unverified)
{
    winrm_http_close(&link->http);
    link->http.tls = tls;
    link->http.is_unverified = is_unverified;
    post_request(link, &(struct winrm_post){0}, choose_mechanism);
}

/* Takes the result of a login's first request, which has no credentials. Returns true if it has
 * repeated that request in another way. */
static bool try_upgrade(struct winrm_link *link, CURLcode code)
{
    const struct winrm_http *http = &link->http;
    bool is_winrm = code == CURLE_OK && http->status == 401;
    bool is_untrusted = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE;

    if (link->upgrade == UPGRADE_TRYING && is_untrusted && !http->is_unverified) {
        repeat_first_request(link, true, true);
        return true;
    }
    if (link->upgrade == UPGRADE_TRYING && !is_winrm) {
        link->upgrade = UPGRADE_FAILED;
        repeat_first_request(link, false, false);
        return true;
    }
    if (link->upgrade == UPGRADE_UNTRIED && is_winrm && !http->tls &&
        link->host->scheme != CONFIG_HTTP) {
        link->upgrade = UPGRADE_TRYING;
        repeat_first_request(link, true, false);
        return true;
    }
    if (!is_winrm && http->tls) { /* The listener or its certificate may have changed. */
        link->host->scheme = CONFIG_EITHER;
    }
    return false;
}

/* Handles a finished WinRM request. If plain http fails or gets status 400, as on a TLS port, and
 * no scheme is configured, tries https. */
static void on_request_done(struct winrm_http *http, CURLcode code)
{
    struct winrm_link *link = http->arg;
    bool undecided = link->next == choose_mechanism && link->host->scheme == CONFIG_EITHER;
    const char *advice =
        code == CURLE_PEER_FAILED_VERIFICATION
            ? "Correct host=, ca= or fingerprint= of the node's <winrm>"
            : "Check that the server is up, WinRM is running and the firewall allows it";
    char why[WINRM_WHY_MAX] = "";

    link->unanswered = code != CURLE_OK && code != CURLE_PEER_FAILED_VERIFICATION;
    if (link->next == choose_mechanism && link->host->may_upgrade && try_upgrade(link, code)) {
        return;
    }
    if (code != CURLE_OK) {
        format_transfer_error(link, code, why, sizeof why);
    }
    if (undecided && !http->tls && (code != CURLE_OK || http->status == 400)) {
        snprintf(link->fallback_reason, sizeof link->fallback_reason, "%s", why);
        repeat_first_request(link, true, false);
    } else if (code == CURLE_OK) {
        link->next(link);
    } else if (http->same_connection && !http->sent && code == CURLE_ABORTED_BY_CALLBACK) {
        log_in_again(link);
    } else if (undecided && link->host->port == 0) {
        fail_connection(link, "%.80s; %s. %s", link->fallback_reason, why, advice);
    } else {
        fail_connection(link, "%s. %s", why, advice);
    }
}

/* ---- Public functions ---- */

struct winrm_link *winrm_link_new(struct winrm_host *host, winrm_response_fn *done, void *arg)
{
    struct winrm_link *link = calloc(1, sizeof *link);

    link->host = link->http.host = host;
    link->http.done = on_request_done;
    link->http.arg = link;
    link->timer = event_new(host->winrm->live->base, -1, 0, run_callback, link);
    link->done = done;
    link->arg = arg;
    return link;
}

bool winrm_link_is_unanswered(const struct winrm_link *link)
{
    return link->unanswered;
}

void winrm_link_free(struct winrm_link *link)
{
    reset_connection(link);
    event_free(link->timer);
    free(link);
}

void winrm_link_send(struct winrm_link *link, const struct wsman_message *message)
{
    link->message = *message;
    generate_message_id(link->message_id);
    link->message.message_id = link->message_id;
    link->logins = 0;
    link->account_refused = false;
    if (link->logged_in) {
        send_message(link);
    } else {
        begin_authentication(link);
    }
}

bool winrm_link_is_account_refused(const struct winrm_link *link)
{
    return link->account_refused;
}

bool winrm_link_has_timer(const struct winrm_link *link)
{
    return event_pending(link->timer, EV_TIMEOUT, NULL) != 0;
}

void winrm_link_cancel(struct winrm_link *link)
{
    if (link->next != NULL) {
        reset_connection(link);
    }
}

const char *winrm_link_describe_login(const struct winrm_link *link)
{
    return link->login;
}
