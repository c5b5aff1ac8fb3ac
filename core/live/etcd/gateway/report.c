#include "live/etcd/gateway/report.h"

#include "base/text.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#define RETENTION_FLAG "auto-compaction-retention"

static const char *get_string(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "";
}

static void add_member_urls(struct etcd_member *member, const json_t *urls)
{
    for (size_t i = 0; i < json_array_size(urls) && i < ETCD_MEMBER_URLS_MAX / 2; i++) {
        text_copy(member->url[member->n_urls++], ETCD_URL_MAX, get_string(json_array_get(urls, i)));
    }
}

void etcd_parse_members(const char *body, struct etcd_report *report)
{
    json_t *answer = json_loads(body, 0, NULL), *one;
    size_t i;

    json_array_foreach(json_object_get(answer, "members"), i, one)
    {
        if (report->n_members < ETCD_MEMBERS_MAX &&
            !json_is_true(json_object_get(one, "isLearner"))) {
            struct etcd_member *member = &report->member[report->n_members++];

            text_copy(member->name, sizeof member->name, get_string(json_object_get(one, "name")));
            add_member_urls(member, json_object_get(one, "clientURLs"));
            add_member_urls(member, json_object_get(one, "peerURLs"));
        }
    }
    json_decref(answer);
}

void etcd_parse_alarms(const char *body, struct etcd_report *report)
{
    json_t *answer = json_loads(body, 0, NULL), *error;
    size_t i;

    json_array_foreach(json_object_get(answer, "errors"), i, error)
    {
        report->no_space = report->no_space || strstr(get_string(error), "NOSPACE") != NULL;
    }
    json_decref(answer);
}

/* Returns the value of a Prometheus metric, where `line` is "\nNAME "; 0 if missing or not
 * positive. */
static int64_t parse_metric(const char *body, const char *line)
{
    const char *found = strstr(body, line);
    double value = found != NULL ? strtod(found + strlen(line), NULL) : 0;

    return value > 0 && value < 1e18 ? (int64_t)value : 0;
}

void etcd_parse_metrics(const char *body, struct etcd_server *server)
{
    server->size_bytes = parse_metric(body, "\netcd_mvcc_db_total_size_in_bytes ");
    server->quota_bytes = parse_metric(body, "\netcd_server_quota_backend_bytes ");
    server->revision = parse_metric(body, "\netcd_debugging_mvcc_current_revision ");
    server->compacted = parse_metric(body, "\netcd_debugging_mvcc_compact_revision ");
}

void etcd_parse_compaction(const char *body, struct etcd_server *server)
{
    json_t *vars = json_loads(body, 0, NULL), *words = json_object_get(vars, "cmdline"), *word;
    size_t i;

    json_array_foreach(words, i, word)
    {
        const char *flag = get_string(word) + strspn(get_string(word), "-");

        if (strncmp(flag, RETENTION_FLAG, strlen(RETENTION_FLAG)) == 0) {
            const char *rest = flag + strlen(RETENTION_FLAG);
            const char *value = *rest == '=' ? rest : get_string(json_array_get(words, i + 1));

            /* A retention of 0 disables etcd's automatic compaction. */
            server->auto_compaction = strpbrk(value, "123456789") != NULL;
        }
    }
    json_decref(vars);
}
