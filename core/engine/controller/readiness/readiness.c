/* Runs readiness checks and keeps their results, as one item per node or one for the group. */
#include "engine/controller/readiness.h"

#include "base/date.h"
#include "base/memory.h"
#include "base/text.h"
#include "engine/server.h"

#include <assert.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define CHECK_SKIPPED        1 /* the value that check_runner.lua returns for "skipped" */
#define CHECK_FENCING_TOKENS INT_MAX
#define TOKENS_TRY_MS        10000

struct entry {
    struct readiness *readiness;
    struct readiness_item item;
    int check; /* index of a policy check, CHECK_FENCING_TOKENS, or -1 - enum readiness_fact */
    bool due;  /* the check is queued until its node runs fewer than `at_once` */
    struct policy_task *task;
    struct server_turn turn;
    uint64_t key;   /* not 0: the check is about the server, and equal to those with the same key */
    int64_t ran_ms; /* when this group itself last began the check */
    uint64_t timer; /* timer that makes a group-wide check complete asynchronously */
};

struct readiness {
    struct readiness_setup setup;
    int at_once;             /* maximum number of concurrent checks per node */
    int64_t shared_since_ms; /* results of other groups count only from this time on */
    int count;
    struct entry *entry;
};

static const struct {
    const char *name, *title;
} facts[READINESS_FACTS] = {
    [READINESS_ETCD_QUORUM] = {"etcd-quorum", "etcd survives the loss of any one node"},
    [READINESS_ETCD_SPACE] = {"etcd-space", "etcd has free space"},
    [READINESS_ETCD_COMPACTION] = {"etcd-compaction", "etcd compacts its history"},
    [READINESS_ETCD_ACCESS] = {"etcd-access", "etcd refuses clients without credentials"},
    [READINESS_FENCE] = {"fence", "the handling of an unreachable server is configured"},
    [READINESS_DRILL] = {"drill", "a planned move was tested recently"},
    [READINESS_CERTIFICATES] = {"certificates", "Baton's own certificates last another 30 days"},
};

static void start_queued_checks(struct readiness *readiness);

bool readiness_is_builtin(const struct readiness_item *item)
{
    int i;

    for (i = 0; i < READINESS_FACTS && item->name != facts[i].name; i++) {
    }
    return i < READINESS_FACTS;
}

static void copy_line(char *to, size_t size, const char *text)
{
    text_copy(to, size, text != NULL ? text : "");
    text_replace_controls(to, "");
}

/* A pass with advice is a question. */
static void store_result(
    struct entry *entry, enum group_outcome outcome, const char *detail, const char *advice)
{
    struct readiness *readiness = entry->readiness;
    struct readiness_item before = entry->item, *item = &entry->item;
    int64_t now_ms = world_now_ms(readiness->setup.world);
    bool has_failed = item->asked && item->outcome == GROUP_FAIL;

    if (has_failed && outcome == GROUP_UNKNOWN) { /* A failure stands until the check passes. */
        outcome = GROUP_FAIL;
        detail = before.detail;
        advice = before.advice;
    }
    item->busy = false;
    server_release(&entry->turn);
    if (!item->asked || item->outcome != outcome) {
        item->since_ms = now_ms;
    }
    item->asked = true;
    item->at_ms = now_ms;
    item->outcome = outcome;
    item->is_question = outcome == GROUP_OK && advice != nullptr && advice[0] != '\0';
    copy_line(item->detail, sizeof item->detail, detail);
    copy_line(item->advice, sizeof item->advice, advice);
    start_queued_checks(readiness);
    if (readiness->setup.on_change != NULL) {
        readiness->setup.on_change(readiness->setup.arg, item, &before);
    }
}

static void on_task_done(void *arg, const struct policy_result *result)
{
    struct entry *entry = arg;
    const char *advice = result->more;
    int count;
    const struct policy_check *check =
        &policy_readiness_checks(entry->readiness->setup.policy, &count)[entry->check];

    entry->task = NULL;
    entry->item.skipped = result->outcome == GROUP_OK && result->value == CHECK_SKIPPED;
    if (result->broken) {
        advice = "correct the check: its script has an error";
    } else if (advice == NULL && result->outcome != GROUP_OK) {
        advice = check->advice;
    }
    store_result(entry, result->broken ? GROUP_UNKNOWN : result->outcome, result->detail, advice);
}

static void on_builtin_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct entry *entry = arg;
    struct readiness_fact_result fact_result = {.outcome = GROUP_UNKNOWN};

    (void)request;
    (void)result;
    entry->timer = 0;
    entry->readiness->setup.fact(
        entry->readiness->setup.arg, (enum readiness_fact)(-1 - entry->check), &fact_result);
    entry->item.ends_ms = fact_result.ends_ms;
    store_result(
        entry, fact_result.outcome, fact_result.detail,
        fact_result.outcome == GROUP_OK ? "" : fact_result.advice);
}

static void on_start_failed(void *arg, uint64_t request, const struct world_result *result)
{
    struct entry *entry = arg;

    (void)request;
    (void)result;
    entry->timer = 0;
    store_result(entry, GROUP_UNKNOWN, "the check could not run: too many requests at once", "");
}

static void on_token_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct entry *entry = arg;
    /* exit code 255 comes from ssh itself */
    bool answered = result->code > 0 && result->code != 255;

    (void)request;
    entry->timer = 0;
    if (result->outcome != WORLD_UNKNOWN) {
        store_result(entry, GROUP_OK, "the server can write its fencing token", "");
        return;
    }
    store_result(
        entry, answered ? GROUP_FAIL : GROUP_UNKNOWN, result->detail,
        !answered ? "check that the server is reachable and that its disk responds"
                  : "make the directory for fencing tokens writable on this server, or name "
                    "another one: <fencing-tokens directory=\"…\"/>. Until then this server is the "
                    "last choice, and a second controller goes undetected on it");
}

static void test_fencing_token(struct entry *entry)
{
    struct world *world = entry->readiness->setup.world;
    const struct site *site = policy_site(entry->readiness->setup.policy);
    struct world_request request = {
        .kind = WORLD_FENCING_TOKEN, .timeout_ms = TOKENS_TRY_MS, .group = site->group};

    request.u.fencing_token.op = WORLD_FENCING_TOKEN_TRY;
    request.u.fencing_token.node = site->node[entry->item.node].name;
    request.u.fencing_token.epoch = world->ops->wall_ms(world); /* each test needs a higher one */
    entry->timer = world_start(world, &request, on_token_reply, entry);
}

static int get_check_node(const struct entry *entry)
{
    return entry->item.node != GROUP_NOBODY ? entry->item.node : 0;
}

/* Returns another group's pass of the same check, if that is the newest result on the server. */
static const struct entry *find_shared_pass(const struct entry *entry)
{
    const struct server_member *m = entry->key != 0 ? entry->turn.member : NULL;
    const struct entry *newest = NULL;
    int64_t since_ms = entry->item.at_ms > entry->readiness->shared_since_ms
                           ? entry->item.at_ms
                           : entry->readiness->shared_since_ms;

    for (m = m != NULL ? m->server->members : NULL; m != NULL; m = m->next) {
        for (int i = 0; m->readiness != NULL && i < m->readiness->count; i++) {
            const struct entry *other = &m->readiness->entry[i];

            if (other->key == entry->key && other->item.node == m->node && !other->item.busy &&
                other->ran_ms > since_ms) {
                newest = other;
                since_ms = other->ran_ms;
            }
        }
    }
    if (newest == nullptr || newest->item.outcome != GROUP_OK || newest->item.is_question) {
        return nullptr;
    }
    return newest;
}

static void on_shared_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct entry *entry = arg;
    char detail[GROUP_TEXT_MAX];

    (void)request;
    (void)result;
    entry->timer = 0;
    memcpy(detail, entry->item.detail, sizeof detail);
    store_result(entry, GROUP_OK, detail, "");
}

static enum group_outcome find_stub(const struct entry *entry)
{
    return world_check_stub(entry->readiness->setup.world, entry->item.node, entry->item.name);
}

static void on_stub_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct entry *entry = arg;

    (void)request;
    (void)result;
    entry->timer = 0;
    store_result(entry, find_stub(entry), "as the scenario says", "");
}

/* Runs a check as soon as it has its turn on the server. */
static void run_check(void *arg)
{
    struct entry *entry = arg;
    struct readiness *readiness = entry->readiness;
    struct world_request moment = {.kind = WORLD_SLEEP};
    int count;
    const struct policy_check *checks = policy_readiness_checks(readiness->setup.policy, &count);
    const struct entry *shared = find_shared_pass(entry);
    struct baton_error error;

    if (find_stub(entry) != GROUP_UNKNOWN) {
        entry->timer = world_start(readiness->setup.world, &moment, on_stub_timer, entry);
        return;
    }
    if (shared != NULL) {
        memcpy(entry->item.detail, shared->item.detail, sizeof entry->item.detail);
        entry->item.skipped = shared->item.skipped;
        entry->timer = world_start(readiness->setup.world, &moment, on_shared_timer, entry);
        return;
    }
    if (entry->check < 0) {
        entry->timer = world_start(readiness->setup.world, &moment, on_builtin_timer, entry);
        return;
    }
    if (!server_acquire(&entry->turn)) {
        return;
    }
    entry->ran_ms = world_now_ms(readiness->setup.world);
    if (entry->check == CHECK_FENCING_TOKENS) {
        test_fencing_token(entry);
        return;
    }
    entry->task = policy_start_task(
        readiness->setup.policy, POLICY_CHECK, entry->check, get_check_node(entry),
        world_now_ms(readiness->setup.world) + checks[entry->check].timeout_ms, on_task_done, entry,
        &error);
    if (entry->task == NULL) {
        entry->timer = world_start(readiness->setup.world, &moment, on_start_failed, entry);
    }
}

static void start_check(struct entry *entry)
{
    entry->due = false;
    entry->item.busy = true;
    entry->turn = (struct server_turn){
        .member = policy_get_member(entry->readiness->setup.policy, get_check_node(entry)),
        .class = SERVER_BACKGROUND,
        .on_granted = run_check,
        .arg = entry,
    };
    run_check(entry);
}

int readiness_count_running(const struct readiness *readiness, int node)
{
    int busy = 0;

    for (int i = 0; i < readiness->count; i++) {
        busy += readiness->entry[i].item.busy && readiness->entry[i].item.node == node;
    }
    return busy;
}

bool readiness_is_about_data(const char *name)
{
    static const char *const names[] = {"local-data", "mailboxes",  "paths",
                                        "share-same", "share-used", READINESS_DRILL_FINDINGS};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return strncmp(name, "same-", strlen("same-")) == 0;
}

int readiness_find(const struct readiness *checks, const char *name)
{
    for (int i = 0; checks != NULL && i < readiness_count(checks); i++) {
        if (strcmp(readiness_get_item(checks, i)->name, name) == 0) {
            return i;
        }
    }
    return -1;
}

bool readiness_is_busy(const struct readiness *readiness, int node)
{
    for (int i = 0; i < readiness->count; i++) {
        const struct entry *entry = &readiness->entry[i];

        if ((node == GROUP_NOBODY || entry->item.node == node) &&
            (entry->due || entry->item.busy)) {
            return true;
        }
    }
    return false;
}

static void start_queued_checks(struct readiness *readiness)
{
    for (int i = 0; i < readiness->count; i++) {
        struct entry *entry = &readiness->entry[i];
        int room = entry->item.node == GROUP_NOBODY ? 1 : readiness->at_once;

        if (entry->due && !entry->item.busy &&
            readiness_count_running(readiness, entry->item.node) < room) {
            start_check(entry);
        }
    }
}

void readiness_run_check(struct readiness *readiness, int index)
{
    assert(index >= 0 && index < readiness->count);
    if (!readiness->entry[index].item.busy) {
        start_check(&readiness->entry[index]);
    }
}

void readiness_run_all(struct readiness *readiness, int at_once)
{
    assert(at_once > 0);
    readiness->at_once = at_once;
    readiness->shared_since_ms = world_now_ms(readiness->setup.world);
    for (int i = 0; i < readiness->count; i++) {
        readiness->entry[i].due = true;
    }
    start_queued_checks(readiness);
}

void readiness_check_drill(
    const char *group, int64_t drilled_ms, int64_t wall_ms,
    struct readiness_fact_result *fact_result)
{
    int64_t age_ms = wall_ms > drilled_ms ? wall_ms - drilled_ms : 0;
    long long hours = (long long)(age_ms / 3600000);

    snprintf(
        fact_result->advice, sizeof fact_result->advice,
        "test a move at a quiet hour: baton drill %s --wait", group);
    if (drilled_ms <= 0) {
        fact_result->outcome = GROUP_UNKNOWN;
        snprintf(
            fact_result->detail, sizeof fact_result->detail, "no planned move is in the journal");
        return;
    }
    fact_result->outcome = age_ms <= READINESS_DRILL_MS ? GROUP_OK : GROUP_FAIL;
    if (hours == 0) {
        snprintf(fact_result->detail, sizeof fact_result->detail, "within the last hour");
    } else {
        char age[DATE_SIZE];

        snprintf(
            fact_result->detail, sizeof fact_result->detail, "%s ago",
            date_format_duration(hours * 3600000, age, sizeof age));
    }
}

/* Returns the `key` of a check. */
static uint64_t hash_check(const struct policy *policy, const char *name, int check, int node)
{
    const struct site *site = policy_site(policy);
    int count;

    if (node == GROUP_NOBODY || (check != CHECK_FENCING_TOKENS &&
                                 !policy_readiness_checks(policy, &count)[check].per_server)) {
        return 0;
    }
    return site_hash_elements(
        text_hash(text_hash(TEXT_HASH + site->token_directory[node], name), site->ssh_user[node]),
        site->fence, site->n_fences);
}

/* Shows the results to the other groups on the same servers, or with NULL no longer. */
static void publish_results(const struct readiness_setup *setup, const struct readiness *readiness)
{
    for (int i = 0; i < setup->n_nodes && policy_get_member(setup->policy, i) != NULL; i++) {
        policy_get_member(setup->policy, i)->readiness = readiness;
    }
}

static void add_check(
    struct readiness *readiness, const char *name, const char *title, int check, int node)
{
    struct entry *entry = &readiness->entry[readiness->count++];

    entry->readiness = readiness;
    entry->check = check;
    entry->key = hash_check(readiness->setup.policy, name, check, node);
    entry->item.name = name;
    entry->item.title = title;
    entry->item.node = node;
    entry->item.outcome = GROUP_UNKNOWN;
}

static void add_policy_check(
    struct readiness *readiness, const struct policy_check *check, int index)
{
    if (check->on == POLICY_ON_GROUP) {
        add_check(readiness, check->name, check->title, index, GROUP_NOBODY);
        return;
    }
    for (int node = 0; node < readiness->setup.n_nodes; node++) {
        add_check(readiness, check->name, check->title, index, node);
    }
}

struct readiness *readiness_new(const struct readiness_setup *setup)
{
    struct readiness *readiness = memory_calloc(1, sizeof *readiness);
    int n_checks, n_facts = setup->certificates ? READINESS_FACTS : READINESS_CERTIFICATES;
    const struct policy_check *checks = policy_readiness_checks(setup->policy, &n_checks);
    int n_etcd_facts = setup->preflight ? READINESS_ETCD_FACTS : READINESS_ETCD_ACCESS;
    size_t room = (size_t)(n_checks + 1) * (size_t)setup->n_nodes + READINESS_FACTS;

    readiness->entry = memory_calloc(room, sizeof readiness->entry[0]);
    readiness->setup = *setup;
    readiness->at_once = 1;
    readiness->shared_since_ms = world_now_ms(setup->world);
    publish_results(setup, readiness);
    for (int i = 0; setup->etcd && i < n_etcd_facts; i++) {
        add_check(readiness, facts[i].name, facts[i].title, -1 - i, GROUP_NOBODY);
    }
    for (int i = 0; i < n_checks; i++) {
        if (setup->preflight || !checks[i].preflight_only) {
            add_policy_check(readiness, &checks[i], i);
        }
    }
    for (int i = 0; setup->fencing_tokens && i < setup->n_nodes; i++) {
        add_check(
            readiness, READINESS_FENCING_TOKENS, "the server can store a fencing token",
            CHECK_FENCING_TOKENS, i);
    }
    for (int i = READINESS_ETCD_FACTS; setup->fact != NULL && i < n_facts; i++) {
        add_check(readiness, facts[i].name, facts[i].title, -1 - i, GROUP_NOBODY);
    }
    return readiness;
}

void readiness_free(struct readiness *readiness)
{
    if (readiness == NULL) {
        return;
    }
    for (int i = 0; i < readiness->count; i++) {
        struct entry *entry = &readiness->entry[i];

        server_release(&entry->turn);
        policy_cancel_task(entry->task);
        world_cancel(readiness->setup.world, entry->timer);
    }
    publish_results(&readiness->setup, NULL);
    memory_free(readiness->entry);
    memory_free(readiness);
}

int readiness_count(const struct readiness *readiness)
{
    return readiness->count;
}

const struct readiness_item *readiness_get_item(const struct readiness *readiness, int index)
{
    assert(index >= 0 && index < readiness->count);
    return &readiness->entry[index].item;
}

struct readiness_summary readiness_summary(const struct readiness *readiness)
{
    struct readiness_summary sum = {.count = readiness->count, .first = -1};

    for (int i = 0; i < readiness->count; i++) {
        const struct readiness_item *item = &readiness->entry[i].item;

        if (!item->asked) {
            continue;
        }
        sum.asked++;
        sum.ends_ms = item->ends_ms != 0 ? item->ends_ms : sum.ends_ms;
        sum.ok += item->outcome == GROUP_OK;
        sum.unknown += item->outcome == GROUP_UNKNOWN;
        if (item->outcome == GROUP_FAIL) {
            sum.first = sum.fail == 0 ? i : sum.first;
            sum.fail++;
        } else if (item->outcome == GROUP_UNKNOWN && sum.first < 0) {
            sum.first = i;
        }
    }
    return sum;
}
