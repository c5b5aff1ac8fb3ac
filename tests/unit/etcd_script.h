/* A client of the lease store whose calls the test answers, one by one, with texts of etcd. */
#ifndef BATON_TESTS_ETCD_SCRIPT_H
#define BATON_TESTS_ETCD_SCRIPT_H

#include "lease/etcd/etcd.h"
#include "lease/protocol/client.h"

struct etcd_script {
    struct world world; /* first */
    struct lease_client *client;
    uint64_t random;      /* every number that is drawn */
    struct kv_call *call; /* that waits for its answer; NULL: the request has ended */
    const char *path;     /* to which it goes */
    world_done_fn *done;
    void *arg;
    void (*on_snapshot)(const struct store_snapshot *snapshot); /* may be NULL */
    /* What came of the request: */
    enum world_outcome outcome;
    bool refused;
    int64_t value;
    char detail[1024], out[256];
};

/* Its group is "mail" of server01 and server02, and its keys are below "/baton". */
void etcd_script_open(struct etcd_script *script, const char *self, uint64_t random);
void etcd_script_close(struct etcd_script *script);
void etcd_script_ask(struct etcd_script *script, const struct world_request *request);
/* With ETCD_REFUSED, `body` is the sentence. A watch has news, whatever it says. */
void etcd_script_answer(struct etcd_script *script, enum etcd_meaning meaning, const char *body);

#endif
