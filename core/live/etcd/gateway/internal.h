/* What the files of core/live/etcd/gateway share: request.c writes calls, response.c reads answers,
 * value.c does both for the values of keys. */
#ifndef BATON_LIVE_ETCD_GATEWAY_INTERNAL_H
#define BATON_LIVE_ETCD_GATEWAY_INTERNAL_H

#include "base/text_json.h"
#include "live/etcd/gateway/etcd.h"

#define ETCD_VERSION 1 /* of the values that are put */

/* A value as it stands in etcd: a text as it is, a struct as a JSON object. Freed with free. */
char *value_write(const struct kv_value *value);

/* The value of a group's key, `key` without the group. KV_UNREADABLE if it is no JSON, of another
 * version or not ours. */
struct kv_value *value_read(const char *key, const char *text, size_t len);

#endif
