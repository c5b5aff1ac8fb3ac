/* Tests the status headline and JSON with real controllers and policies in simulated scenarios. */
#include "api/client.h"
#include "base/text_json.h"
#include "dry_run/simulation.h"
#include "report/status/headline.h"
#include "sim/world/sim.h"
#include "unit.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SCENARIOS SOURCE_DIR "/tests/scenario/"
#define EXAMPLES  SOURCE_DIR "/policies/examples/"
#define GRACE_S   15 /* interval plus timeout of the share probe */

static struct simulation *simulation;
static struct scenario *scenario;
static struct run *run;
static struct baton_error error;

#define ck_ok(call) ck_assert_msg((call) == BATON_OK, "%s", error.text)

static void open_configuration(const char *name)
{
    char file[512];

    snprintf(file, sizeof file, SCENARIOS "config/%s.xml", name);
    ck_ok(simulation_load_config(file, NULL, NULL, &simulation, &error));
}

static void start_scenario(const char *text)
{
    struct run_setup setup = {.seed = 1, .quiet = true};

    ck_ok(scenario_read("test.lua", text, strlen(text), &simulation->site, &scenario, &error));
    simulation_fill_setup(simulation, &setup);
    setup.scenario = scenario;
    ck_ok(run_new(&setup, &run, &error));
}

static void end_scenario(void)
{
    run_free(run);
    scenario_free(scenario);
}

static void run_until(int64_t second)
{
    for (bool more = true; more;) {
        if (run_next_event(run, second * 1000, &more, &error) != BATON_OK) {
            ck_abort_msg("%s", error.text);
        }
    }
}

/* Returns the headline followed by the status JSON, in a static buffer. */
static const char *read_status(void)
{
    static char text[1 << 15];
    struct world *world = sim_daemon_world(run_get_sim(run), SIM_CONTROLLER);
    json_t *group = status_json_group(run_get_controller(run), world);
    char *headline = control_format_headline(run_get_controller(run), world);
    char *json = json_dumps(group, JSON_COMPACT);

    snprintf(text, sizeof text, "%s\n%s", headline, json);
    free(json);
    free(headline);
    json_decref(group);
    return text;
}

#define PROBLEM(code, subject) "\"code\":\"" code "\",\"subject\":\"" subject "\""

static const struct {
    const char *configuration, *events;
    int from_s, to_s;
    const char *expected[2];
} cases[] = {
    /* clang-format off */
    {"shop", "at(30, fail_check('server01', 'fencing-tokens'), failover())", 70, 120,
     {"shop runs on server02.", "A failback waits, because the check"}},
    {"shop", "at(30, reload { edit = 'add' }, refuse_start('server01', 'added.service'))", 40, 120,
     {"shop runs on server01.", "The new resource added.service does not start on server01"}},
    {"postfix-cold", "at(60, delete_mailbox 'server01')", 90, 120,
     {PROBLEM("probe-warning", "server01"), "550 5.1.1 User unknown"}},
    {"shop-stack", "at(30, pause()), at(60, crash_service('server01', 'shop.service'))", 70, 120,
     {"shop is DOWN on port", "shop.service"}},
    {"generic-address", "at(60, hide_ports 'server01')", 70, 120,
     {"files runs on server01.", "answers server02, but not the controller"}},
    {"shop", "at(0, cut('controller', 'client')), at(60, cut('controller', 'server01'))", 80, 200,
     {"shop runs on server01.", "can't restart or stop the service, because it has no status of server01"}},
    {"self-fencing", "at(0, cut('controller', 'client')), at(60, cut('controller', 'server01'))", 80, 200,
     {"files runs on server01.", "can't restart or stop the service, because it has no status of server01"}},
    {"generic-address", "at(60, upgrade_service('server01', 100))", 70, 120,
     {"files is DOWN for", "stopped during a package upgrade; Baton waits for up to 10 min"}},
    {"generic-address", "at(60, cut('server01', 'controller'), cut('server01', 'server02'))", 70, 120,
     {"files may be DOWN (", "server01 does not answer."}},
    {"generic-address", "at(60, hang_service 'server01', cut('server01', 'controller')), at(75, restore_link('server01', 'controller'))", 72, 82,
     {"DOWN"}},
    {"postfix-cold", "at(60, hang_service('server01', 'dovecot'), cut('server01', 'controller')), at(75, restore_link('server01', 'controller'))", 72, 83,
     {"DOWN"}},
    {"generic-address", "at(60, refuse_login 'server01')", 20, 120,
     {"files runs on server01."}},
    {"generic-unit", "at(60, refuse_login 'server01')", 70, 120,
     {"licences may be DOWN"}},
    {"generic-address", "at(61, cut('server01', 'share'), cut('server02', 'share'))", 76, 130,
     {"DOWN", "On server01, the requirement share fails"}},
    {"edited", "at(61, hang_service('server01', 'db'), reload { set = { port = 5433 } })", 70, 150,
     {"db may be DOWN. On server01, the probe service"}},
    {"one-resource", "at(50, delay_writes 'server01'), at(60, cut('server01', 'share'))", 200, 300,
     {"db is DOWN for", "Baton can't stop it on server01 (sync the share on server01: "}},
    {"generic-address", "at(30, refuse_start 'server02', failover()), at(80, kill_daemon()), at(81, start_daemon())", 95, 100,
     {"files runs on server01. A failover may fail. server02 is unrepaired:", "\"start_failure\":{\"step\":\"start vsftpd"}},
    {"edited", "at(60, reload { set = { units = 'data other' } })", 65, 100,
     {"db runs on server01.", "\"other\",\"kind\":\"unit\",\"state\":\"pending\""}},
    {"edited", "at(50, pause()), at(60, reload { set = { units = 'data db cache' } })", 65, 100,
     {"db runs on server01.", "\"cache\",\"kind\":\"unit\",\"state\":\"pending\""}},
    {"generic-address", "at(50, pause()), at(60, bring_down('server01', 'address'))", 70, 100,
     {"files is DOWN for", "On server01, 10.9.0.100 is stopped."}},
    {"generic-address", "at(50, pause()), at(60, fail_unit 'server01')", 75, 100,
     {"files may be DOWN. On server01, vsftpd.service has failed"}},
    {"postfix-hot", "at(60, stop())", 70, 100,
     {"dovecot still runs on server01 and server02. postfix still runs on server01 and server02.",
      "`systemctl stop dovecot.service postfix.service`"}},
    {"postfix-hot", "at(60, stop()), at(70, bring_down('server01', 'postfix'), bring_down('server02', 'postfix'))", 90, 300,
     {"dovecot still runs on server01 and server02. To stop", "`systemctl stop dovecot.service` there. To start the group, start its required services"}},
    {"postfix-hot", "at(60, stop()), at(70, crash 'server02')", 100, 130,
     {"postfix still runs on server01. postfix may still run on server02."}},
    {"generic-address", "at(60, steal_address())", 95, 150,
     {"files may be DOWN. On server01, the probe announced fails: another machine"}},
    {"generic-address", "at(50, pause(), cut('server02', 'controller')), at(60, crash_service 'server01')", 70, 100,
     {"files may be DOWN (", "On server01, vsftpd.service is stopped."}},
    {"generic-address", "at(60, slow_start('server02', 45), failover())", 72, 100,
     {"files is DOWN for", "s for \"start vsftpd.service\" on server02."}},
    {"generic-address", "at(30, fill_node_disk 'server01', fill_node_disk 'server02')", 100, 150,
     {"files may be DOWN. On server01, the probe disk fails"}},
    {"generic-address", "at(60, jam_service 'server02', failover())", 64, 80,
     {"\"serves\":\"no\"", "On server02, vsftpd.service has been starting for"}},
    {"two-machines", "at(60, crash 'server01')", 100, 150,
     {"files runs on server02.", "server02 is the controller's own machine: if it dies, nothing fails over."}},
    {"two-machines", "at(60, failover())", 70, 100,
     {"To move the service away: baton failover files", PROBLEM("on-controller", "server02")}},
    {"two-machines", "at(60, crash_service 'server02')", 20, 100,
     {"files runs on server01. server02 is ready.\n"}},
    {"generic-address", "at(50, pause()), at(60, crash 'server02')", 80, 120,
     {PROBLEM("paused", ""), PROBLEM("no-standby", "server02")}},
    {"generic-address", "at(50, pause()), at(60, crash_service 'server01')", 70, 150,
     {PROBLEM("paused", ""), PROBLEM("down", "server01")}},
    {"generic-address", "at(50, pause()), at(60, crash 'server01')", 80, 150,
     {PROBLEM("down", "server01"), "\"level\":\"critical\""}},
    {"generic-address", "at(50, pause()), at(60, hang_service 'server01')", 110, 150,
     {PROBLEM("down", "server01")}},
    {"generic-address", "at(30, crash 'server02'), at(60, upgrade_service('server01', 100))", 70, 120,
     {PROBLEM("down", "server01"), PROBLEM("no-standby", "server02")}},
    /* clang-format on */
};

TEST_EACH(status_reports_only_what_the_evidence_proves, COUNT(cases))
{
    char text[512];

    snprintf(text, sizeof text, "return scenario 'x' { %s, ends(300) }", cases[_i].events);
    open_configuration(cases[_i].configuration);
    start_scenario(text);
    for (int second = cases[_i].from_s; second <= cases[_i].to_s; second++) {
        run_until(second);
        for (int i = 0; i < 2 && cases[_i].expected[i] != NULL; i++) {
            const char *status = read_status();

            ck_assert_msg(
                strstr(status, cases[_i].expected[i]) != NULL, "no \"%s\" at %d s in: %.300s",
                cases[_i].expected[i], second, status);
        }
    }
    end_scenario();
    simulation_free(simulation);
}

/* Each example has a group and a scenario with its name, whose first fault comes at 60 s. */
TEST(each_example_is_ok_on_healthy_servers)
{
    glob_t examples;

    ck_assert_int_eq(glob(EXAMPLES "*.lua", 0, NULL, &examples), 0);
    for (size_t i = 0; i < examples.gl_pathc; i++) {
        const char *file = examples.gl_pathv[i] + strlen(EXAMPLES);
        char name[64], path[512], text[4096] = "";
        struct headline headline;
        json_t *group;
        FILE *stream;

        snprintf(name, sizeof name, "%.*s", (int)strcspn(file, "."), file);
        snprintf(path, sizeof path, EXAMPLES "scenarios/%s", file);
        stream = fopen(path, "r");
        ck_assert_ptr_nonnull(stream);
        ck_assert_uint_gt(fread(text, 1, sizeof text - 1, stream), 0);
        fclose(stream);
        ck_ok(simulation_load_config(
            EXAMPLES "baton.xml", name, SOURCE_DIR "/lua", &simulation, &error));
        start_scenario(text);
        run_until(59);
        group = json_loads(strchr(read_status(), '\n'), 0, NULL);
        headline_compute(group, &headline);
        ck_assert_msg(headline.level == HEADLINE_OK, "%s: %s", file, headline.text);
        json_decref(group);
        end_scenario();
        simulation_free(simulation);
    }
    globfree(&examples);
}

#define CHECK(name, node, outcome)                                                                 \
    "{'name':'" name "','node':'" node "','outcome':'" outcome "','since':'then'}"
#define PASSED   CHECK("reached", "server02", "ok") ","
#define UNTESTED "{'name':'tested','node':'server02','outcome':'ok','skipped':true,'since':'then'}"

/* The simulator runs no periodic checks, so these are put into the status of a healthy group. */
static const struct {
    const char *checks;
    bool is_ready;
    enum headline_level level;
} readiness[] = {
    {PASSED CHECK("tested", "server02", "ok"), true, HEADLINE_OK},
    {PASSED UNTESTED, true, HEADLINE_OK},
    {PASSED CHECK("tested", "server01", "ok") "," UNTESTED, true, HEADLINE_OK},
    {PASSED CHECK("drill-findings", "server02", "fail") "," CHECK("tested", "server02", "ok"),
     false, HEADLINE_WARNING},
    {PASSED CHECK("firewall", "server02", "fail"), false, HEADLINE_WARNING},
    {PASSED CHECK("soft-bounce", "server02", "fail"), false, HEADLINE_WARNING},
    {PASSED CHECK("same-files", "server02", "fail"), false, HEADLINE_WARNING},
    {PASSED CHECK("local-data", "", "fail"), false, HEADLINE_WARNING},
    {PASSED CHECK("disk-users", "", "fail"), false, HEADLINE_WARNING},
    {PASSED CHECK("share", "server02", "ok"), true, HEADLINE_OK},
    {PASSED CHECK("share", "server02", "fail"), false, HEADLINE_WARNING},
    {PASSED CHECK("share", "server02", "unknown"), true, HEADLINE_OK},
    {CHECK("reached", "server02", "unknown"), false, HEADLINE_OK},
    {PASSED "{'name':'share','node':'server02','outcome':'unknown'}", false, HEADLINE_OK},
    {PASSED CHECK("share", "server01", "fail"), true, HEADLINE_WARNING},
    {PASSED CHECK("clock", "server02", "fail"), true, HEADLINE_WARNING},
    {PASSED CHECK("dependents", "", "fail"), true, HEADLINE_WARNING},
    {PASSED CHECK("drill", "", "fail"), true, HEADLINE_OK},
};

static const json_t *find_problem_item(const json_t *group, const char *item)
{
    const json_t *problem;
    size_t i;

    json_array_foreach(json_object_get(group, "problems"), i, problem)
    {
        if (strcmp(json_text_at(problem, "item"), item) == 0) {
            return problem;
        }
    }
    return NULL;
}

TEST_EACH(a_standby_is_ready_only_if_its_checks_allow_it, COUNT(readiness))
{
    struct headline headline;
    char text[512], *quote;
    json_t *group;

    open_configuration("generic-address");
    start_scenario("return scenario 'x' { ends(60) }");
    run_until(30);
    group = json_loads(strchr(read_status(), '\n'), 0, NULL);
    snprintf(text, sizeof text, "{'checks':[%s]}", readiness[_i].checks);
    while ((quote = strchr(text, '\'')) != NULL) {
        *quote = '"';
    }
    ck_assert_int_eq(json_object_set_new(group, "readiness", json_loads(text, 0, NULL)), 0);
    headline_complete_status(group);
    headline_compute(group, &headline);
    ck_assert_int_eq(json_array_size(json_object_get(group, "ready")), readiness[_i].is_ready);
    ck_assert_int_eq(headline.level, readiness[_i].level);
    ck_assert(readiness[_i].is_ready || strcmp(headline.text, "server02 is ready.") != 0);
    ck_assert_int_eq(
        strstr(headline.text, "server02 is ready, but untested (test: baton drill files).") != NULL,
        strstr(readiness[_i].checks, UNTESTED) != NULL);
    ck_assert_ptr_null(find_problem_item(group, "tested"));
    json_decref(group);
    end_scenario();
    simulation_free(simulation);
}

/* Asserts that the reported service level contradicts the simulated client for at most GRACE_S. */
static void compare_with_client(const char *file)
{
    int64_t outage_ms = 0;
    int wrong_s = 0;

    for (int second = 1; second <= scenario->end_ms / 1000 && second <= 600; second++) {
        struct controller_service service = {.level = SERVICE_IN_DOUBT};
        bool served;

        run_until(second);
        served = run_get_statistics(run).outage_ms == outage_ms;
        outage_ms = run_get_statistics(run).outage_ms;
        if (run_get_controller(run) != NULL) {
            controller_assess_service(run_get_controller(run), &service);
        }
        wrong_s = service.level == (served ? SERVICE_DOWN : SERVICE_UP) ? wrong_s + 1 : 0;
        ck_assert_msg(wrong_s <= GRACE_S, "%s at %d s: %.300s", file, second, read_status());
    }
}

static const struct {
    const char *configuration, *files;
} libraries[] = {
    {"one-resource", SCENARIOS "lifecycle/*.lua"},
    {"generic-address", SCENARIOS "two/*.lua"},
};

TEST_EACH(the_headline_agrees_with_the_client, COUNT(libraries))
{
    glob_t found;

    open_configuration(libraries[_i].configuration);
    ck_assert_int_eq(glob(libraries[_i].files, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        FILE *file = fopen(found.gl_pathv[i], "r");
        char text[8192];

        ck_assert_ptr_nonnull(file);
        text[fread(text, 1, sizeof text - 1, file)] = '\0';
        fclose(file);
        start_scenario(text);
        compare_with_client(found.gl_pathv[i]);
        end_scenario();
    }
    globfree(&found);
    simulation_free(simulation);
}
