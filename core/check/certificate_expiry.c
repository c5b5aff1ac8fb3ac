#include "check/certificate_expiry.h"

#include "api/datetime.h"
#include "base/date.h"
#include "base/text.h"
#include "live/probe/handshake.h"
#include "system/certificate.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>
#include <uthash.h>

#define DAY_MS   INT64_C(86400000)
#define WARN_MS  (30 * DAY_MS) /* The check's title and the manual name this time, too. */
#define FRESH_MS 10000         /* A thousand groups must not read the same file each. */

enum source {
    FILE_READ_EACH_TIME = 0,
    FILE_READ_AT_RELOAD, /* A listener keeps the old certificate until then. */
    FILE_OF_SSH,
    SERVER_OF_ETCD,
    SERVER_OF_WINRM,
};

struct use {
    enum source source;
    const char *what, *advice;
};

#define RENEW_PEERS                                                                                \
    "renew it with baton certificates; see RENEWING THE CERTIFICATES in baton-peers(7)"

static const struct use
    etcd_client = {FILE_READ_EACH_TIME, "the client certificate for etcd", RENEW_PEERS},
    etcd_ca = {FILE_READ_EACH_TIME, "the CA certificate for etcd", RENEW_PEERS},
    etcd_server = {SERVER_OF_ETCD, "the certificate of etcd", RENEW_PEERS},
    peer = {FILE_READ_AT_RELOAD, "the certificate of this peer", RENEW_PEERS},
    peer_ca = {FILE_READ_AT_RELOAD, "the CA certificate of the peers", RENEW_PEERS},
    api =
        {FILE_READ_AT_RELOAD, "the certificate of the API", "replace the file, then baton reload"},
    api_own =
        {FILE_READ_AT_RELOAD, "the certificate of the API",
         "remove the file, then baton reload makes a new one; give that to the clients"},
    api_ca =
        {FILE_READ_AT_RELOAD, "the CA certificate of the API's clients",
         "replace the file, then baton reload"},
    ssh =
        {FILE_OF_SSH, "the ssh certificate",
         "sign the key again (ssh-keygen -s) and replace the file"},
    winrm_ca = {FILE_READ_EACH_TIME, "the CA certificate for WinRM", "replace the file"},
    winrm_server = {
        SERVER_OF_WINRM, "the certificate of WinRM",
        "give the HTTPS listener on that server a new certificate; see CERTIFICATES in batond(8)"};

struct seen { /* a file or a server */
    struct expiry *expiry;
    char *name;
    int64_t ends_ms;   /* 0: not known */
    int64_t loaded_ms; /* the end that it had at the first look */
    int64_t looked_ms;
    struct handshake *handshake;
    UT_hash_handle hh;
};

struct expiry {
    const struct config *config;
    struct world *live;
    char *api_file; /* the one that batond makes if <api> names none */
    char *home;     /* of batond's user; NULL: not looked up yet */
    struct seen *seen;
    int handshakes;
};

struct survey { /* of one group */
    struct expiry *expiry;
    int64_t now_ms;
    int count;
    int64_t ends_ms; /* the first end; 0: none is known */
    const struct use *use;
    const struct seen *first, *unread;
};

/* ---- One file or server ----------------------------------------------------------------- */

/* A server that is down keeps the end that it showed last. */
static void on_handshake(void *arg, int64_t ends_ms)
{
    struct seen *seen = arg;

    seen->handshake = NULL;
    seen->expiry->handshakes--;
    seen->ends_ms = ends_ms != 0 ? ends_ms : seen->ends_ms;
}

static void look_again(struct seen *seen, enum source source)
{
    struct expiry *expiry = seen->expiry;

    if (source == FILE_OF_SSH) {
        seen->ends_ms = certificate_ssh_ends_ms(seen->name);
    } else if (source != SERVER_OF_ETCD && source != SERVER_OF_WINRM) {
        seen->ends_ms = certificate_file_ends_ms(seen->name);
        seen->loaded_ms = seen->loaded_ms != 0 ? seen->loaded_ms : seen->ends_ms;
    } else if (seen->handshake == NULL) {
        seen->handshake = handshake_start(
            expiry->live, seen->name, source == SERVER_OF_ETCD ? config_etcd(expiry->config) : NULL,
            on_handshake, seen);
        expiry->handshakes += seen->handshake != NULL;
    }
}

/* `name` may be NULL. */
static void survey_add(struct survey *survey, const struct use *use, const char *name)
{
    struct seen *seen;
    int64_t ends_ms;

    if (name == NULL) {
        return;
    }
    HASH_FIND_STR(survey->expiry->seen, name, seen);
    if (seen == NULL) {
        seen = calloc(1, sizeof *seen);
        seen->expiry = survey->expiry;
        seen->name = strdup(name);
        HASH_ADD_STR(survey->expiry->seen, name, seen);
    }
    if (llabs(survey->now_ms - seen->looked_ms) >= FRESH_MS) {
        seen->looked_ms = survey->now_ms;
        look_again(seen, use->source);
    }
    survey->count++;
    ends_ms = seen->ends_ms;
    if (use->source == FILE_READ_AT_RELOAD && (ends_ms == 0 || seen->loaded_ms < ends_ms)) {
        ends_ms = seen->loaded_ms;
    }
    if (ends_ms == 0 && (use->source == SERVER_OF_ETCD || use->source == SERVER_OF_WINRM)) {
        survey->unread = seen;
    } else if (ends_ms != 0 && (survey->first == NULL || ends_ms < survey->ends_ms)) {
        survey->ends_ms = ends_ms;
        survey->use = use;
        survey->first = seen;
    }
}

static void survey_add_if_there(struct survey *survey, const struct use *use, const char *file)
{
    if (access(file, R_OK) == 0) {
        survey_add(survey, use, file);
    }
}

/* ---- What a group depends on ------------------------------------------------------------ */

static void survey_daemon(struct survey *survey)
{
    const struct config *config = survey->expiry->config;
    const struct config_etcd *etcd = config_etcd(config);

    if (config->peers != NULL) {
        survey_add(survey, &peer, config->peers->failsafe_certificate);
        survey_add(survey, &peer_ca, config->peers->failsafe_ca);
    }
    if (etcd != NULL) {
        survey_add(survey, &etcd_client, etcd->certificate_file);
        survey_add(survey, &etcd_ca, etcd->ca_file);
    }
    for (int i = 0; etcd != NULL && survey->expiry->live != NULL && i < etcd->n_endpoints; i++) {
        if (strncasecmp(etcd->endpoint[i], "https:", strlen("https:")) == 0) {
            survey_add(survey, &etcd_server, etcd->endpoint[i]);
        }
    }
    if (config->api.enabled) {
        survey_add(survey, &api, config->api.certificate);
        survey_add(survey, &api_ca, config->api.client_ca);
    }
    if (config->api.enabled && config->api.certificate == NULL) {
        survey_add_if_there(survey, &api_own, survey->expiry->api_file);
    }
}

/* Root runs ssh as the configured user. */
static const char *ssh_home(struct expiry *expiry)
{
    struct passwd entry, *found = NULL;
    char buffer[4096];
    int failed;

    if (expiry->home != NULL) {
        return expiry->home;
    }
    failed = geteuid() == 0 && expiry->config->user != NULL
                 ? getpwnam_r(expiry->config->user, &entry, buffer, sizeof buffer, &found)
                 : getpwuid_r(geteuid(), &entry, buffer, sizeof buffer, &found);
    expiry->home = strdup(failed == 0 && found != NULL ? found->pw_dir : "");
    return expiry->home;
}

/* ssh takes KEY-cert.pub beside the key that is named, or beside each of its default keys. */
static void survey_ssh(struct survey *survey, const struct config_node *node)
{
    static const char *const keys[] = {"rsa", "ecdsa", "ecdsa_sk", "ed25519", "ed25519_sk"};
    size_t count = node->ssh.identity != NULL ? 1 : sizeof keys / sizeof keys[0];

    for (size_t i = 0; i < count; i++) {
        char *file = node->ssh.identity != NULL
                         ? text_format("%s-cert.pub", node->ssh.identity)
                         : text_format("%s/.ssh/id_%s-cert.pub", ssh_home(survey->expiry), keys[i]);

        survey_add_if_there(survey, &ssh, file);
        free(file);
    }
}

static void survey_winrm(struct survey *survey, const struct config_node *node)
{
    struct world *live = survey->expiry->live;
    char *url = live != NULL ? handshake_winrm_url(live, node) : NULL;

    survey_add(survey, &winrm_ca, node->winrm.ca_file);
    survey_add(survey, &winrm_server, url);
    free(url);
}

/* ---- In words --------------------------------------------------------------------------- */

static void say_soon(const struct survey *survey, struct readiness_word *word)
{
    int64_t left_ms = survey->ends_ms - survey->now_ms, days = left_ms / DAY_MS;
    bool renewed = survey->first->ends_ms - survey->now_ms > WARN_MS;
    char date[DATE_SIZE], when[32];

    if (days >= 2) {
        snprintf(when, sizeof when, "ends in %lld days,", (long long)days);
    } else {
        snprintf(when, sizeof when, "%s", left_ms > 0 ? "ends within 2 days," : "has ended");
    }
    word->outcome = GROUP_FAIL;
    snprintf(
        word->detail, sizeof word->detail, "%s %s at %s (%.120s%s)", survey->use->what, when,
        date_text(survey->ends_ms, false, date), survey->first->name,
        renewed ? " is renewed, but needs a reload" : "");
    snprintf(
        word->advice, sizeof word->advice, "%s", renewed ? "baton reload" : survey->use->advice);
}

/* A server that does not answer is no failure here: the lease and the login report that. */
static void say_later(const struct survey *survey, struct readiness_word *word)
{
    struct text_buffer text = {word->detail, sizeof word->detail, 0};
    char date[DATE_SIZE];

    word->outcome = GROUP_OK;
    if (survey->first != NULL) {
        text_append(
            &text, "the first certificate ends on %.10s", date_text(survey->ends_ms, false, date));
    } else {
        text_append(&text, "no certificate with an end date was found");
    }
    if (survey->unread != NULL) {
        text_append(&text, "; %s has not shown its certificate", survey->unread->name);
    }
}

int certificate_expiry_ask(
    struct expiry *expiry, const struct config_group *group, struct readiness_word *word)
{
    struct survey survey = {.expiry = expiry, .now_ms = datetime_now()};

    survey_daemon(&survey);
    for (int i = 0; i < group->n_nodes; i++) {
        if (group->node[i].transport == CONFIG_SSH) {
            survey_ssh(&survey, &group->node[i]);
        } else if (group->node[i].transport == CONFIG_WINRM) {
            survey_winrm(&survey, &group->node[i]);
        }
    }
    for (int i = 0; i < group->n_hosts; i++) {
        survey_winrm(&survey, &group->host[i]);
    }
    word->ends_ms = survey.ends_ms;
    if (survey.first != NULL && survey.ends_ms - survey.now_ms <= WARN_MS) {
        say_soon(&survey, word);
    } else {
        say_later(&survey, word);
    }
    return survey.count;
}

/* ---- Life ------------------------------------------------------------------------------- */

struct expiry *certificate_expiry_new(
    const struct config *config, const char *state_directory, struct world *live)
{
    struct expiry *expiry = calloc(1, sizeof *expiry);

    expiry->config = config;
    expiry->live = live;
    expiry->api_file = text_format("%s/" CONFIG_API_CERTIFICATE, state_directory);
    return expiry;
}

bool certificate_expiry_is_busy(const struct expiry *expiry)
{
    return expiry->handshakes > 0;
}

void certificate_expiry_free(struct expiry *expiry)
{
    struct seen *seen, *next;

    if (expiry == NULL) {
        return;
    }
    seen = expiry->seen;
    HASH_CLEAR(hh, expiry->seen);
    for (; seen != NULL; seen = next) {
        next = seen->hh.next;
        handshake_cancel(seen->handshake);
        free(seen->name);
        free(seen);
    }
    free(expiry->api_file);
    free(expiry->home);
    free(expiry);
}
