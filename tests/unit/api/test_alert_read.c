/* What monitoring systems send: as they do, and as they should not. */
#include "api/alert_read.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct site site = {
    .group = "mail",
    .floating = "10.9.0.100/24",
    .n_nodes = 3,
    .node =
        {{.name = "server01", .address = "10.9.0.1"},
         {.name = "server02", .address = "mx2.example.com"},
         {.name = "server03", .address = "2001:db8::3"}},
};
static struct alert_list list;
static struct baton_error error;

static enum baton_err take(const char *type, const char *body)
{
    error.text[0] = '\0';
    return alert_read_body(type, body, strlen(body), &site, &list, &error);
}

static void ck_taken(const char *type, const char *body, int count)
{
    ck_assert_msg(take(type, body) == BATON_OK, "%s: %s", body, error.text);
    ck_assert_int_eq(list.count, count);
}

static void ck_alert(int i, enum alert_status status, int node, const char *name, const char *text)
{
    ck_assert_int_eq(list.alert[i].status, status);
    ck_assert_int_eq(list.alert[i].node, node);
    ck_assert_str_eq(list.alert[i].name, name);
    ck_assert_str_eq(list.alert[i].text, text);
}

static void ck_refused(const char *type, const char *body, const char *part)
{
    ck_assert_msg(take(type, body) != BATON_OK, "%s: not refused", body);
    ck_assert_msg(strstr(error.text, part) != NULL, "%s: %s", body, error.text);
    ck_assert_int_eq(list.count, 0);
    ck_assert_ptr_null(list.alert);
}

/* As Alertmanager 0.25 sends it, but for names and addresses. */
static const char webhook[] =
    "{\"receiver\":\"baton\",\"status\":\"firing\",\"alerts\":["
    "{\"status\":\"firing\",\"labels\":{\"alertname\":\"MailDown\",\"instance\":\"10.9.0.1:25\","
    "\"job\":\"smtp\",\"severity\":\"critical\"},\"annotations\":{\"summary\":\"port 25 is "
    "silent\"},"
    "\"startsAt\":\"2026-12-18T00:10:00.123Z\",\"endsAt\":\"0001-01-01T00:00:00Z\","
    "\"generatorURL\":\"http://prom:9090/graph?g0.expr=up\",\"fingerprint\":\"5f2a9c0122334455\"},"
    "{\"status\":\"resolved\",\"labels\":{\"alertname\":\"WebDown\","
    "\"instance\":\"https://mx2.example.com/\"},\"annotations\":{},"
    "\"startsAt\":\"2026-12-18T00:00:00Z\",\"endsAt\":\"2026-12-18T01:30:00+01:00\","
    "\"generatorURL\":\"\",\"fingerprint\":\"aa\"}],"
    "\"groupLabels\":{},\"commonLabels\":{},\"commonAnnotations\":{},"
    "\"externalURL\":\"http://am:9093\",\"version\":\"4\",\"groupKey\":\"{}:{}\","
    "\"truncatedAlerts\":0}";

TEST(the_webhook_of_alertmanager)
{
    ck_taken("application/json", webhook, 2);
    ck_alert(0, ALERT_DOWN, 0, "MailDown#5f2a9c0122334455", "port 25 is silent");
    ck_assert_str_eq(list.alert[0].by, "Alertmanager");
    ck_assert_int_eq(list.alert[0].since_ms, 1797552600123);
    ck_alert(1, ALERT_CLEAR, 1, "WebDown#aa", "");
    ck_assert_int_eq(list.alert[1].since_ms, 1797553800000);
    alert_list_free(&list);
    ck_taken("application/json", "{\"version\":\"4\",\"alerts\":[]}", 0);
    alert_list_free(&list);
}

/* On a terminal an escape sequence is a command, in UTF-8 that of Latin-1, too. */
TEST(what_it_says_is_text_on_a_terminal)
{
    ck_taken(
        "application/json",
        "{\"alerts\":[{\"status\":\"firing\",\"labels\":{\"alertname\":\"a\\u001b[2J\"},"
        "\"annotations\":{\"summary\":\"b\\u009b2Jc\\u0007\\nd\"}}]}",
        1);
    ck_alert(0, ALERT_DOWN, GROUP_NOBODY, "a [2J", "b 2Jc  d");
    alert_list_free(&list);
}

TEST(the_form_of_prtg)
{
    static const char form[] = "application/x-www-form-urlencoded";

    ck_taken(
        form,
        "access_token=x&source=PRTG&status=Down&host=10.9.0.1&name=2041&text=SMTP: timeout+(100 "
        "%25), "
        "95 % lost",
        1);
    ck_alert(0, ALERT_DOWN, 0, "2041", "SMTP: timeout (100 %), 95 % lost");
    ck_assert_str_eq(list.alert[0].by, "PRTG");
    alert_list_free(&list);
    ck_taken(form, "laststatus=Up&device=SERVER02&message=ok\r\n", 1);
    ck_alert(0, ALERT_CLEAR, 1, "", "ok");
    alert_list_free(&list);
    ck_taken(NULL, "status=Down+ended+%28now%3A+Up%29&host=server01.example.com", 1);
    ck_alert(0, ALERT_CLEAR, 0, "", "");
    alert_list_free(&list);
    ck_taken(form, "status=Warning&host=server01", 1);
    ck_alert(0, ALERT_NEITHER, 0, "", "");
    alert_list_free(&list);
    ck_taken(form, "status=%laststatus&host=%host&text=%message", 1); /* "Send test notification" */
    ck_alert(0, ALERT_NEITHER, GROUP_NOBODY, "", "%message");
    alert_list_free(&list);
    ck_taken(form, "status=Down&host=%host", 1); /* no alarm of the service itself */
    ck_alert(0, ALERT_NEITHER, GROUP_NOBODY, "", "");
    alert_list_free(&list);
}

TEST(what_prtg_calls_states)
{
    static const struct {
        const char *text;
        enum alert_status status;
    } states[] = {
        {"Down (was: Up)", ALERT_DOWN},
        {"Down (before: Warning)", ALERT_DOWN},
        {"Warning ended (now: Down)", ALERT_DOWN},
        {"Up (was: Down)", ALERT_CLEAR},
        {"Down ended (now: Up)", ALERT_CLEAR},
        {"Down ended", ALERT_CLEAR},
        {"Down ended (now: Warning)", ALERT_NEITHER},
        {"Down ended (now: Paused (paused by user))", ALERT_NEITHER},
        {"Paused (paused by user)", ALERT_NEITHER},
        {"Down (Acknowledged)", ALERT_NEITHER},
        {"Down (Partial)", ALERT_NEITHER},
        {"Down ended (now: Down (Acknowledged))", ALERT_NEITHER},
    };
    size_t i;

    for (i = 0; i < sizeof states / sizeof states[0]; i++) {
        enum alert_status status = ALERT_NEITHER;

        ck_assert_msg(alert_read_status(states[i].text, &status), "%s", states[i].text);
        ck_assert_msg(status == states[i].status, "%s: %d", states[i].text, status);
    }
}

TEST(the_requests_of_solarwinds)
{
    ck_taken(
        "application/x-www-form-urlencoded",
        "source=SolarWinds&status=down&host=2001:db8::3&name=17&text=Node is down", 1);
    ck_alert(0, ALERT_DOWN, 2, "17", "Node is down");
    alert_list_free(&list);
    ck_taken(
        "text/plain",
        "{\"NodeName\":\"server01\",\"AlertID\":\"17\",\"AlertMessage\":\"well\",\"status\":"
        "\"Reset\","
        "\"Severity\":\"Critical\"}",
        1);
    ck_alert(0, ALERT_CLEAR, 0, "17", "well");
    alert_list_free(&list);
}

TEST(plain_json)
{
    ck_taken(NULL, " {\"status\":\"down\",\"node\":\"server01\",\"text\":\"a\\nb\"}", 1);
    ck_alert(0, ALERT_DOWN, 0, "", "a b");
    ck_assert_int_eq(list.alert[0].since_ms, 0);
    alert_list_free(&list);
    ck_taken(NULL, "{\"status\":\"down\",\"since\":\"2026-02-30T00:00:00Z\"}", 1);
    ck_assert_int_eq(list.alert[0].since_ms, 0);
    alert_list_free(&list);
    ck_taken(NULL, "{\"status\":\"down\",\"name\":17}", 1);
    ck_alert(0, ALERT_DOWN, GROUP_NOBODY, "17", "");
    alert_list_free(&list);
    ck_taken("application/json; charset=utf-8", "{\"status\":\"clear\"}", 1);
    ck_alert(0, ALERT_CLEAR, GROUP_NOBODY, "", "");
    alert_list_free(&list);
    ck_taken(NULL, "\xEF\xBB\xBF{\"status\":\"down\",\"node\":\"server02\"}", 1);
    ck_alert(0, ALERT_DOWN, 1, "", "");
    alert_list_free(&list);
}

TEST(what_is_wrong_is_refused_with_a_right_one)
{
    static const char right[] = "{\"status\":\"down\",\"node\":\"server01\",\"text\":\"why\"}";
    static const struct {
        const char *type, *body, *part;
    } bad[] = {
        {NULL, "", right},
        {NULL, " \n", right},
        {"application/json", "{", "this is not JSON"},
        {"application/json", "{", right},
        {"application/json", "status=down", "this is not JSON"},
        {NULL, "[]", right},
        {NULL, "{}", "no status"},
        {NULL, "{\"status\":5}", right},
        {NULL, "{\"status\":\"sideways\"}", "status \"sideways\""},
        {NULL, "{\"status\":\"down\",\"status\":\"clear\"}", "this is not JSON"},
        {NULL, "hello", "no status"},
        {NULL, "&&&===", "no status"},
        {NULL, "status", "no status"},
        {NULL, "{\"alerts\":{}}", "must be a list"},
        {NULL, "{\"alerts\":[5]}", "needs a \"status\""},
        {NULL, "{\"alerts\":[{\"status\":\"firing\"}]}", "\"labels\""},
        {NULL, "{\"status\":\"down\",\"node\":\"server99\"}",
         "no node \"server99\"; it has: server01"},
        {NULL, "{\"status\":\"down\",\"node\":[\"server02\"]}", "\"node\" must be a text"},
        {NULL, "{\"status\":\"down\",\"Host\":{\"name\":\"server02\"}}", "\"Host\" must be a text"},
        {NULL, "{\"alerts\":[{\"status\":\"firing\",\"labels\":{\"instance\":[\"10.9.0.1\"]}}]}",
         "\"instance\" must be a text"},
        {NULL, "status=down&node=nas01", "no node \"nas01\""},
    };
    size_t i;

    for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        ck_refused(bad[i].type, bad[i].body, bad[i].part);
    }
}

TEST(there_is_an_end_of_it)
{
    static char body[64 * 1024];
    size_t used = (size_t)snprintf(body, sizeof body, "{\"alerts\":[0");
    int i;

    for (i = 0; i < ALERT_READ_MAX; i++) {
        used += (size_t)snprintf(body + used, sizeof body - used, ",0");
    }
    snprintf(body + used, sizeof body - used, "]}");
    ck_refused(NULL, body, "more than 256");
    memset(body, '[', sizeof body - 1);
    ck_refused(NULL, body, "this is not JSON");
    memset(body, '&', sizeof body - 1);
    /* NOLINTNEXTLINE(bugprone-not-null-terminated-result) */
    memcpy(body, "status=down", strlen("status=down"));
    ck_taken(NULL, body, 1);
    alert_list_free(&list);
}

TEST(a_server_is_known_by_its_name_and_its_address)
{
    static const struct {
        const char *text;
        int node;
    } names[] = {
        {"server01", 0},
        {"SERVER01.corp.example.com", 0},
        {"\\\\server01", 0},
        {"server01:9100", 0},
        {"10.9.0.1", 0},
        {"http://10.9.0.1:80/x", 0},
        {"mx2.example.com:25", 1},
        {"[2001:db8::3]:25", 2},
        {"2001:DB8::3", 2},
        {"server011", GROUP_NOBODY},
        {"server0", GROUP_NOBODY},
        {"10.9.0.10", GROUP_NOBODY},
        {"10.9.0.100", GROUP_NOBODY},
        {"10.9.0.1.example.com", GROUP_NOBODY},
        {"mx2", GROUP_NOBODY},
        {"", GROUP_NOBODY},
    };
    size_t i;

    for (i = 0; i < sizeof names / sizeof names[0]; i++) {
        ck_assert_msg(
            alert_read_node(names[i].text, &site) == names[i].node, "%s is node %d", names[i].text,
            alert_read_node(names[i].text, &site));
    }
}
