/* Fetches and caches Kerberos tickets. libkrb5 blocks on the KDC, so a thread fetches each service
 * ticket into a memory cache without a ticket-granting ticket; GSSAPI then can't contact the KDC
 * from the event loop. An old ticket is renewed in the background, and kept if the KDC is down.
 * Host names come from the configuration, without DNS lookups. */
#include "live/request.h"
#include "live/resolve.h"
#include "live/secret.h"
#include "live/windows/lockout.h"
#include "live/windows/winrm_internal.h"

#include "base/text.h"

#include <ctype.h>
#include <krb5.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <utlist.h>

#ifndef TICKET_FRESH_MS         /* a test overrides this to force renewals */
#define TICKET_FRESH_MS 1800000 /* age at which a ticket is renewed */
#endif
#define TICKET_RETRY_MS 5000 /* delay before retrying a failed fetch */
#define TICKET_WAIT_MS  2000 /* wait for the KDC before falling back to NTLM */
#define TICKET_NAMES    3

/* One attempt to fetch a ticket, reference-counted by the thread and the event loop. */
struct fetch {
    atomic_int references;
    char *user, *keytab, *name[TICKET_NAMES];
    char password[SECRET_MAX + 1];
    struct lockout_attempt attempt;
    int64_t began_us;
    /* Results of the ticket fetch; the event loop reads them after the thread has finished. */
    krb5_context context;
    krb5_ccache cache;
    char *cache_name, *service;
    time_t ends;
    bool logged_in;
    krb5_error_code error;
    char why[WINRM_WHY_MAX];
};

struct winrm_ticket {
    char *key; /* identifies the account and the host */
    struct fetch *valid, *pending, *failed;
    struct winrm_ticket *next;
};

static void unref_fetch(struct fetch *fetch)
{
    if (fetch == NULL || atomic_fetch_sub(&fetch->references, 1) > 1) {
        return;
    }
    if (fetch->cache != NULL) {
        krb5_cc_destroy(fetch->context, fetch->cache);
    }
    krb5_free_context(fetch->context);
    for (int i = 0; i < TICKET_NAMES; i++) {
        free(fetch->name[i]);
    }
    free(fetch->user);
    free(fetch->keytab);
    free(fetch->cache_name);
    free(fetch->service);
    explicit_bzero(fetch, sizeof *fetch);
    free(fetch);
}

static const struct advice {
    krb5_error_code error;
    bool refuses; /* the account itself is refused, so NTLM would fail too */
    const char *message;
} advice[] = {
    {KRB5KDC_ERR_PREAUTH_FAILED, true,
     "wrong password, or an outdated keytab: correct the <secret> or recreate the keytab"},
    {KRB5KRB_AP_ERR_BAD_INTEGRITY, true,
     "wrong password, or an outdated keytab: correct the <secret> or recreate the keytab"},
    {KRB5KDC_ERR_CLIENT_REVOKED, true, "the account is disabled or locked: Unlock-ADAccount"},
    {KRB5KDC_ERR_KEY_EXP, true, "the account's password has expired: set a new one"},
    {KRB5KRB_AP_ERR_SKEW, false, "the clocks of this machine and the KDC differ: synchronize both"},
    {KRB5KDC_ERR_C_PRINCIPAL_UNKNOWN, false, "the domain has no such account: check user="},
    {KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN, false,
     "the domain has no such host: put its full name into host="},
    {KRB5_KT_NOTFOUND, false, "the keytab has no key for this account: recreate the keytab"},
    {KRB5_KDC_UNREACH, false, "no KDC answers: check krb5.conf, and port 88 on the KDC"},
    {KRB5_REALM_UNKNOWN, false, "no KDC is known: name one in krb5.conf"},
    {KRB5_REALM_CANT_RESOLVE, false, "no KDC is known: name one in krb5.conf"},
    {KRB5_CONFIG_NODEFREALM, false, "no realm is known: write user=\"name@REALM\""},
};

static const struct advice *find_advice(krb5_error_code error)
{
    for (size_t i = 0; i < sizeof advice / sizeof advice[0]; i++) {
        if (advice[i].error == error) {
            return &advice[i];
        }
    }
    return NULL;
}

static bool was_refused(const struct fetch *fetch)
{
    return find_advice(fetch->error) != NULL && find_advice(fetch->error)->refuses;
}

static void format_error(struct fetch *fetch, const char *message)
{
    snprintf(
        fetch->why, sizeof fetch->why, "no Kerberos ticket for %.64s: %.200s", fetch->user,
        message);
}

/* Gets a TGT without krb5_get_init_creds_password, which would try a wrong password twice. */
static krb5_error_code get_initial_ticket(
    struct fetch *fetch, krb5_principal client, krb5_ccache cache)
{
    krb5_context context = fetch->context;
    krb5_init_creds_context login = NULL;
    krb5_keytab keytab = NULL;
    krb5_creds got = {0};
    krb5_error_code error = krb5_init_creds_init(context, client, NULL, NULL, 0, NULL, &login);

    if (error == 0 && fetch->keytab != NULL) {
        error = krb5_kt_resolve(context, fetch->keytab, &keytab);
        error = error != 0 ? error : krb5_init_creds_set_keytab(context, login, keytab);
    } else if (error == 0) {
        error = krb5_init_creds_set_password(context, login, fetch->password);
    }
    error = error != 0 ? error : krb5_init_creds_get(context, login);
    error = error != 0 ? error : krb5_init_creds_get_creds(context, login, &got);
    error = error != 0 ? error : krb5_cc_initialize(context, cache, client);
    error = error != 0 ? error : krb5_cc_store_cred(context, cache, &got);
    krb5_free_cred_contents(context, &got);
    krb5_init_creds_free(context, login);
    if (keytab != NULL) {
        krb5_kt_close(context, keytab);
    }
    return error;
}

static krb5_error_code get_service_ticket(
    struct fetch *fetch, krb5_principal client, krb5_ccache from, const char *name)
{
    krb5_context context = fetch->context;
    krb5_creds wanted = {.client = client}, *got = NULL;
    krb5_error_code error;

    free(fetch->service);
    fetch->service =
        text_format_alloc("HTTP/%s@%.*s", name, (int)client->realm.length, client->realm.data);
    error = krb5_parse_name(context, fetch->service, &wanted.server);
    error = error != 0 ? error : krb5_get_credentials(context, 0, from, &wanted, &got);
    error = error != 0 ? error : krb5_cc_new_unique(context, "MEMORY", NULL, &fetch->cache);
    error = error != 0 ? error : krb5_cc_initialize(context, fetch->cache, client);
    error = error != 0 ? error : krb5_cc_store_cred(context, fetch->cache, got);
    if (error == 0) {
        fetch->cache_name = text_format_alloc("MEMORY:%s", krb5_cc_get_name(context, fetch->cache));
        fetch->ends = (time_t)(uint32_t)got->times.endtime;
    }
    krb5_free_creds(context, got);
    krb5_free_principal(context, wanted.server);
    return error;
}

static void *run_fetch(void *arg)
{
    struct fetch *fetch = arg;
    krb5_principal client = NULL;
    krb5_ccache account = NULL;
    krb5_error_code error = krb5_init_context(&fetch->context);
    krb5_context context = fetch->context;

    error = error != 0 ? error : krb5_parse_name(context, fetch->user, &client);
    error = error != 0 ? error : krb5_cc_new_unique(context, "MEMORY", NULL, &account);
    error = error != 0 ? error : get_initial_ticket(fetch, client, account);
    explicit_bzero(fetch->password, sizeof fetch->password);
    fetch->logged_in = error == 0;
    for (int i = 0; fetch->logged_in && i < TICKET_NAMES && fetch->name[i] != NULL; i++) {
        error = get_service_ticket(fetch, client, account, fetch->name[i]);
        if (error != KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN) {
            break;
        }
    }
    fetch->error = error;
    if (error != 0) {
        const char *result = krb5_get_error_message(context, error);

        format_error(fetch, find_advice(error) != NULL ? find_advice(error)->message : result);
        krb5_free_error_message(context, result);
    }
    if (account != NULL) {
        krb5_cc_destroy(context, account);
    }
    krb5_free_principal(context, client);
    unref_fetch(fetch);
    return NULL;
}

/* Sets the principal and host names. A domain knows hosts by name or FQDN, seldom by address. */
static void set_principal_names(struct fetch *fetch, const struct winrm_host *host)
{
    struct sockaddr_storage address;
    socklen_t len;
    char *realm;
    int n = 0;

    fetch->user = strdup(host->user);
    realm = strrchr(fetch->user, '@');
    for (char *at = realm; at != NULL && *at != '\0'; at++) {
        *at = (char)toupper((unsigned char)*at);
    }
    if (host->alias == NULL && resolve_parse_literal(host->address, 0, &address, &len)) {
        if (realm != NULL && strchr(host->name, '.') == NULL) {
            fetch->name[n++] = text_format_alloc("%s.%s", host->name, realm + 1);
        }
        fetch->name[n++] = strdup(host->name);
    }
    fetch->name[n++] = strdup(host->alias != NULL ? host->alias : host->address);
    while (n-- > 0) {
        for (char *at = fetch->name[n]; *at != '\0'; at++) {
            *at = (char)tolower((unsigned char)*at);
        }
    }
}

/* Reads the account's password. With a keytab, its mtime stands in for the password, so that a
 * replaced keytab is tried at once. */
static bool load_credentials(struct fetch *fetch, const struct winrm_host *host)
{
    struct stat info = {0};

    if (host->keytab == NULL) {
        return secret_read(
            host->winrm->live->config, host->secret, fetch->password, fetch->why,
            sizeof fetch->why);
    }
    fetch->keytab = text_format_alloc("FILE:%s", host->keytab);
    stat(host->keytab, &info);
    snprintf(fetch->password, sizeof fetch->password, "%lld", (long long)info.st_mtime);
    return true;
}

static bool start_thread(struct fetch *fetch)
{
    pthread_t thread;
    int failed;

    atomic_store(&fetch->references, 2);
    failed = util_start_thread(&thread, 0, run_fetch, fetch);
    if (failed != 0) {
        atomic_store(&fetch->references, 1);
        format_error(fetch, strerror(failed));
        return false;
    }
    pthread_detach(thread);
    return true;
}

static void replace_fetch(struct fetch **place, struct fetch *fetch)
{
    unref_fetch(*place);
    *place = fetch;
}

/* Starts fetching a Kerberos ticket. A refused password is not retried until the lockout ends or
 * the password changes. */
static void start_fetch(struct winrm_ticket *ticket, const struct winrm_host *host)
{
    struct live *live = host->winrm->live;
    struct fetch *fetch = calloc(1, sizeof *fetch), *failed = ticket->failed;
    enum lockout_verdict verdict;

    atomic_init(&fetch->references, 1);
    fetch->began_us = live_uptime_us();
    set_principal_names(fetch, host);
    if (!load_credentials(fetch, host)) {
        replace_fetch(&ticket->failed, fetch);
        return;
    }
    fetch->attempt = lockout_make_attempt(
        LOCKOUT_LOGIN, host->user, fetch->password, host->name, live_wall_ms());
    if (failed != NULL && failed->attempt.account == fetch->attempt.account &&
        fetch->began_us - failed->began_us < TICKET_RETRY_MS * INT64_C(1000)) {
        unref_fetch(fetch);
        return;
    }
    verdict = lockout_begin_attempt(live->lockout, &fetch->attempt);
    if (verdict == LOCKOUT_GO && start_thread(fetch)) {
        ticket->pending = fetch;
    } else if (verdict == LOCKOUT_GO) {
        lockout_end_attempt(live->lockout, &fetch->attempt, LOCKOUT_UNANSWERED);
        replace_fetch(&ticket->failed, fetch);
    } else if (verdict == LOCKOUT_WAIT) {
        replace_fetch(&ticket->failed, NULL);
        unref_fetch(fetch);
    } else if (failed != NULL && was_refused(failed)) {
        unref_fetch(fetch);
    } else {
        fetch->error = advice[0].error;
        format_error(fetch, advice[0].message);
        replace_fetch(&ticket->failed, fetch);
    }
}

static void finish_fetch(struct winrm_ticket *ticket, struct live *live)
{
    struct fetch *fetch = ticket->pending;

    if (fetch == NULL || atomic_load(&fetch->references) > 1) {
        return;
    }
    ticket->pending = NULL;
    if (fetch->logged_in) {
        lockout_end_attempt(live->lockout, &fetch->attempt, LOCKOUT_ACCEPTED);
    } else if (was_refused(fetch)) {
        lockout_end_attempt(live->lockout, &fetch->attempt, LOCKOUT_REFUSED);
    } else {
        lockout_end_attempt(live->lockout, &fetch->attempt, LOCKOUT_UNANSWERED);
    }
    replace_fetch(&ticket->failed, NULL);
    replace_fetch(fetch->error == 0 ? &ticket->valid : &ticket->failed, fetch);
}

/* Returns the host's entry in the Kerberos ticket cache, which survives a configuration reload. */
static struct winrm_ticket *ensure_cache_entry(const struct winrm_host *host)
{
    char *key = text_format_alloc(
        "%s %s %s %s", host->user, host->name, host->address,
        host->alias != NULL ? host->alias : "");
    struct winrm_ticket *ticket;

    LL_FOREACH(host->winrm->tickets, ticket)
    {
        if (strcmp(ticket->key, key) == 0) {
            free(key);
            return ticket;
        }
    }
    ticket = calloc(1, sizeof *ticket);
    ticket->key = key;
    LL_PREPEND(host->winrm->tickets, ticket);
    return ticket;
}

static int64_t fetch_age_ms(const struct fetch *fetch)
{
    return (live_uptime_us() - fetch->began_us) / 1000;
}

struct winrm_ticket_result winrm_ticket_get(struct winrm_host *host)
{
    struct winrm_ticket *ticket = ensure_cache_entry(host);
    struct winrm_ticket_result result = {.state = WINRM_TICKET_PENDING};
    bool fetched = ticket->pending != NULL;

    finish_fetch(ticket, host->winrm->live);
    if (ticket->valid != NULL && !fetched && ticket->valid->ends <= time(NULL)) {
        replace_fetch(&ticket->valid, NULL);
    }
    if (!fetched && !host->winrm->ending &&
        (ticket->valid == NULL || fetch_age_ms(ticket->valid) >= TICKET_FRESH_MS)) {
        start_fetch(ticket, host);
    }
    if (ticket->valid != NULL) {
        result.state = WINRM_TICKET_READY;
        result.cache = ticket->valid->cache_name;
        result.service = ticket->valid->service;
        result.password_is_right = true;
    } else if (ticket->pending == NULL && ticket->failed != NULL) {
        result.state = was_refused(ticket->failed) ? WINRM_TICKET_REFUSED : WINRM_TICKET_NONE;
        result.why = ticket->failed->why;
        result.remembered = !fetched;
        result.password_is_right = ticket->failed->logged_in;
    } else if (
        ticket->pending != NULL && host->keytab == NULL &&
        fetch_age_ms(ticket->pending) >= TICKET_WAIT_MS) {
        result.state = WINRM_TICKET_NONE;
        result.why = "no Kerberos ticket: the KDC does not answer";
    }
    return result;
}

bool winrm_ticket_discard(struct winrm_host *host)
{
    struct winrm_ticket *ticket = ensure_cache_entry(host);

    if (ticket->valid != NULL && fetch_age_ms(ticket->valid) < TICKET_RETRY_MS &&
        ticket->valid->ends > time(NULL)) {
        return false;
    }
    replace_fetch(&ticket->valid, NULL);
    return true;
}

void winrm_ticket_free_all(struct winrm *winrm)
{
    struct winrm_ticket *ticket, *next;

    LL_FOREACH_SAFE(winrm->tickets, ticket, next)
    {
        finish_fetch(ticket, winrm->live);
        if (ticket->pending != NULL) {
            lockout_end_attempt(
                winrm->live->lockout, &ticket->pending->attempt, LOCKOUT_UNANSWERED);
        }
        unref_fetch(ticket->valid);
        unref_fetch(ticket->pending);
        unref_fetch(ticket->failed);
        free(ticket->key);
        free(ticket);
    }
}
