#include "check/baseline.h"

#include "base/memory.h"
#include "check/dry_run/dry_run.h"
#include "check/loader.h"

#include <string.h>

static bool has_service(const struct group_rules *rules)
{
    for (int i = 0; i < rules->n_resources; i++) {
        if (!rules->resource[i].address) {
            return true;
        }
    }
    return rules->n_required > 0;
}

/* Returns a resource that stands for those that only the policy defines. */
static struct site_element make_stand_in(const struct site *site)
{
    static const struct world_pair attributes[] = {{"name", "example"}, {"port", "80"}};
    const char *transport = site->node[0].transport;
    bool is_linux = strcmp(transport, "ssh") == 0 || strcmp(transport, "local") == 0;

    return (struct site_element){
        .tag = is_linux ? "unit" : "service",
        .file = "example.xml",
        .n_attributes = 2,
        .attribute = attributes,
    };
}

/* Removes what only the own policy reads. The setting "fence" stands for <fence> elements. */
static void drop_settings(struct site *site)
{
    int fence = names_find(NAMES_OF(site->param, site->n_params), "fence");

    site->n_attributes = site->n_origins = site->n_params = 0;
    if (fence >= 0) {
        site->param += fence;
        site->n_params = 1;
    }
}

json_t *baseline_play_failures(const struct simulation *simulation, const struct group_rules *rules)
{
    char text[] = "return policy {}";
    struct simulation baseline = *simulation;
    struct site *site = &baseline.site;
    struct site_element *resources =
        memory_calloc((size_t)site->n_resources + 1, sizeof *resources);
    struct loader_cache cache = {0};
    struct baton_error ignored;
    bool lacks_service = has_service(rules);
    json_t *rows;

    /* The file's name stays, so that the kinds of resources beside that file are found. */
    baseline.policy_text = text;
    baseline.policy_len = strlen(text);
    baseline.cache = &cache;
    drop_settings(site);
    for (int i = 0; i < site->n_resources; i++) {
        resources[i] = site->resource[i];
        lacks_service = lacks_service && strcmp(resources[i].tag, "address") == 0;
    }
    if (lacks_service) {
        resources[site->n_resources++] = make_stand_in(site);
    }
    site->resource = resources;
    rows = dry_run_failures(&baseline, &ignored);
    loader_clear_cache(&cache);
    memory_free(resources);
    return rows;
}
