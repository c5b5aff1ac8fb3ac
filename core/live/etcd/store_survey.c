#include "live/etcd/store_survey.h"

#include "base/text.h"
#include "live/etcd/store_internal.h"

#include <stdlib.h>
#include <string.h>

struct page {                       /* the GETs to one endpoint: /debug/vars, then /metrics */
    struct store_transfer transfer; /* first */
    struct store_survey *survey;
    int endpoint;
};

struct store_survey {
    struct store *store;
    store_survey_fn *done;
    void *arg;
    struct event end;
    int open; /* calls and pages under way */
    struct store_call *members, *status;
    struct page page[STORE_ENDPOINTS_MAX];
    struct etcd_report report;
};

static void end_part(struct store_survey *survey)
{
    if (--survey->open == 0) {
        event_active(&survey->end, EV_TIMEOUT, 0);
    }
}

static void on_survey_end(evutil_socket_t fd, short what, void *arg)
{
    struct store_survey *survey = arg;
    struct etcd_report *report = &survey->report;

    (void)fd;
    (void)what;
    if (survey->members != NULL) {
        store_say_silence(survey->members, STORE_SURVEY_MS, report->error, sizeof report->error);
    }
    survey->done(survey->arg, report);
    store_survey_cancel(survey);
}

/* ---- The cluster ---------------------------------------------------------------------------- */

static void on_members(void *arg, enum etcd_meaning meaning, const char *text, const char *endpoint)
{
    struct store_survey *survey = arg;
    struct etcd_report *report = &survey->report;

    if (meaning == ETCD_GOOD) {
        etcd_read_members(text, report);
    }
    text_copy(report->listed_by, sizeof report->listed_by, endpoint);
    text_copy(
        report->error, sizeof report->error, meaning == ETCD_REFUSED ? text : "the list is empty");
    store_call_stop(survey->members);
    survey->members = NULL;
    end_part(survey);
}

static void on_status(void *arg, enum etcd_meaning meaning, const char *text, const char *endpoint)
{
    struct store_survey *survey = arg;

    (void)endpoint;
    if (meaning == ETCD_GOOD) {
        etcd_read_status(text, &survey->report);
    }
    store_call_stop(survey->status);
    survey->status = NULL;
    end_part(survey);
}

static struct store_call *start_call(
    struct store_survey *survey, const char *path, store_done_fn *done)
{
    struct store_call *call = store_call_start(survey->store, path, strdup("{}"), done, survey);

    store_call_take_no(call);
    return call;
}

/* ---- Each endpoint -------------------------------------------------------------------------- */

static void get_page(struct page *page, const char *path, curl_done_fn *done)
{
    char why[ETCD_DETAIL_MAX];

    store_transfer_fini(&page->transfer);
    if (!store_transfer_run(
            page->survey->store, &page->transfer, page->endpoint, path, NULL, done,
            store_transfer_keep, &page->transfer, why, sizeof why)) {
        end_part(page->survey);
    }
}

static void on_metrics(struct curl_transfer *transfer, CURLcode code)
{
    struct page *page = (struct page *)transfer;

    if (code == CURLE_OK && page->transfer.body != NULL) {
        etcd_read_metrics(page->transfer.body, &page->survey->report.server[page->endpoint]);
    }
    end_part(page->survey);
}

static void on_vars(struct curl_transfer *transfer, CURLcode code)
{
    struct page *page = (struct page *)transfer;
    struct etcd_server *server = &page->survey->report.server[page->endpoint];

    if (code != CURLE_OK) {
        end_part(page->survey);
        return;
    }
    server->silent = false;
    etcd_read_vars(page->transfer.body != NULL ? page->transfer.body : "", server);
    get_page(page, "/metrics", on_metrics);
}

/* ---- Life ----------------------------------------------------------------------------------- */

struct store_survey *store_survey_start(struct live *live, store_survey_fn *done, void *arg)
{
    struct store_survey *survey = calloc(1, sizeof *survey);
    struct etcd_report *report = &survey->report;
    struct timeval limit = {STORE_SURVEY_MS / 1000, 0};

    survey->done = done;
    survey->arg = arg;
    event_assign(&survey->end, live_base(live), -1, 0, on_survey_end, survey);
    event_add(&survey->end, &limit);
    if (live->store == NULL) {
        live->store = store_new(live, report->error, sizeof report->error);
    }
    survey->store = live->store;
    if (survey->store == NULL) {
        return survey;
    }
    report->n_servers = survey->store->n_endpoints;
    survey->open = 2 + report->n_servers;
    survey->members = start_call(survey, "/cluster/member/list", on_members);
    survey->status = start_call(survey, "/maintenance/status", on_status);
    for (int i = 0; i < report->n_servers; i++) {
        text_copy(report->server[i].url, ETCD_URL_MAX, survey->store->endpoint[i].url);
        report->server[i].silent = true;
        survey->page[i].survey = survey;
        survey->page[i].endpoint = i;
        get_page(&survey->page[i], "/debug/vars", on_vars);
    }
    return survey;
}

void store_survey_cancel(struct store_survey *survey)
{
    if (survey == NULL) {
        return;
    }
    store_call_stop(survey->members);
    store_call_stop(survey->status);
    for (int i = 0; i < survey->report.n_servers; i++) {
        store_transfer_fini(&survey->page[i].transfer);
    }
    event_del(&survey->end);
    free(survey);
}
