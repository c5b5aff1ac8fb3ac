/* What the lease store answers, line by line: the first letter says what it was asked for, and a
 * line may begin with another HTTP status than 200. */
#include "fixtures/simulated/etcd_script.h"
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

static void begin(struct etcd_script *script, enum world_lease_op op)
{
    static const struct group_member member = {.state = FSM_STANDBY};
    static const struct forwarded_command forwarded = {.command = GROUP_CMD_FAILOVER, .node = 1};
    static const struct lease_answer answer = {.id = 12};
    struct world_request request = {.kind = WORLD_LEASE, .timeout_ms = 1000};

    request.u.lease.op = op;
    request.u.lease.ttl_ms = 10000;
    request.u.lease.epoch = 8;
    request.u.lease.to = "server02";
    request.u.lease.why = "maintenance";
    request.u.lease.member = &member;
    request.u.lease.forwarded = &forwarded;
    request.u.lease.answer = &answer;
    etcd_script_ask(script, &request);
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
    int what = size > 0 ? data[0] : 0;
    struct etcd_script script;

    etcd_script_open(&script, "server01", 77);
    if (what % 2 == 0) { /* it has a lease */
        begin(&script, WORLD_LEASE_RENEW);
        etcd_script_answer(&script, ETCD_GOOD, "{\"header\":{\"revision\":\"1\"}}");
        etcd_script_answer(&script, ETCD_GOOD, "{}");
    }
    begin(&script, (enum world_lease_op)(what % (WORLD_LEASE_ANSWER + 1)));
    while (fuzz_line(&rest, &line)) {
        char *whole = fuzz_text(line.data, line.size), *body = strchr(whole, '{');
        char text[ETCD_DETAIL_MAX];
        enum etcd_meaning meaning;

        body = body != NULL ? body : whole;
        meaning = etcd_meaning(body - whole >= 3 ? atoi(whole) : 200, body, text, sizeof text);
        read_alone(body, strlen(body));
        if (script.call != NULL &&
            (meaning == ETCD_GOOD || meaning == ETCD_NO_LEASE || meaning == ETCD_LEASE_THERE)) {
            etcd_script_answer(&script, meaning, body);
        }
        free(whole);
    }
    etcd_script_close(&script);
    return 0;
}
