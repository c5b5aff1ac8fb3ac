/* The control socket over simulated groups: protocol, rights, bounds, its file. */
#include "api/client.h"
#include "config/config.h"
#include "engine/pool/pool.h"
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

static int dial(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
    return fd;
}

/* "GET PATH", or "POST PATH BODY". */
static void put(int fd, const char *request)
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

/* The next line that has JSON in it, running the loop until it has come; NULL when the peer has
 * closed. */
static json_t *get(int fd)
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

static json_t *ask(const char *request)
{
    int fd = dial();
    json_t *answer;

    put(fd, request);
    answer = get(fd);
    close(fd);
    ck_assert_ptr_nonnull(answer);
    return answer;
}

static const char *text_of(const json_t *json, const char *key)
{
    const char *text = json_string_value(json_object_get(json, key));

    return text == NULL ? "" : text;
}

static void assert_error(const char *request, const char *code, const char *part)
{
    json_t *answer = ask(request);
    json_t *error = json_object_get(answer, "error");

    ck_assert_msg(json_is_false(json_object_get(answer, "ok")), "%s: not refused", request);
    ck_assert_str_eq(text_of(error, "code"), code);
    ck_assert_msg(
        strstr(text_of(error, "text"), part) != NULL, "%s: \"%s\" does not say \"%s\"", request,
        text_of(error, "text"), part);
    json_decref(answer);
}

#define ck_said(part) ck_assert_msg(sim_daemon_said(batond, part), "not said: %s", part)

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(status_tells_the_group_with_stable_names)
{
    json_t *answer = ask("GET /v1/groups?group=mail");
    json_t *group = json_array_get(json_object_get(answer, "groups"), 0);
    json_t *node = json_array_get(json_object_get(group, "nodes"), 0);
    json_t *probe = json_array_get(json_object_get(node, "probes"), 0);

    ck_assert(json_is_true(json_object_get(answer, "ok")));
    ck_assert_int_eq((int)json_array_size(json_object_get(answer, "groups")), 1);
    ck_assert_str_eq(text_of(group, "name"), "mail");
    ck_assert_str_eq(text_of(group, "active_node"), "server01");
    ck_assert_int_eq(json_integer_value(json_object_get(group, "epoch")), 1);
    ck_assert(json_is_null(json_object_get(group, "blocked")));
    ck_assert_str_eq(text_of(node, "state"), "Active");
    ck_assert_str_eq(text_of(node, "healthy"), "yes");
    ck_assert_str_eq(text_of(node, "since"), "2026-01-01T00:00:00.050Z");
    ck_assert_str_eq(text_of(probe, "status"), "ok");
    ck_assert_int_le(json_integer_value(json_object_get(probe, "age_ms")), 1000);
    json_decref(answer);
}

TEST(a_banner_that_is_no_utf8_breaks_no_answer)
{
    struct group *mail = (struct group *)controller_group(batond->controller);
    json_t *answer;
    char *text;

    strcpy(mail->node[0].health[0].detail, "220 \xff\xfe mail");
    answer = ask("GET /v1/groups/mail");
    text = json_dumps(answer, 0);
    ck_assert_ptr_nonnull(strstr(text, "220 ?? mail"));
    free(text);
    json_decref(answer);
}

TEST(a_hold_is_told_with_name_reason_and_age)
{
    json_t *answer = ask("GET /v1/groups/empty");
    json_t *blocked = json_object_get(json_object_get(answer, "group"), "blocked");

    ck_assert_str_eq(text_of(blocked, "name"), group_blocked_name(GROUP_BLOCKED_UNCONFIRMED));
    ck_assert_int_eq(json_integer_value(json_object_get(blocked, "for_ms")), 85000);
    json_decref(answer);
}

TEST(bad_requests_are_told_what_is_wrong)
{
    assert_error("POST /v1/reload {", "invalid", "not JSON");
    assert_error("POST /v1/reload [1]", "invalid", "must be an object");
    assert_error("GET /v1/dance", "not-found", "see /v1/openapi.json");
    assert_error("POST /v1/reload {\"by\":\"a\",\"by\":\"b\"}", "invalid", "duplicate");
    assert_error("GET /v1/groups?gruop=mail", "invalid", "takes no \"gruop\"; it takes: group");
    assert_error("POST /v1/reload {\"reason by\":\"a\"}", "invalid", "takes no \"reason by\"");
    assert_error("POST /v1/groups/mail/failover {\"to\":3}", "invalid", "must be a string");
    assert_error("GET /v1/groups?after=-3", "invalid", "a whole number from 0 on");
    assert_error("POST /v1/groups/x/pause {}", "not-found", "there is: mail, empty");
    assert_error(
        "POST /v1/groups/mail/failover {\"to\":\"x\"}", "not-found", "it has: server01, server02");
    assert_error("POST /v1/groups/mail/failover {\"force\":true}", "invalid", "needs a reason");
    assert_error("POST /v1/groups/mail/confirm-stopped {}", "invalid", "\"node\"");
    assert_error("POST /v1/groups/mail/maintenance {}", "invalid", "\"node\"");
    assert_error(
        "POST /v1/groups/mail/drill {\"at\":\"2027-02-30\",\"reason\":\"r\"}", "invalid",
        "2027-02-30: there is no such date or time; say 03:00");
}

/* In the place of those of the pool, which is there where `whose` is not NULL. */
static const char *whose;

const char *__wrap_pool_whose(const struct pool *pool, const char *group);
const char *__wrap_pool_self(const struct pool *pool);
void __wrap_pool_look(const struct pool *pool, struct pool_state *state);

const char *__wrap_pool_whose(const struct pool *pool, const char *group)
{
    (void)pool;
    return strcmp(group, "news") == 0 ? whose : NULL;
}

const char *__wrap_pool_self(const struct pool *pool)
{
    (void)pool;
    return "control01";
}

void __wrap_pool_look(const struct pool *pool, struct pool_state *state)
{
    (void)pool;
    *state = (struct pool_state){.proven_ms = whose[0] != '\0', .why = "etcd: no answer"};
}

TEST(a_group_that_another_controller_has_is_not_one_that_there_is_not)
{
    batond->control->setup.pool = (struct pool *)batond;
    whose = "control02";
    assert_error(
        "GET /v1/groups?group=news", "elsewhere",
        "news is watched by the controller control02: ask there");
    assert_error("GET /v1/groups?group=gone", "not-found", "no group");
    whose = "control01"; /* it is about to take it */
    assert_error("POST /v1/groups/news/pause {}", "elsewhere", "control01 is about to take it");
    whose = ""; /* the store is silent */
    assert_error(
        "POST /v1/groups/news/pause {}", "elsewhere",
        "news is not watched by control01, which watches none now: etcd: no answer");
}

TEST(a_command_reaches_the_group_with_who_and_why)
{
    json_decref(ask("POST /v1/groups/mail/confirm-stopped "
                    "{\"node\":\"server02\",\"reason\":\"unplugged\",\"by\":\"alice\"}"));
    ck_said("confirm-stopped by alice (");
    ck_said("via socket: unplugged");
    assert_error(
        "POST /v1/groups/mail/failover {\"to\":\"server01\"}", "refused", "owns the group already");
}

TEST(an_alarm_reaches_the_group_and_what_came_of_it_is_answered)
{
    json_t *answer = ask(
        "POST /v1/groups/mail/alerts "
        "{\"status\":\"down\",\"node\":\"server01\",\"reason\":\"silent\",\"source\":\"nagios\"}");
    json_t *alert = json_array_get(json_object_get(answer, "alerts"), 0);

    ck_assert(json_is_true(json_object_get(answer, "ok")));
    ck_assert_str_eq(text_of(alert, "result"), "noted");
    ck_assert_str_eq(text_of(alert, "node"), "server01");
    ck_said("nagios (");
    json_decref(answer);
    assert_error("POST /v1/groups/mail/alerts {}", "invalid", "must be down or clear");
    assert_error(
        "POST /v1/groups/mail/alerts {\"status\":\"down\",\"node\":\"nas01\"}", "not-found",
        "has no node \"nas01\"");
}

TEST(of_several_alarms_those_of_what_is_down_come_first)
{
    json_t *answer =
        ask("POST /v1/groups/mail/alerts "
            "{\"alerts\":[{\"status\":\"resolved\",\"labels\":{\"alertname\":\"B\",\"instance\":"
            "\"10.9.0.2:25\"}},{\"status\":"
            "\"firing\",\"labels\":{\"alertname\":\"B\",\"instance\":\"10.9.0.2:25\"}}]}");
    json_t *alerts = json_object_get(answer, "alerts");

    ck_assert_uint_eq(json_array_size(alerts), 2);
    ck_assert_str_eq(text_of(json_array_get(alerts, 0), "status"), "clear");
    ck_assert_str_eq(text_of(json_array_get(alerts, 1), "node"), "server02");
    ck_said("server02 is well again"); /* before its alarm it would have ended nothing */
    json_decref(answer);
    assert_error("POST /v1/groups/mail/alerts what?", "invalid", "Example:");
}

static json_t *wait_for_end(int fd, char *story, size_t size)
{
    for (;;) {
        json_t *line = get(fd);

        ck_assert_ptr_nonnull(line);
        if (json_object_get(line, "ok") != NULL) {
            return line;
        }
        snprintf(
            story + strlen(story), size - strlen(story), "%s %s%s;", text_of(line, "event"),
            text_of(line, "what"), text_of(line, "status"));
        json_decref(line);
    }
}

TEST(a_move_that_is_waited_for_tells_its_steps_and_its_end)
{
    char story[1024] = "";
    int fd = dial();
    json_t *end;

    put(fd, "POST /v1/groups/mail/failover {\"to\":\"server02\",\"wait\":true}");
    put(fd, "GET /v1/whoami");
    end = wait_for_end(fd, story, sizeof story);
    ck_assert_str_eq(
        story, "plan ;step askrunning;step askdone;step stoprunning;step stopdone;step stoprunning;"
               "step stopdone;step statusrunning;step statusdone;notice ;step grantdone;"
               "step startrunning;step startdone;step startrunning;step startdone;"
               "notice ;notice ;");
    ck_assert(json_is_true(json_object_get(end, "ok")));
    ck_assert_str_eq(text_of(end, "active_node"), "server02");
    json_decref(end);
    end = get(fd); /* it waited for its turn */
    ck_assert_str_ne(text_of(end, "version"), "");
    json_decref(end);
    close(fd);
}

TEST(a_move_that_comes_to_nothing_says_why)
{
    char story[1024] = "";
    int fd = dial();
    json_t *end;

    sim_daemon_fault(batond, SIM_REFUSE_START, SIM_NODE + 1);
    put(fd, "POST /v1/groups/mail/failover {\"wait\":true}");
    end = wait_for_end(fd, story, sizeof story);
    ck_assert(json_is_false(json_object_get(end, "ok")));
    ck_assert_ptr_nonnull(
        strstr(text_of(json_object_get(end, "error"), "text"), "service:postfix refuses"));
    json_decref(end);
    close(fd);
}

static void turn(void)
{
    event_base_loop(base, EVLOOP_ONCE);
    event_base_loop(base, EVLOOP_NONBLOCK);
}

/* Who has heard "ok" may end batond: the pause holds. */
TEST(a_pause_is_answered_when_the_journal_has_it)
{
    int fd = dial();
    json_t *answer;
    char byte;

    batond->holds = true;
    put(fd, "POST /v1/groups/mail/pause {}");
    turn();
    ck_assert(controller_group(batond->controller)->paused);
    ck_assert_int_lt(read(fd, &byte, 1), 0);
    sim_daemon_release(batond);
    answer = get(fd);
    ck_assert(json_is_true(json_object_get(answer, "ok")));
    ck_assert_ptr_null(json_object_get(answer, "warning"));
    json_decref(answer);
    close(fd);
}

/* Who starts something by hand after "paused" would do so beside the move. */
TEST(a_pause_in_a_move_is_answered_when_that_has_ended)
{
    int moves = dial(), pauses = dial();
    json_t *line;

    put(moves, "POST /v1/groups/mail/failover {\"to\":\"server02\"}");
    json_decref(get(moves));
    put(pauses, "POST /v1/groups/mail/pause {\"wait\":true}");
    line = get(pauses);
    ck_assert_str_eq(
        text_of(line, "text"), "a move to server02 is under way: the pause begins when that has "
                               "ended. Until then, start and stop nothing by hand");
    json_decref(line);
    line = get(pauses);
    ck_assert(json_is_true(json_object_get(line, "ok")));
    json_decref(line);
    put(pauses, "GET /v1/groups?group=mail");
    line = get(pauses);
    ck_assert(
        json_is_null(json_object_get(json_array_get(json_object_get(line, "groups"), 0), "move")));
    json_decref(line);
    close(moves);
    close(pauses);
}

TEST(a_pause_that_the_journal_can_not_have_holds_and_says_so)
{
    int fd = dial();
    json_t *answer;

    sim_daemon_fault(batond, SIM_FILL_DISK, SIM_NOWHERE);
    put(fd, "POST /v1/groups/mail/pause {}");
    answer = get(fd);
    ck_assert(json_is_true(json_object_get(answer, "ok")));
    ck_assert_ptr_nonnull(strstr(text_of(answer, "warning"), "not in the journal yet"));
    ck_assert_ptr_nonnull(strstr(text_of(answer, "warning"), "no space left"));
    json_decref(answer);
    close(fd);
}

TEST(a_half_closed_client_still_gets_its_answer)
{
    int fd = dial();
    json_t *answer;

    batond->holds = true;
    put(fd, "GET /v1/history");
    shutdown(fd, SHUT_WR);
    event_base_loop(base, EVLOOP_ONCE);
    event_base_loop(base, EVLOOP_NONBLOCK);
    event_base_loop(base, EVLOOP_NONBLOCK);
    sim_daemon_release(batond);
    answer = get(fd);
    ck_assert_int_eq((int)json_array_size(json_object_get(answer, "rows")), 1);
    json_decref(answer);
    ck_assert_ptr_null(get(fd));
    close(fd);
}

TEST(an_answer_for_a_client_that_has_gone_is_thrown_away)
{
    int fd = dial();

    batond->holds = true;
    put(fd, "GET /v1/history");
    event_base_loop(base, EVLOOP_ONCE);
    event_base_loop(base, EVLOOP_NONBLOCK);
    close(fd);
    sim_daemon_free(batond); /* the daemon ends, then the journal answers what was due */
    batond = NULL;
    ck_assert_int_ne(access(path, F_OK), 0);
}

TEST(one_client_too_many_is_turned_away)
{
    int fd[CONTROL_CLIENTS_MAX + 1], i;
    json_t *answer;

    for (i = 0; i <= CONTROL_CLIENTS_MAX; i++) {
        fd[i] = dial();
        if (i < CONTROL_CLIENTS_MAX) {
            put(fd[i], "GET /v1/whoami");
            json_decref(get(fd[i]));
        }
    }
    answer = get(fd[CONTROL_CLIENTS_MAX]);
    ck_assert_str_eq(text_of(json_object_get(answer, "error"), "code"), "limit");
    json_decref(answer);
    for (i = 0; i <= CONTROL_CLIENTS_MAX; i++) {
        close(fd[i]);
    }
}

TEST(who_may_only_look_does_not_keep_out_who_acts)
{
    int fd[CONTROL_CLIENTS_MAX], i;

    if (geteuid() != 0) {
        return; /* nobody else to be */
    }
    ck_assert_int_eq(chmod(folder, 0755), 0);
    ck_assert_int_eq(chmod(path, 0666), 0);
    for (i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        ck_assert_int_eq(seteuid(65534), 0);
        fd[i] = dial();
        ck_assert_int_eq(seteuid(0), 0);
        event_base_loop(base, EVLOOP_NONBLOCK);
    }
    json_decref(ask("POST /v1/groups/mail/pause {}"));
    ck_assert(controller_group(batond->controller)->paused);
    for (i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        close(fd[i]);
    }
}

TEST(reload_says_what_is_wrong_with_the_policy)
{
    json_t *answer = ask("POST /v1/reload {}");

    ck_assert(json_is_true(json_object_get(answer, "ok")));
    json_decref(answer);
    batond->refuses_reload = true;
    assert_error("POST /v1/reload {}", "invalid", "mail.lua:3:");
    ck_assert_int_eq(batond->reloads, 2);
}

TEST(a_reload_that_is_taken_says_what_is_odd)
{
    json_t *answer = ask("POST /v1/reload {}"), *warnings;

    ck_assert_ptr_null(json_object_get(answer, "warnings"));
    json_decref(answer);
    answer = ask("POST /v1/reload {}");
    warnings = json_object_get(answer, "warnings");
    ck_assert(json_is_true(json_object_get(answer, "ok")));
    ck_assert_int_eq((int)json_array_size(warnings), 2);
    ck_assert_str_eq(json_string_value(json_array_get(warnings, 1)), "mail.lua:9: warning: odd");
    json_decref(answer);
}

TEST(a_reload_is_answered_when_it_is_over_and_nobody_else_waits)
{
    int fd = dial();
    json_t *answer;

    batond->holds = true;
    put(fd, "POST /v1/reload {}");
    json_decref(ask("GET /v1/whoami"));
    ck_assert_int_eq(batond->reloads, 1);
    sim_daemon_release(batond);
    answer = get(fd);
    ck_assert(json_is_true(json_object_get(answer, "ok")));
    json_decref(answer);
    close(fd);
}

TEST(a_reload_outlives_the_client_that_asked_for_it)
{
    int fd = dial();

    batond->holds = true;
    put(fd, "POST /v1/reload {}");
    json_decref(ask("GET /v1/whoami"));
    ck_assert_int_eq(batond->reloads, 1);
    close(fd);
    json_decref(ask("GET /v1/whoami"));
    sim_daemon_free(batond); /* the daemon ends, and says so to whoever waits */
    batond = NULL;
    ck_assert_int_ne(access(path, F_OK), 0);
}

TEST(the_socket_is_for_owner_and_group)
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
    json_decref(ask("GET /v1/whoami"));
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

/* ---- A Baton on every node ---- */

/* In the place of the daemon that set_up has made: that of this node. */
static void be_peer(const char *node)
{
    sim_daemon_free(batond);
    batond = sim_daemon_new(base, &(struct sim_daemon_setup){.socket = path, .peer = node});
}

static void send_move(int fd, const char *more)
{
    char request[200];

    snprintf(request, sizeof request, "POST /v1/groups/mail/failover {%s}", more);
    put(fd, request);
}

static void assert_event(int fd, const char *event)
{
    json_t *line = get(fd);

    ck_assert_str_eq(text_of(line, "event"), event);
    json_decref(line);
}

/* The last word of a move that was waited for. */
static void assert_end(int fd, bool ok, const char *part)
{
    char story[1024] = "";
    json_t *line = wait_for_end(fd, story, sizeof story);
    const json_t *error = json_object_get(line, "error");

    ck_assert_int_eq(json_is_true(json_object_get(line, "ok")), ok);
    ck_assert_msg(
        strstr(text_of(ok ? line : error, "text"), part) != NULL, "\"%s\" does not say \"%s\"",
        text_of(ok ? line : error, "text"), part);
    json_decref(line);
}

TEST(status_tells_how_the_lease_stands)
{
    json_t *answer, *group, *peers, *one;

    be_peer("server01");
    sim_daemon_pass(batond, 1100);
    answer = ask("GET /v1/groups?group=mail");
    group = json_array_get(json_object_get(answer, "groups"), 0);
    peers = json_object_get(group, "peers");
    ck_assert_str_eq(text_of(peers, "self"), "server01");
    ck_assert_str_eq(text_of(peers, "decides"), "server01");
    ck_assert(json_is_false(json_object_get(peers, "stranger")));
    ck_assert_int_eq((int)json_array_size(json_object_get(peers, "alive")), 2);
    one = json_object_get(peers, "lease");
    ck_assert_int_eq(json_integer_value(json_object_get(one, "proven_for_ms")), 3401);
    ck_assert_int_eq(json_integer_value(json_object_get(one, "renewed_ago_ms")), 1099);
    ck_assert_int_eq(json_integer_value(json_object_get(one, "renewals")), 46);
    ck_assert(json_is_null(json_object_get(one, "error")));
    one = json_object_get(peers, "guardian");
    ck_assert(json_is_true(json_object_get(one, "armed")));
    ck_assert_int_eq(json_integer_value(json_object_get(one, "stops_in_ms")), 6401);
    one = json_object_get(peers, "failsafe");
    ck_assert(json_is_false(json_object_get(one, "serves")));
    ck_assert(json_is_null(json_object_get(one, "vouched_ago_ms")));
    one = json_array_get(json_object_get(group, "nodes"), 0);
    ck_assert(json_is_true(json_object_get(one, "alive")));
    json_decref(answer);

    answer = ask("GET /v1/groups?group=empty");
    group = json_array_get(json_object_get(answer, "groups"), 0);
    ck_assert(json_is_null(json_object_get(group, "peers")));
    json_decref(answer);
}

TEST(what_was_passed_on_is_said_with_whose_baton_decides)
{
    static const char *const requests[] = {
        "POST /v1/groups/mail/failover {\"to\":\"server02\"}", "POST /v1/groups/mail/failback {}",
        "POST /v1/groups/mail/pause {}"};

    for (size_t i = 0; i < 3; i++) {
        json_t *answer;

        be_peer("server02");
        answer = ask(requests[i]);
        ck_assert_msg(json_is_true(json_object_get(answer, "passed_on")), "%s", requests[i]);
        ck_assert_str_eq(text_of(answer, "decides"), "server01");
        json_decref(answer);
    }
}

TEST(a_pause_that_does_not_get_into_the_store_is_refused)
{
    json_t *answer;

    be_peer("server02");
    sim_daemon_fault(batond, SIM_LOSE_STORE, SIM_NOWHERE);
    answer = ask("POST /v1/groups/mail/pause {}");
    ck_assert(json_is_false(json_object_get(answer, "ok")));
    ck_assert_ptr_nonnull(strstr(text_of(json_object_get(answer, "error"), "text"), "store"));
    json_decref(answer);
}

TEST(who_waits_for_a_move_hears_that_another_controller_has_the_group)
{
    int fd;
    json_t *answer;

    be_peer("server02");
    fd = dial();
    batond->holds = true;
    send_move(fd, "\"to\":\"server02\",\"wait\":true");
    assert_event(fd, "passed-on");
    send_move(fd, "\"to\":\"server02\",\"wait\":true"); /* its turn comes after the loss */
    event_base_loop(base, EVLOOP_ONCE);
    sim_daemon_lose_mail(batond);
    assert_end(fd, false, "another controller watches this group now");
    answer = get(fd);
    ck_assert_str_eq(text_of(json_object_get(answer, "error"), "code"), "not-found");
    json_decref(answer);
    close(fd);
}

TEST(a_move_that_was_passed_on_ends_when_the_node_is_active)
{
    int fd;

    be_peer("server02");
    fd = dial();
    send_move(fd, "\"to\":\"server02\",\"wait\":true");
    assert_event(fd, "passed-on");
    assert_event(fd, "answer");
    assert_end(fd, true, "server02");
    ck_assert(sim_serves(run_sim(batond->mail), 1));
    put(fd, "GET /v1/whoami");
    json_decref(get(fd));
    close(fd);
}

TEST(a_move_that_the_targets_baton_ends_is_followed_to_its_end)
{
    int fd;
    json_t *line;

    be_peer("server01");
    fd = dial();
    send_move(fd, "\"to\":\"server02\",\"wait\":true");
    while (!batond->holds) { /* time stands still before server02 is through */
        line = get(fd);
        batond->holds = strcmp(text_of(line, "notice"), "lease") == 0;
        json_decref(line);
    }
    assert_event(fd, "passed-on");
    sim_daemon_release(batond);
    assert_end(fd, true, "server02 holds it and is active");
    close(fd);
}

TEST(a_move_that_another_baton_refuses_says_why)
{
    int fd;

    be_peer("server02");
    fd = dial();
    send_move(fd, "\"to\":\"server01\",\"wait\":true");
    assert_end(fd, false, "server01 owns the group already");
    close(fd);
}

TEST(a_passed_on_move_that_ends_elsewhere_has_failed)
{
    int fd;

    be_peer("server02");
    fd = dial();
    sim_daemon_fault(batond, SIM_REFUSE_START, SIM_NODE + 1);
    send_move(fd, "\"to\":\"server02\",\"wait\":true");
    assert_event(fd, "passed-on");
    sim_daemon_pass(batond, 20000);
    assert_end(fd, false, "server01 holds it instead");
    close(fd);
}

TEST(who_waits_for_a_baton_that_never_answers_is_told_so)
{
    int fd;

    be_peer("server02");
    fd = dial();
    batond->holds = true;
    sim_daemon_fault(batond, SIM_HANG_BATON, SIM_NODE);
    send_move(fd, "\"wait\":true");
    assert_event(fd, "passed-on");
    sim_daemon_pass(batond, 100);
    sim_daemon_fault(batond, SIM_LOSE_STORE, SIM_NOWHERE);
    sim_daemon_pass(batond, 600000);
    assert_end(fd, false, "no Baton has taken it up within 10 s; it is withdrawn");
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
        answer = ask(request);
        text = json_dumps(answer, 0);
        ck_assert_msg(strstr(text, "name that node") != NULL, "%s", text);
        free(text);
        json_decref(answer);
    }
}

TEST(a_watcher_hears_the_answer)
{
    int fd;
    json_t *line;

    be_peer("server02");
    fd = dial();
    put(fd, "GET /v1/events?group=mail");
    json_decref(get(fd)); /* how it stands */
    json_decref(ask("POST /v1/groups/mail/failover {\"to\":\"server01\"}"));
    line = get(fd);
    ck_assert_str_eq(text_of(line, "event"), "answer");
    ck_assert(json_is_true(json_object_get(line, "refused")));
    ck_assert_str_eq(text_of(line, "text"), "server01 owns the group already");
    json_decref(line);
    close(fd);
}
