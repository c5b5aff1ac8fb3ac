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
    struct page page[STORE_ENDPOINTS_MAX], anonymous[STORE_ENDPOINTS_MAX];
    struct etcd_report report;
};

/* Ends the survey if this query was the last one running. */
static void finish_query(struct store_survey *survey)
{
    if (--survey->n_running == 0) {
        event_active(&survey->end, EV_TIMEOUT, 0);
    }
}

static void deliver_report(evutil_socket_t fd, short what, void *arg)
{
    struct store_survey *survey = arg;
    struct etcd_report *report = &survey->report;

    (void)fd;
    (void)what;
    if (survey->members != NULL) {
        store_call_format_timeout(
            survey->members, STORE_SURVEY_MS, report->error, sizeof report->error);
    }
    survey->done(survey->arg, report);
    store_survey_cancel(survey);
}

static void on_members(void *arg, enum etcd_meaning meaning, const char *text, const char *endpoint)
{
    struct store_survey *survey = arg;
    struct etcd_report *report = &survey->report;

    if (meaning == ETCD_GOOD) {
        etcd_parse_members(text, report);
    }
    text_copy(report->listed_by, sizeof report->listed_by, endpoint);
    text_copy(
        report->error, sizeof report->error,
        meaning == ETCD_REFUSED ? text : "etcd returned an empty member list");
    store_call_cancel(survey->members);
    survey->members = NULL;
    finish_query(survey);
}

static void on_status(void *arg, enum etcd_meaning meaning, const char *text, const char *endpoint)
{
    struct store_survey *survey = arg;

    (void)endpoint;
    if (meaning == ETCD_GOOD) {
        etcd_parse_alarms(text, &survey->report);
    }
    store_call_cancel(survey->status);
    survey->status = NULL;
    finish_query(survey);
}

static void fetch_page(struct page *page, const char *path, curl_done_fn *done)
{
    char why[ETCD_DETAIL_MAX];

    curl_transfer_fini(&page->transfer);
    if (!store_start_transfer(
            page->survey->store, &page->transfer, page->endpoint, path, NULL, done, why,
            sizeof why)) {
        finish_query(page->survey);
    }
}

static void on_metrics(struct curl_transfer *transfer, CURLcode code)
{
    struct page *page = (struct page *)transfer;

    if (code == CURLE_OK && page->transfer.body != NULL) {
        etcd_parse_metrics(page->transfer.body, &page->survey->report.server[page->endpoint]);
    }
    finish_query(page->survey);
}

static void on_debug_vars(struct curl_transfer *transfer, CURLcode code)
{
    struct page *page = (struct page *)transfer;
    struct etcd_server *server = &page->survey->report.server[page->endpoint];

    if (code != CURLE_OK) {
        finish_query(page->survey);
        return;
    }
    server->silent = false;
    etcd_parse_compaction(page->transfer.body != NULL ? page->transfer.body : "", server);
    fetch_page(page, "/metrics", on_metrics);
}

struct store_survey *store_survey_start(struct live *live, store_survey_fn *done, void *arg)
{
    struct store_survey *survey = calloc(1, sizeof *survey);
    struct etcd_report *report = &survey->report;

    survey->done = done;
    survey->arg = arg;
    event_assign(&survey->end, live->base, -1, 0, deliver_report, survey);
    util_set_timer_ms(&survey->end, STORE_SURVEY_MS);
    if (live->store == NULL) {
        live->store = store_new(live, report->error, sizeof report->error);
    }
    survey->store = live->store;
    if (survey->store == NULL) {
        return survey;
    }
    report->n_servers = survey->store->n_endpoints;
    survey->n_running = 2 + report->n_servers;
    survey->members = store_call_start(
        survey->store, "/cluster/member/list", strdup("{}"), true, on_members, survey);
    survey->status = store_call_start(
        survey->store, "/maintenance/status", strdup("{}"), true, on_status, survey);
    for (int i = 0; i < report->n_servers; i++) {
        text_copy(report->server[i].url, ETCD_URL_MAX, survey->store->endpoint[i].url);
        report->server[i].silent = true;
        survey->page[i].survey = survey;
        survey->page[i].endpoint = i;
        fetch_page(&survey->page[i], "/debug/vars", on_debug_vars);
    }
    return survey;
}

static void on_anonymous_read(struct curl_transfer *transfer, CURLcode code)
{
    struct page *page = (struct page *)transfer;

    page->survey->report.server[page->endpoint].is_open =
        code == CURLE_OK && transfer->body != NULL &&
        strstr(transfer->body, "\"cluster_id\"") != NULL;
    finish_query(page->survey);
}

void store_survey_try_anonymous(struct store_survey *survey)
{
    for (int i = 0; i < survey->report.n_servers; i++) {
        struct page *page = &survey->anonymous[i];

        page->survey = survey;
        page->endpoint = i;
        survey->n_running += store_start_anonymous(
            survey->store, &page->transfer, i, "/v3/kv/range", "{\"key\":\"Lw==\"}",
            on_anonymous_read);
    }
}

const struct etcd_report *store_survey_peek(const struct store_survey *survey)
{
    return &survey->report;
}

void store_survey_cancel(struct store_survey *survey)
{
    if (survey == NULL) {
        return;
    }
    store_call_cancel(survey->members);
    store_call_cancel(survey->status);
    for (int i = 0; i < survey->report.n_servers; i++) {
        curl_transfer_fini(&survey->page[i].transfer);
        curl_transfer_fini(&survey->anonymous[i].transfer);
    }
    event_del(&survey->end);
    free(survey);
}
