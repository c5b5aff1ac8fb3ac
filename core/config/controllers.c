/* Several controllers that share the groups: the store, the lease, and which one this is. */
#include "config/controllers.h"
#include "config/etcd.h"

#include "config/xml/value.h"
#include "config/xml/xml.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void controllers_read(const struct reader *r, const xmlNode *node)
{
    struct config_pool *pool;
    const xmlNode *child;

    if (r->config->pool != NULL) { /* twice: the schema tells */
        return;
    }
    r->config->pool = pool = calloc(1, sizeof *pool);
    pool->line = xml_line(node);
    pool->self = attribute_checked(r, node, "self", value_name);
    pool->ttl_ms = 10000;
    pool->renew_ms = 2000;
    attribute_duration(r, node, "ttl", &pool->ttl_ms);
    attribute_duration(r, node, "renew", &pool->renew_ms);
    for (child = attribute_next_element(node->children); child != NULL;
         child = attribute_next_element(child->next)) {
        if (attribute_element_is(child, "etcd")) {
            etcd_read(r, child, &pool->etcd);
        }
    }
}

void controllers_check(const struct config *config, struct report *report)
{
    const struct config_pool *pool = config->pool;
    int64_t needs_ms;

    if (pool == NULL) {
        return;
    }
    needs_ms = 2 * pool->renew_ms + CONFIG_POOL_STOP_MS + CONFIG_POOL_MARGIN_MS;
    if (config->peers != NULL) {
        report_add(
            report, BATON_INVALID, config->file, pool->line,
            "<controllers> is for nodes without a Baton of their own, <peers> for a Baton on each "
            "node: remove one of the two");
    }
    if (pool->ttl_ms % 1000 != 0 || pool->ttl_ms > 3600000 || pool->renew_ms < 10 ||
        needs_ms > pool->ttl_ms) {
        report_add(
            report, BATON_INVALID, config->file, pool->line,
            "<controllers>: the ttl must be a whole number of seconds, up to an hour, and cover "
            "two renewals and %g s: with renew=\"%gs\" it must be at least %gs, not %gs",
            (double)(CONFIG_POOL_STOP_MS + CONFIG_POOL_MARGIN_MS) / 1000,
            (double)pool->renew_ms / 1000, ceil((double)needs_ms / 1000),
            (double)pool->ttl_ms / 1000);
    }
    etcd_check(config, &pool->etcd, report);
}

void controllers_settle(struct config *config, bool here, const char *self, struct report *report)
{
    struct config_pool *pool = config->pool;
    char host[256] = "";
    const char *wants;

    if (pool == NULL || (!here && self == NULL)) {
        return;
    }
    if (self != NULL) {
        free(pool->self);
        pool->self = strdup(self);
    }
    if (pool->self == NULL && gethostname(host, sizeof host - 1) == 0) {
        host[strcspn(host, ".")] = '\0';
        pool->self = strdup(host);
    }
    if (pool->self != NULL && !value_name(pool->self, &wants)) {
        report_add(
            report, BATON_INVALID, config->file, pool->line,
            "<controllers>: \"%.64s\" can't be this controller's name, which must be %s: set "
            "self=\"NAME\" here, or batond --node NAME",
            pool->self, wants);
    }
}

void controllers_free(struct config_pool *pool)
{
    if (pool == NULL) {
        return;
    }
    etcd_fini(&pool->etcd);
    free(pool->self);
    free(pool);
}
