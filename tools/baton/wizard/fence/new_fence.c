/* Chooses the fences of `baton new`, and prints advice about them. */
#include "power.h"

#include "base/embed.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

#define WITHOUT_FENCE  "Without a fence, a dead server needs a person.\n"
#define RECOMMENDATION "Recommended: turn it on. " WITHOUT_FENCE

/* The self-fencing watcher's scripts, embedded to test whether a server meets their
 * requirements. */
EMBED_TEXT(new_watcher_common_sh, BATON_WATCHER_COMMON_SH);
EMBED_TEXT(new_watcher_limit_sh, BATON_LIMIT_SH);
EMBED_TEXT(new_watcher_mounts_sh, BATON_MOUNTS_SH);
EMBED_TEXT(new_watcher_arm_sh, BATON_WATCHER_ARM_SH);

/* Stores in `obstacle` why self-fencing is impossible, or "" if it is possible. */
static bool find_obstacle(struct wizard *wizard, char *obstacle, size_t size)
{
    char *script = text_format_alloc(
        "%s%s%s%s", new_watcher_common_sh, new_watcher_limit_sh, new_watcher_mounts_sh,
        new_watcher_arm_sh);
    bool ok = true;

    text_copy(obstacle, size, wizard->share[0] == '\0' ? "the group has no share" : "");
    /* Skip Windows servers: only preflight can test whether self-fencing works there. */
    for (int i = 0; ok && obstacle[0] == '\0' && !wizard->on_windows && i < wizard->n_servers;
         i++) {
        struct new_server *server = &wizard->server[i];
        const char *refusal, *file_server;

        ok = new_inspect_server(
            wizard, server, "check self-fencing", "test_self_fencing", wizard->share, script);
        refusal = new_get_property(server, "obstacle", 0);
        file_server = new_get_property(server, "file-server", 0);
        if (refusal != NULL) {
            snprintf(obstacle, size, "%s: %s", server->name, refusal);
        } else if (file_server != NULL && config_is_local_address(file_server)) {
            text_copy(obstacle, size, "the share's file server is the controller's own machine");
        }
    }
    free(script);
    return ok;
}

/* The fences for the words of systemd-detect-virt. */
static const struct {
    const char *name, *fence;
} hypervisors[] = {
    {"microsoft", "hyper-v"}, {"vmware", "fence_vmware_rest"}, {"kvm", "fence_virsh"},
    {"qemu", "fence_virsh"},  {"xen", "fence_xenapi"},         {"oracle", "fence_vbox"},
    {"amazon", "fence_aws"},  {"google", "fence_gce"},
};

/* Returns the fence to propose, or NULL. */
static const char *recommend_hypervisor_fence(const struct wizard *wizard)
{
    for (int i = 0; i < wizard->n_servers; i++) {
        const char *name = new_get_property(&wizard->server[i], "hypervisor", 0);
        int index = names_find(
            NAMES_OF(hypervisors, (int)(sizeof hypervisors / sizeof hypervisors[0])), name);
        const char *fence = index >= 0 ? hypervisors[index].fence : NULL;

        if (name != NULL) {
            fprintf(
                wizard->out,
                "%s is a virtual machine (%s), which may be paused and then write again. "
                "Recommended: the hypervisor's fence, --fence %s%s.\n",
                wizard->server[i].name, name, fence != NULL ? fence : "fence_NAME",
                text_equals(fence, "fence_virsh") ? " (Proxmox: fence_pve)" : "");
            return fence;
        }
    }
    return NULL;
}

const char *new_choose_fence(const struct wizard *wizard)
{
    return wizard->shape == NEW_PROXY ? "arp" : "self";
}

static bool is_no(const char *answer)
{
    return strcmp(answer, NEW_NONE) == 0 || strcasecmp(answer, "n") == 0 ||
           strcasecmp(answer, "no") == 0;
}

static bool is_yes(const struct wizard *wizard, const char *answer)
{
    return strcmp(answer, new_choose_fence(wizard)) == 0 || strcasecmp(answer, "y") == 0 ||
           strcasecmp(answer, "yes") == 0;
}

bool new_is_fence_given(const struct args *args, const char *kind)
{
    char list[sizeof args->fence], *rest;
    const char *word;

    text_copy(list, sizeof list, args->fence);
    for (word = strtok_r(list, ", ", &rest); word != NULL && !text_equals(word, kind);) {
        word = strtok_r(NULL, ", ", &rest);
    }
    return word != NULL;
}

bool new_read_fence_options(struct wizard *wizard)
{
    char list[sizeof wizard->args->fence], *rest;

    text_copy(list, sizeof list, wizard->args->fence);
    for (const char *word = strtok_r(list, ", ", &rest);
         word != NULL && !is_no(wizard->args->fence); word = strtok_r(NULL, ", ", &rest)) {
        if (is_yes(wizard, word)) {
            wizard->has_fence = true;
        } else if (wizard->power.kind != NULL || !new_select_power(wizard, word)) {
            return new_fail(
                wizard, BATON_INVALID,
                "--fence %s: give one of ipmi, hyper-v and an agent such as fence_pve, or %s, or "
                "both; or only " NEW_NONE ". For other fences, see baton-fencing(7)",
                word, new_choose_fence(wizard));
        }
    }
    return new_read_power_options(wizard);
}

static bool set_power(struct wizard *wizard, const char *answer)
{
    return is_no(answer) || new_select_power(wizard, answer) ||
           new_fail(
               wizard, BATON_INVALID,
               "%s is not ipmi, hyper-v, an agent such as fence_pve, or " NEW_NONE, answer);
}

/* --yes chooses none, because a power fence needs settings. */
static bool prompt_power(struct wizard *wizard, const char *proposal)
{
    struct question question = {
        "Which power fence (ipmi, hyper-v, an agent such as fence_pve, or none)?",
        "--fence",
        NULL,
        proposal != NULL ? proposal : NEW_NONE,
        NEW_NONE,
        .set = set_power};

    return new_get_answer(wizard, &question);
}

bool new_settle_power(struct wizard *wizard)
{
    while (wizard->power.kind != NULL && !(new_complete_power(wizard) && new_try_power(wizard))) {
        char name[sizeof wizard->power.name];

        if (new_interrupted || !new_discard_option(wizard)) {
            return false;
        }
        text_copy(name, sizeof name, wizard->power.name);
        new_drop_power(wizard);
        if (!prompt_power(wizard, name)) {
            return false;
        }
    }
    return true;
}

static bool set_fence(struct wizard *wizard, const char *answer)
{
    wizard->has_fence = is_yes(wizard, answer);
    return wizard->has_fence || is_no(answer) ||
           new_fail(wizard, BATON_INVALID, "%s is not a valid answer: give y or n", answer);
}

static const char *recommend(const struct wizard *wizard)
{
    return wizard->power.kind != NULL ? "It is the second fence, in case the first can't answer.\n"
                                      : RECOMMENDATION;
}

/* Describes self-fencing or ARP fencing if the servers support it. Fails if they don't, and --fence
 * requests it. */
static bool review_fencing(struct wizard *wizard, bool *offered)
{
    char obstacle[2 * NEW_WORD_SIZE];

    if (wizard->shape == NEW_PROXY) {
        fprintf(
            wizard->out, "With the ARP fence (--fence arp) the standby takes the address when no "
                         "machine answers for it, as with keepalived.\n"
                         "The drawback: a server that was only unplugged keeps the address too, "
                         "until Baton reaches it again.\n" RECOMMENDATION);
        *offered = true;
        return true;
    }
    if (!find_obstacle(wizard, obstacle, sizeof obstacle)) {
        return false;
    }
    *offered = obstacle[0] == '\0';
    if (*offered) {
        fprintf(
            wizard->out,
            "With self-fencing (--fence self) the standby replaces a dead server automatically.\n"
            "The drawback: the active server %s when it has reached neither batond nor the share "
            "for over 20 seconds%s.\n%s",
            wizard->on_windows ? "kills the service" : "resets itself, as in a power cut,",
            wizard->on_windows ? ". baton-fencing(7) describes the limits of this on Windows"
                               : ", or when it fails to stop the service",
            recommend(wizard));
    } else if (wizard->has_fence) {
        return new_fail(
            wizard, BATON_REFUSED, "self-fencing is not possible: %s. Leave out --fence self",
            obstacle);
    } else {
        fprintf(
            wizard->out, "Self-fencing is not possible: %s.\n%s", obstacle,
            wizard->power.kind != NULL ? "" : WITHOUT_FENCE);
    }
    return true;
}

/* A fence may reset a server, and without one a dead server is not replaced. So Enter chooses
 * neither, and --yes turns none on. */
static bool prompt_fence(struct wizard *wizard)
{
    struct question fence = {
        wizard->shape == NEW_PROXY ? "Turn the ARP fence on (y or n)?"
                                   : "Turn self-fencing on (y or n)?",
        "--fence", .fallback = NEW_NONE, .set = set_fence};
    bool offered = false;

    return review_fencing(wizard, &offered) && (!offered || new_get_answer(wizard, &fence));
}

bool new_prompt_fences(struct wizard *wizard)
{
    bool is_given = wizard->args->fence[0] != '\0', offered;

    if (!new_read_fence_options(wizard)) {
        if (!new_discard_option(wizard)) {
            return false;
        }
        new_drop_power(wizard);
        wizard->has_fence = is_given = false;
    }
    if (is_given) {
        if (wizard->power.kind == NULL && wizard->shape != NEW_PROXY) {
            recommend_hypervisor_fence(wizard);
        }
        return new_settle_power(wizard) && (!wizard->has_fence || review_fencing(wizard, &offered));
    }
    if (wizard->shape == NEW_PROXY && !prompt_fence(wizard)) {
        return false;
    }
    if (wizard->has_fence) {
        return true;
    }
    return prompt_power(wizard, recommend_hypervisor_fence(wizard)) && new_settle_power(wizard) &&
           (wizard->shape == NEW_PROXY || prompt_fence(wizard));
}

void new_plan_power_secret(struct wizard *wizard)
{
    char name[sizeof wizard->group];

    if (wizard->power.password != NULL) {
        snprintf(name, sizeof name, "%.50s-fence", wizard->group);
        wizard->power.secret = new_plan_secret(wizard, name, "", wizard->power.password);
    }
}

void new_print_power_plan(const struct wizard *wizard)
{
    if (wizard->power.kind != NULL) {
        fprintf(
            wizard->out,
            "  - let %s SWITCH OFF a server that is silent or can't stop the service\n",
            wizard->power.name);
    }
}

void new_summarize_fencing(const struct wizard *wizard)
{
    if (wizard->power.kind != NULL) {
        fprintf(
            wizard->out,
            "If the active server dies, %s switches it off, and the standby takes over by "
            "itself.\n",
            wizard->power.name);
    }
    if (wizard->has_fence && wizard->shape == NEW_PROXY) {
        fprintf(
            wizard->out, "If the active server dies, the standby takes the address by itself.\n");
    } else if (wizard->has_fence) {
        fprintf(
            wizard->out,
            "Self-fencing is armed: if the active server dies, the standby takes over by itself.\n"
            "Before work on the network, disarm it: baton pause %s. See baton-fencing(7).\n",
            wizard->group);
    } else if (wizard->power.kind == NULL) {
        fprintf(
            wizard->out,
            "The group has no fence: if the active server stops answering, the "
            "standby does not take over until that server answers again, or you run "
            "baton confirm-stopped. To add a fence: baton add %s --fence ipmi; see "
            "baton-fencing(7).\n",
            wizard->group);
    }
}
