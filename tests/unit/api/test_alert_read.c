/* Tests the parsing of valid and malformed alerts from monitoring systems. */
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

static enum baton_err parse_body(const char *type, const char *body)
{
    error.text[0] = '\0';
    return alert_parse_body(type, body, strlen(body), &site, &list, &error);
}

static void ck_parsed(const char *type, const char *body, int count)
{
    ck_assert_msg(parse_body(type, body) == BATON_OK, "%s: %s", body, error.text);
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
    ck_assert_msg(parse_body(type, body) != BATON_OK, "%s: not refused", body);
    ck_assert_msg(strstr(error.text, part) != NULL, "%s: %s", body, error.text);
    ck_assert_int_eq(list.count, 0);
    ck_assert_ptr_null(list.alert);
}

/* A webhook body captured from Alertmanager 0.25, with names and addresses replaced. */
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

TEST(alertmanager_webhook_is_parsed)
{
    ck_parsed("application/json", webhook, 2);
    ck_alert(0, ALERT_DOWN, 0, "MailDown#5f2a9c0122334455", "port 25 is silent");
    ck_assert_str_eq(list.alert[0].by, "Alertmanager");
    ck_assert_int_eq(list.alert[0].since_ms, 1797552600123);
    ck_alert(1, ALERT_CLEAR, 1, "WebDown#aa", "");
    ck_assert_int_eq(list.alert[1].since_ms, 1797553800000);
    alert_list_free(&list);
    ck_parsed("application/json", "{\"version\":\"4\",\"alerts\":[]}", 0);
    alert_list_free(&list);
}

/* Terminals execute escape sequences, including C1 controls encoded as UTF-8. */
TEST(control_characters_are_replaced)
{
    ck_parsed(
        "application/json",
        "{\"alerts\":[{\"status\":\"firing\",\"labels\":{\"alertname\":\"a\\u001b[2J\"},"
        "\"annotations\":{\"summary\":\"b\\u009b2Jc\\u0007\\nd\"}}]}",
        1);
    ck_alert(0, ALERT_DOWN, GROUP_NOBODY, "a [2J", "b 2Jc  d");
    alert_list_free(&list);
}

TEST(prtg_form_is_parsed)
{
    static const char form[] = "application/x-www-form-urlencoded";

    ck_parsed(
        form,
        "access_token=x&source=PRTG&status=Down&host=10.9.0.1&name=2041&text=SMTP: timeout+(100 "
        "%25), "
        "95 % lost",
        1);
    ck_alert(0, ALERT_DOWN, 0, "2041", "SMTP: timeout (100 %), 95 % lost");
    ck_assert_str_eq(list.alert[0].by, "PRTG");
    alert_list_free(&list);
    ck_parsed(form, "laststatus=Up&device=SERVER02&message=ok\r\n", 1);
    ck_alert(0, ALERT_CLEAR, 1, "", "ok");
    alert_list_free(&list);
    ck_parsed(NULL, "status=Down+ended+%28now%3A+Up%29&host=server01.example.com", 1);
    ck_alert(0, ALERT_CLEAR, 0, "", "");
    alert_list_free(&list);
    ck_parsed(form, "status=Warning&host=server01", 1);
    ck_alert(0, ALERT_NEITHER, 0, "", "");
    alert_list_free(&list);
    ck_parsed(
        form, "status=%laststatus&host=%host&text=%message", 1); /* "Send test notification" */
    ck_alert(0, ALERT_NEITHER, GROUP_NOBODY, "", "%message");
    alert_list_free(&list);
    /* must not count as an alarm for the whole service */
    ck_parsed(form, "status=Down&host=%host", 1);
    ck_alert(0, ALERT_NEITHER, GROUP_NOBODY, "", "");
    alert_list_free(&list);
}

TEST(prtg_states_map_to_alert_statuses)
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

        ck_assert_msg(alert_parse_status(states[i].text, &status), "%s", states[i].text);
        ck_assert_msg(status == states[i].status, "%s: %d", states[i].text, status);
    }
}

TEST(solarwinds_requests_are_parsed)
{
    ck_parsed(
        "application/x-www-form-urlencoded",
        "source=SolarWinds&status=down&host=2001:db8::3&name=17&text=Node is down", 1);
    ck_alert(0, ALERT_DOWN, 2, "17", "Node is down");
    alert_list_free(&list);
    ck_parsed(
        "text/plain",
        "{\"NodeName\":\"server01\",\"AlertID\":\"17\",\"AlertMessage\":\"well\",\"status\":"
        "\"Reset\","
        "\"Severity\":\"Critical\"}",
        1);
    ck_alert(0, ALERT_CLEAR, 0, "17", "well");
    alert_list_free(&list);
}

TEST(plain_json_is_parsed)
{
    ck_parsed(NULL, " {\"status\":\"down\",\"node\":\"server01\",\"text\":\"a\\nb\"}", 1);
    ck_alert(0, ALERT_DOWN, 0, "", "a b");
    ck_assert_int_eq(list.alert[0].since_ms, 0);
    alert_list_free(&list);
    ck_parsed(NULL, "{\"status\":\"down\",\"since\":\"2026-02-30T00:00:00Z\"}", 1);
    ck_assert_int_eq(list.alert[0].since_ms, 0);
    alert_list_free(&list);
    ck_parsed(NULL, "{\"status\":\"down\",\"name\":17}", 1);
    ck_alert(0, ALERT_DOWN, GROUP_NOBODY, "17", "");
    alert_list_free(&list);
    ck_parsed("application/json; charset=utf-8", "{\"status\":\"clear\"}", 1);
    ck_alert(0, ALERT_CLEAR, GROUP_NOBODY, "", "");
    alert_list_free(&list);
    ck_parsed(NULL, "\xEF\xBB\xBF{\"status\":\"down\",\"node\":\"server02\"}", 1);
    ck_alert(0, ALERT_DOWN, 1, "", "");
    alert_list_free(&list);
}

TEST(malformed_alert_is_refused_with_an_example)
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
        {NULL, "{\"status\":\"down\",\"node\":[\"server02\"]}", "\"node\" must be a string"},
        {NULL, "{\"status\":\"down\",\"Host\":{\"name\":\"server02\"}}",
         "\"Host\" must be a string"},
        {NULL, "{\"alerts\":[{\"status\":\"firing\",\"labels\":{\"instance\":[\"10.9.0.1\"]}}]}",
         "\"instance\" must be a string"},
        {NULL, "status=down&node=nas01", "no node \"nas01\""},
    };
    size_t i;

    for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        ck_refused(bad[i].type, bad[i].body, bad[i].part);
    }
}

TEST(oversized_input_is_handled_safely)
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
    ck_parsed(NULL, body, 1);
    alert_list_free(&list);
}

TEST(node_is_found_by_name_or_address)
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
            alert_find_node(names[i].text, &site) == names[i].node, "%s is node %d", names[i].text,
            alert_find_node(names[i].text, &site));
    }
}
