/* Kerberos tickets. libkrb5 waits for the KDC, so a thread gets each one, and puts it alone into a
 * cache in memory: with no ticket-granting ticket beside it, GSSAPI can't ask the KDC from the
 * loop. One that grows old is renewed beside it, and stays if that fails: a KDC that is down takes
 * nothing away. Names are taken as the configuration has them, without a look into the DNS. */
#include "live/request.h"
#include "live/resolve.h"
#include "live/secret.h"
#include "live/windows/lockout.h"
#include "live/windows/winrm_internal.h"

#include "base/text.h"

#include <ctype.h>
#include <krb5.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <utlist.h>

#ifndef TICKET_FRESH_MS         /* a test has tickets grow old at once */
#define TICKET_FRESH_MS 1800000 /* until it is renewed */
#endif
#define TICKET_AGAIN_MS    5000 /* from a failure to the next try */
#define TICKET_PATIENCE_MS 2000 /* for the KDC, if NTLM could take its place */
#define TICKET_NAMES       3

/* One try. The thread and the loop each have a share of it, and the last one frees it. */
struct fetch {
    atomic_int shares;
    char *user, *keytab, *name[TICKET_NAMES];
    char password[SECRET_MAX + 1];
    struct lockout_try try;
    int64_t began_us;
    /* The loop reads these once the thread has let go. */
    krb5_context context;
    krb5_ccache cache;
    char *cache_name, *service;
    time_t ends;
    bool logged_in;
    krb5_error_code error;
    char why[WINRM_WHY_MAX];
};

struct winrm_ticket {
    char *key; /* account and host */
    struct fetch *good, *coming, *failed;
    struct winrm_ticket *next;
};

static void fetch_release(struct fetch *fetch)
{
    if (fetch == NULL || atomic_fetch_sub(&fetch->shares, 1) > 1) {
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

/* ---- In words -------------------------------------------------------------------------------- */

static const struct advice {
    krb5_error_code error;
    bool refuses; /* the account itself: NTLM would be refused, too */
    const char *words;
} advice[] = {
    {KRB5KDC_ERR_PREAUTH_FAILED, true, "wrong password, or an old keytab: correct it"},
    {KRB5KRB_AP_ERR_BAD_INTEGRITY, true, "wrong password, or an old keytab: correct it"},
    {KRB5KDC_ERR_CLIENT_REVOKED, true, "the account is disabled or locked: Unlock-ADAccount"},
    {KRB5KDC_ERR_KEY_EXP, true, "its password has expired: set a new one"},
    {KRB5KRB_AP_ERR_SKEW, false, "the clocks here and on the KDC differ: synchronize both"},
    {KRB5KDC_ERR_C_PRINCIPAL_UNKNOWN, false, "the domain has no such account: check user="},
    {KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN, false,
     "the domain has no such host: put its full name into host="},
    {KRB5_KT_NOTFOUND, false, "the keytab has no key of this account: make it anew"},
    {KRB5_KDC_UNREACH, false, "no KDC answers: check krb5.conf, and port 88 there"},
    {KRB5_REALM_UNKNOWN, false, "no KDC is known: name one in krb5.conf"},
    {KRB5_REALM_CANT_RESOLVE, false, "no KDC is known: name one in krb5.conf"},
    {KRB5_CONFIG_NODEFREALM, false, "no realm is known: write user=\"name@REALM\""},
};

static const struct advice *advice_on(krb5_error_code error)
{
    for (size_t i = 0; i < sizeof advice / sizeof advice[0]; i++) {
        if (advice[i].error == error) {
            return &advice[i];
        }
    }
    return NULL;
}

static bool is_refused(const struct fetch *fetch)
{
    return advice_on(fetch->error) != NULL && advice_on(fetch->error)->refuses;
}

static void say_why_none(struct fetch *fetch, const char *words)
{
    snprintf(
        fetch->why, sizeof fetch->why, "no Kerberos ticket of %.64s: %.200s", fetch->user, words);
}

/* ---- The thread ------------------------------------------------------------------------------ */

/* Not by krb5_get_init_creds_password, which tries a wrong password a second time. */
static krb5_error_code log_in(struct fetch *fetch, krb5_principal client, krb5_ccache cache)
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

static krb5_error_code get_service(
    struct fetch *fetch, krb5_principal client, krb5_ccache from, const char *name)
{
    krb5_context context = fetch->context;
    krb5_creds wanted = {.client = client}, *got = NULL;
    krb5_error_code error;

    free(fetch->service);
    fetch->service =
        text_format("HTTP/%s@%.*s", name, (int)client->realm.length, client->realm.data);
    error = krb5_parse_name(context, fetch->service, &wanted.server);
    error = error != 0 ? error : krb5_get_credentials(context, 0, from, &wanted, &got);
    error = error != 0 ? error : krb5_cc_new_unique(context, "MEMORY", NULL, &fetch->cache);
    error = error != 0 ? error : krb5_cc_initialize(context, fetch->cache, client);
    error = error != 0 ? error : krb5_cc_store_cred(context, fetch->cache, got);
    if (error == 0) {
        fetch->cache_name = text_format("MEMORY:%s", krb5_cc_get_name(context, fetch->cache));
        fetch->ends = (time_t)(uint32_t)got->times.endtime;
    }
    krb5_free_creds(context, got);
    krb5_free_principal(context, wanted.server);
    return error;
}

static void *fetch_run(void *arg)
{
    struct fetch *fetch = arg;
    krb5_principal client = NULL;
    krb5_ccache account = NULL;
    krb5_error_code error = krb5_init_context(&fetch->context);
    krb5_context context = fetch->context;

    error = error != 0 ? error : krb5_parse_name(context, fetch->user, &client);
    error = error != 0 ? error : krb5_cc_new_unique(context, "MEMORY", NULL, &account);
    error = error != 0 ? error : log_in(fetch, client, account);
    explicit_bzero(fetch->password, sizeof fetch->password);
    fetch->logged_in = error == 0;
    for (int i = 0; fetch->logged_in && i < TICKET_NAMES && fetch->name[i] != NULL; i++) {
        error = get_service(fetch, client, account, fetch->name[i]);
        if (error != KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN) {
            break;
        }
    }
    fetch->error = error;
    if (error != 0) {
        const char *said = krb5_get_error_message(context, error);

        say_why_none(fetch, advice_on(error) != NULL ? advice_on(error)->words : said);
        krb5_free_error_message(context, said);
    }
    if (account != NULL) {
        krb5_cc_destroy(context, account);
    }
    krb5_free_principal(context, client);
    fetch_release(fetch);
    return NULL;
}

/* ---- A try ----------------------------------------------------------------------------------- */

/* A domain knows its members by their short and their full names, and seldom by an address. */
static void name_account_and_host(struct fetch *fetch, const struct winrm_host *host)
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
    if (host->alias == NULL && resolve_literal(host->address, 0, &address, &len)) {
        if (realm != NULL && strchr(host->name, '.') == NULL) {
            fetch->name[n++] = text_format("%s.%s", host->name, realm + 1);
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

/* The time of a keytab stands for its password, so that a new one is tried at once. */
static bool read_password(struct fetch *fetch, const struct winrm_host *host)
{
    struct stat info = {0};

    if (host->keytab == NULL) {
        return secret_read(
            live_config(host->winrm->live), host->secret, fetch->password, fetch->why,
            sizeof fetch->why);
    }
    fetch->keytab = text_format("FILE:%s", host->keytab);
    stat(host->keytab, &info);
    snprintf(fetch->password, sizeof fetch->password, "%lld", (long long)info.st_mtime);
    return true;
}

static bool start_thread(struct fetch *fetch)
{
    sigset_t all, before;
    pthread_t thread;
    int failed;

    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    atomic_store(&fetch->shares, 2);
    failed = pthread_create(&thread, NULL, fetch_run, fetch);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (failed != 0) {
        atomic_store(&fetch->shares, 1);
        say_why_none(fetch, strerror(failed));
        return false;
    }
    pthread_detach(thread);
    return true;
}

static void keep_fetch(struct fetch **place, struct fetch *fetch)
{
    fetch_release(*place);
    *place = fetch;
}

/* A refusal holds until another try may be made; a new password may be tried at once. */
static void fetch_begin(struct winrm_ticket *ticket, const struct winrm_host *host)
{
    struct live *live = host->winrm->live;
    struct fetch *fetch = calloc(1, sizeof *fetch), *failed = ticket->failed;
    enum lockout_verdict verdict;

    atomic_init(&fetch->shares, 1);
    fetch->began_us = live_now_us();
    name_account_and_host(fetch, host);
    if (!read_password(fetch, host)) {
        keep_fetch(&ticket->failed, fetch);
        return;
    }
    fetch->try =
        lockout_try(LOCKOUT_LOGIN, host->user, fetch->password, host->name, live_wall_ms(live));
    if (failed != NULL && failed->try.account == fetch->try.account &&
        fetch->began_us - failed->began_us < TICKET_AGAIN_MS * INT64_C(1000)) {
        fetch_release(fetch);
        return;
    }
    verdict = lockout_begin(live_lockout(live), &fetch->try);
    if (verdict == LOCKOUT_GO && start_thread(fetch)) {
        ticket->coming = fetch;
    } else if (verdict == LOCKOUT_GO) {
        keep_fetch(&ticket->failed, fetch);
    } else if (verdict == LOCKOUT_WAIT) {
        keep_fetch(&ticket->failed, NULL);
        fetch_release(fetch);
    } else if (failed != NULL && is_refused(failed)) {
        fetch_release(fetch);
    } else {
        fetch->error = advice[0].error;
        say_why_none(fetch, advice[0].words);
        keep_fetch(&ticket->failed, fetch);
    }
}

static void fetch_collect(struct winrm_ticket *ticket, struct live *live)
{
    struct fetch *fetch = ticket->coming;

    if (fetch == NULL || atomic_load(&fetch->shares) > 1) {
        return;
    }
    ticket->coming = NULL;
    lockout_end(
        live_lockout(live), &fetch->try,
        fetch->logged_in    ? LOCKOUT_ACCEPTED
        : is_refused(fetch) ? LOCKOUT_REFUSED
                            : LOCKOUT_UNANSWERED);
    keep_fetch(&ticket->failed, NULL);
    keep_fetch(fetch->error == 0 ? &ticket->good : &ticket->failed, fetch);
}

/* ---- For a login ----------------------------------------------------------------------------- */

/* A new configuration does not make a ticket worse, so they are not kept with the hosts. */
static struct winrm_ticket *ticket_of(const struct winrm_host *host)
{
    char *key = text_format(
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

static int64_t age_ms(const struct fetch *fetch)
{
    return (live_now_us() - fetch->began_us) / 1000;
}

struct winrm_ticket_said winrm_ticket_for(struct winrm_host *host)
{
    struct winrm_ticket *ticket = ticket_of(host);
    struct winrm_ticket_said said = {.state = WINRM_TICKET_COMING};
    bool fetched = ticket->coming != NULL;

    fetch_collect(ticket, host->winrm->live);
    if (ticket->good != NULL && !fetched && ticket->good->ends <= time(NULL)) {
        keep_fetch(&ticket->good, NULL);
    }
    if (!fetched && !host->winrm->ending &&
        (ticket->good == NULL || age_ms(ticket->good) >= TICKET_FRESH_MS)) {
        fetch_begin(ticket, host);
    }
    if (ticket->good != NULL) {
        said = (struct winrm_ticket_said){
            WINRM_TICKET_READY, ticket->good->cache_name, ticket->good->service, NULL, true, false};
    } else if (ticket->coming == NULL && ticket->failed != NULL) {
        said.state = is_refused(ticket->failed) ? WINRM_TICKET_REFUSED : WINRM_TICKET_NONE;
        said.why = ticket->failed->why;
        said.remembered = !fetched;
        said.password_is_right = ticket->failed->logged_in;
    } else if (
        ticket->coming != NULL && host->keytab == NULL &&
        age_ms(ticket->coming) >= TICKET_PATIENCE_MS) {
        said.state = WINRM_TICKET_NONE;
        said.why = "no Kerberos ticket: the KDC does not answer";
    }
    return said;
}

bool winrm_ticket_drop(struct winrm_host *host)
{
    struct winrm_ticket *ticket = ticket_of(host);

    if (ticket->good != NULL && age_ms(ticket->good) < TICKET_AGAIN_MS &&
        ticket->good->ends > time(NULL)) {
        return false;
    }
    keep_fetch(&ticket->good, NULL);
    return true;
}

void winrm_tickets_free(struct winrm *winrm)
{
    struct winrm_ticket *ticket, *next;

    LL_FOREACH_SAFE(winrm->tickets, ticket, next)
    {
        fetch_collect(ticket, winrm->live);
        if (ticket->coming != NULL) {
            lockout_end(live_lockout(winrm->live), &ticket->coming->try, LOCKOUT_UNANSWERED);
        }
        fetch_release(ticket->good);
        fetch_release(ticket->coming);
        fetch_release(ticket->failed);
        free(ticket->key);
        free(ticket);
    }
}
