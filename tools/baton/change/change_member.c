/* `baton add` of a server that is a member already. */
#include "change.h"

#include <string.h>

static bool is_selected(const struct config_group *group, const char *name)
{
    return name == NULL || strcmp(group->name, name) == 0;
}

bool change_is_member(const struct config *config, const char *name, const char *host)
{
    bool is_member = false;

    for (int i = 0; i < config->n_groups; i++) {
        if (!is_selected(&config->group[i], name)) {
            continue;
        }
        if (new_find_member(&config->group[i], host) == NULL) {
            return false;
        }
        is_member = true;
    }
    return is_member;
}

static bool check_fence(struct wizard *wizard, const struct site_element *fence, const char *node)
{
    const struct args *args = wizard->args;

    for (int i = 0; i < args->n_sets; i++) {
        char key[NEW_WORD_SIZE];
        int index;

        snprintf(key, sizeof key, "%s/%s", node, args->set[i].name);
        index = names_find(NAMES_OF(fence->setting, fence->n_settings), key);
        if (index >= 0 && strcmp(fence->setting[index].value, args->set[i].value) != 0) {
            return new_fail(
                wizard, BATON_REFUSED,
                "%s is a member already, but its fence has %s=%s, not %s. To change that, edit "
                "%s:%d, and run: baton reload",
                node, args->set[i].name, fence->setting[index].value, args->set[i].value,
                fence->file, fence->line);
        }
    }
    return true;
}

static bool check_member(
    struct wizard *wizard, const struct config_group *group, const char *host, const json_t *status)
{
    const char *node = new_find_member(group, host)->name;
    const json_t *guarded = json_find_item(json_object_get(status, "groups"), "name", group->name);

    for (int i = 0; i < group->n_fences; i++) {
        if (!check_fence(wizard, &group->fence[i], node)) {
            return false;
        }
    }
    if (json_find_item(json_object_get(guarded, "nodes"), "name", node) == NULL) {
        return new_fail(
            wizard, BATON_REFUSED,
            "%s has %s in the group %s, but batond does not use that server. Start batond, or run: "
            "baton reload",
            group->file, node, group->name);
    }
    fprintf(wizard->out, "%s is in the group %s already.\n", node, group->name);
    return true;
}

int change_confirm_member(struct wizard *wizard, const char *name, const char *host)
{
    const struct config *config = wizard->existing;
    json_t *status = context_fetch_status(wizard->args, config, NULL);
    bool ok = true;

    for (int i = 0; ok && i < config->n_groups; i++) {
        if (is_selected(&config->group[i], name)) {
            ok = check_member(wizard, &config->group[i], host, status);
        }
    }
    json_decref(status);
    if (!ok) {
        return new_report_failure(wizard, NEW_UNTOUCHED);
    }
    fputs(NEW_UNTOUCHED "\n", wizard->out);
    if (wizard->args->json) {
        print_owned_json(json_pack("{s:b,s:b,s:{}}", "ok", true, "changed", false, "not_cleaned"));
    }
    return BATON_DONE;
}
