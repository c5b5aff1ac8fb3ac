/* Edits the configuration for `baton add`, `replace` and `remove`. */
#include "change.h"

#include "base/text.h"
#include "system/owner.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const struct xml_span everywhere = {0, SIZE_MAX};

struct xml_span change_find_group(const char *text, const struct config_group *group)
{
    return xml_edit_find(text, everywhere, "group", "name", group->name);
}

static struct xml_span find_node(
    const char *text, const struct config_group *group, const char *name)
{
    return xml_edit_find(text, change_find_group(text, group), "node", "name", name);
}

static const char *find_setting(const struct args *args, const char *name)
{
    int index = names_find(NAMES_OF(args->set, args->n_sets), name);

    return index >= 0 ? args->set[index].value : NULL;
}

/* Gives the new server a setting like this <set node=> of a fence. The value is never copied: the
 * fence would hit the wrong machine. */
static bool edit_setting(struct change *change, char **text, struct xml_span set)
{
    char *name = xml_edit_get(*text, set, "name");
    const char *value = find_setting(change->wizard.args, name);

    if (value == NULL) {
        baton_set_error(
            &change->wizard.error, BATON_INVALID,
            "the fence needs the setting \"%s\" for %s. Add: --set %s=VALUE", name,
            change->wizard.server->name, name);
    } else {
        set = change->old != NULL ? set : xml_edit_append(text, set, "<set/>");
        xml_edit_set(text, set, "node", change->wizard.server->name);
        xml_edit_set(text, set, "name", name);
        xml_edit_set(text, set, "value", value);
    }
    free(name);
    return value != NULL;
}

/* By default a Hyper-V fence turns off the virtual machine with the node's name, which a new server
 * can choose. Writes that default out for `node`, so that the new server needs --set vm= too. */
static void add_vm_settings(char **text, const struct config_group *group, const char *node)
{
    char *key = text_format_alloc("%s/vm", node);
    char *xml = text_format_alloc("<set node=\"%s\" name=\"vm\" value=\"%s\"/>", node, node);
    struct xml_span rest = change_find_group(*text, group);

    for (int i = 0; i < group->n_fences; i++) {
        const struct site_element *fence = &group->fence[i];
        struct xml_span element = xml_edit_find(*text, rest, "fence", NULL, NULL);
        bool has_vm = names_find(NAMES_OF(fence->setting, fence->n_settings), key) >= 0;

        if (strcmp(site_element_attribute(fence, "kind"), "hyper-v") == 0 && !has_vm) {
            xml_edit_append(text, xml_edit_find(*text, element, "host", NULL, NULL), xml);
        }
        rest = (struct xml_span){element.begin + 1, change_find_group(*text, group).end};
    }
    free(xml);
    free(key);
}

static bool edit_settings(struct change *change, char **text, const struct config_group *group)
{
    const char *node = change_find_model(change, group)->name;
    struct xml_span rest, set;

    if (change->wizard.n_servers > 0) {
        add_vm_settings(text, group, node);
    }
    rest = change_find_group(*text, group);
    while ((set = xml_edit_find(*text, rest, "set", "node", node)).end != 0) {
        if (change->wizard.n_servers == 0) {
            xml_edit_remove(text, set);
        } else if (edit_setting(change, text, set)) {
            rest.begin = set.begin + 1;
        } else {
            return false;
        }
        rest.end = change_find_group(*text, group).end;
    }
    return true;
}

static const struct config_node *find_last_node(const struct config_group *group)
{
    const struct config_node *last = group->node;

    for (int i = 1; i < group->n_nodes; i++) {
        last = group->node[i].priority > last->priority ? &group->node[i] : last;
    }
    return last;
}

/* Either all nodes have a priority, or none has, and their order in the file counts. */
static void add_node(
    char **text, const struct config_group *group, const struct config_node *model,
    const char *name)
{
    const struct config_node *last = find_last_node(group);
    struct xml_span login = xml_edit_find(
        *text, find_node(*text, group, model->name), config_transport_names[model->transport], NULL,
        NULL);
    struct xml_span previous = find_node(*text, group, last->name), node;
    char *given = xml_edit_get(*text, previous, "priority"), priority[16];
    char *xml = text_format_alloc(
        "<node name=\"%s\" address=\"\">%.*s</node>", name, (int)(login.end - login.begin),
        *text + login.begin);

    node = xml_edit_append(text, previous, xml);
    snprintf(priority, sizeof priority, "%d", last->priority + 1);
    xml_edit_set(text, node, "priority", given != NULL ? priority : NULL);
    free(given);
    free(xml);
}

static void edit_node(const struct change *change, char **text, const struct config_group *group)
{
    const struct config_node *model = change_find_model(change, group);
    const struct new_server *server = change->wizard.server;
    bool needs_host = model->winrm.host != NULL && strcmp(server->host, server->address) != 0;
    struct xml_span login;

    if (change->wizard.n_servers == 0) {
        xml_edit_remove(text, find_node(*text, group, model->name));
        return;
    }
    if (change->old != NULL) {
        xml_edit_set(text, find_node(*text, group, model->name), "name", server->name);
    } else {
        add_node(text, group, model, server->name);
    }
    xml_edit_set(text, find_node(*text, group, server->name), "address", server->address);
    login = xml_edit_find(
        *text, find_node(*text, group, server->name), config_transport_names[model->transport],
        NULL, NULL);
    if (login.end != 0) {
        xml_edit_set(text, login, "host", needs_host ? server->host : NULL);
    }
}

/* Names the new server's account, if that differs from the other servers'. */
static void edit_account(const struct change *change, char **text, const struct config_group *group)
{
    const struct new_server *server = change->wizard.server;
    struct xml_span login;

    if (server->account == NULL ||
        !config_node_uses_sudo(group, change_find_model(change, group))) {
        return;
    }
    login = xml_edit_find(*text, find_node(*text, group, server->name), "ssh", NULL, NULL);
    if (login.end != 0) {
        xml_edit_set(text, login, "user", server->account);
    }
}

/* Removes the <secret>s that `baton new` wrote for the group, unless they are still used. */
static void remove_secrets(
    const struct change *change, char **text, const struct config_group *group)
{
    static const char *const kinds[] = {"windows", "share", "fence"};

    for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
        char *name = text_format_alloc("%s-%s", group->name, kinds[k]), *rest = strdup(*text);
        struct xml_span secret = xml_edit_find(rest, everywhere, "secret", "name", name);
        bool is_kept = secret.end == 0;

        xml_edit_remove(&rest, secret);
        for (int i = 0; i < change->wizard.existing->n_sources; i++) {
            is_kept =
                is_kept || strstr(&change->xml[i] == text ? rest : change->xml[i], name) != NULL;
        }
        if (!is_kept) {
            xml_edit_remove(text, secret);
        }
        free(rest);
        free(name);
    }
}

bool change_fail_edit(struct change *change, const char *file)
{
    return new_fail(
        &change->wizard, BATON_REFUSED,
        "%s can't be edited. Is it UTF-8? Edit it by hand, and run: baton reload", file);
}

static bool edit_group(struct change *change, char **text, const struct config_group *group)
{
    if (find_node(*text, group, change_find_model(change, group)->name).end == 0) {
        return change_fail_edit(change, group->file);
    }
    if (change->removes_group && xml_edit_find(*text, everywhere, "baton", NULL, NULL).end == 0) {
        free(*text);
        *text = NULL;
    } else if (change->removes_group) {
        xml_edit_remove(text, change_find_group(*text, group));
        remove_secrets(change, text, group);
    } else if (change->is_renumbered) {
        xml_edit_set(
            text, find_node(*text, group, change->old), "address", change->wizard.server->address);
    } else if (!change->is_reinstalled) {
        if (!edit_settings(change, text, group)) {
            return false;
        }
        edit_node(change, text, group);
    }
    edit_account(change, text, group);
    return true;
}

bool change_read_config(struct change *change)
{
    const struct config *config = change->wizard.existing;

    change->xml = calloc((size_t)config->n_sources, sizeof change->xml[0]);
    change->draft = calloc((size_t)config->n_sources, sizeof change->draft[0]);
    change->old_xml = calloc((size_t)config->n_sources, sizeof change->old_xml[0]);
    for (int i = 0; i < config->n_sources; i++) { /* libxml2 has reformatted source[i].text */
        change->old_xml[i] = new_read_file(&change->wizard, config->source[i].file);
        if (change->old_xml[i] == NULL) {
            return false;
        }
        change->xml[i] = strdup(change->old_xml[i]);
    }
    return true;
}

bool change_load_edits(struct change *change)
{
    const struct config *config = change->wizard.existing;

    config_free(change->wanted);
    change->n_drafts = 0;
    for (int i = 0; i < config->n_sources; i++) {
        if (change->xml[i] != NULL) {
            change->draft[change->n_drafts++] =
                (struct config_source){config->source[i].file, change->xml[i]};
        }
    }
    return config_load_copy(
               change->draft, change->n_drafts, &change->wanted, &change->wizard.error) == BATON_OK;
}

bool change_edit_config(struct change *change)
{
    const struct config *config = change->wizard.existing;

    if (!change_read_config(change)) {
        return false;
    }
    for (int i = 0; i < config->n_sources; i++) {
        for (int k = 0; k < change->n_groups; k++) {
            if (is_same_file(change->group[k]->file, config->source[i].file) &&
                !edit_group(change, &change->xml[i], change->group[k])) {
                return false;
            }
        }
    }
    return change_load_edits(change);
}

/* Replaces a file, and keeps its owner. With NULL, renames it so that batond ignores it. */
static bool write_file(struct change *change, const char *path, const char *text)
{
    char *aside = text_format_alloc("%s.removed", path);
    bool exists = access(path, F_OK) == 0;
    bool ok;

    if (text == NULL) {
        ok = owner_rename(path, aside) == 0;
    } else if (!exists) {
        ok = owner_rename(aside, path) == 0;
    } else {
        ok = save_file(path, text, strlen(text));
    }
    free(aside);
    return ok ||
           new_fail(&change->wizard, BATON_IO, "%s can't be written: %s", path, strerror(errno));
}

static bool replace_file(struct change *change, const char *path, const char *old, const char *text)
{
    bool ok = write_file(change, path, text);

    if (ok && json_object_get(change->saved, path) == NULL) {
        json_object_set_new_nocheck(change->saved, path, json_string_nocheck(old));
    }
    return ok;
}

bool change_write_config(struct change *change)
{
    const struct config *config = change->wizard.existing;
    bool ok = true;

    for (int i = 0; ok && i < config->n_sources; i++) {
        const struct config_source *source = &config->source[i];

        if (change->xml[i] == NULL || strcmp(change->xml[i], change->old_xml[i]) != 0) {
            char *now = new_read_file(&change->wizard, source->file);

            ok = now != NULL &&
                 (strcmp(now, change->old_xml[i]) == 0 ||
                  new_fail(
                      &change->wizard, BATON_REFUSED,
                      "somebody has edited %s meanwhile. Run the command again", source->file)) &&
                 replace_file(change, source->file, now, change->xml[i]);
            free(now);
        }
    }
    return ok;
}

bool change_write_host_key(struct change *change, const struct config_node *node, const char *line)
{
    const char *path = node->ssh.known_hosts;
    char *old = new_read_file(&change->wizard, path), *text;
    struct new_output known;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    bool ok;

    new_find_host_keys(node, old, &known);
    for (const char *at = old; at != NULL && *at != '\0';) {
        size_t len = strcspn(at, "\n");

        if (strchr("#@\n", *at) != NULL || memchr(at, '*', len) != NULL ||
            memmem(known.out, strlen(known.out), at, len) == NULL) {
            fprintf(out, "%.*s\n", (int)len, at);
        }
        at += len + (at[len] == '\n');
    }
    fputs(line, out);
    fclose(out);
    ok = old != NULL && replace_file(change, path, old, text);
    free(text);
    free(old);
    return ok;
}

bool change_restore_files(struct change *change)
{
    const char *path;
    json_t *text;
    bool ok = true;

    json_object_foreach(change->saved, path, text)
    {
        ok = write_file(change, path, json_string_value(text)) && ok;
    }
    return ok;
}
