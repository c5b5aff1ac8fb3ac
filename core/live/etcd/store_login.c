/* Logins. One costs a server more than all the calls of a minute: it is slow on purpose (bcrypt).
 * So there is one for all calls, and none that is tired of waiting ends it or begins it anew:
 * servers that are busy with many would never end one. */
#include "live/etcd/store_internal.h"
#include "live/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATIENCE_MS     2000 /* for the first login; each further one has twice as long */
#define PATIENCE_MS_MAX 32000
#define REFUSED_MS      1000 /* until the next login if we were not let in */

static void wait(struct store_login *login, int64_t ms)
{
    struct timeval pause = {ms / 1000, ms % 1000 * 1000};

    event_add(&login->timer, &pause);
}

static void on_store_login_timer(evutil_socket_t fd, short what, void *arg)
{
    struct store_login *login = arg;

    (void)fd;
    (void)what;
    if (login->runs && login->patience_ms < PATIENCE_MS_MAX) {
        login->patience_ms *= 2;
    }
    store_login_fini(login);
}

void store_login_init(struct store_login *login, struct store *store, int endpoint)
{
    login->store = store;
    login->endpoint = endpoint;
    login->patience_ms = PATIENCE_MS;
    event_assign(&login->timer, live_base(store->live), -1, 0, on_store_login_timer, login);
}

void store_login_fini(struct store_login *login)
{
    if (login->store == NULL) {
        return;
    }
    store_transfer_fini(&login->transfer);
    event_del(&login->timer);
    login->runs = false;
    login->refused[0] = 0;
}

/* ---- The answer ---------------------------------------------------------------------------- */

static void let_in(struct store_login *login)
{
    struct store *store = login->store;

    store->n_tokens++;
    login->patience_ms = PATIENCE_MS;
    for (int i = 0; i < store->n_endpoints; i++) {
        store_login_fini(&store->endpoint[i].login);
    }
    store_calls_let_in(store, login->endpoint);
}

static void hear(struct store_login *login, int status, const char *body)
{
    struct store *store = login->store;
    char why[ETCD_DETAIL_MAX] = "it gave no token that can be used";
    enum etcd_meaning meaning = etcd_meaning(status, body, why, sizeof why);

    store_login_fini(login);
    store->no_users = meaning == ETCD_NO_USERS;
    if (store->no_users || (meaning == ETCD_GOOD && etcd_token(body, store->token))) {
        let_in(login);
        return;
    }
    snprintf(login->refused, sizeof login->refused, "login refused: %.400s", why);
    wait(login, REFUSED_MS);
    store_calls_not_let_in(store, login->endpoint, login->refused);
}

/* Its errors go to the log. */
static void blot(const struct store_login *login, char *body)
{
    const struct config *config = live_config(login->store->live);
    const char *secret = config_etcd(config)->password_secret;
    char password[SECRET_MAX + 1] = "", why[256];

    if (secret != NULL && secret_read(config, secret, password, why, sizeof why)) {
        secret_blot(body, strlen(body), password);
    }
    explicit_bzero(password, sizeof password);
}

static void on_store_login_done(struct curl_transfer *transfer, CURLcode code)
{
    struct store_login *login = (struct store_login *)transfer;
    char why[ETCD_DETAIL_MAX] = "", *body = login->transfer.body;
    long status = 0;

    if (code != CURLE_OK) {
        curl_transfer_judge(transfer, code, why, sizeof why);
        store_login_fini(login);
        store_calls_not_let_in(login->store, login->endpoint, why);
        return;
    }
    curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    login->transfer.body = NULL;
    if (body == NULL) {
        hear(login, (int)status, "");
        return;
    }
    blot(login, body);
    hear(login, (int)status, body);
    explicit_bzero(body, strlen(body));
    free(body);
}

/* ---- The question -------------------------------------------------------------------------- */

static char *question(const struct store *store, char *why, size_t why_size)
{
    const struct config *config = live_config(store->live);
    const struct config_etcd *etcd = config_etcd(config);
    char password[SECRET_MAX + 1] = "";
    char *body = NULL;

    if (etcd->password_secret == NULL ||
        secret_read(config, etcd->password_secret, password, why, why_size)) {
        body = etcd_ask_token(etcd->user, password);
    }
    explicit_bzero(password, sizeof password);
    return body;
}

bool store_login_ask(struct store_login *login, char *why, size_t why_size)
{
    char path[64], *body;

    if (login->runs) {
        return true;
    }
    if (login->refused[0] != 0) {
        snprintf(why, why_size, "%s", login->refused);
        return false;
    }
    body = question(login->store, why, why_size);
    if (body == NULL) {
        return false;
    }
    snprintf(
        path, sizeof path, "%s/auth/authenticate", login->store->endpoint[login->endpoint].gateway);
    login->runs = store_transfer_run(
        login->store, &login->transfer, login->endpoint, path, body, on_store_login_done,
        store_transfer_keep, &login->transfer, why, why_size);
    explicit_bzero(body, strlen(body));
    free(body);
    if (login->runs) {
        wait(login, login->patience_ms);
    } else {
        store_transfer_fini(&login->transfer);
    }
    return login->runs;
}
