/* Sends one request to a server for all groups that make it at the same time
 * (world_request.shared).
 *
 * Calls are gathered into a batch for a few milliseconds. No call joins a request that has already
 * been sent, so its result is never older than the call, unless the call allows that by max_age_ms.
 *
 * Equal commands get the same result. Fingerprints and address requests differ between groups: each
 * call adds its words to one built-in command of node.sh, and gets the lines that begin with those.
 * An address for which that gives no clear answer is requested again by itself. */
#include "base/text.h"
#include "live/node/node_request.h"
#include "live/node/session.h"
#include "live/request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define GATHER_MS   10
#define OUTPUT_MAX  (4 << 20)
#define FINGERPRINT "baton:fingerprint"

struct shared_call {
    struct live_request head;
    struct world_request wanted; /* a copy, whose strings and arrays are in `blocks` */
    void **blocks;
    int n_blocks;
    const char *words; /* NULL for an ordinary command */
    struct shared_batch *batch;
    uint64_t own_request;
    struct shared_call *prev, *next;
};

struct shared_batch {
    struct live *live;
    char *key;
    struct shared_call *calls;
    struct event *timer; /* ends the gathering, and later the life of `result` */
    uint64_t request;
    bool listed, ending;
    /* A result that other groups may reuse. `users` has the groups that have got it, each between
     * line feeds: a group that asks again wants a new one. */
    struct world_result result;
    char *users;
    UT_hash_handle hh;
};

/* ---- Copying a request ---- */

static void *own_block(struct shared_call *call, void *block)
{
    call->blocks = realloc(call->blocks, (size_t)++call->n_blocks * sizeof(void *));
    return call->blocks[call->n_blocks - 1] = block;
}

static const char *copy_text(struct shared_call *call, const char *text)
{
    return own_block(call, util_strdup(text));
}

static void copy_command(struct shared_call *call, const struct world_request *from)
{
    struct world_pair *env = own_block(call, calloc((size_t)from->u.exec.n_env + 1, sizeof *env));
    const char **argv;
    size_t count = 0;

    while (from->u.exec.argv[count] != NULL) {
        count++;
    }
    argv = own_block(call, calloc(count + 1, sizeof *argv));
    for (size_t i = 0; i < count; i++) {
        argv[i] = copy_text(call, from->u.exec.argv[i]);
    }
    for (int i = 0; i < from->u.exec.n_env; i++) {
        env[i].name = copy_text(call, from->u.exec.env[i].name);
        env[i].value = copy_text(call, from->u.exec.env[i].value);
    }
    call->wanted.u.exec.node = copy_text(call, world_request_node(from));
    call->wanted.u.exec.argv = argv;
    call->wanted.u.exec.env = env;
    call->wanted.u.exec.n_env = from->u.exec.n_env;
    call->wanted.u.exec.urgent = from->u.exec.urgent;
    call->wanted.u.exec.output_max = from->u.exec.output_max;
    call->wanted.u.exec.fresh = from->u.exec.fresh;
    call->wanted.u.exec.share = from->u.exec.share;
    call->words = count == 2 && strcmp(argv[0], FINGERPRINT) == 0 ? argv[1] : NULL;
}

static void copy_address(struct shared_call *call, const struct world_request *from)
{
    const char *cidr = from->u.address.address, *name = from->u.address.interface;

    call->wanted.u.address.op = from->u.address.op;
    call->wanted.u.address.node = copy_text(call, from->u.address.node);
    call->wanted.u.address.interface = copy_text(call, name);
    call->wanted.u.address.address = copy_text(call, cidr);
    call->words =
        own_block(call, text_format_alloc("ip=%.*s@%s", (int)strcspn(cidr, "/"), cidr, name));
}

/* Returns the built-in command for the words of a call. */
static const char *get_builtin(const struct world_request *wanted)
{
    if (wanted->kind == WORLD_EXEC || wanted->u.address.op == WORLD_ADDRESS_PRESENT) {
        return FINGERPRINT;
    }
    return wanted->u.address.op == WORLD_ADDRESS_UNIQUE ? "baton:unique" : "baton:announce";
}

/* ---- Results ---- */

static void on_own_result(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    live_request_end(arg, result);
}

/* Returns the time that is left to a call, less a margin: a request explains its timeout better. */
static int64_t time_left_ms(const struct shared_call *call)
{
    int64_t used_ms = (live_uptime_us() - call->head.began_us) / 1000;

    return call->head.timeout_ms - (used_ms / GATHER_MS + 1) * GATHER_MS;
}

static void send_alone(struct shared_call *call)
{
    call->wanted.timeout_ms = time_left_ms(call);
    call->own_request = request_start(&call->head.live->world, &call->wanted, on_own_result, call);
}

/* Returns the malloc'd lines of `out` that begin with one of `words`. */
static char *select_lines(const char *out, const char *words)
{
    char *lines;
    size_t len;
    FILE *stream = open_memstream(&lines, &len);

    for (const char *word = words; *word != '\0'; word += strspn(word, " ")) {
        char *prefix = text_format_alloc("\n%.*s ", (int)strcspn(word, " "), word);
        const char *line = strstr(out, prefix);

        if (line != NULL) {
            fwrite(line, 1, 1 + strcspn(line + 1, "\n"), stream);
        }
        free(prefix);
        word += strcspn(word, " ");
    }
    fclose(stream);
    return lines;
}

/* Ends a call with its part of the result of a built-in command. */
static void deliver_lines(struct shared_call *call, struct world_result result)
{
    char *lines = select_lines(result.outcome == WORLD_OK ? result.out : "", call->words);
    const char *answer = lines + strcspn(lines, " ");
    bool yes = strncmp(answer, " yes", 4) == 0;

    result.out = lines;
    result.out_len = strlen(lines);
    if (call->wanted.kind == WORLD_EXEC || result.outcome == WORLD_UNKNOWN) {
        live_request_end(&call->head, &result);
    } else if (yes || strcmp(answer, " no") == 0) {
        live_request_end_printf(
            &call->head, yes ? WORLD_OK : WORLD_FAIL, yes ? 0 : 3, "%s is%s on %s",
            call->wanted.u.address.address, yes ? "" : " not", call->wanted.u.address.node);
    } else {
        send_alone(call);
    }
    free(lines);
}

/* ---- Batches ---- */

static struct shared_batch *find_batch(struct live *live, const char *key)
{
    struct shared_batch *batch;

    HASH_FIND_STR(live->batches, key, batch);
    return batch;
}

static void set_listed(struct shared_batch *batch, bool listed)
{
    if (listed) {
        HASH_ADD_KEYPTR(hh, batch->live->batches, batch->key, strlen(batch->key), batch);
    } else if (batch->listed) {
        HASH_DEL(batch->live->batches, batch);
    }
    batch->listed = listed;
}

static void free_batch(struct shared_batch *batch)
{
    set_listed(batch, false);
    request_cancel(&batch->live->world, batch->request);
    event_free(batch->timer);
    free((void *)batch->result.out);
    free((void *)batch->result.detail);
    free(batch->users);
    free(batch->key);
    free(batch);
}

/* Adds the call's group to the users of the result. Returns false if it is one already. */
static bool add_user(struct shared_batch *batch, const struct shared_call *call)
{
    char *old = batch->users, *line = text_format_alloc("\n%s\n", call->wanted.group);
    bool is_new = old == NULL || strstr(old, line) == NULL;

    batch->users = text_format_alloc("%s%s", old != NULL ? old : "", line);
    free(line);
    free(old);
    return is_new;
}

static void on_batch_result(void *arg, uint64_t request, const struct world_result *result)
{
    struct shared_batch *batch = arg;
    int64_t keep_ms = result->outcome == WORLD_OK ? batch->calls->wanted.max_age_ms : 0;

    (void)request;
    batch->ending = true;
    while (batch->calls != NULL) {
        struct shared_call *call = batch->calls;

        DL_DELETE(batch->calls, call);
        call->batch = NULL;
        if (keep_ms > 0) {
            add_user(batch, call);
        }
        if (call->words != NULL) {
            deliver_lines(call, *result);
        } else {
            live_request_end(&call->head, result);
        }
    }
    if (keep_ms == 0 || find_batch(batch->live, batch->key) != NULL) {
        free_batch(batch);
        return;
    }
    batch->result = (struct world_result){.outcome = WORLD_OK,
                                          .latency_us = result->latency_us,
                                          .detail = strdup(result->detail),
                                          .out = strndup(result->out, result->out_len)};
    batch->result.out_len = strlen(batch->result.out);
    set_listed(batch, true);
    util_set_timer_ms(batch->timer, keep_ms);
}

/* Returns the words of all calls, malloc'd. */
static char *join_words(const struct shared_batch *batch)
{
    char *words;
    size_t len;
    FILE *stream = open_memstream(&words, &len);

    for (const struct shared_call *call = batch->calls; call != NULL; call = call->next) {
        fprintf(stream, "%s ", call->words);
    }
    fclose(stream);
    return words;
}

static int compare_words(const struct shared_call *a, const struct shared_call *b)
{
    return strcmp(a->words, b->words);
}

static void send_batch(struct shared_batch *batch)
{
    const struct shared_call *first = batch->calls;
    struct world_request request = first->wanted;
    const char *argv[] = {NULL, NULL, NULL};

    if (first->words != NULL) {
        DL_SORT(batch->calls, compare_words); /* The node reuses its response to the same words. */
        argv[0] = get_builtin(&first->wanted);
        argv[1] = join_words(batch);
        request = (struct world_request){.kind = WORLD_EXEC, .group = first->wanted.group};
        request.u.exec.node = world_request_node(&first->wanted);
        request.u.exec.argv = argv;
        request.u.exec.output_max = OUTPUT_MAX;
    }
    request.timeout_ms = time_left_ms(first);
    set_listed(batch, false);
    batch->request = request_start(&batch->live->world, &request, on_batch_result, batch);
    free((void *)argv[1]);
}

static void on_batch_timer(evutil_socket_t fd, short what, void *arg)
{
    struct shared_batch *batch = arg;

    (void)fd;
    (void)what;
    if (batch->ending) {
        free_batch(batch);
    } else {
        send_batch(batch);
    }
}

/* Returns a malloc'd text that is equal for the calls that one request can serve, or NULL. */
static char *format_key(const struct shared_call *call, struct baton_error *error)
{
    const struct world_request *wanted = &call->wanted;
    const struct config *config = call->head.live->config;
    const struct config_group *group = config_find_group(config, wanted->group);
    const struct config_node *node = config_find_node(group, world_request_node(wanted));
    bool is_command = call->words == NULL;
    bool logs_in = is_command && wanted->u.exec.share && group->share_user != NULL;
    char *login = session_format_login(node, config_node_uses_sudo(group, node)), *key = NULL;
    struct frame_request frame = {0};

    if (node_request_build(config, wanted, NULL, &frame, error) == BATON_OK) {
        key = text_format_alloc(
            "%s\n%lld %lld %d %s %s\n%s", login, (long long)call->head.timeout_ms,
            (long long)wanted->max_age_ms, is_command && wanted->u.exec.fresh,
            logs_in ? group->share_user : "", logs_in ? group->share_secret : "",
            is_command ? frame.fields : get_builtin(wanted));
    }
    free(frame.fields);
    free(frame.input);
    free(login);
    return key;
}

static void join_batch(struct shared_call *call, const char *key)
{
    struct live *live = call->head.live;
    struct shared_batch *batch = find_batch(live, key);

    if (batch != NULL && batch->ending) {
        if (add_user(batch, call)) {
            live_request_end(&call->head, &batch->result);
            return;
        }
        free_batch(batch);
        batch = NULL;
    }
    if (batch == NULL) {
        batch = calloc(1, sizeof *batch);
        batch->live = live;
        batch->key = strdup(key);
        batch->timer = evtimer_new(live->base, on_batch_timer, batch);
        util_set_timer_ms(batch->timer, GATHER_MS);
        set_listed(batch, true);
    }
    call->batch = batch;
    DL_APPEND(batch->calls, call);
}

static bool call_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct shared_call *call = (struct shared_call *)request;
    struct baton_error error;
    char *key;

    call->wanted.kind = wanted->kind;
    call->wanted.group = copy_text(call, wanted->group);
    call->wanted.max_age_ms = wanted->max_age_ms;
    if (wanted->kind == WORLD_EXEC) {
        copy_command(call, wanted);
    } else {
        copy_address(call, wanted);
    }
    key = format_key(call, &error);
    if (key == NULL) {
        snprintf(why, why_size, "%s", error.text);
        return false;
    }
    join_batch(call, key);
    free(key);
    return true;
}

static void call_stop(struct live_request *request)
{
    struct shared_call *call = (struct shared_call *)request;
    struct shared_batch *batch = call->batch;

    if (batch != NULL) {
        DL_DELETE(batch->calls, call);
        if (batch->calls == NULL && !batch->ending) {
            free_batch(batch);
        }
    }
    request_cancel(&request->live->world, call->own_request);
    while (call->n_blocks > 0) {
        free(call->blocks[--call->n_blocks]);
    }
    free(call->blocks);
}

bool shared_call_accepts(const struct config_node *node, const struct world_request *wanted)
{
    if (!wanted->shared || wanted->acts) {
        return false;
    }
    if (wanted->kind == WORLD_ADDRESS) {
        return !config_node_is_windows(node) && wanted->u.address.op != WORLD_ADDRESS_ADD &&
               wanted->u.address.op != WORLD_ADDRESS_DELETE;
    }
    return wanted->u.exec.input_len == 0 && wanted->u.exec.n_secrets == 0 &&
           wanted->u.exec.on_output == NULL;
}

void shared_call_forget(struct live *live)
{
    struct shared_batch *batch, *next;

    HASH_ITER(hh, live->batches, batch, next)
    {
        if (batch->ending) {
            free_batch(batch);
        }
    }
}

const struct live_kind live_kind_shared = {
    .size = sizeof(struct shared_call),
    .start = call_start,
    .stop = call_stop,
    .on_deadline = WORLD_UNKNOWN,
    .observes = true,
};
