/* What the lease store answers, line by line: the first letter says what it was asked for, and a
 * line may begin with another HTTP status than 200. */
#include "lease/etcd/etcd.h"
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

static const struct etcd_site site = {
    .prefix = "/baton",
    .group = "mail",
    .self = "server01",
    .n_nodes = 2,
    .node = {"server01", "server02"},
};

static enum etcd_next begin(struct etcd_op *op, struct etcd_memory *memory, int what)
{
    static const struct group_member member = {.state = FSM_STANDBY};
    static const struct forwarded_command forwarded = {.command = GROUP_CMD_FAILOVER, .node = 1};
    static const struct lease_answer answer = {.id = 12};
    struct world_request request = {.kind = WORLD_LEASE};

    request.u.lease.op = (enum world_lease_op)(what % (WORLD_LEASE_ANSWER + 1));
    request.u.lease.ttl_ms = 10000;
    request.u.lease.epoch = 8;
    request.u.lease.to = "server02";
    request.u.lease.why = "maintenance";
    request.u.lease.member = &member;
    request.u.lease.forwarded = &forwarded;
    request.u.lease.answer = &answer;
    memory->lease = what % 2 == 0 ? 77 : 0;
    return etcd_op_begin(op, &site, memory, &request, 4711);
}

static void read_alone(const char *body, size_t len)
{
    char text[ETCD_DETAIL_MAX], token[ETCD_TOKEN_MAX];

    etcd_gateway(body, text, sizeof text);
    etcd_token(body, token);
    etcd_stream(body, len, text, sizeof text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_bytes rest = {data, size}, line;
    struct etcd_memory memory = {0};
    struct etcd_op op;
    enum etcd_next next = begin(&op, &memory, size > 0 ? data[0] : 0);

    while (fuzz_line(&rest, &line)) {
        char *whole = fuzz_text(line.data, line.size), *body = strchr(whole, '{'), *ask;
        char text[ETCD_DETAIL_MAX];
        const char *path;
        enum etcd_meaning meaning;

        body = body != NULL ? body : whole;
        meaning = etcd_meaning(body - whole >= 3 ? atoi(whole) : 200, body, text, sizeof text);
        read_alone(body, strlen(body));
        if (next != ETCD_END &&
            (meaning == ETCD_GOOD || meaning == ETCD_NO_LEASE || meaning == ETCD_LEASE_THERE)) {
            ask = etcd_op_ask(&op, &path);
            fuzz_must(ask != NULL);
            free(ask);
            next = etcd_op_hear(&op, meaning, body);
        }
        free(whole);
    }
    if (next != ETCD_END) {
        etcd_op_late(&op);
    }
    op.seen = op.view.snapshot.revision; /* from there a watch goes on */
    free(etcd_op_watch(&op));
    return 0;
}
