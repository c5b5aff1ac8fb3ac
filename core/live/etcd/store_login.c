/* Logs in to etcd. A login is deliberately slow (bcrypt): it costs a server more CPU time than a
 * minute of ordinary calls. So all calls share one login, and a call that times out neither cancels
 * nor restarts it: a server that is busy with many logins would never finish any. */
#include "live/etcd/store_internal.h"
#include "live/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOGIN_FIRST_MS 2000 /* timeout of the first login; doubles after each timeout */
#define LOGIN_MAX_MS   32000
#define LOGIN_RETRY_MS 1000 /* delay before a refused login is retried */

static void on_timeout(evutil_socket_t fd, short what, void *arg)
{
    struct store_login *login = arg;

    (void)fd;
    (void)what;
    if (login->running && login->timeout_ms < LOGIN_MAX_MS) {
        login->timeout_ms *= 2;
    }
    store_login_reset(login);
}

void store_login_init(struct store_login *login, struct store *store, int endpoint)
{
    login->store = store;
    login->endpoint = endpoint;
    login->timeout_ms = LOGIN_FIRST_MS;
    event_assign(&login->timer, store->live->base, -1, 0, on_timeout, login);
}

void store_login_reset(struct store_login *login)
{
    curl_transfer_fini(&login->transfer);
    event_del(&login->timer);
    login->running = false;
    login->refused[0] = 0;
}

static void finish_login(struct store_login *login)
{
    struct store *store = login->store;

    store->n_tokens++;
    login->timeout_ms = LOGIN_FIRST_MS;
    for (int i = 0; i < store->n_endpoints; i++) {
        store_login_reset(&store->endpoint[i].login);
    }
    store_call_on_login(store, login->endpoint);
}

static void handle_response(struct store_login *login, int status, const char *body)
{
    struct store *store = login->store;
    char why[ETCD_DETAIL_MAX] = "etcd returned no usable authentication token";
    enum etcd_meaning meaning = etcd_classify_response(status, body, why, sizeof why);

    store_login_reset(login);
    store->auth_disabled = meaning == ETCD_NO_USERS;
    if (store->auth_disabled || (meaning == ETCD_GOOD && etcd_parse_token(body, store->token))) {
        finish_login(login);
        return;
    }
    snprintf(login->refused, sizeof login->refused, "login refused: %.400s", why);
    util_set_timer_ms(&login->timer, LOGIN_RETRY_MS);
    store_call_on_login_error(store, login->endpoint, login->refused);
}

/* Redacts the password from a login response, because error responses are logged. */
static void redact_password(const struct store_login *login, char *body)
{
    const struct config *config = login->store->live->config;
    const char *secret = config_etcd(config)->password_secret;
    char password[SECRET_MAX + 1] = "", why[256];

    if (secret != NULL && secret_read(config, secret, password, why, sizeof why)) {
        secret_redact(body, strlen(body), password);
    }
    explicit_bzero(password, sizeof password);
}

static void on_transfer_done(struct curl_transfer *transfer, CURLcode code)
{
    struct store_login *login = (struct store_login *)transfer;
    char why[ETCD_DETAIL_MAX] = "", *body = login->transfer.body;
    long status = 0;

    if (code != CURLE_OK) {
        curl_transfer_classify(transfer, code, why, sizeof why);
        store_login_reset(login);
        store_call_on_login_error(login->store, login->endpoint, why);
        return;
    }
    curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    login->transfer.body = NULL;
    if (body == NULL) {
        handle_response(login, (int)status, "");
        return;
    }
    redact_password(login, body);
    handle_response(login, (int)status, body);
    explicit_bzero(body, strlen(body));
    free(body);
}

static char *build_request(const struct store *store, char *why, size_t why_size)
{
    const struct config *config = store->live->config;
    const struct config_etcd *etcd = config_etcd(config);
    char password[SECRET_MAX + 1] = "";
    char *body = NULL;

    if (etcd->password_secret == NULL ||
        secret_read(config, etcd->password_secret, password, why, why_size)) {
        body = etcd_build_login(etcd->user, password);
    }
    explicit_bzero(password, sizeof password);
    return body;
}

bool store_login_start(struct store_login *login, char *why, size_t why_size)
{
    char path[64], *body;

    if (login->running) {
        return true;
    }
    if (login->refused[0] != 0) {
        snprintf(why, why_size, "%s", login->refused);
        return false;
    }
    body = build_request(login->store, why, why_size);
    if (body == NULL) {
        return false;
    }
    snprintf(
        path, sizeof path, "%s/auth/authenticate", login->store->endpoint[login->endpoint].gateway);
    login->running = store_start_transfer(
        login->store, &login->transfer, login->endpoint, path, body, on_transfer_done, why,
        why_size);
    explicit_bzero(body, strlen(body));
    free(body);
    if (login->running) {
        util_set_timer_ms(&login->timer, login->timeout_ms);
    } else {
        curl_transfer_fini(&login->transfer);
    }
    return login->running;
}
