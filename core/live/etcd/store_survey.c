#include "live/etcd/store_survey.h"

#include "base/text.h"
#include "live/etcd/store_internal.h"

#include <stdlib.h>
#include <string.h>

struct page {                      /* fetches /debug/vars, then /metrics, from one endpoint */
    struct curl_transfer transfer; /* must be first: libcurl callbacks cast it */
    struct store_survey *survey;
    int endpoint;
};

struct store_survey {
    struct store *store;
    store_survey_fn *done;
    void *arg;
    struct event end;
    int n_running; /* number of etcd health queries in progress */
    struct store_call *members, *status;
    struct page page[STORE_ENDPOINTS_MAX];
    struct etcd_report report;
};

static void end_health_check_if_last_query(struct store_survey *survey)
{
    if (--survey->n_running == 0) {
        event_active(&survey->end, EV_TIMEOUT, 0);
    }
}

static void deliver_etcd_health_report(evutil_socket_t fd, short what, void *arg)
{
    struct store_survey *survey = arg;
    struct etcd_report *report = &survey->report;

    (void)fd;
    (void)what;
    if (survey->members != NULL) {
        store_format_etcd_timeout_error(
            survey->members, STORE_SURVEY_MS, report->error, sizeof report->error);
    }
    survey->done(survey->arg, report);
    store_cancel_etcd_health_check(survey);
}

static void on_etcd_member_list_response(
    void *arg, enum etcd_meaning meaning, const char *text, const char *endpoint)
{
    struct store_survey *survey = arg;
    struct etcd_report *report = &survey->report;

    if (meaning == ETCD_GOOD) {
        etcd_parse_member_list(text, report);
    }
    text_copy(report->listed_by, sizeof report->listed_by, endpoint);
    text_copy(
        report->error, sizeof report->error,
        meaning == ETCD_REFUSED ? text : "etcd returned an empty member list");
    store_cancel_and_free_etcd_call(survey->members);
    survey->members = NULL;
    end_health_check_if_last_query(survey);
}

static void on_etcd_status_response(
    void *arg, enum etcd_meaning meaning, const char *text, const char *endpoint)
{
    struct store_survey *survey = arg;

    (void)endpoint;
    if (meaning == ETCD_GOOD) {
        etcd_parse_status_alarms(text, &survey->report);
    }
    store_cancel_and_free_etcd_call(survey->status);
    survey->status = NULL;
    end_health_check_if_last_query(survey);
}

static void fetch_etcd_diagnostic_page(struct page *page, const char *path, curl_done_fn *done)
{
    char why[ETCD_DETAIL_MAX];

    curl_transfer_fini(&page->transfer);
    if (!store_start_etcd_transfer(
            page->survey->store, &page->transfer, page->endpoint, path, NULL, done, why,
            sizeof why)) {
        end_health_check_if_last_query(page->survey);
    }
}

static void on_etcd_metrics_response(struct curl_transfer *transfer, CURLcode code)
{
    struct page *page = (struct page *)transfer;

    if (code == CURLE_OK && page->transfer.body != NULL) {
        etcd_parse_db_size_metrics(
            page->transfer.body, &page->survey->report.server[page->endpoint]);
    }
    end_health_check_if_last_query(page->survey);
}

static void on_etcd_debug_vars_response(struct curl_transfer *transfer, CURLcode code)
{
    struct page *page = (struct page *)transfer;
    struct etcd_server *server = &page->survey->report.server[page->endpoint];

    if (code != CURLE_OK) {
        end_health_check_if_last_query(page->survey);
        return;
    }
    server->silent = false;
    etcd_parse_auto_compaction_flag(page->transfer.body != NULL ? page->transfer.body : "", server);
    fetch_etcd_diagnostic_page(page, "/metrics", on_etcd_metrics_response);
}

struct store_survey *store_start_etcd_health_check(
    struct live *live, store_survey_fn *done, void *arg)
{
    struct store_survey *survey = calloc(1, sizeof *survey);
    struct etcd_report *report = &survey->report;

    survey->done = done;
    survey->arg = arg;
    event_assign(&survey->end, live->base, -1, 0, deliver_etcd_health_report, survey);
    util_set_timer_ms(&survey->end, STORE_SURVEY_MS);
    if (live->store == NULL) {
        live->store = store_create_etcd_client(live, report->error, sizeof report->error);
    }
    survey->store = live->store;
    if (survey->store == NULL) {
        return survey;
    }
    report->n_servers = survey->store->n_endpoints;
    survey->n_running = 2 + report->n_servers;
    survey->members = store_start_etcd_call(
        survey->store, "/cluster/member/list", strdup("{}"), true, on_etcd_member_list_response,
        survey);
    survey->status = store_start_etcd_call(
        survey->store, "/maintenance/status", strdup("{}"), true, on_etcd_status_response, survey);
    for (int i = 0; i < report->n_servers; i++) {
        text_copy(report->server[i].url, ETCD_URL_MAX, survey->store->endpoint[i].url);
        report->server[i].silent = true;
        survey->page[i].survey = survey;
        survey->page[i].endpoint = i;
        fetch_etcd_diagnostic_page(&survey->page[i], "/debug/vars", on_etcd_debug_vars_response);
    }
    return survey;
}

void store_cancel_etcd_health_check(struct store_survey *survey)
{
    if (survey == NULL) {
        return;
    }
    store_cancel_and_free_etcd_call(survey->members);
    store_cancel_and_free_etcd_call(survey->status);
    for (int i = 0; i < survey->report.n_servers; i++) {
        curl_transfer_fini(&survey->page[i].transfer);
    }
    event_del(&survey->end);
    free(survey);
}
