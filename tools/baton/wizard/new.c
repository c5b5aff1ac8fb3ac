/* baton new: asks its questions, prints the plan, checks the servers and starts batond. */
#include "new.h"

#include "baton/cli/context.h"
#include "baton/preflight/preflight.h"
#include "report/status/problem.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SERVING_MS 120000 /* Time to wait for the service: 3 starts may take 30 s each. */
#define POLL_MS    250

/* ---- The current state of the service ---- */

static const char *get_exclusive_resource(
    const struct wizard *wizard, const struct new_server *server)
{
    return server->has_disk ? wizard->device : wizard->floating;
}

/* Selects the active node: the server with the disk or floating IP, else the one that runs
 * most of the named units, and then of the others. */
static bool detect_active_server(struct wizard *wizard)
{
    struct new_server *runs = NULL;
    int most = 0;

    for (struct new_server *server = wizard->server; server < wizard->server + wizard->n_servers;
         server++) {
        if (server->has_address && wizard->owner != NULL && wizard->has_nlb) {
            return new_fail(
                wizard, BATON_REFUSED,
                "the NLB nodes of %s and %s are both started. On the standby, run: "
                "Stop-NlbClusterNode",
                wizard->owner->name, server->name);
        }
        if ((server->has_address || server->has_disk) && wizard->owner != NULL) {
            return new_fail(
                wizard, BATON_REFUSED,
                "%s is on %s, and %s on %s. Remove it from one of the two servers",
                get_exclusive_resource(wizard, wizard->owner), wizard->owner->name,
                get_exclusive_resource(wizard, server), server->name);
        }
        wizard->owner = server->has_address || server->has_disk ? server : wizard->owner;

        bool wins_tie = runs != nullptr && server->n_running == most &&
                        server->n_companions > runs->n_companions;

        if ((server->n_running > most || wins_tie) && wizard->shape != NEW_PROXY) {
            runs = server;
            most = server->n_running;
        }
    }
    if (wizard->owner != NULL && wizard->owner->n_running == 0 && runs != NULL) {
        return new_fail(
            wizard, BATON_REFUSED, "%s is on %s, but %s runs on %s. Stop the service, or remove %s",
            get_exclusive_resource(wizard, wizard->owner), wizard->owner->name, wizard->unit,
            runs->name, get_exclusive_resource(wizard, wizard->owner));
    }
    wizard->owner = wizard->owner != NULL ? wizard->owner : runs;
    return true;
}

/* ---- Printing and confirming the plan ---- */

static void print_plan(const struct wizard *wizard)
{
    const struct new_server *server, *preferred = new_get_ranked_server(wizard, 0);
    bool stays_unobserved = wizard->args->no_observe && !wizard->on_windows;
    bool fails_back = !new_keeps_data_local(wizard) && !stays_unobserved;
    FILE *out = wizard->out;

    if (wizard->on_windows) {
        fprintf(out, "\nBaton will:\n");
        new_print_nlb_plan(wizard);
        fprintf(out, "  - keep the password in a file that only batond can read\n");
    } else if (!new_needs_key(wizard)) {
        fprintf(out, "\nBaton will:\n  - use the ssh key that the servers already know\n");
    } else {
        fprintf(out, "\nBaton will:\n  - create the ssh key %s\n", wizard->key);
    }
    new_print_secrets_plan(wizard);
    new_print_accounts_plan(wizard);
    new_print_boot_plan(wizard);
    new_print_mail_plan(wizard);
    new_print_queue_plan(wizard);
    fprintf(out, "  - check the servers, and undo these changes if a check fails\n");
    if (wizard->shape == NEW_DISK && new_get_fact(wizard, "drbd", NEW_AGREED) == NULL) {
        fprintf(out, "  - write a test mark to %s, which all servers must see\n", wizard->device);
    }
    new_print_service_plan(wizard);
    fprintf(
        out, "  - write the group %s to %s, and its policy to %s\n", wizard->group, wizard->file,
        strrchr(wizard->policy, '/') + 1);
    if (new_is_smartermail(wizard)) {
        fprintf(
            out, "  - if SmarterMail's data is not on the share yet, let its server start it at "
                 "boot,\n"
                 "    and guard nothing until the data is there; otherwise:\n");
    }
    fprintf(out, "  - start batond, or reload it if it is running\n");
    server = wizard->owner != NULL ? wizard->owner : preferred;
    if (wizard->shape == NEW_PROXY) {
        fprintf(out, "  - keep the address %s on %s\n", wizard->floating, server->name);
    } else {
        fprintf(
            out, "  - %s %s on %s%s%s\n", server->n_running > 0 ? "take over the running" : "start",
            wizard->unit, server->name, wizard->floating[0] != '\0' ? ", with the address " : "",
            wizard->floating);
    }
    new_print_observation_plan(wizard, server);
    new_print_power_plan(wizard);
    if (wizard->has_fence && wizard->shape != NEW_PROXY) {
        fprintf(
            out, "  - let the active server %s if it can reach neither batond nor the share\n",
            wizard->on_windows ? "KILL the service" : "RESET itself");
    }
    new_print_files_plan(wizard);
    if (wizard->notify[0] != '\0') {
        fprintf(out, "  - send a test message\n");
    }
    if (server != preferred && fails_back) {
        fprintf(out, "  - fail back to the preferred %s after 10 minutes\n", preferred->name);
    }
    fputc('\n', out);
}

/* Prints the part of the plan that a terminal shows only on request. */
static void print_details(const struct wizard *wizard)
{
    FILE *out = wizard->out;

    fprintf(out, "%s gets:\n\n", wizard->file);
    new_print_group(wizard, out);
    fprintf(
        out, "\n%s is for your changes; it extends the shipped policy %s.\n", wizard->policy,
        new_choose_base(wizard));
    fprintf(out, "A command of your own can test more: see `check` in baton-resources(7).\n");
    if (wizard->existing == NULL || wizard->existing->heartbeat == NULL) {
        fprintf(out, "To learn of a dead controller, see \"The heartbeat\" in baton-hooks(7).\n");
    }
    fputc('\n', out);
}

/* A mere proxy is not taken over: only its address is. */
static bool is_service_in_use(const struct wizard *wizard, const struct new_server *server)
{
    bool is_proxy = wizard->shape == NEW_PROXY && !wizard->has_mail_policy;

    return server->runs && !is_proxy;
}

/* Asks for confirmation. Taking over a running service needs --take-over; --yes is not enough. */
static bool confirm_plan(struct wizard *wizard)
{
    char question[sizeof wizard->unit + NEW_WORD_SIZE];
    const struct new_server *used = wizard->owner;

    for (int i = 0; used == NULL && i < wizard->n_servers; i++) {
        if (is_service_in_use(wizard, &wizard->server[i])) {
            used = &wizard->server[i];
        }
    }
    if (used != NULL && !wizard->args->take_over) {
        snprintf(
            question, sizeof question, "Go ahead, and take over %s on %s?",
            is_service_in_use(wizard, used) ? new_name_units(wizard)
                                            : get_exclusive_resource(wizard, used),
            used->name);
        return new_confirm(wizard, question, "--take-over", print_details);
    }
    return wizard->args->yes || new_confirm(wizard, "Go ahead?", "--yes", print_details);
}

/* ---- Preflight checks ---- */

static bool needs_share_setup(const json_t *checks)
{
    static const char *const of_share[] = {"failover-config", "share-used", "paths", NULL};
    const json_t *check;
    size_t i;

    json_array_foreach(checks, i, check)
    {
        if (is_name_listed(json_text_at(check, "name"), of_share) &&
            strcmp(json_text_at(check, "outcome"), "fail") == 0) {
            return true;
        }
    }
    return false;
}

static void print_finding(const struct wizard *wizard, const char *label, const json_t *check)
{
    const char *node = json_text_at(check, "node");
    char key[NEW_WORD_SIZE];

    snprintf(key, sizeof key, "%s %s", node, json_text_at(check, "name"));
    if (json_object_get(wizard->printed, key) != NULL) {
        return;
    }
    json_object_set_new(wizard->printed, key, json_true());
    fprintf(
        wizard->out, "%s: %s%s%s (check: %s)\n", label, node, node[0] != '\0' ? ": " : "",
        json_text_at(check, "detail"), json_text_at(check, "title"));
    if (json_text_at(check, "advice")[0] != '\0') {
        fprintf(wizard->out, "  do this: %s\n", json_text_at(check, "advice"));
    }
}

int new_report_checks(struct wizard *wizard, const json_t *checks)
{
    static const char *const later[] = {"drill", "fence", "licence", NULL};
    static const char *const by_set_up[] = {
        "failover-config", "failover-same", "share-used", "paths", "ports", "iis", "probes", NULL};
    static const char *const warnings[] = {
        "announced",
        "source-address",
        "clock",
        "same-software",
        "same-postfix",
        "same-dovecot",
        "same-users",
        "soft-bounce",
        "same-settings",
        "dependents",
        "programs",
        "same-files",
        "local-data",
        "floating-answers",
        "service-certificate",
        "firewall",
        "disk-users",
        "same-services",
        NULL};
    const json_t *check;
    int failed = 0;
    size_t i;

    wizard->needs_setup = needs_share_setup(checks);
    json_array_foreach(checks, i, check)
    {
        const char *name = json_text_at(check, "name"), *node = json_text_at(check, "node");
        const char *outcome = json_text_at(check, "outcome");
        bool stays_up = wizard->shape == NEW_PROXY && strcmp(name, "no-replica") == 0;
        bool warns = stays_up || is_name_listed(name, warnings) ||
                     problem_is_about_optional(check) || new_is_due_later(wizard, name, node);

        if (json_bool_at(check, "question")) {
            print_finding(wizard, "question", check);
        }
        if (strcmp(outcome, "ok") == 0 || is_name_listed(name, later) ||
            (wizard->needs_setup && is_name_listed(name, by_set_up)) ||
            /* Ignore failed health probes of a proxy, which may not have been started yet. */
            (wizard->shape == NEW_PROXY && strcmp(name, "probes") == 0)) {
            continue;
        }
        failed += !warns;
        print_finding(wizard, warns ? "warning" : "FAILED", check);
    }
    return failed;
}

static bool run_preflight(struct wizard *wizard)
{
    struct context context;
    json_t *result = NULL;
    bool ok = context_load(&context, wizard->draft, wizard->group, &wizard->error) == BATON_OK;

    if (ok) {
        fprintf(wizard->out, "Checking the servers.\n");
        result = preflight_run(wizard->args, &context);
        new_interrupted |= context.stopped;
        ok = result != NULL;
    }
    context_fini(&context);
    if (ok &&
        new_report_checks(
            wizard,
            json_object_get(json_array_get(json_object_get(result, "groups"), 0), "checks")) > 0) {
        ok = new_fail(wizard, BATON_REFUSED, "a check failed. Fix it, and run baton new again");
    }
    json_decref(result);
    return ok;
}

/* ---- Applying and undoing the changes ---- */

static bool prepare_server(struct wizard *wizard, struct new_server *server)
{
    if (!wizard->on_windows && server->login == NULL) {
        if (!new_install_login(wizard, server)) {
            return false;
        }
    }
    return new_set_soft_bounce(wizard, server) && new_set_autostart(wizard, server);
}

static bool apply_plan(struct wizard *wizard)
{
    struct new_server *server, *end = wizard->server + wizard->n_servers;
    bool ok = new_write_files(wizard);

    for (server = wizard->server; ok && server < end; server++) {
        ok = new_hold_signals(wizard) && prepare_server(wizard, server) &&
             new_expect_preflight(wizard, server, server->account, wizard->group);
    }
    ok = ok && new_hold_signals(wizard) && run_preflight(wizard) && new_hold_signals(wizard);
    if (ok && wizard->shape == NEW_DISK) {
        ok = new_check_shared_disk(wizard, wizard->device, true) && new_hold_signals(wizard);
    }
    ok = ok && new_stop_standbys(wizard) && new_share_queue(wizard) && new_start_service(wizard);
    ok = ok && new_restore_autostart(wizard) && new_commit_config(wizard);
    new_release_signals();
    return ok;
}

/* Undoes the changes made so far, and prints those that remain. Preserves `wizard->error`. */
static bool undo_changes(struct wizard *wizard)
{
    struct baton_error cause = wizard->error;
    bool all = new_restore_servers(wizard);

    if (!new_remove_files(wizard)) {
        fprintf(wizard->out, "Could not undo a change: %s\n", wizard->error.text);
        all = false;
    }
    wizard->error = cause;
    return all;
}

/* ---- Starting batond ---- */

/* Reloads batond, or starts it if it is not running. A restart could harm other groups. */
static bool activate_config(struct wizard *wizard, const struct args *args)
{
    struct new_output output;

    if (client_can_connect(args->socket)) {
        return new_request(
            wizard, args, move_build_request(args, "reload"),
            "batond did not accept the new group. Correct this, then run baton reload");
    }
    if (!is_same_file(wizard->file, CONFIG_DEFAULT)) {
        return new_fail(
            wizard, BATON_REFUSED,
            "batond.service reads only " CONFIG_DEFAULT ". Start it yourself: batond --config %s",
            wizard->file);
    }
    fprintf(wizard->out, "Starting batond.\n");
    return (new_run_program(
                (const char *[]){"systemctl", "enable", "batond", NULL}, NULL, &output) &&
            new_run_program(
                (const char *[]){"systemctl", "restart", "batond", NULL}, NULL, &output)) ||
           new_fail(
               wizard, BATON_IO, "batond did not start: %s\nWithout systemd: batond --config %s",
               output.last_error, wizard->file);
}

/* Returns whether the node is Active and has armed self-fencing (if configured), which happens
 * later. */
static bool is_active_and_armed(const json_t *node)
{
    const json_t *watcher = json_find_item(json_object_get(node, "probes"), "role", "watcher");

    return strcmp(json_text_at(node, "state"), "Active") == 0 &&
           (watcher == NULL || json_number_value(json_object_get(watcher, "value")) > 0);
}

/* Returns whether one server is active, and only the readiness checks remain to be awaited.
 * A standby that lacks the data will not become healthy. */
static bool is_group_healthy(const json_t *status)
{
    const json_t *group = json_array_get(json_object_get(status, "groups"), 0), *node;
    bool served = false;
    size_t i;

    json_array_foreach(json_object_get(group, "nodes"), i, node)
    {
        if (is_active_and_armed(node) && strcmp(json_text_at(node, "healthy"), "yes") == 0) {
            served = true;
        } else if (
            !json_bool_at(node, "lacks_data") &&
            problem_rate_standby(group, node) <= PROBLEM_UNJUDGED) {
            return false;
        }
    }
    return served && !json_is_object(json_object_get(group, "move"));
}

/* Leaves out the failed checks, the local data and the advice, which the wizard prints itself. */
static void print_problems(const struct wizard *wizard, const json_t *group)
{
    static const char *const printed_later[] = {"check-failed", "local-data", NULL};
    json_t *problems = problem_list(group), *problem;
    size_t i;

    json_array_foreach(problems, i, problem)
    {
        if (!is_name_listed(json_text_at(problem, "code"), printed_later) &&
            strcmp(json_text_at(problem, "severity"), "advice") != 0) {
            fprintf(
                wizard->out, "warning: %s %s\n", json_text_at(problem, "cause"),
                json_text_at(problem, "advice"));
        }
    }
    json_decref(problems);
}

/* Some checks have a result only now that the service runs with its address. */
static void print_findings(struct wizard *wizard, const json_t *group)
{
    const json_t *check;
    size_t i;

    wizard->is_ready = json_array_size(json_object_get(group, "ready")) > 0;
    fprintf(wizard->out, "\n%s runs on %s.\n", wizard->group, json_text_at(group, "active_node"));
    print_problems(wizard, group);
    json_array_foreach(json_object_get(json_object_get(group, "readiness"), "checks"), i, check)
    {
        bool has_failed = strcmp(json_text_at(check, "outcome"), "fail") == 0;

        if ((has_failed && !problem_is_advisory(check)) || problem_is_blind_to_data(check)) {
            print_finding(wizard, "warning", check);
            wizard->is_ready = false;
        } else if (has_failed && problem_is_about_optional(check)) {
            print_finding(wizard, "warning", check);
        }
    }
}

static void print_readiness(const struct wizard *wizard)
{
    new_print_udp_tests(wizard);
    if (wizard->is_ready) {
        fprintf(wizard->out, "%s is ready for a failover, but untested.\n", wizard->group);
    } else {
        fprintf(
            wizard->out,
            "Baton guards %s, but a failover may not work yet. Correct what is named above, and "
            "check again: baton preflight %s\n",
            wizard->group, wizard->group);
    }
    new_summarize_fencing(wizard);
    fprintf(
        wizard->out,
        "The web page is at https://127.0.0.1:7443; from your own computer, use ssh "
        "-L 7443:127.0.0.1:7443 CONTROLLER. To sign in: baton token add NAME --role operator\n");
}

static const json_t *get_group(const json_t *status)
{
    return json_array_get(json_object_get(status, "groups"), 0);
}

/* Replaces `*status` by a later one, in which the group is healthy and its checks have run. */
static bool wait_until_healthy(struct wizard *wizard, const struct args *args, json_t **status)
{
    bool ready = false, gone = false;
    struct client *client = client_open(args);

    for (int waited_ms = 0;
         client != NULL && !ready && !gone && !new_interrupted && waited_ms < SERVING_MS;
         waited_ms += POLL_MS) {
        new_show_progress(
            wizard, "%d s: waiting for %s to pass its probes on all servers", waited_ms / 1000,
            wizard->group);
        usleep(POLL_MS * 1000);
        json_decref(*status);
        *status = client_request_pages(
            client, client_new_status_request(wizard->group), SERVING_MS, &gone);
        ready = is_group_healthy(*status);
        gone = gone || !json_bool_at(*status, "ok");
    }
    if (ready) {
        new_show_progress(wizard, "batond checks whether the standby is ready");
        status_await_checks(args, wizard->group);
        json_decref(*status);
        *status = client_request_pages(
            client, client_new_status_request(wizard->group), SERVING_MS, &gone);
        ready = get_group(*status) != NULL;
    }
    new_end_progress(wizard);
    client_close(client);
    if (!ready && json_bool_at(*status, "ok")) {
        fputc('\n', wizard->out);
        status_print(wizard->out, args, *status);
    }
    return ready || new_fail(
                        wizard, BATON_TIMEOUT,
                        "%s is not ready for a failover yet. The status above shows why; follow it "
                        "with: baton status --watch",
                        wizard->group);
}

/* Replaces `*status` likewise. Prints no finding, because the checks have those. */
static bool observe_service(struct wizard *wizard, const struct args *args, json_t **status)
{
    bool has_passed = new_observe(wizard, args);
    struct baton_error failure = wizard->error;
    bool ok = wait_until_healthy(wizard, args, status);
    const json_t *group = get_group(*status);

    if (has_passed) {
        fprintf(
            wizard->out, "batond reports: %s.\n",
            json_text_at(json_object_get(json_object_get(group, "drill"), "last"), "text"));
    } else if (!ok || new_needs_observation(wizard, group)) {
        fprintf(wizard->out, "%s\n", failure.text);
    }
    return ok;
}

bool new_await_observation(struct wizard *wizard, const struct args *args, json_t **status)
{
    bool ok;

    fprintf(wizard->out, "Waiting until %s runs, and its standby is healthy.\n", wizard->group);
    ok = wait_until_healthy(wizard, args, status) &&
         (!new_needs_observation(wizard, get_group(*status)) ||
          observe_service(wizard, args, status));
    for (bool has_accepted = true; ok && has_accepted;) {
        ok = new_settle_local_data(wizard, args, get_group(*status), &has_accepted) &&
             (!has_accepted || wait_until_healthy(wizard, args, status));
    }
    return ok;
}

static bool finish_set_up(struct wizard *wizard, const struct args *args)
{
    json_t *status = NULL;
    bool ok = new_await_observation(wizard, args, &status);

    if (ok) {
        print_findings(wizard, get_group(status));
        ok = new_check_data(wizard, get_group(status)) &&
             (wizard->power.kind == NULL || new_check_power(wizard, get_group(status), 0));
    }
    if (ok) {
        print_readiness(wizard);
    }
    if (ok && args->json) {
        json_object_set_new(status, "changed", json_true());
        print_json(status);
    }
    json_decref(status);
    return ok;
}

/* Comes last, because the mail may go through the service that has just been started. batond
 * repeats a failed test, so that the status has a warning until the message is delivered. */
static void test_notification(const struct wizard *wizard)
{
    struct args args = new_make_daemon_args(wizard);
    struct baton_error error;
    int code;

    if (wizard->notify[0] == '\0') {
        return;
    }
    fprintf(wizard->out, "Testing the messages.\n");
    if (notify_test_send(wizard->file, wizard->out, &error) == BATON_OK) {
        return;
    }
    fprintf(
        wizard->out,
        "warning: Baton can't send messages, so nobody would learn of a failure. %s\n"
        "  do this: repair the receiver, or correct <notify> and run baton reload. Then: baton "
        "hooks test notify\n",
        error.text);
    if (client_can_connect(args.socket)) {
        json_decref(
            client_request(&args, client_new_request("POST /v1/test-message", NULL), &code));
    }
}

/* batond leaves such a group alone, but its status names the next step. */
static void register_unguarded_group(struct wizard *wizard)
{
    struct args args = new_make_daemon_args(wizard);

    if (!activate_config(wizard, &args)) {
        fprintf(wizard->out, "warning: %s\n", wizard->error.text);
    }
}

static bool start_group(struct wizard *wizard)
{
    struct args args = new_make_daemon_args(wizard);
    bool ok = activate_config(wizard, &args);

    if (ok) {
        new_await_groups(wizard);
        ok = finish_set_up(wizard, &args);
    }
    test_notification(wizard);
    new_print_pool_steps(wizard);
    return ok;
}

/* --yes starts no drill, because that would interrupt clients unasked. Nor does the dialogue for a
 * mail site, whose drill takes minutes and is better planned. */
int new_offer_drill(struct wizard *wizard)
{
    struct args args = new_make_daemon_args(wizard);

    args.test_fence = wizard->power.kind != NULL;
    if (args.test_fence) {
        fprintf(
            wizard->out,
            "\nTo test the fence: baton drill %s --fence --wait\n"
            "The drill SWITCHES the active server OFF, lets the standby take over, and moves the\n"
            "service back. Only that proves that the fence switches off the right machine.\n",
            wizard->group);
    } else {
        fprintf(
            wizard->out,
            "\nTo test the standby: baton drill %s --wait\n"
            "The drill watches the service for about 10 s, restarts it in place, and moves it to "
            "the\n"
            "standby and back. Clients are interrupted three times, briefly.\n",
            wizard->group);
    }
    if (args.yes || wizard->is_mail_site || !new_can_prompt(wizard) ||
        !new_prompt_yes_no(
            wizard, args.test_fence ? "Run the fence drill now?" : "Run the drill now?", "")) {
        return BATON_DONE;
    }
    args.arg = (char *[]){wizard->group};
    args.n_args = 1;
    args.wait = true;
    return command_drill(&args);
}

/* ---- The main sequence ---- */

static int create_group(struct wizard *wizard)
{
    if (!new_check_pool(wizard) || !new_prepare_askpass(wizard) || !new_prompt_all(wizard) ||
        !detect_active_server(wizard) || !new_check_service_ports(wizard) ||
        !new_check_mail(wizard) || !new_check_queue(wizard) || !new_choose_recipient(wizard) ||
        !new_prompt_caches(wizard) || !new_choose_accounts(wizard)) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    new_build_paths(wizard);
    print_plan(wizard);
    if (wizard->args->dry_run || wizard->args->yes || !new_can_prompt(wizard)) {
        print_details(wizard);
    }
    new_print_unnoticed(wizard);
    new_print_dependence(wizard);
    new_check_alarms(wizard);
    if (wizard->args->dry_run) {
        return new_end_dry_run(wizard);
    }
    if (!confirm_plan(wizard)) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    if (!new_set_up_nlb(wizard)) {
        return new_report_failure(wizard, "The steps so far are kept, and are not repeated.");
    }
    if (!apply_plan(wizard)) {
        if (!undo_changes(wizard)) {
            return new_report_failure(wizard, "Some changes remain; see above.");
        }
        if (wizard->server[wizard->n_servers - 1].joins_nlb) {
            return new_report_failure(wizard, "All changes but NLB were undone.");
        }
        return new_report_failure(wizard, "All changes were undone.");
    }
    if (wizard->needs_setup) {
        register_unguarded_group(wizard);
        test_notification(wizard);
        new_suggest_setup(wizard);
        new_print_pool_steps(wizard);
        return BATON_DONE;
    }
    if (!start_group(wizard)) {
        return new_report_failure(wizard, "The configuration and its files were kept.");
    }
    return wizard->is_ready ? new_offer_drill(wizard) : BATON_DONE;
}

static int run_wizard(struct wizard *wizard)
{
    const struct config_group *group;

    if (!new_load_config(wizard)) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    group = new_find_existing(wizard);
    return group != NULL ? new_confirm_existing(wizard, group) : create_group(wizard);
}

int command_new(const struct args *args)
{
    struct wizard wizard;
    int code = new_wizard_init(&wizard, args) ? run_wizard(&wizard)
                                              : new_report_failure(&wizard, NEW_UNTOUCHED);

    new_wizard_fini(&wizard);
    return code;
}
