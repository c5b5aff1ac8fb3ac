/* Values of attributes: durations, sizes, numbers, names, addresses. Each returns false
 * where the text is no such value, and says in `wants` what one looks like. */
#ifndef BATON_CONFIG_XML_VALUE_H
#define BATON_CONFIG_XML_VALUE_H

#include <stdbool.h>
#include <stdint.h>

bool value_duration(const char *text, int64_t *ms, const char **wants);
bool value_size(const char *text, int64_t *bytes, const char **wants);
bool value_number(const char *text, int64_t min, int64_t max, int64_t *number);

bool value_name(const char *text, const char **wants); /* of groups, nodes, secrets */
bool value_word(const char *text, const char **wants); /* of a policy's setting */
bool value_user(const char *text, const char **wants); /* of ssh and hooks */
bool value_host(const char *text, const char **wants); /* name or address; never an option */
bool value_interface(const char *text, const char **wants);
bool value_address(const char *text, const char **wants); /* IPv4 or IPv6 */
bool value_listen(const char *text, const char **wants); /* an address, or all that this host has */
bool value_prefixed(const char *text, const char **wants); /* an address with its prefix length */
bool value_endpoint(const char *text, const char **wants); /* http(s)://HOST:PORT */
bool value_prefix(const char *text, const char **wants);   /* of keys in a store */

/* Does an endpoint lead to this machine itself? */
bool value_is_loopback(const char *endpoint);

/* The short spelling of an address that value_prefixed accepts (RFC 5952). The caller frees it. */
char *value_canonical(const char *text);

/* Are two texts, with or without prefix length, the same address? */
bool value_same_address(const char *a, const char *b);

/* Is it one that only the machine itself reaches? With or without prefix length. */
bool value_on_loopback(const char *address);

#endif
