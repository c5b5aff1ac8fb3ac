#include "check/etcd_health.h"

#include "base/text.h"
#include "live/etcd/store_survey.h"
#include "live/internal.h"
#include "live/resolve.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#define FRESH_MS     10000 /* how long a survey or a resolved name is used */
#define FULL_PERCENT 80    /* of the quota; baton-peers(7) names this, and the next two */
/* How many revisions an etcd may keep before it is taken to have no automatic compaction. */
#define HISTORY_MAX_NEVER_COMPACTED 1000
#define HISTORY_MAX                 100000

#define SET_TEXT(field, ...)        snprintf(field, sizeof(field), __VA_ARGS__)

struct name {
    char *name;
    char addresses[PLACEMENT_ADDRESSES_MAX];
    int64_t asked_ms;
    struct resolve *query;
    UT_hash_handle hh;
};

struct etcd_health {
    struct world *world;
    bool peers;
    struct store_survey *survey; /* NULL: none is under way */
    int64_t surveyed_ms;
    struct etcd_report report;
    struct name *names;
};

/* ---- Quorum --------------------------------------------------------------------------------- */

/* A member that advertises only loopback is on the machine that answered. */
static int locate_member(
    const struct etcd_report *report, const struct etcd_member *member,
    const struct placement *placement)
{
    bool only_loopback = true;
    int node;

    for (int i = 0; i < member->n_urls; i++) {
        if (!etcd_placement_is_loopback(member->url[i])) {
            only_loopback = false;
            node = etcd_placement_node_of(placement, member->url[i]);
            if (node != GROUP_NOBODY) {
                return node;
            }
        }
    }
    node = only_loopback || report->n_members == 1
               ? etcd_placement_node_of(placement, report->listed_by)
               : GROUP_NOBODY;
    return node != GROUP_NOBODY ? node : etcd_placement_node_named(placement, member->name);
}

/* Only a member that is a configured endpoint can be seen to be down. */
static bool is_down(const struct etcd_report *report, const struct etcd_member *member)
{
    for (int i = 0; i < report->n_servers; i++) {
        for (int j = 0; report->server[i].silent && j < member->n_urls; j++) {
            if (strcmp(report->server[i].url, member->url[j]) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* etcd may keep its majority, and still be out of everybody's reach. */
static void judge_endpoints(
    const struct etcd_report *report, const struct placement *placement,
    struct readiness_word *word)
{
    const char *endpoint[ETCD_MEMBERS_MAX];
    struct run_store store;

    for (int i = 0; i < report->n_servers; i++) {
        endpoint[i] = report->server[i].url;
    }
    store = etcd_placement_of_endpoints(placement, report->n_servers, endpoint);
    for (int i = 0; i < placement->site->n_nodes; i++) {
        if (store.on_node[i] > 0 && store.on_node[i] == store.n_members) {
            word->outcome = GROUP_FAIL;
            SET_TEXT(
                word->detail,
                "if %s dies, no node can take over: it has every configured endpoint of etcd",
                placement->site->node[i].name);
            SET_TEXT(
                word->advice,
                "run three etcd members on three machines, and list each as an <endpoint>");
        }
    }
}

/* A member on a node that is down is not counted as down: the node itself is reported. */
static void judge_quorum(
    const struct etcd_report *report, const struct placement *placement,
    struct readiness_word *word)
{
    struct run_store store = {.n_members = report->n_members};
    const struct etcd_member *down = NULL;
    int n_down = 0, node;

    for (int i = 0; i < report->n_members; i++) {
        node = locate_member(report, &report->member[i], placement);
        if (node != GROUP_NOBODY) {
            store.on_node[node]++;
        } else if (is_down(report, &report->member[i])) {
            down = &report->member[i];
            n_down++;
        }
    }
    word->outcome = GROUP_FAIL;
    if ((node = etcd_placement_critical_node(&store, 0)) != GROUP_NOBODY) {
        SET_TEXT(
            word->detail,
            "if %s dies, etcd loses its majority and no node can take over: %s has %d of %d etcd "
            "members",
            placement->site->node[node].name, placement->site->node[node].name, store.on_node[node],
            store.n_members);
        SET_TEXT(word->advice, "run three etcd members on three machines; see baton-peers(7)");
    } else if (
        down != NULL && (node = etcd_placement_critical_node(&store, n_down)) != GROUP_NOBODY) {
        SET_TEXT(
            word->detail,
            "if %s dies, etcd loses its majority and no node can take over: the etcd member %s "
            "does not answer",
            placement->site->node[node].name, down->name);
        SET_TEXT(word->advice, "start etcd at %s, or repair the network to it", down->url[0]);
    } else if (report->n_members > 0) {
        word->outcome = GROUP_OK;
        SET_TEXT(
            word->detail, "%d member%s; no node is needed for a majority", store.n_members,
            store.n_members == 1 ? "" : "s");
        judge_endpoints(report, placement, word);
    } else {
        word->outcome = GROUP_UNKNOWN;
        SET_TEXT(word->detail, "etcd has not listed its members: %.200s", report->error);
        SET_TEXT(word->advice, "see whether etcd runs: etcdctl member list");
        judge_endpoints(report, placement, word);
    }
}

/* ---- Space and compaction ------------------------------------------------------------------- */

static void set_no_metrics(struct readiness_word *word)
{
    word->outcome = GROUP_UNKNOWN;
    SET_TEXT(word->detail, "no endpoint of etcd has answered GET /metrics");
    SET_TEXT(word->advice, "see whether etcd runs: etcdctl endpoint status");
}

static double percent_used(const struct etcd_server *server)
{
    return 100 * (double)server->size_bytes / (double)server->quota_bytes;
}

static void judge_space(const struct etcd_report *report, struct readiness_word *word)
{
    const struct etcd_server *fullest = NULL;

    for (int i = 0; i < report->n_servers; i++) {
        const struct etcd_server *server = &report->server[i];

        if (server->quota_bytes > 0 &&
            (fullest == NULL || percent_used(server) > percent_used(fullest))) {
            fullest = server;
        }
    }
    SET_TEXT(word->advice, "compact and defragment etcd; see WHEN ETCD FILLS UP in baton-peers(7)");
    if (report->no_space) {
        word->outcome = GROUP_FAIL;
        SET_TEXT(
            word->detail,
            "etcd is full (alarm NOSPACE) and accepts no writes, so no node can take over");
    } else if (fullest == NULL) {
        set_no_metrics(word);
    } else {
        word->outcome = percent_used(fullest) >= FULL_PERCENT ? GROUP_FAIL : GROUP_OK;
        SET_TEXT(
            word->detail, "%s%.100s uses %.0f%% of its quota of %.4g MiB",
            word->outcome == GROUP_FAIL ? "etcd is filling up: " : "", fullest->url,
            percent_used(fullest), (double)fullest->quota_bytes / (1 << 20));
    }
}

/* Only the leader compacts, and any member may lead: so all need the setting. If it is not on their
 * command lines, only the history shows whether they have it. */
static void judge_compaction(const struct etcd_report *report, struct readiness_word *word)
{
    const struct etcd_server *unset = NULL;
    bool answered = false;
    long long history;

    for (int i = 0; i < report->n_servers; i++) {
        const struct etcd_server *server = &report->server[i];

        answered = answered || server->revision > 0;
        unset = server->revision > 0 && !server->auto_compaction ? server : unset;
    }
    if (!answered) {
        set_no_metrics(word);
        return;
    }
    word->outcome = GROUP_OK;
    if (unset == NULL) {
        SET_TEXT(word->detail, "automatic compaction is on");
        return;
    }
    history = unset->revision - unset->compacted;
    SET_TEXT(
        word->advice,
        "start each etcd member with --auto-compaction-retention=1h; see baton-peers(7)");
    if (unset->compacted == 0) {
        word->outcome = history >= HISTORY_MAX_NEVER_COMPACTED ? GROUP_FAIL : GROUP_UNKNOWN;
        SET_TEXT(
            word->detail,
            "no compaction so far (revision %lld), and %.100s shows no setting for it: without "
            "compaction etcd fills up",
            history, unset->url);
    } else {
        word->outcome = history >= HISTORY_MAX ? GROUP_FAIL : GROUP_OK;
        SET_TEXT(word->detail, "the last compaction was %lld revisions ago", history);
    }
}

void etcd_health_judge(
    const struct etcd_report *report, enum readiness_fact fact, const struct placement *placement,
    struct readiness_word *word)
{
    if (fact == READINESS_ETCD_QUORUM) {
        judge_quorum(report, placement, word);
    } else if (fact == READINESS_ETCD_SPACE) {
        judge_space(report, word);
    } else {
        judge_compaction(report, word);
    }
}

/* ---- Names ---------------------------------------------------------------------------------- */

/* A name that can't be resolved now keeps the addresses that it had. */
static void on_resolved(void *arg, struct evutil_addrinfo *found, const char *why)
{
    struct name *name = arg;

    (void)why;
    name->query = NULL;
    if (found != NULL) {
        etcd_placement_format_addresses(found, name->addresses);
        evutil_freeaddrinfo(found);
    }
}

static void resolve_cached(void *arg, const char *host, char addresses[PLACEMENT_ADDRESSES_MAX])
{
    struct etcd_health *health = arg;
    int64_t now_ms = world_now_ms(health->world);
    struct name *name;

    HASH_FIND_STR(health->names, host, name);
    if (name == NULL) {
        name = calloc(1, sizeof *name);
        name->name = strdup(host);
        name->asked_ms = now_ms - FRESH_MS;
        HASH_ADD_STR(health->names, name, name);
    }
    if (name->query == NULL && now_ms - name->asked_ms >= FRESH_MS) {
        name->asked_ms = now_ms;
        name->query = resolve_start(live_of(health->world), host, 0, on_resolved, name);
    }
    text_copy(addresses, PLACEMENT_ADDRESSES_MAX, name->addresses);
}

/* ---- Surveys -------------------------------------------------------------------------------- */

/* Judging each group once starts the lookups of all the names that the checks will need. */
static void on_survey(void *arg, const struct etcd_report *report)
{
    struct etcd_health *health = arg;
    const struct config *config = live_config(live_of(health->world));
    bool first = health->report.n_members == 0;

    health->survey = NULL;
    health->report = *report;
    for (int i = 0; first && i < config->n_groups; i++) {
        struct site site = {0};
        struct placement placement = {&site, health->peers, resolve_cached, health};
        struct readiness_word word;

        config_site(config, &config->group[i], &site);
        judge_quorum(report, &placement, &word);
    }
}

static void start_survey(struct etcd_health *health)
{
    health->surveyed_ms = world_now_ms(health->world);
    health->survey = store_survey_start(live_of(health->world), on_survey, health);
}

void etcd_health_check(
    struct etcd_health *health, enum readiness_fact fact, const struct site *site,
    struct readiness_word *word)
{
    struct placement placement = {site, health->peers, resolve_cached, health};

    etcd_health_judge(&health->report, fact, &placement, word);
    if (health->survey == NULL && world_now_ms(health->world) - health->surveyed_ms >= FRESH_MS) {
        start_survey(health);
    }
}

bool etcd_health_is_busy(const struct etcd_health *health)
{
    if (health == NULL) {
        return false;
    }
    for (const struct name *name = health->names; name != NULL; name = name->hh.next) {
        if (name->query != NULL && world_now_ms(health->world) - name->asked_ms < STORE_SURVEY_MS) {
            return true;
        }
    }
    return health->survey != NULL;
}

struct etcd_health *etcd_health_new(const struct config *config, struct world *live)
{
    struct etcd_health *health;

    if (config_etcd(config) == NULL) {
        return NULL;
    }
    health = calloc(1, sizeof *health);
    health->world = live;
    health->peers = config->peers != NULL;
    SET_TEXT(health->report.error, "no answer yet");
    start_survey(health);
    return health;
}

void etcd_health_free(struct etcd_health *health)
{
    struct name *name, *next;

    if (health == NULL) {
        return;
    }
    store_survey_cancel(health->survey);
    name = health->names;
    HASH_CLEAR(hh, health->names);
    for (; name != NULL; name = next) {
        next = name->hh.next;
        resolve_cancel(name->query);
        free(name->name);
        free(name);
    }
    free(health);
}
