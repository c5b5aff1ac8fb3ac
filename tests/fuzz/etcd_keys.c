/* Fuzzes the values that other peers store in etcd. Each line is a key below the group's prefix and
 * its value, such as "owner {…}". The target builds an etcd response from them, and passes the
 * resulting snapshot to a group. */
#include "base/base64.h"
#include "fixtures/simulated/etcd_script.h"
#include "fuzz.h"
#include "some_group.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

static json_t *encode_field(const char *before, const char *text)
{
    char *whole = NULL, *in64;
    json_t *value;

    fuzz_assert(asprintf(&whole, "%s%s", before, text) >= 0);
    in64 = base64_encode(whole, strlen(whole));
    value = json_string(in64);
    free(in64);
    free(whole);
    return value;
}

static json_t *make_response(const uint8_t *data, size_t size)
{
    struct fuzz_bytes rest = {data, size}, line;
    json_t *kvs = json_array();

    while (fuzz_line(&rest, &line)) {
        char *key = fuzz_text(line.data, line.size), *value = strchr(key, ' ');
        int number = (int)json_array_size(kvs) + 1;

        if (value != NULL) {
            *value++ = '\0';
        }
        json_array_append_new(
            kvs, json_pack(
                     "{s:o, s:o, s:i, s:i}", "key", encode_field("/baton/mail/", key), "value",
                     encode_field("", value != NULL ? value : ""), "mod_revision", number, "lease",
                     number % 4));
        free(key);
    }
    return json_pack("{s:{s:i, s:i}, s:o}", "header", "revision", 100, "raft_term", 2, "kvs", kvs);
}

/* Passes a snapshot to a group, as core/engine/controller/peers/snapshot.c does. */
static void apply_snapshot(const struct store_snapshot *snapshot)
{
    const struct group_memory nothing = {.owner = GROUP_NOBODY};
    struct group *group = some_group(&nothing, true);
    struct group_event event = {.kind = GROUP_EV_MEMBER};

    fuzz_assert(snapshot->owner == GROUP_NOBODY || snapshot->owner < group->n_nodes);
    fuzz_assert(snapshot->epoch >= 0 && snapshot->epoch < INT64_MAX);
    for (int i = 0; i < group->n_nodes; i++) {
        event.u.member.node = i;
        event.u.member.member = snapshot->member[i];
        some_group_step(group, &event);
    }
    event = (struct group_event){.kind = GROUP_EV_STORE};
    event.u.store.epoch = snapshot->epoch;
    event.u.store.granted_at = snapshot->granted_at;
    event.u.store.owner = snapshot->owner;
    event.u.store.passed = snapshot->passed;
    event.u.store.how = snapshot->how;
    event.u.store.why = snapshot->why;
    some_group_step(group, &event);
    group_free(group);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    json_t *answer = make_response(data, size);
    char *body = json_dumps(answer, JSON_COMPACT);
    struct etcd_script script;

    etcd_script_open(&script, "server01", 77);
    script.on_snapshot = apply_snapshot;
    etcd_script_start_request(
        &script, &(struct world_request){
                     .kind = WORLD_LEASE, .timeout_ms = 1000, .u.lease.op = WORLD_LEASE_WATCH});
    etcd_script_answer(&script, ETCD_GOOD, body);
    fuzz_assert(script.call == NULL && script.outcome == WORLD_OK);
    etcd_script_close(&script);
    free(body);
    json_decref(answer);
    return 0;
}
