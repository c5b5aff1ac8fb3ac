/* Keeps one request waiting on a server for all groups that wait for its events (WORLD_EVENTS).
 *
 * That request has the words of all calls, and is replaced when those change. A call ends when the
 * node reports one of its words, or when the request fails. */
#include "base/text.h"
#include "live/node/session.h"
#include "live/request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define GATHER_MS  100    /* before each request, which also limits their rate */
#define REPLACE_MS 1000   /* the same while the request serves other calls: they come in crowds */
#define QUIET_MS   2000   /* the same after an early response that has reported nothing */
#define REQUEST_MS 600000 /* bounds the life of a process whose controller has vanished */
#define OUTPUT_MAX (1 << 20)

struct events_call {
    struct live_request head;
    char *group, *node, *words;
    struct events_wait *wait;
    bool is_due; /* the response that is being delivered has yet to be compared with `words` */
    struct events_call *prev, *next;
};

struct events_wait {
    struct live *live;
    char *login;
    struct events_call *calls;
    struct event *timer;
    uint64_t request;
    struct events_wait *prev, *next;
};

/* Returns the malloc'd words of the call that are lines of `out`. */
static char *select_words(const struct events_call *call, const char *out)
{
    char *found, *lines = text_format_alloc("%s\n", out);
    size_t size;
    FILE *stream = open_memstream(&found, &size);

    for (const char *word = call->words; *word != '\0'; word += strspn(word, "\n")) {
        int len = (int)strcspn(word, "\n");
        char *line = text_format_alloc("\n%.*s\n", len, word);

        if (strstr(lines, line) != NULL) {
            fprintf(stream, "\n%.*s", len, word);
        }
        free(line);
        word += len;
    }
    fclose(stream);
    free(lines);
    return found;
}

static void deliver(struct events_call *call, struct world_result result)
{
    char *found = select_words(call, result.out);

    result.out = found;
    result.out_len = strlen(found);
    if (result.outcome != WORLD_OK || result.out_len > 0) {
        live_request_end(&call->head, &result);
    }
    free(found);
}

static void on_response(void *arg, uint64_t request, const struct world_result *result)
{
    struct events_wait *wait = arg;
    struct events_call *call;
    bool is_vain = result->outcome == WORLD_OK && result->out_len == 0 &&
                   result->latency_us < QUIET_MS * INT64_C(1000);

    (void)request;
    wait->request = 0;
    util_set_timer_ms(wait->timer, is_vain ? QUIET_MS : GATHER_MS);
    DL_FOREACH(wait->calls, call)
    {
        call->is_due = true;
    }
    /* The search begins anew each time, because a callback may start and cancel calls. */
    for (call = wait->calls; call != NULL;) {
        if (call->is_due) {
            call->is_due = false;
            deliver(call, *result);
            call = wait->calls;
        } else {
            call = call->next;
        }
    }
}

static void send_request(struct events_wait *wait)
{
    struct world_request request = {
        .kind = WORLD_EXEC, .timeout_ms = REQUEST_MS, .group = wait->calls->group};
    char *words;
    size_t size;
    FILE *stream = open_memstream(&words, &size);

    for (const struct events_call *call = wait->calls; call != NULL; call = call->next) {
        fprintf(stream, "%s\n", call->words);
    }
    fclose(stream);
    request.u.exec.node = wait->calls->node;
    request.u.exec.argv = (const char *const[]){WORLD_EVENTS, words, NULL};
    request.u.exec.output_max = OUTPUT_MAX;
    wait->request = request_start(&wait->live->world, &request, on_response, wait);
    free(words);
}

static void free_wait(struct events_wait *wait)
{
    DL_DELETE(wait->live->events_waits, wait);
    request_cancel(&wait->live->world, wait->request);
    event_free(wait->timer);
    free(wait->login);
    free(wait);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    struct events_wait *wait = arg;

    (void)fd;
    (void)what;
    if (wait->calls == NULL) {
        free_wait(wait);
    } else {
        request_cancel(&wait->live->world, wait->request);
        send_request(wait);
    }
}

static void schedule_renewal(struct events_wait *wait)
{
    bool serves_others = wait->request != 0 && wait->calls != NULL;

    if (!evtimer_pending(wait->timer, NULL)) {
        util_set_timer_ms(wait->timer, serves_others ? REPLACE_MS : GATHER_MS);
    }
}

static struct events_wait *ensure_wait(struct live *live, const struct config_node *node)
{
    char *login = session_format_login(node, false);
    struct events_wait *wait = live->events_waits;

    while (wait != NULL && strcmp(wait->login, login) != 0) {
        wait = wait->next;
    }
    if (wait == NULL) {
        wait = calloc(1, sizeof *wait);
        wait->live = live;
        wait->login = strdup(login);
        wait->timer = evtimer_new(live->base, on_timer, wait);
        DL_APPEND(live->events_waits, wait);
    }
    free(login);
    return wait;
}

static bool call_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct events_call *call = (struct events_call *)request;

    (void)why;
    (void)why_size;
    call->group = strdup(wanted->group);
    call->node = strdup(wanted->u.exec.node);
    call->words = strdup(wanted->u.exec.argv[1]);
    call->wait = ensure_wait(request->live, live_find_node(request->live, call->group, call->node));
    DL_APPEND(call->wait->calls, call);
    schedule_renewal(call->wait);
    return true;
}

static void call_stop(struct live_request *request)
{
    struct events_call *call = (struct events_call *)request;

    DL_DELETE(call->wait->calls, call);
    schedule_renewal(call->wait);
    free(call->group);
    free(call->node);
    free(call->words);
}

void events_call_free_waits(struct live *live)
{
    while (live->events_waits != NULL) {
        free_wait(live->events_waits);
    }
}

const struct live_kind live_kind_events = {
    .size = sizeof(struct events_call),
    .start = call_start,
    .stop = call_stop,
    .on_deadline = WORLD_UNKNOWN,
};
