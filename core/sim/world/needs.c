/* Models a service that needs another one on its node. */
#include "base/text.h"
#include "internal.h"

static bool works(const struct sim_resource *resource)
{
    return resource->up && !resource->hung && !sim_has_errors(resource);
}

void needs_apply_fault(
    struct sim *sim, int node, struct sim_resource *resource, const struct sim_fault *fault)
{
    struct sim_fault of_other = {.kind = fault->kind, .place = fault->place};
    char name[SIM_NAME_MAX];

    text_copy(of_other.what, sizeof of_other.what, fault->needed);
    fault_resolve_resource(sim, &of_other, name);
    resource->need = fault->kind;
    resource->needed = 1 + (int)(model_ensure_resource(sim, node, name) - sim->node[node].resource);
}

void needs_update(struct sim *sim)
{
    for (struct sim_node *at = sim->node; at < sim->node + sim->n_nodes; at++) {
        for (struct sim_resource *r = at->resource; r < at->resource + at->n_resources; r++) {
            const struct sim_resource *other = r->needed > 0 ? &at->resource[r->needed - 1] : r;

            r->lacks_needed = r->up && other != r && !works(other);
            r->missed_backend |= r->lacks_needed && r->need == SIM_CONNECT_ONCE && !other->up;
        }
    }
}

void needs_stop_dependents(struct sim *sim, int node, const struct sim_resource *resource)
{
    struct sim_node *at = &sim->node[node];

    for (struct sim_resource *r = at->resource; r < at->resource + at->n_resources; r++) {
        if (r->need == SIM_REQUIRE_UNIT && r->needed == 1 + (resource - at->resource)) {
            lifecycle_stop_resource(sim, node, r, false);
        }
    }
}
