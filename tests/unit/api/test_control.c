/* Tests the control socket with simulated groups: protocol, permissions, limits and the socket
 * file. */
#include "api/client.h"
#include "config/config.h"
#include "fixtures/simulated/sim_daemon.h"
#include "fixtures/temporary.h"
#include "unit.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

static struct event_base *base;
static struct sim_daemon *batond;
static char folder[64], path[100];

static void set_up(void)
{
    snprintf(folder, sizeof folder, "%s/baton-control-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/run/control.sock", folder);
    base = event_base_new();
    batond = sim_daemon_new(base, &(struct sim_daemon_setup){.socket = path});
}

static void tear_down(void)
{
    char sub[128];

    if (batond != NULL) {
        sim_daemon_free(batond);
    }
    event_base_free(base);
    ck_assert_msg(access(path, F_OK) != 0, "the socket file is still there");
    snprintf(sub, sizeof sub, "%s/run", folder);
    rmdir(sub);
    rmdir(folder);
}

static int connect_socket(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
    return fd;
}

/* Sends a request given as "GET PATH" or "POST PATH BODY". */
static void write_request(int fd, const char *request)
{
    const char *body = strchr(strchr(request, '/'), ' ');
    int head = body != NULL ? (int)(body++ - request) : (int)strlen(request);

    body = body != NULL ? body : "";
    ck_assert_int_gt(
        dprintf(
            fd,
            "%.*s HTTP/1.1\r\nAccept: application/x-ndjson\r\nContent-Type: application/json\r\n"
            "Content-Length: %zu\r\n\r\n%s",
            head, request, strlen(body), body),
        0);
}

/* Runs the event loop until a line with JSON arrives, and returns the JSON. Returns NULL at EOF. */
static json_t *read_json(int fd)
{
    static char line[2 << 20];
    size_t used = 0;

    for (;;) {
        ssize_t n = read(fd, line + used, 1);
        const char *begin = n == 1 && line[used] == '\n' ? memchr(line, '{', used) : NULL;

        if (begin != NULL) {
            json_t *json = json_loadb(begin, used - (size_t)(begin - line), 0, NULL);

            ck_assert_msg(json != NULL, "no JSON: %.*s", (int)used, line);
            return json;
        }
        if (n == 1) {
            used++;
        } else if (n == 0 || (n < 0 && errno != EAGAIN)) {
            return NULL;
        } else {
            event_base_loop(base, EVLOOP_ONCE);
        }
        ck_assert_uint_lt(used, sizeof line);
    }
}

static json_t *send_request(const char *request)
{
    int fd = connect_socket();
    json_t *answer;

    write_request(fd, request);
    answer = read_json(fd);
    close(fd);
    ck_assert_ptr_nonnull(answer);
    return answer;
}

static const char *get_string(const json_t *json, const char *key)
{
    const char *text = json_string_value(json_object_get(json, key));

    return text == NULL ? "" : text;
}

static void assert_error(const char *request, const char *code, const char *part)
{
    json_t *answer = send_request(request);
    json_t *error = json_object_get(answer, "error");

    ck_assert_msg(json_is_false(json_object_get(answer, "ok")), "%s: not refused", request);
    ck_assert_str_eq(get_string(error, "code"), code);
    ck_assert_msg(
        strstr(get_string(error, "text"), part) != NULL, "%s: \"%s\" does not say \"%s\"", request,
        get_string(error, "text"), part);
    json_decref(answer);
}

#define ck_logged(part) ck_assert_msg(sim_daemon_has_logged(batond, part), "not logged: %s", part)

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(status_has_stable_json_keys)
{
    json_t *answer = send_request("GET /v1/groups?group=mail");
    json_t *group = json_array_get(json_object_get(answer, "groups"), 0);
    json_t *node = json_array_get(json_object_get(group, "nodes"), 0);
    json_t *probe = json_array_get(json_object_get(node, "probes"), 0);

    ck_assert(json_is_true(json_object_get(answer, "ok")));
    ck_assert_int_eq((int)json_array_size(json_object_get(answer, "groups")), 1);
    ck_assert_str_eq(get_string(group, "name"), "mail");
    ck_assert_str_eq(get_string(group, "active_node"), "server01");
    ck_assert_int_eq(json_integer_value(json_object_get(group, "epoch")), 1);
    ck_assert(json_is_null(json_object_get(group, "blocked")));
    ck_assert_str_eq(get_string(node, "state"), "Active");
    ck_assert_str_eq(get_string(node, "healthy"), "yes");
    ck_assert_str_eq(get_string(node, "since"), "2026-01-01T00:00:00.050Z");
    ck_assert_str_eq(get_string(probe, "status"), "ok");
    ck_assert_int_le(json_integer_value(json_object_get(probe, "age_ms")), 1000);
    json_decref(answer);
}

TEST(invalid_utf8_in_a_banner_does_not_break_the_response)
{
    struct group *mail = (struct group *)controller_group(batond->controller);
    json_t *answer;
    char *text;

    strcpy(mail->node[0].health.probe[0].detail, "220 \xff\xfe mail");
    answer = send_request("GET /v1/groups/mail");
    text = json_dumps(answer, 0);
    ck_assert_ptr_nonnull(strstr(text, "220 ?? mail"));
    free(text);
    json_decref(answer);
}

TEST(block_is_reported_with_name_and_age)
{
    json_t *answer = send_request("GET /v1/groups/empty");
    json_t *blocked = json_object_get(json_object_get(answer, "group"), "blocked");

    ck_assert_str_eq(get_string(blocked, "name"), group_blocked_name(GROUP_BLOCKED_UNCONFIRMED));
    ck_assert_int_eq(json_integer_value(json_object_get(blocked, "for_ms")), 85000);
    json_decref(answer);
}

TEST(bad_requests_get_specific_errors)
{
    assert_error("POST /v1/reload {", "invalid", "not JSON");
    assert_error("POST /v1/reload [1]", "invalid", "must be an object");
    assert_error("GET /v1/dance", "not-found", "see /v1/openapi.json");
    assert_error("POST /v1/reload {\"by\":\"a\",\"by\":\"b\"}", "invalid", "duplicate");
    assert_error(
        "GET /v1/groups?gruop=mail", "invalid",
        "unknown key \"gruop\" in the request; it takes: group");
    assert_error("POST /v1/reload {\"reason by\":\"a\"}", "invalid", "unknown key \"reason by\"");
    assert_error("POST /v1/groups/mail/failover {\"to\":3}", "invalid", "must be a string");
    assert_error("GET /v1/groups?after=-3", "invalid", "a whole number, 0 or more");
    assert_error("POST /v1/simulate {}", "invalid", "2 groups: name one with --group: mail, empty");
    assert_error("POST /v1/groups/x/pause {}", "not-found", "known groups: mail, empty");
    assert_error(
        "POST /v1/groups/mail/failover {\"to\":\"x\"}", "not-found", "it has: server01, server02");
    assert_error("POST /v1/groups/mail/failover {\"force\":true}", "invalid", "needs a reason");
    assert_error("POST /v1/groups/mail/confirm-stopped {}", "invalid", "\"node\"");
    assert_error("POST /v1/groups/mail/maintenance {}", "invalid", "\"node\"");
    assert_error(
        "POST /v1/groups/mail/maintenance {\"node\":\"server02\",\"until\":\"2h\"}", "invalid",
        "needs a reason");
    assert_error(
        "POST /v1/groups/mail/drill {\"at\":\"2027-02-30\",\"reason\":\"r\"}", "invalid",
        "2027-02-30: there is no such date or time; give 03:00");
}

TEST(a_body_may_begin_with_a_byte_order_mark)
{
    assert_error("POST /v1/groups/mail/maintenance \xEF\xBB\xBF{}", "invalid", "needs \"node\"");
}

TEST(command_reaches_the_group_with_user_and_reason)
{
    assert_error(
        "POST /v1/groups/mail/confirm-stopped {\"node\":\"server02\",\"reason\":\"r\"}", "refused",
        "server02 needs no confirmation");
    json_decref(send_request("POST /v1/groups/mail/confirm-stopped {\"force\":true,"
                             "\"node\":\"server02\",\"reason\":\"unplugged\",\"by\":\"alice\"}"));
    ck_logged("confirm-stopped by alice (");
    ck_logged("via the command line: unplugged");
    assert_error(
        "POST /v1/groups/mail/confirm-stopped {\"node\":\"server01\",\"reason\":\"r\"}", "refused",
        "still runs the service");
}

TEST(alarm_reaches_the_group_and_its_result_is_returned)
{
    json_t *answer = send_request(
        "POST /v1/groups/mail/alerts "
        "{\"status\":\"down\",\"node\":\"server01\",\"reason\":\"silent\",\"source\":\"nagios\"}");
    json_t *alert = json_array_get(json_object_get(answer, "alerts"), 0);

    ck_assert(json_is_true(json_object_get(answer, "ok")));
    ck_assert_str_eq(get_string(alert, "result"), "noted");
    ck_assert_str_eq(get_string(alert, "node"), "server01");
    ck_logged("nagios (");
    json_decref(answer);
    assert_error("POST /v1/groups/mail/alerts {}", "invalid", "must be down or clear");
    assert_error(
        "POST /v1/groups/mail/alerts {\"status\":\"down\",\"node\":\"nas01\"}", "not-found",
        "has no node \"nas01\"");
}

TEST(down_alarms_are_applied_before_clears)
{
    json_t *answer = send_request(
        "POST /v1/groups/mail/alerts "
        "{\"alerts\":[{\"status\":\"resolved\",\"labels\":{\"alertname\":\"B\",\"instance\":"
        "\"10.9.0.2:25\"}},{\"status\":"
        "\"firing\",\"labels\":{\"alertname\":\"B\",\"instance\":\"10.9.0.2:25\"}}]}");
    json_t *alerts = json_object_get(answer, "alerts");

    ck_assert_uint_eq(json_array_size(alerts), 2);
    ck_assert_str_eq(get_string(json_array_get(alerts, 0), "status"), "clear");
    ck_assert_str_eq(get_string(json_array_get(alerts, 1), "node"), "server02");
    ck_logged("server02 is up again"); /* the clear was applied after the alarm */
    json_decref(answer);
    assert_error("POST /v1/groups/mail/alerts what?", "invalid", "Example:");
}

static json_t *wait_for_end(int fd, char *steps, size_t size)
{
    for (;;) {
        json_t *line = read_json(fd);

        ck_assert_ptr_nonnull(line);
        if (json_object_get(line, "ok") != NULL) {
            return line;
        }
        snprintf(
            steps + strlen(steps), size - strlen(steps), "%s %s%s;", get_string(line, "event"),
            get_string(line, "what"), get_string(line, "status"));
        json_decref(line);
    }
}

TEST(awaited_move_streams_its_steps_and_result)
{
    char steps[1024] = "";
    int fd = connect_socket();
    json_t *end;

    write_request(fd, "POST /v1/groups/mail/failover {\"to\":\"server02\",\"wait\":true}");
    write_request(fd, "GET /v1/whoami");
    end = wait_for_end(fd, steps, sizeof steps);
    ck_assert_str_eq(
        steps, "move ;step before-moverunning;step before-movedone;step stoprunning;step "
               "stopdone;step stoprunning;"
               "step stopdone;step statusrunning;step statusdone;notice ;step grantdone;"
               "step startrunning;step startdone;step startrunning;step startdone;"
               "notice ;notice ;");
    ck_assert(json_is_true(json_object_get(end, "ok")));
    ck_assert_str_eq(get_string(end, "active_node"), "server02");
    json_decref(end);
    end = read_json(fd); /* the response to the pipelined request */
    ck_assert_str_ne(get_string(end, "version"), "");
    json_decref(end);
    close(fd);
}

TEST(failed_move_reports_the_reason)
{
    char steps[1024] = "";
    int fd = connect_socket();
    json_t *end;

    sim_daemon_inject_fault(batond, SIM_REFUSE_START, SIM_NODE + 1);
    write_request(fd, "POST /v1/groups/mail/failover {\"wait\":true}");
    end = wait_for_end(fd, steps, sizeof steps);
    ck_assert(json_is_false(json_object_get(end, "ok")));
    ck_assert_ptr_nonnull(
        strstr(get_string(json_object_get(end, "error"), "text"), "service:postfix refuses"));
    json_decref(end);
    close(fd);
}

static void run_loop_once(void)
{
    event_base_loop(base, EVLOOP_ONCE);
    event_base_loop(base, EVLOOP_NONBLOCK);
}

/* After "ok" the operator may stop batond, so the pause must be durable by then. */
TEST(pause_is_acknowledged_after_the_journal_write)
{
    int fd = connect_socket();
    json_t *answer;
    char byte;

    batond->paused = true;
    write_request(fd, "POST /v1/groups/mail/pause {}");
    run_loop_once();
    ck_assert(controller_group(batond->controller)->wanted == GROUP_WANT_PAUSED);
    ck_assert_int_lt(read(fd, &byte, 1), 0);
    sim_daemon_release(batond);
    answer = read_json(fd);
    ck_assert(json_is_true(json_object_get(answer, "ok")));
    ck_assert_ptr_null(json_object_get(answer, "warning"));
    json_decref(answer);
    close(fd);
}

/* An earlier "paused" would invite manual starts that race with the move. */
TEST(pause_during_a_move_is_acknowledged_after_the_move)
{
    int moves = connect_socket(), pauses = connect_socket();
    json_t *line;

    write_request(moves, "POST /v1/groups/mail/failover {\"to\":\"server02\"}");
    json_decref(read_json(moves));
    write_request(pauses, "POST /v1/groups/mail/pause {\"wait\":true}");
    line = read_json(pauses);
    ck_assert_str_eq(
        get_string(line, "text"), "a move to server02 is under way: the pause begins when that has "
                                  "ended. Until then, start and stop nothing by hand");
    json_decref(line);
    line = read_json(pauses);
    ck_assert(json_is_true(json_object_get(line, "ok")));
    json_decref(line);
    write_request(pauses, "GET /v1/groups?group=mail");
    line = read_json(pauses);
    ck_assert(
        json_is_null(json_object_get(json_array_get(json_object_get(line, "groups"), 0), "move")));
    json_decref(line);
    close(moves);
    close(pauses);
}

TEST(pause_applies_with_a_warning_if_the_journal_write_fails)
{
    int fd = connect_socket();
    json_t *answer;

    sim_daemon_inject_fault(batond, SIM_FILL_DISK, SIM_NOWHERE);
    write_request(fd, "POST /v1/groups/mail/pause {}");
    answer = read_json(fd);
    ck_assert(json_is_true(json_object_get(answer, "ok")));
    ck_assert_ptr_nonnull(strstr(get_string(answer, "warning"), "not in the journal yet"));
    ck_assert_ptr_nonnull(strstr(get_string(answer, "warning"), "no space left"));
    json_decref(answer);
    close(fd);
}

TEST(a_half_closed_client_still_gets_its_answer)
{
    int fd = connect_socket();
    json_t *answer;

    batond->paused = true;
    write_request(fd, "GET /v1/history");
    shutdown(fd, SHUT_WR);
    event_base_loop(base, EVLOOP_ONCE);
    event_base_loop(base, EVLOOP_NONBLOCK);
    event_base_loop(base, EVLOOP_NONBLOCK);
    sim_daemon_release(batond);
    answer = read_json(fd);
    ck_assert_int_eq((int)json_array_size(json_object_get(answer, "rows")), 1);
    json_decref(answer);
    ck_assert_ptr_null(read_json(fd));
    close(fd);
}

TEST(response_for_a_disconnected_client_is_discarded)
{
    int fd = connect_socket();

    batond->paused = true;
    write_request(fd, "GET /v1/history");
    event_base_loop(base, EVLOOP_ONCE);
    event_base_loop(base, EVLOOP_NONBLOCK);
    close(fd);
    sim_daemon_free(batond); /* the journal's pending query completes during shutdown */
    batond = NULL;
    ck_assert_int_ne(access(path, F_OK), 0);
}

TEST(client_over_the_limit_is_rejected)
{
    int fd[CONTROL_CLIENTS_MAX + 1], i;
    json_t *answer;

    for (i = 0; i <= CONTROL_CLIENTS_MAX; i++) {
        fd[i] = connect_socket();
        if (i < CONTROL_CLIENTS_MAX) {
            write_request(fd[i], "GET /v1/whoami");
            json_decref(read_json(fd[i]));
        }
    }
    answer = read_json(fd[CONTROL_CLIENTS_MAX]);
    ck_assert_str_eq(get_string(json_object_get(answer, "error"), "code"), "limit");
    json_decref(answer);
    for (i = 0; i <= CONTROL_CLIENTS_MAX; i++) {
        close(fd[i]);
    }
}

TEST(read_only_clients_cannot_lock_out_an_operator)
{
    int fd[CONTROL_CLIENTS_MAX], i;

    if (geteuid() != 0) {
        return; /* switching users requires root */
    }
    ck_assert_int_eq(chmod(folder, 0755), 0);
    ck_assert_int_eq(chmod(path, 0666), 0);
    for (i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        ck_assert_int_eq(seteuid(65534), 0);
        fd[i] = connect_socket();
        ck_assert_int_eq(seteuid(0), 0);
        event_base_loop(base, EVLOOP_NONBLOCK);
    }
    json_decref(send_request("POST /v1/groups/mail/pause {}"));
    ck_assert(controller_group(batond->controller)->wanted == GROUP_WANT_PAUSED);
    for (i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        close(fd[i]);
    }
}

TEST(reload_reports_policy_errors)
{
    json_t *answer = send_request("POST /v1/reload {}");

    ck_assert(json_is_true(json_object_get(answer, "ok")));
    json_decref(answer);
    batond->refuses_reload = true;
    assert_error("POST /v1/reload {}", "invalid", "mail.lua:3:");
    ck_assert_int_eq(batond->reloads, 2);
}

TEST(successful_reload_returns_warnings)
{
    json_t *answer = send_request("POST /v1/reload {}"), *warnings;

    ck_assert_ptr_null(json_object_get(answer, "warnings"));
    json_decref(answer);
    answer = send_request("POST /v1/reload {}");
    warnings = json_object_get(answer, "warnings");
    ck_assert(json_is_true(json_object_get(answer, "ok")));
    ck_assert_int_eq((int)json_array_size(warnings), 2);
    ck_assert_str_eq(json_string_value(json_array_get(warnings, 1)), "mail.lua:9: warning: odd");
    json_decref(answer);
}

TEST(pending_reload_does_not_block_other_clients)
{
    int fd = connect_socket();
    json_t *answer;

    batond->paused = true;
    write_request(fd, "POST /v1/reload {}");
    json_decref(send_request("GET /v1/whoami"));
    ck_assert_int_eq(batond->reloads, 1);
    sim_daemon_release(batond);
    answer = read_json(fd);
    ck_assert(json_is_true(json_object_get(answer, "ok")));
    json_decref(answer);
    close(fd);
}

TEST(a_reload_outlives_the_client_that_asked_for_it)
{
    int fd = connect_socket();

    batond->paused = true;
    write_request(fd, "POST /v1/reload {}");
    json_decref(send_request("GET /v1/whoami"));
    ck_assert_int_eq(batond->reloads, 1);
    close(fd);
    json_decref(send_request("GET /v1/whoami"));
    sim_daemon_free(batond); /* shutdown completes the pending reload request */
    batond = NULL;
    ck_assert_int_ne(access(path, F_OK), 0);
}

TEST(socket_has_mode_0660)
{
    struct stat status;

    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_int_eq((int)(status.st_mode & 07777), 0660);
}

static enum baton_err listen_at(const char *where, struct baton_error *error)
{
    struct control_setup setup = {
        .socket = where,
        .base = base,
        .world = batond->control->setup.world,
        .api = &(struct config_api){0},
        .state_directory = folder};
    struct control *control = NULL;
    enum baton_err err = control_new(&setup, &control, error);

    control_free(control);
    return err;
}

TEST(a_live_socket_is_refused_and_left_alone)
{
    struct baton_error error = {0};

    ck_assert_int_eq(listen_at(path, &error), BATON_REFUSED);
    ck_assert_ptr_nonnull(strstr(error.text, "another daemon answers"));
    json_decref(send_request("GET /v1/whoami"));
}

TEST(a_stale_socket_is_replaced_and_a_file_is_not)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct baton_error error = {0};
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    char file[160];

    snprintf(address.sun_path, sizeof address.sun_path, "%s/stale.sock", folder);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, sizeof address), 0);
    close(fd);
    ck_assert_int_eq(listen_at(address.sun_path, &error), BATON_OK);
    ck_assert_int_ne(access(address.sun_path, F_OK), 0);
    snprintf(file, sizeof file, "%s/file", folder);
    fd = open(file, O_CREAT | O_WRONLY, 0600);
    close(fd);
    ck_assert_int_eq(listen_at(file, &error), BATON_REFUSED);
    ck_assert_ptr_nonnull(strstr(error.text, "not a socket"));
    ck_assert_int_eq(unlink(file), 0);
}

static void send_move(int fd, const char *more)
{
    char request[200];

    snprintf(request, sizeof request, "POST /v1/groups/mail/failover {%s}", more);
    write_request(fd, request);
}

static void assert_event(int fd, const char *event)
{
    json_t *line = read_json(fd);

    ck_assert_str_eq(get_string(line, "event"), event);
    json_decref(line);
}

/* Asserts the final result of a move requested with "wait". */
static void assert_end(int fd, bool ok, const char *part)
{
    char steps[1024] = "";
    json_t *line = wait_for_end(fd, steps, sizeof steps);
    const json_t *error = json_object_get(line, "error");

    ck_assert_int_eq(json_is_true(json_object_get(line, "ok")), ok);
    ck_assert_msg(
        strstr(get_string(ok ? line : error, "text"), part) != NULL, "\"%s\" does not say \"%s\"",
        get_string(ok ? line : error, "text"), part);
    json_decref(line);
}

TEST(awaited_move_fails_when_the_group_is_removed)
{
    int fd;
    json_t *answer;

    fd = connect_socket();
    batond->paused = true;
    send_move(fd, "\"to\":\"server02\",\"wait\":true");
    assert_event(fd, "move");
    send_move(fd, "\"to\":\"server02\",\"wait\":true"); /* pipelined: handled after the loss */
    event_base_loop(base, EVLOOP_ONCE);
    sim_daemon_remove_mail(batond);
    assert_end(fd, false, "a reload has removed the group");
    answer = read_json(fd);
    ck_assert_str_eq(get_string(json_object_get(answer, "error"), "code"), "not-found");
    json_decref(answer);
    close(fd);
}

TEST(awaited_move_that_ends_without_a_notice_is_answered)
{
    struct group *group = (struct group *)controller_group(batond->controller);
    int fd = connect_socket();

    batond->paused = true;
    send_move(fd, "\"to\":\"server02\",\"wait\":true");
    assert_event(fd, "move");
    group->move.kind = GROUP_MOVE_NONE;
    sim_daemon_emit_probe(batond, "any record");
    assert_end(fd, true, "the move has ended");
    close(fd);
}

TEST(a_fence_drill_needs_the_name_of_the_node_that_it_resets)
{
    static const char *const bodies[] = {
        "{\"fence\":true}", "{\"node\":\"server01\"}", "{\"dry_run\":true}",
        "{\"fence\":true,\"node\":\"server01\",\"at\":\"+1h\"}"};
    char request[128];

    for (size_t i = 0; i < COUNT(bodies); i++) {
        json_t *answer;
        char *text;

        snprintf(request, sizeof request, "POST /v1/groups/mail/drill %s", bodies[i]);
        answer = send_request(request);
        text = json_dumps(answer, 0);
        ck_assert_msg(strstr(text, "(the active node, to be reset)") != NULL, "%s", text);
        free(text);
        json_decref(answer);
    }
}
