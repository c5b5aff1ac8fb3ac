/* Converts the values of etcd keys to and from text, for request.c and response.c. */
#ifndef BATON_LIVE_ETCD_GATEWAY_INTERNAL_H
#define BATON_LIVE_ETCD_GATEWAY_INTERNAL_H

#include "base/text_json.h"
#include "live/etcd/gateway/etcd.h"

#define ETCD_VERSION 1 /* format version of the JSON values that Baton stores in etcd */

/* Returns the malloc'd text to store in etcd: a struct as a JSON object, a string unchanged. */
char *etcd_serialize_value(const struct kv_value *value);

/* Parses the value of a group's etcd key; `key` omits the group. The result is KV_UNREADABLE if the
 * value is not JSON, has another format version, or has invalid fields. */
struct kv_value *etcd_parse_value(const char *key, const char *text, size_t len);

#endif
