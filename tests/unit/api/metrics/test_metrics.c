/* Prometheus' text, over scripted controllers: what is counted when, names that don't behave, and
 * the manual's table of metrics. */
#include "api/metrics/metrics.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODES 2

/* ---- A controller that is told what it is --------------------------------------------------- */

struct controller {
    struct group group;
    struct group_node node[NODES];
    struct group_health health[NODES][3];
    struct group_resource resource[NODES][2];
    struct group_start_failure failure; /* of server02 */
    enum group_answer serves;
};

static int64_t now_ms;
static struct controller mail;
static struct controller *const all[] = {&mail};
static struct metrics *metrics;
static char *text;
static size_t want; /* bytes of a piece */

const struct group *controller_group(const struct controller *controller)
{
    return &controller->group;
}

const struct policy *controller_policy(const struct controller *controller)
{
    (void)controller;
    return NULL;
}

struct policy_usage policy_usage(const struct policy *policy)
{
    (void)policy;
    return (struct policy_usage){
        .memory = 4096, .memory_max = 1 << 20, .entries = 7, .ran_ns = 1500000};
}

void controller_lease(const struct controller *controller, struct controller_lease *out)
{
    (void)controller;
    memset(out, 0, sizeof *out);
    out->renewals = 12;
    out->failures = 1;
    out->guard_ms = now_ms + 1;
}

static struct controller_sight sight;

void controller_sight(const struct controller *controller, struct controller_sight *out)
{
    (void)controller;
    *out = sight;
}

void controller_service(const struct controller *controller, struct controller_service *out)
{
    out->level = controller->serves == GROUP_NO ? SERVICE_DOWN : SERVICE_UP;
}

const char *controller_resource_detail(const struct controller *controller, int node, int resource)
{
    return controller->resource[node][resource].status.detail;
}

const struct group_start_failure *controller_start_failure(
    const struct controller *controller, int node)
{
    return node == 1 && controller->failure.step[0] != '\0' ? &controller->failure : NULL;
}

const struct readiness *controller_readiness(const struct controller *controller)
{
    (void)controller;
    return NULL;
}

struct readiness_sum readiness_sum(const struct readiness *readiness)
{
    (void)readiness;
    return (struct readiness_sum){0};
}

static int64_t on_now(struct world *world)
{
    (void)world;
    return now_ms;
}

static const struct world_ops ops = {.now_ms = on_now, .wall_ms = on_now};
static struct world world = {&ops};

/* ---- Saying and asking ---------------------------------------------------------------------- */

static void set_up(void)
{
    int i;

    now_ms = 1000000;
    want = SIZE_MAX;
    memset(&mail, 0, sizeof mail);
    mail.group =
        (struct group){.name = "mail",
                       .n_nodes = NODES,
                       .node = mail.node,
                       .phase = GROUP_RUNNING,
                       .rules = {.n_probes = 2, .probe = {{.name = "smtp"}, {.name = "web"}}}};
    for (i = 0; i < NODES; i++) {
        snprintf(mail.node[i].name, GROUP_NAME_MAX, "server0%d", i + 1);
        mail.node[i].health = mail.health[i];
        mail.node[i].resource = mail.resource[i];
    }
    mail.node[0].state = FSM_ACTIVE;
    mail.node[1].state = FSM_STANDBY;
    metrics = metrics_new(&world, all, 1);
}

static void tear_down(void)
{
    metrics_free(metrics);
    free(text);
    text = NULL;
}

static void write_text(void)
{
    static const struct metrics_facts facts = {
        .version = "1.2", .socket_clients = 3, .journal_errors = 4, .shares = true};
    size_t len = 0, all_len;
    int64_t at = 0;
    FILE *to;

    free(text);
    to = open_memstream(&text, &all_len);
    do {
        char *piece = metrics_text(metrics, &facts, want, &at, &len);

        ck_assert_ptr_nonnull(piece);
        ck_assert_int_eq(piece[len - 1], '\n');
        fwrite(piece, 1, len, to);
        free(piece);
    } while (at != 0);
    ck_assert_int_eq(fclose(to), 0);
}

/* The whole line is there. */
#define ck_line(line)                                                                              \
    ck_assert_msg(strstr(text, "\n" line "\n") != NULL, "no line %s in\n%s", line, text)

static void observe(int node, int probe, enum group_outcome outcome, int64_t latency_us)
{
    struct group_health *health = &mail.node[node].health[probe];

    health->last = outcome;
    health->latency_us = latency_us;
    metrics_news(
        metrics, &mail,
        &(struct group_record){.kind = GROUP_REC_OBSERVED, .node = node, .probe = probe});
}

static void notice(enum group_notice what)
{
    metrics_news(metrics, &mail, &(struct group_record){.kind = GROUP_REC_NOTICE, .notice = what});
}

static void begin(enum group_move_kind kind)
{
    mail.group.move.kind = kind;
    mail.group.move.began_ms = now_ms;
    notice(GROUP_NOTICE_FAILOVER);
}

/* ---- Tests ---------------------------------------------------------------------------------- */

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(latencies_fall_into_buckets_and_unknown_into_none)
{
    observe(0, 0, GROUP_OK, 1000); /* an upper bound is in its bucket */
    observe(0, 0, GROUP_OK, 1001);
    observe(0, 0, GROUP_FAIL, 31000000);
    observe(0, 0, GROUP_UNKNOWN, 5);
    write_text();
    ck_line("baton_probe_latency_seconds_bucket{group=\"mail\",node=\"server01\",probe=\"smtp\","
            "le=\"0.001\"} 1");
    ck_line("baton_probe_latency_seconds_bucket{group=\"mail\",node=\"server01\",probe=\"smtp\","
            "le=\"0.003\"} 2");
    ck_line("baton_probe_latency_seconds_bucket{group=\"mail\",node=\"server01\",probe=\"smtp\","
            "le=\"30\"} 2");
    ck_line("baton_probe_latency_seconds_bucket{group=\"mail\",node=\"server01\",probe=\"smtp\","
            "le=\"+Inf\"} 3");
    ck_line("baton_probe_latency_seconds_sum{group=\"mail\",node=\"server01\",probe=\"smtp\"} "
            "31.002001");
    ck_line("baton_probe_latency_seconds_count{group=\"mail\",node=\"server01\",probe=\"smtp\"} 3");
    ck_line("baton_probe_observations_total{group=\"mail\",node=\"server01\",probe=\"smtp\","
            "outcome=\"unknown\"} 1");
    ck_line("baton_probe_latency_seconds_count{group=\"mail\",node=\"server02\",probe=\"smtp\"} 0");
}

TEST(a_reload_keeps_what_was_counted_of_probes_that_keep_their_name)
{
    observe(1, 1, GROUP_OK, 10);
    mail.group.rules.n_probes = 3;
    snprintf(mail.group.rules.probe[0].name, GROUP_NAME_MAX, "imap");
    snprintf(mail.group.rules.probe[1].name, GROUP_NAME_MAX, "share");
    snprintf(mail.group.rules.probe[2].name, GROUP_NAME_MAX, "web");
    observe(1, 0, GROUP_OK, 10);
    write_text();
    ck_line("baton_probe_latency_seconds_count{group=\"mail\",node=\"server02\",probe=\"imap\"} 1");
    ck_line("baton_probe_latency_seconds_count{group=\"mail\",node=\"server02\",probe=\"web\"} 1");
    ck_assert_ptr_null(strstr(text, "smtp"));
}

TEST(the_outage_is_the_time_without_an_active_node)
{
    mail.group.phase = GROUP_SETTLING; /* it may well serve all the time */
    mail.node[0].state = FSM_UNKNOWN;
    notice(GROUP_NOTICE_TRANSITION);
    now_ms += 5000;
    mail.group.phase = GROUP_RUNNING;
    mail.node[0].state = FSM_ACTIVE;
    notice(GROUP_NOTICE_ADOPTED);
    now_ms += 60000;
    mail.node[0].state = FSM_DEGRADED;
    notice(GROUP_NOTICE_TRANSITION);
    now_ms += 1250;
    write_text();
    ck_line("baton_outage_seconds_total{group=\"mail\"} 1.25");
    ck_line("baton_group_active{group=\"mail\"} 0");
    now_ms += 750;
    mail.node[1].state = FSM_ACTIVE;
    notice(GROUP_NOTICE_TRANSITION);
    now_ms += 9000;
    write_text();
    ck_line("baton_outage_seconds_total{group=\"mail\"} 2");
    ck_line("baton_group_active{group=\"mail\"} 1");
}

TEST(handovers_are_counted_by_kind_and_end_and_completed_ones_timed)
{
    begin(GROUP_MOVE_FAILOVER);
    write_text();
    ck_line("baton_handover_running{group=\"mail\"} 1");
    now_ms += 1500;
    mail.group.move.kind = GROUP_MOVE_FAILBACK; /* the next one is there when the end is told */
    mail.group.move.began_ms = now_ms;
    notice(GROUP_NOTICE_COMPLETED);
    now_ms += 9000;
    mail.group.move.kind = GROUP_MOVE_NONE;
    notice(GROUP_NOTICE_CANCELLED);
    write_text();
    ck_line("baton_handovers_total{group=\"mail\",kind=\"failover\",end=\"completed\"} 1");
    ck_line("baton_handovers_total{group=\"mail\",kind=\"failback\",end=\"cancelled\"} 1");
    ck_line("baton_handover_duration_seconds_sum{group=\"mail\",kind=\"failover\"} 1.5");
    ck_line("baton_handover_duration_seconds_bucket{group=\"mail\",kind=\"failover\",le=\"1\"} 0");
    ck_line("baton_handover_duration_seconds_bucket{group=\"mail\",kind=\"failover\",le=\"2\"} 1");
    ck_line("baton_handover_duration_seconds_count{group=\"mail\",kind=\"failback\"} 0");
    ck_line("baton_handover_running{group=\"mail\"} 0");
}

TEST(states_holds_and_facts_are_as_they_are_now)
{
    mail.group.blocked = GROUP_BLOCKED_JOURNAL;
    mail.group.epoch = 8;
    write_text();
    ck_line("baton_build_info{version=\"1.2\"} 1");
    ck_line("baton_clients{door=\"socket\"} 3");
    ck_line("baton_journal_errors_total 4");
    ck_line("baton_controller_lease 0");
    ck_line("baton_group_epoch{group=\"mail\"} 8");
    ck_line("baton_group_blocked{group=\"mail\",reason=\"journal\"} 1");
    ck_line("baton_group_blocked{group=\"mail\",reason=\"policy\"} 0");
    ck_line("baton_node_state{group=\"mail\",node=\"server02\",state=\"Standby\"} 1");
    ck_line("baton_node_state{group=\"mail\",node=\"server02\",state=\"Active\"} 0");
    ck_line("baton_lua_seconds_total{group=\"mail\"} 0.0015");
    ck_assert_ptr_null(strstr(text, "\nbaton_lease_margin_seconds{")); /* there is no lease */
}

TEST(a_lease_has_its_margin)
{
    struct group_peers peers = {.self = 1, .stop_at_ms = now_ms + 5900};

    mail.group.peers = &peers;
    write_text();
    ck_line("baton_lease_margin_seconds{group=\"mail\"} 5.9");
    ck_line("baton_lease_renewals_total{group=\"mail\",outcome=\"fail\"} 1");
    ck_line("baton_peer_alive{group=\"mail\",node=\"server01\"} 0");
    now_ms += 6000;
    write_text();
    ck_line("baton_lease_margin_seconds{group=\"mail\"} 0");
}

TEST(stale_news_of_another_node_is_not_shown_as_current)
{
    struct group_peers peers = {.self = 1};

    mail.group.peers = &peers;
    mail.node[0].alive = true;
    mail.node[0].state = FSM_ACTIVE;
    sight = (struct controller_sight){.stale_ms = 30000, .blind = true};
    write_text();
    ck_line("baton_peers_stale_seconds{group=\"mail\"} 30");
    ck_line("baton_node_state{group=\"mail\",node=\"server01\",state=\"Unknown\"} 1");
    ck_line("baton_peer_alive{group=\"mail\",node=\"server01\"} 0");
    ck_assert_ptr_null(strstr(text, "\nbaton_group_active{"));
    sight = (struct controller_sight){0};
}

/* No configuration can have them; but if one could, a line would stay a line. */
TEST(hostile_names_are_escaped)
{
    char *full = mail.node[0].name;

    snprintf(mail.group.name, sizeof mail.group.name, "a\"} 1\nb\\c\xff");
    memset(full, '"', GROUP_NAME_MAX - 1);
    memset(mail.group.rules.probe[0].name, '\n', GROUP_NAME_MAX - 1);
    write_text();
    ck_line("baton_group_epoch{group=\"a\\\"} 1\\nb\\\\c?\"} 0");
    for (const char *line = text; *line != '\0'; line = strchr(line, '\n') + 1) {
        ck_assert_msg(
            strncmp(line, "# ", 2) == 0 || strncmp(line, "baton_", 6) == 0 ||
                strncmp(line, "process_", 8) == 0,
            "%.200s", line);
    }
}

/* Another one like `mail`. */
static void add_group(struct controller *to, const char *name)
{
    *to = mail;
    snprintf(to->group.name, sizeof to->group.name, "%s", name);
    to->group.node = to->node;
    to->node[0].health = to->health[0];
    to->node[1].health = to->health[1];
    metrics_add(metrics, to);
}

TEST(many_pieces_make_the_same_text_as_one)
{
    struct controller files, web;
    char *whole;

    add_group(&files, "files");
    add_group(&web, "web");
    write_text();
    whole = strdup(text);
    *strstr(whole, "\nprocess_") = 0; /* time goes on */
    for (want = 1; want < 20000; want = want * 3 + 1) {
        write_text();
        *strstr(text, "\nprocess_") = 0;
        ck_assert_str_eq(text, whole);
    }
    free(whole);
}

TEST(a_group_that_goes_between_two_pieces_takes_no_other_with_it)
{
    static const struct metrics_facts facts = {.version = "1.2"};
    static const char before[] = "baton_outage_seconds_total{group=\"files\"} 0\n";
    static const char after[] = "baton_outage_seconds_total{group=\"web\"} 0\n";
    struct controller files, web;
    int64_t at = 0;
    size_t len;

    add_group(&files, "files");
    add_group(&web, "web");
    do {
        free(text);
        text = metrics_text(metrics, &facts, 1, &at, &len);
    } while (at != 0 && strncmp(text, before, len) != 0);
    metrics_remove(metrics, &files);
    free(text);
    text = metrics_text(metrics, &facts, 1, &at, &len);
    ck_assert_uint_eq(len, strlen(after));
    ck_assert_mem_eq(text, after, len);
}

TEST(resources_a_wait_and_a_failed_start_are_shown)
{
    mail.group.rules.n_resources = 1;
    mail.group.rules.resource[0] = (struct group_resource_rules){.name = "postfix", .kind = "unit"};
    mail.resource[0][0] = (struct group_resource){.status.state = GROUP_RESOURCE_STARTING,
                                                  .shown = GROUP_RESOURCE_STARTING,
                                                  .since_ms = now_ms - 45000};
    mail.node[0].running = GROUP_YES;
    mail.failure = (struct group_start_failure){"start postfix", "no \"main.cf\"", 7000};
    mail.serves = GROUP_NO;
    sight.failsafe_owner = GROUP_NOBODY;
    write_text();
    ck_line("baton_resource_state{group=\"mail\",node=\"server01\",resource=\"postfix\",kind="
            "\"unit\",state=\"starting\"} 1");
    ck_line("baton_resource_state{group=\"mail\",node=\"server02\",resource=\"postfix\",kind="
            "\"unit\",state=\"unknown\"} 1");
    ck_line("baton_resource_state_seconds{group=\"mail\",node=\"server01\",resource=\"postfix\","
            "kind=\"unit\"} 45");
    ck_line(
        "baton_group_waiting_seconds{group=\"mail\",node=\"server01\",what=\"start postfix\"} 45");
    ck_line("baton_start_failure_timestamp_seconds{group=\"mail\",node=\"server02\",step=\"start "
            "postfix\",error=\"no \\\"main.cf\\\"\"} 7");
    ck_line("baton_group_active{group=\"mail\"} 0");
}

TEST(the_error_of_a_start_is_a_short_label_without_times_and_pids)
{
    const char *label;

    mail.failure = (struct group_start_failure){"start a", "03:14:15 a[31337]: exit 203 ", 7000};
    memset(strchr(mail.failure.error, '\0'), 'x', 200);
    write_text();
    label = strstr(text, "\"# a[#]: exit 203 x");
    ck_assert_ptr_nonnull(label);
    ck_assert_uint_eq(strcspn(label + 1, "\""), 120);
}

/* Each metric has a line "`.It Ic NAME`" in the manual, in the same order, and the other way round.
 */
TEST(the_manual_has_all_metrics)
{
    static char page[1 << 17], said[1 << 14], is[1 << 14];
    FILE *file = fopen(SOURCE_DIR "/tools/man/baton-monitoring.7", "r");
    char *line, *save = NULL, name[100];

    ck_assert_ptr_nonnull(file);
    page[fread(page, 1, sizeof page - 1, file)] = '\0';
    fclose(file);
    for (line = strtok_r(page, "\n", &save); line != NULL; line = strtok_r(NULL, "\n", &save)) {
        if (sscanf(line, ".It Ic %99[a-z_]", name) == 1) {
            strcat(strcat(said, name), "\n");
        }
    }
    write_text();
    for (line = strtok_r(text, "\n", &save); line != NULL; line = strtok_r(NULL, "\n", &save)) {
        if (sscanf(line, "# TYPE %99s", name) == 1) {
            strcat(strcat(is, name), "\n");
        }
    }
    ck_assert_str_eq(said, is);
}
