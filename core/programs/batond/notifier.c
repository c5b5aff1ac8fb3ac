/* Sends the messages of <notify>. Each receiver has a queue, whose first message is tried until it
 * is delivered. The queues and the open topics are saved, and so survive a restart. */
#include "api/notify/daemon_news.h"
#include "api/notify/delivery.h"
#include "api/notify/pool_news.h"
#include "base/text.h"
#include "base/text_json.h"
#include "programs/batond/internal.h"
#include "report/message/topic.h"
#include "report/status/problem.h"
#include "system/json_file.h"

#include <stdlib.h>
#include <string.h>

#define STATE_FILE   "messages.json"
#define SCAN_TICKS   5 /* a group without a topic is looked at this often */
#define RETRY_MS     5000
#define RETRY_MAX_MS 60000
#define LASTING_MS   30000 /* the other receivers hear of no shorter failure of a delivery */
#define KEY_SIZE     24
#define KEEP_MS      (INT64_C(3) * 24 * 3600 * 1000)
#define QUEUE_MAX    100

struct sender {
    struct notifier *notifier;
    json_t *queue;      /* while its first message is being sent */
    char key[KEY_SIZE]; /* of that queue */
    uint64_t request;
    int failures;
    int64_t next_ms;
};

struct notifier {
    struct daemon *daemon;
    struct event *timer;
    char *file;
    struct topics topics;
    struct pool_news *pool_news; /* NULL without a pool */
    json_t *problems;            /* what `pool_news` has announced about this member */
    json_t *queues;              /* by a hash of the receiver's address, which may be secret */
    json_t *errors; /* by the same hash: {"why","since_ms"}, until a delivery succeeds */
    json_t *undelivered, *undelivered_since; /* see daemon_news_announce */
    struct sender sender[CONFIG_RECEIVERS_MAX];
    unsigned ticks;
};

static void save_state(const struct notifier *n)
{
    json_t *state = json_pack(
        "{s:o,s:O,s:O,s:O,s:O}", "incidents", topic_save(&n->topics), "problems", n->problems,
        "queues", n->queues, "undelivered", n->undelivered, "errors", n->errors);

    json_file_save(n->file, state);
    json_decref(state);
}

static const char *format_key(const struct config_receiver *receiver, char key[KEY_SIZE])
{
    snprintf(key, KEY_SIZE, "%llx", (unsigned long long)text_hash(TEXT_HASH, receiver->target));
    return key;
}

static json_t *get_queue(struct notifier *n, const struct config_receiver *receiver)
{
    char key[KEY_SIZE];

    format_key(receiver, key);
    if (!json_is_array(json_object_get(n->queues, key))) {
        json_object_set_new(n->queues, key, json_array());
    }
    return json_object_get(n->queues, key);
}

static void note_error(struct sender *sender, const char *why)
{
    struct notifier *n = sender->notifier;
    json_int_t now_ms = world_now_ms(n->daemon->world);

    json_object_update_missing_new(
        n->errors, json_pack("{s:{s:I}}", sender->key, "since_ms", now_ms));
    json_object_set_new(json_object_get(n->errors, sender->key), "why", text_to_json(why));
}

static const json_t *find_error(const struct notifier *n, const struct config_receiver *receiver)
{
    char key[KEY_SIZE];

    return json_object_get(n->errors, format_key(receiver, key));
}

/* The URL of a webhook is secret, so the line of its element stands for it. */
static json_t *describe_error(const struct config_receiver *receiver, const json_t *error)
{
    json_t *subject = strcmp(receiver->program, "notify-mail") == 0
                          ? text_to_json(receiver->target)
                          : json_sprintf("the webhook in line %d", receiver->line);
    json_t *cause = json_sprintf(
        "A message to %s could not be delivered: %s.", json_string_value(subject),
        json_text_at(error, "why"));

    return json_pack(
        "{s:s,s:o,s:s,s:o,s:s}", "code", DAEMON_NEWS_UNDELIVERED, "subject", subject, "severity",
        "warning", "cause", cause, "advice",
        "Repair the receiver, or correct <notify> and reload. To try it: baton hooks test notify");
}

json_t *notifier_list_problems(const struct notifier *n)
{
    const struct config *config = n->daemon->config->config;
    json_t *problems = json_array();

    for (int i = 0; i < config->n_receivers; i++) {
        const json_t *error = find_error(n, &config->receiver[i]);

        if (error != NULL) {
            json_array_append_new(problems, describe_error(&config->receiver[i], error));
        }
    }
    return problems;
}

/* Adds the messages that tell the other receivers of one that can't be reached, and those about
 * groups that are not guarded and files that are not in use. */
static void report_own_problems(struct notifier *n, json_t *messages)
{
    const struct config *config = n->daemon->config->config;
    int64_t now_ms = world_now_ms(n->daemon->world);
    json_t *current = json_object(), *of_files = config_watch_get_problem(n->daemon->watch);

    for (int i = 0; i < config->n_receivers && config->n_receivers > 1; i++) {
        const json_t *error = find_error(n, &config->receiver[i]);

        if (error != NULL) {
            json_t *problem = describe_error(&config->receiver[i], error);
            const char *subject = json_text_at(problem, "subject");
            bool is_lasting = now_ms - json_int_at(error, "since_ms") >= LASTING_MS;

            if (is_lasting || json_object_get(n->undelivered, subject) != NULL) {
                json_object_set(current, subject, problem);
            }
            json_decref(problem);
        }
    }
    for (int i = 0; i < config->n_groups; i++) {
        const struct config_group *group = &config->group[i];

        if (group->awaits != NULL) {
            json_object_set_new(
                current, group->name, problem_new_unguarded(group->name, group->awaits));
        }
    }
    if (of_files != NULL) {
        json_object_set(current, json_text_at(of_files, "subject"), of_files);
    }
    daemon_news_announce(n->daemon->world, current, n->undelivered, n->undelivered_since, messages);
    json_decref(current);
}

static void handle_failure(struct sender *sender, const char *why)
{
    struct daemon *daemon = sender->notifier->daemon;

    note_error(sender, why);
    if (sender->failures++ % 60 == 0) {
        daemon_log(
            daemon, WORLD_WARNING, NULL, "a message is not delivered, and will be sent later: %s",
            why);
    }
    sender->next_ms =
        world_now_ms(daemon->world) + group_backoff_ms(RETRY_MS, 2, sender->failures, RETRY_MAX_MS);
}

static void on_sent(void *arg, uint64_t request, const struct world_result *result)
{
    struct sender *sender = arg;
    bool is_whole = result->outcome == WORLD_OK;

    (void)request;
    sender->request = 0;
    if (!is_whole && result->code != MESSAGE_EXIT_PARTIAL) {
        handle_failure(sender, result->detail);
        return;
    }
    daemon_log(
        sender->notifier->daemon, is_whole ? WORLD_INFO : WORLD_WARNING, NULL, "message sent: %s",
        is_whole ? json_text_at(json_array_get(sender->queue, 0), "subject") : result->detail);
    if (is_whole) {
        json_object_del(sender->notifier->errors, sender->key);
    } else {
        note_error(sender, result->detail);
    }
    sender->failures = 0;
    json_array_remove(sender->queue, 0);
    save_state(sender->notifier);
}

static bool is_sending(const struct notifier *n, const json_t *queue)
{
    for (int i = 0; i < CONFIG_RECEIVERS_MAX; i++) {
        if (n->sender[i].request != 0 && n->sender[i].queue == queue) {
            return true;
        }
    }
    return false;
}

static void send_next(struct notifier *n, int index, int64_t wall_ms)
{
    const struct config *config = n->daemon->config->config;
    struct sender *sender = &n->sender[index];
    json_t *queue = get_queue(n, &config->receiver[index]), *first = json_array_get(queue, 0);
    /* The last message is kept, because only its delivery can end the receiver's problem. */
    bool has_expired =
        json_array_size(queue) > 1 && wall_ms - json_int_at(first, "wall_ms") > KEEP_MS;
    struct baton_error error;

    if (first == NULL || sender->request != 0 || is_sending(n, queue)) {
        return;
    }
    if (json_array_size(queue) > QUEUE_MAX || has_expired) {
        daemon_log(
            n->daemon, WORLD_ALERT, NULL, "an undelivered message is dropped: %s",
            json_text_at(first, "subject"));
        json_array_remove(queue, 0);
    } else if (world_now_ms(n->daemon->world) >= sender->next_ms) {
        sender->notifier = n;
        sender->queue = queue;
        format_key(&config->receiver[index], sender->key);
        sender->request = message_send(
            n->daemon->live, config, &config->receiver[index], first, on_sent, sender, &error);
        if (sender->request == 0) {
            handle_failure(sender, error.text);
        }
    }
}

static void advance(struct notifier *n)
{
    const struct daemon *daemon = n->daemon;
    const struct config *config = daemon->config->config;
    int64_t wall_ms = daemon->world->ops->wall_ms(daemon->world);
    int n_open = n->topics.count;
    json_t *messages;

    for (int i = 0; i < daemon->n_groups; i++) {
        const char *name = controller_group(daemon->controller[i])->name;

        if (n->pool_news != NULL && !pool_news_adopt_group(n->pool_news, name)) {
            continue;
        }
        if (n->ticks == 0 || (n->ticks + (unsigned)i) % SCAN_TICKS == 0 ||
            topic_needs_update(&n->topics, name, wall_ms)) {
            json_decref(topic_update(
                &n->topics, daemon->controller[i], daemon->group[i]->recent, daemon->world,
                n->pool_news != NULL));
        }
    }
    n->ticks++;
    messages = n->pool_news != NULL ? pool_news_take_messages(n->pool_news, wall_ms)
                                    : topic_take_messages(&n->topics, wall_ms);
    report_own_problems(n, messages);
    for (int i = 0; i < config->n_receivers; i++) {
        json_array_extend(get_queue(n, &config->receiver[i]), messages);
        n->sender[i].next_ms = json_array_size(messages) > 0 ? 0 : n->sender[i].next_ms;
        send_next(n, i, wall_ms);
    }
    if (json_array_size(messages) > 0 || n->topics.count != n_open) {
        save_state(n);
    }
    json_decref(messages);
}

static bool is_enabled(const struct notifier *n)
{
    return n != NULL && n->daemon->config->config->n_receivers > 0 && !n->daemon->setup.shadow;
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    if (is_enabled(arg)) {
        advance(arg);
    }
}

void notifier_add_record(
    struct notifier *n, const struct controller *controller, const struct recent *recent,
    const struct group_record *record)
{
    if (is_enabled(n)) {
        topic_add_record(&n->topics, controller, recent, record);
    }
}

void notifier_queue_test(struct notifier *n)
{
    const struct config *config = n->daemon->config->config;
    int64_t wall_ms = n->daemon->world->ops->wall_ms(n->daemon->world);

    for (int i = 0; i < config->n_receivers; i++) {
        json_array_append_new(get_queue(n, &config->receiver[i]), message_new_test(wall_ms));
    }
}

void notifier_remove_group(struct notifier *n, const char *group)
{
    if (n->pool_news != NULL) {
        pool_news_release_group(n->pool_news, group);
    } else {
        topic_remove_group(&n->topics, group);
    }
}

/* A restart is no delivery. The saved times may be those of another boot. */
static json_t *restore_errors(json_t *saved, int64_t now_ms)
{
    json_t *errors = json_object(), *error;
    const char *key;

    json_object_foreach(saved, key, error)
    {
        json_object_set_new(error, "since_ms", json_integer(now_ms));
        json_object_set(errors, key, error);
    }
    return errors;
}

struct notifier *notifier_new(struct daemon *daemon)
{
    struct notifier *n = calloc(1, sizeof *n);
    json_t *state, *problems, *queues;

    n->daemon = daemon;
    n->file = text_format_alloc("%s/" STATE_FILE, daemon->config->config->state_directory);
    state = json_file_load(n->file);
    problems = json_object_get(state, "problems");
    queues = json_object_get(state, "queues");
    n->problems = json_is_object(problems) ? json_incref(problems) : json_object();
    n->queues = json_is_object(queues) ? json_incref(queues) : json_object();
    n->errors = restore_errors(json_object_get(state, "errors"), world_now_ms(daemon->world));
    n->undelivered = json_object();
    n->undelivered_since = json_object();
    json_object_update(n->undelivered, json_object_get(state, "undelivered"));
    if (daemon->presence != NULL) { /* Other members have continued the saved topics. */
        n->pool_news =
            pool_news_new(pool_presence_roster(daemon->presence), &n->topics, n->problems);
    } else {
        topic_restore(&n->topics, json_object_get(state, "incidents"));
    }
    json_decref(state);
    n->timer = event_new(daemon->base, -1, EV_PERSIST, on_tick, n);
    event_add(n->timer, &(struct timeval){1, 0});
    return n;
}

void notifier_free(struct notifier *n)
{
    if (n == NULL) {
        return;
    }
    for (int i = 0; i < CONFIG_RECEIVERS_MAX; i++) {
        world_cancel(n->daemon->live, n->sender[i].request);
    }
    if (is_enabled(n)) {
        save_state(n);
    }
    event_free(n->timer);
    pool_news_free(n->pool_news);
    json_decref(n->problems);
    topic_clear(&n->topics);
    json_decref(n->queues);
    json_decref(n->errors);
    json_decref(n->undelivered);
    json_decref(n->undelivered_since);
    free(n->file);
    free(n);
}
