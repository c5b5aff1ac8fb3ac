/* Runs the shipped policies through the Lua host, the controller and the group in the simulator,
 * and checks their moves and reasons. Also compares the stubs in lua/types/baton.d.lua with the
 * real Lua API. */
#include "engine/controller/controller.h"
#include "fixtures/simulated/modules.h"
#include "fixtures/simulated/site_resources.h"
#include "migrate/rewriter.h"
#include "sim/world/sim.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct sim *sim;
static struct controller *controller;
static struct site site;
static struct world_pair params[8];
static const struct world_pair postgresql[] = {{"name", "postgresql.service"}, {"port", "5432"}};

static char *read_file(const char *file, size_t *len)
{
    FILE *f = fopen(file, "rb");
    char *text;
    long size;

    if (f == NULL) {
        return NULL;
    }
    fseek(f, 0, SEEK_END);
    size = ftell(f);
    ck_assert_int_ge(size, 0);
    ck_assert_int_eq(fseek(f, 0, SEEK_SET), 0);
    text = malloc((size_t)size + 1);
    ck_assert_ptr_nonnull(text);
    *len = fread(text, 1, (size_t)size, f);
    text[*len] = '\0';
    fclose(f);
    return text;
}

static struct policy *load_text(const char *name, const char *text, struct baton_error *error)
{
    struct policy_source source = {
        .file = name,
        .text = text,
        .len = strlen(text),
        .add_globals = rewriter_register,
        .read = modules_read,
        .chunks = &modules_cache.chunks};
    struct policy *policy = NULL;

    policy_new(&source, &site, NULL, sim_daemon_world(sim, SIM_CONTROLLER), &policy, error);
    return policy;
}

static struct policy *load_shipped_policy(const char *name, struct baton_error *error)
{
    char file[512];
    size_t len;
    char *text;
    struct policy *policy;

    snprintf(file, sizeof file, "%s/policies/%s", SOURCE_DIR, name);
    text = read_file(file, &len);
    ck_assert_msg(text != NULL, "can't read %s", file);
    policy = load_text(name, text, error);
    free(text);
    return policy;
}

/* Sets each simulated item whose name begins with `resource` up or down, so "service" selects all
 * services of the node. */
static void set_resource_up(int node, const char *resource, bool is_up)
{
    struct sim_node *at = &sim->node[node];
    bool found = false;

    for (int i = 0; i < at->n_resources; i++) {
        if (strncmp(at->resource[i].name, resource, strlen(resource)) == 0) {
            at->resource[i].up = is_up;
            found = true;
        }
    }
    if (strcmp(resource, "share") == 0) {
        at->share = is_up ? SIM_SHARE_OK : SIM_SHARE_GONE;
    } else if (!found) {
        sim_node_ensure_resource(at, resource)->up = is_up;
    }
    sim_refresh_availability(sim);
}

static bool is_up(int node, const char *resource)
{
    return sim_node_ensure_resource(&sim->node[node], resource)->up;
}

static void inject_fault(enum sim_fault_kind kind, int node)
{
    struct sim_fault fault = {.kind = kind, .place = SIM_NODE + node};

    ck_assert_int_eq(sim_inject_fault(sim, &fault, NULL), BATON_OK);
}

static void set_up(void)
{
    sim = sim_new(1);
    sim->trace_on = true;
    sim_add_address(sim, "10.9.0.100", false);
    sim_add_node(sim, "server01", "10.9.0.1");
    sim_add_node(sim, "server02", "10.9.0.2");
    memset(&site, 0, sizeof site);
    site.group = "mail";
    site.floating = "10.9.0.100/24";
    site.interface = "eth0";
    site.share = "/srv/mail";
    site.n_nodes = 2;
    site.node[0] = (struct site_node){"server01", "10.9.0.1", "ssh", 1, NULL, 0, 0};
    site.node[1] = (struct site_node){"server02", "10.9.0.2", "ssh", 2, NULL, 0, 0};
    site.param = params;
}

static void tear_down(void)
{
    controller_free(controller);
    controller = NULL;
    ck_assert_msg(
        sim->count.split_brain_ms == 0, "two nodes served for %lld ms\n%s",
        (long long)sim->count.split_brain_ms, sim->trace);
    sim_free(sim);
}

static void set_param(const char *name, const char *value)
{
    ck_assert_int_lt(site.n_params, (int)(sizeof params / sizeof params[0]));
    params[site.n_params++] = (struct world_pair){name, value};
}

/* Starts the controller with this policy, and runs until server01 is Active and server02
 * Standby. */
static void start_controller(const char *name)
{
    struct controller_setup setup = {.world = sim_daemon_world(sim, SIM_CONTROLLER)};
    struct baton_error error = {BATON_OK, ""};

    setup.memory = (struct group_memory){.owner = GROUP_NOBODY};
    setup.policy = load_shipped_policy(name, &error);
    ck_assert_msg(setup.policy != NULL, "%s", error.text);
    controller = controller_new(&setup);
    sim_run_until(sim, 60000);
    ck_assert_msg(controller_group(controller)->node[0].fsm.state == FSM_ACTIVE, "%s", sim->trace);
    ck_assert_msg(controller_group(controller)->node[1].fsm.state == FSM_STANDBY, "%s", sim->trace);
    sim->trace_len = 0;
    sim->trace[0] = '\0';
}

static void start_postfix_hot_standby(void)
{
    sim_add_movable_resource(sim, "address");
    sim_set_initially_active(sim, 0);
    for (int node = 0; node < 2; node++) {
        set_resource_up(node, "service:postfix", true);
        set_resource_up(node, "service:dovecot", true);
    }
    start_controller("postfix-floating-ip.lua");
}

static void assert_traced(const char *part)
{
    ck_assert_msg(strstr(sim->trace, part) != NULL, "no \"%s\" in\n%s", part, sim->trace);
}

static void assert_not_traced(const char *part)
{
    ck_assert_msg(strstr(sim->trace, part) == NULL, "\"%s\" in\n%s", part, sim->trace);
}

static void assert_owner(int node)
{
    ck_assert_msg(controller_group(controller)->owner == node, "%s", sim->trace);
}

/* Asserts that the reason of at least one transition verdict contains `part`. */
static void assert_verdict_reason(const char *part)
{
    struct group_verdict why[16];
    int n = controller_get_verdicts(controller, why, 16);
    bool found = false;

    for (int i = 0; i < n; i++) {
        found = found || strstr(why[i].why, part) != NULL;
    }
    ck_assert_msg(
        found, "none of %d reasons says \"%s\"; the first: %s", n, part, n > 0 ? why[0].why : "");
}

TEST(postfix_restarts_a_dead_service_in_place_and_nothing_moves)
{
    set_up();
    start_postfix_hot_standby();
    set_resource_up(0, "service", false);
    sim_run_until(sim, 120000);
    assert_traced("restart in place on server01");
    assert_not_traced("FailingOver");
    assert_owner(0);
    tear_down();
}

TEST(postfix_moves_when_the_restart_does_not_help_and_moves_back)
{
    set_up();
    start_postfix_hot_standby();
    set_resource_up(0, "service", false);
    inject_fault(SIM_REFUSE_START, 0);
    sim_run_until(sim, 100000);
    assert_traced("server02 Standby → FailingOver: server01 unhealthy for");
    assert_traced("Degraded: dovecot is stopped");
    assert_traced("server02 FailingOver → Active");
    assert_owner(1);
    inject_fault(SIM_ALLOW_START_STOP, 0);
    set_resource_up(0, "service", true);
    sim_run_until(sim, 600000);
    assert_verdict_reason("server01 healthy for");
    sim_run_until(sim, 800000);
    assert_traced("server01 FailingBack → Active");
    assert_owner(0);
    tear_down();
}

/* The status checks enter Lua 120 times, and the probe of the carrier 60. Other scripted probes
 * run too; those of the master process and the two kinds of queue twice each time, for a command.
 * That of the lookups adds 60, that of the resolver 24, and the estimates of sessions 90.
 * Housekeeping, health, guards and remediation stay cached. A guard that needlessly reads an age
 * would run on each observation. */
TEST(postfix_reevaluates_nothing_in_a_quiet_minute)
{
    int64_t before;

    set_up();
    start_postfix_hot_standby();
    before = policy_get_usage(controller_policy(controller)).entries;
    sim_run_until(sim, 120000);
    ck_assert_int_gt(policy_get_usage(controller_policy(controller)).entries - before, 200);
    ck_assert_int_lt(policy_get_usage(controller_policy(controller)).entries - before, 520);
    tear_down();
}

/* The estimates of the sessions take half of these instructions. */
TEST(unchanged_status_is_not_parsed_again)
{
    int64_t before;

    set_up();
    start_postfix_hot_standby();
    before = policy_get_usage(controller_policy(controller)).instructions;
    sim_run_until(sim, 120000);
    ck_assert_int_lt(policy_get_usage(controller_policy(controller)).instructions - before, 40000);
    tear_down();
}

TEST(postfix_with_short_timings_moves_within_a_second_and_repairs_the_old_owner)
{
    set_up();
    set_param("every", "0.2");
    set_param("fall", "2");
    set_param("timeout", "0.3");
    set_param("restarts", "0");
    start_postfix_hot_standby();
    set_resource_up(0, "service", false);
    sim_run_until(sim, 61000);
    assert_traced("server02 FailingOver → Active");
    sim_run_until(sim, 70000);
    assert_traced("restart in place on server01");
    ck_assert_msg(is_up(0, "service:postfix"), "%s", sim->trace);
    ck_assert_int_eq(controller_group(controller)->node[0].fsm.state, FSM_STANDBY);
    tear_down();
}

TEST(postfix_stays_when_the_share_fails_everywhere)
{
    set_up();
    start_postfix_hot_standby();
    set_resource_up(0, "share", false);
    set_resource_up(1, "share", false);
    sim_run_until(sim, 200000);
    assert_traced("share failed on all nodes: a move would not help");
    assert_not_traced("FailingOver");
    assert_owner(0);
    tear_down();
}

TEST(postfix_moves_when_the_share_fails_on_the_owner_alone)
{
    set_up();
    start_postfix_hot_standby();
    set_resource_up(0, "share", false);
    sim_run_until(sim, 200000);
    assert_traced("server02 Standby → FailingOver: server01 unhealthy for");
    assert_owner(1);
    tear_down();
}

TEST(postfix_blocks_if_a_dead_primary_is_not_confirmed_stopped)
{
    set_up();
    start_postfix_hot_standby();
    inject_fault(SIM_CRASH, 0);
    sim_run_until(sim, 300000);
    assert_traced("server01 is not confirmed stopped");
    assert_not_traced("restart in place");
    assert_owner(0);
    tear_down();
}

TEST(postfix_fences_a_dead_primary_if_a_fence_is_set)
{
    set_up();
    set_param("fence", "hook");
    sim->fence = SIM_FENCE_WORKS;
    start_postfix_hot_standby();
    inject_fault(SIM_CRASH, 0);
    sim_run_until(sim, 200000);
    assert_traced("hook fence on server01");
    assert_traced("server02 FailingOver → Active");
    assert_owner(1);
    tear_down();
}

TEST(postfix_cold_stops_and_starts_the_service_with_the_move)
{
    set_up();
    set_param("standby", "cold");
    sim_add_movable_resource(sim, "service:postfix");
    sim_add_movable_resource(sim, "service:dovecot");
    sim_add_movable_resource(sim, "address");
    sim_set_initially_active(sim, 0);
    start_controller("postfix-floating-ip.lua");
    set_resource_up(0, "share", false);
    sim_run_until(sim, 200000);
    assert_traced("stop dovecot on server01");
    assert_traced("start postfix on server02");
    assert_traced("server02 FailingOver → Active");
    ck_assert(!is_up(0, "service:postfix") && !is_up(0, "service:dovecot"));
    ck_assert(is_up(1, "service:postfix") && is_up(1, "service:dovecot"));
    assert_owner(1);
    tear_down();
}

TEST(the_default_policy_moves_a_unit_with_its_address)
{
    set_up();
    site_resources_set(&site, "unit", postgresql, 2);
    set_param("restarts", "0");
    sim_add_movable_resource(sim, "service:postgresql.service");
    sim_add_movable_resource(sim, "address");
    sim_set_initially_active(sim, 0);
    start_controller("default.lua");
    set_resource_up(0, "service", false);
    sim_run_until(sim, 100000);
    assert_traced("stop postgresql.service on server01");
    assert_traced("start postgresql.service on server02");
    assert_traced("server02 FailingOver → Active");
    assert_owner(1);
    tear_down();
}

/* Asserts that the trace contains all strings of `parts`, in that order. */
static void assert_traced_in_order(const char *const *parts)
{
    const char *at = sim->trace;

    for (; *parts != NULL; parts++) {
        const char *found = strstr(at, *parts);

        ck_assert_msg(found != NULL, "no \"%s\" in its place in\n%s", *parts, sim->trace);
        at = found + strlen(*parts);
    }
}

static void set_up_windows(void)
{
    set_up();
    site.interface = NULL;
    site.share = "\\\\NAS01\\SmarterMail";
    site.node[0].transport = site.node[1].transport = "winrm";
    sim->ssh_port = 5986;
    sim_add_movable_resource(sim, "address");
    sim_add_movable_resource(sim, "service:MailService");
    sim_add_movable_resource(sim, "service:pool-SmarterMail");
    sim_set_initially_active(sim, 0);
}

TEST(smartermail_nlb_stops_and_starts_in_the_documented_order)
{
    static const char *const order[] = {
        "step: stop NLB node on server01",     "step: stop pool SmarterMail on server01",
        "step: stop MailService on server01",  "step: start NLB node on server02",
        "step: start MailService on server02", "step: start pool SmarterMail on server02",
        "server02 FailingOver → Active",       NULL};

    set_up_windows();
    set_param("restarts", "0");
    set_param("failback", "false");
    start_controller("smartermail-nlb.lua");
    set_resource_up(0, "share", false);
    sim_run_until(sim, 400000);
    assert_traced_in_order(order);
    ck_assert(!is_up(0, "service:MailService") && !is_up(0, "service:pool-SmarterMail"));
    ck_assert(is_up(1, "service:MailService") && is_up(1, "service:pool-SmarterMail"));
    assert_owner(1);
    tear_down();
}

TEST(smartermail_starts_only_the_pool_if_only_the_pool_stopped)
{
    set_up_windows();
    set_param("web_port", "0");
    start_controller("smartermail-nlb.lua");
    set_resource_up(0, "service:pool-SmarterMail", false);
    sim_run_until(sim, 300000);
    assert_traced("restart in place on server01");
    ck_assert(is_up(0, "service:pool-SmarterMail"));
    assert_owner(0);
    tear_down();
}

TEST(smartermail_on_linux_moves_its_unit_with_the_address)
{
    set_up();
    set_param("restarts", "0");
    sim_add_movable_resource(sim, "service:smartermail.service");
    sim_add_movable_resource(sim, "address");
    sim_set_initially_active(sim, 0);
    start_controller("smartermail-linux.lua");
    set_resource_up(0, "service", false);
    sim_run_until(sim, 200000);
    assert_traced("stop smartermail.service on server01");
    assert_traced("start smartermail.service on server02");
    assert_traced("server02 FailingOver → Active");
    assert_owner(1);
    tear_down();
}

TEST(smartermail_stays_in_place_if_no_port_is_probed)
{
    static const char *const ports[] = {
        "smtp_port", "submission_port", "imap_port", "pop3_port", "web_port"};

    set_up();
    for (size_t i = 0; i < sizeof(ports) / sizeof(ports[0]); i++)
        set_param(ports[i], "0");
    sim_add_movable_resource(sim, "service:smartermail.service");
    sim_add_movable_resource(sim, "address");
    sim_set_initially_active(sim, 0);
    start_controller("smartermail-linux.lua");
    sim_run_until(sim, 100000);
    assert_owner(0);
    tear_down();
}

TEST(smartermail_with_an_api_and_no_such_secret_is_refused)
{
    struct baton_error error = {BATON_OK, ""};

    set_up();
    set_param("api_url", "https://mail.example.org");
    set_param("api_user", "admin");
    set_param("api_secret", "admin");
    ck_assert_ptr_null(load_shipped_policy("smartermail-linux.lua", &error));
    ck_assert_msg(strstr(error.text, "no secret \"admin\"") != NULL, "%s", error.text);
    sim_free(sim);
}

/* Paths must be absolute: a relative path would match in the middle of any text, and a copy would
 * resolve it in an unintended directory. */
static const struct {
    const char *policy, *name, *value;
    bool fine;
} paths[] = {
    {"smartermail-linux.lua", "mail_folder", "/srv/mail, and \"more\" $(x)", true},
    {"smartermail-linux.lua", "mail_folder", "srv/mail", false},
    {"smartermail-linux.lua", "mail_folder", "-rf", false},
    {"smartermail-linux.lua", "mail_folder", "/srv/a\nb", false},
    {"smartermail-linux.lua", "service_folder", "host:/etc", false},
    {"smartermail-linux.lua", "old_paths", "/old/one, C:\\SmarterMail ,\\\\NAS\\x", true},
    {"smartermail-linux.lua", "old_paths", "/old/one, Inc", false},
    {"smartermail-nlb.lua", "mail_folder", "E:", true},
    {"smartermail-nlb.lua", "mail_folder", "D:\\Mail, Inc", true},
    {"smartermail-nlb.lua", "mail_folder", "D:Mail", false},
    {"smartermail-nlb.lua", "failover_file", "failoverConfig.xml", false},
};

TEST_EACH(smartermail_requires_absolute_paths, COUNT(paths))
{
    struct baton_error error = {BATON_OK, ""};
    struct policy *policy;

    if (strstr(paths[_i].policy, "nlb") != NULL) {
        set_up_windows();
    } else {
        set_up();
    }
    set_param(paths[_i].name, paths[_i].value);
    policy = load_shipped_policy(paths[_i].policy, &error);
    if (paths[_i].fine) {
        ck_assert_msg(policy != NULL, "%s: %s", paths[_i].value, error.text);
        policy_free(policy);
    } else {
        ck_assert_msg(policy == NULL, "%s was accepted", paths[_i].value);
        ck_assert_msg(strstr(error.text, paths[_i].name) != NULL, "%s", error.text);
        ck_assert_msg(strstr(error.text, "an absolute path") != NULL, "%s", error.text);
    }
    sim_free(sim);
}

TEST(the_default_policy_refuses_a_unit_without_a_name_with_file_and_line)
{
    struct baton_error error = {BATON_OK, ""};

    set_up();
    site_resources_set(&site, "unit", postgresql + 1, 1);
    ck_assert_ptr_null(load_shipped_policy("default.lua", &error));
    ck_assert_msg(strstr(error.text, "baton.xml:4") != NULL, "%s", error.text);
    ck_assert_msg(strstr(error.text, "name is missing") != NULL, "%s", error.text);
    sim_free(sim);
}

/* ---- The stubs ------------------------------------------------------------------------------ */

/* A policy that logs the name of each non-standard global, one per line. */
static const char globals_lua[] =
    "local standard = { _G = 1, _VERSION = 1, arg = 1 }\n"
    "for _, name in ipairs { 'assert', 'error', 'getmetatable', 'ipairs', 'next', 'pairs', "
    "'pcall',\n"
    "  'rawequal', 'rawlen', 'require', 'select', 'setmetatable', 'tonumber', 'tostring', 'type',\n"
    "  'xpcall', 'math', 'string', 'table', 'utf8' } do standard[name] = 1 end\n"
    "for name, value in pairs(_G) do if not standard[name] then log(name) end end\n"
    "for name in pairs(probe) do log('probe.' .. name) end\n";

/* Returns true if a line of the stubs begins with "function NAME(" or "NAME = ". */
static bool has_stub(const char *stubs, const char *name)
{
    char function[96], table[96];

    snprintf(function, sizeof function, "\nfunction %s(", name);
    snprintf(table, sizeof table, "\n%s = ", name);
    return strstr(stubs, function) != NULL || strstr(stubs, table) != NULL;
}

/* Returns true if a line of the log ends with the word `name`. */
static bool is_logged(const char *name)
{
    const char *line = sim->trace;
    size_t len = strlen(name);

    while (line != NULL && *line != '\0') {
        const char *end = strchr(line, '\n');

        if (end != NULL && (size_t)(end - line) > len && end[-(ptrdiff_t)len - 1] == ' ' &&
            strncmp(end - len, name, len) == 0) {
            return true;
        }
        line = end != NULL ? end + 1 : NULL;
    }
    return false;
}

TEST(the_stubs_name_every_global_that_a_policy_sees_and_no_other)
{
    struct baton_error error = {BATON_OK, ""};
    char *stubs, *trace, *line, *rest;
    size_t len;
    int functions = 0;

    set_up();
    stubs = read_file(SOURCE_DIR "/lua/types/baton.d.lua", &len);
    ck_assert_ptr_nonnull(stubs);
    sim->trace_level = WORLD_DEBUG;
    ck_assert_ptr_null(load_text("globals.lua", globals_lua, &error)); /* returns no policy */
    ck_assert_msg(is_logged("probe.tcp"), "the log is\n%s\n%s", sim->trace, error.text);

    trace = strdup(sim->trace);
    for (line = strtok_r(trace, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        const char *name = strrchr(line, ' ');

        ck_assert_ptr_nonnull(name);
        ck_assert_msg(
            has_stub(stubs, name + 1), "lua/types/baton.d.lua does not describe %s", name + 1);
    }
    free(trace);

    for (const char *at = stubs; (at = strstr(at, "\nfunction ")) != NULL; at++) {
        char name[64];

        ck_assert_int_eq(sscanf(at, "\nfunction %63[a-z0-9_.A-Z:]", name), 1);
        if (strchr(name, ':') == NULL) {
            ck_assert_msg(
                is_logged(name), "a policy does not see %s, which the stubs describe", name);
            functions++;
        }
    }
    ck_assert_int_gt(functions, 20);
    free(stubs);
    sim_free(sim);
}

/* Asserts that a class in the stubs has exactly the fields that the host lists in the error message
 * `known`. */
static void assert_class_fields(const char *stubs, const char *class, const char *known)
{
    char head[64], name[64], quoted[70];
    const char *at, *end;
    char list[1100];
    int fields = 0;

    snprintf(head, sizeof head, "---@class %s\n", class);
    at = strstr(stubs, head);
    ck_assert_msg(at != NULL, "no class %s in the stubs", class);
    end = strstr(at, "\n\n");
    ck_assert_ptr_nonnull(end);
    known = strstr(known, "there are: ");
    ck_assert_ptr_nonnull(known);
    snprintf(list, sizeof list, ", %s", known + strlen("there are: "));
    *strchrnul(list, '\n') = '\0';
    strcat(list, ",");
    while ((at = strstr(at, "---@field ")) != NULL && at < end) {
        at += strlen("---@field ");
        if (sscanf(at, "%63[a-z_]", name) != 1) {
            continue; /* [string]: the probes */
        }
        snprintf(quoted, sizeof quoted, ", %s,", name);
        ck_assert_msg(strstr(list, quoted) != NULL, "%s has no %s: %s", class, name, list);
        fields++;
    }
    for (const char *comma = list; (comma = strchr(comma, ',')) != NULL; comma++) {
        fields -= comma[1] != '\0';
    }
    ck_assert_msg(
        fields == 0, "class %s in the stubs lacks %d of the fields: %s", class, -fields, list);
}

TEST(the_stubs_name_every_field_of_group_and_node)
{
    struct baton_error error = {BATON_OK, ""};
    size_t len;
    char *stubs = read_file(SOURCE_DIR "/lua/types/baton.d.lua", &len);

    set_up();
    ck_assert_ptr_nonnull(stubs);
    ck_assert_ptr_null(load_text("x.lua", "return group.nodes[1].nosuch", &error));
    assert_class_fields(stubs, "Node", error.text);
    ck_assert_ptr_null(load_text("x.lua", "return group.nosuch", &error));
    assert_class_fields(stubs, "Group", error.text);
    free(stubs);
    sim_free(sim);
}
