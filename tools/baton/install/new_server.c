/* What `baton new` looks at and changes on a server. The functions are in new_server.sh, and for
 * Windows in new_server.ps1. */
#include "new.h"

#include "base/text.h"

#include <stdlib.h>
#include <string.h>

static bool run_function(
    struct wizard *wizard, struct new_server *server, const char *what, const char *function,
    const char *first, const char *second, struct new_output *output)
{
    return wizard->on_windows
               ? new_in_powershell(wizard, server, what, function, first, second, output)
               : new_as_root(wizard, server, what, function, first, second, output);
}

/* Facts of a kind that the function reports replace the earlier ones of that kind. */
static bool gather(
    struct wizard *wizard, struct new_server *server, const char *what, const char *function,
    const char *first, const char *second)
{
    struct new_output output;
    char *line, *rest;
    json_t *found;

    if (!run_function(wizard, server, what, function, first, second, &output)) {
        return false;
    }
    found = json_object();
    text_mend(output.out);
    for (line = strtok_r(output.out, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        const char *kind = strsep(&line, " ");

        if (json_object_get(found, kind) == NULL) {
            json_object_set_new(found, kind, json_array());
        }
        json_array_append_new(json_object_get(found, kind), text_json(line != NULL ? line : ""));
    }
    json_object_update_new(server->facts, found);
    return true;
}

bool new_look_at_server(struct wizard *wizard, struct new_server *server)
{
    server->facts = json_object();
    return gather(wizard, server, "look for services", "report_server", "", "");
}

bool new_look_at_unit(struct wizard *wizard, struct new_server *server, const char *unit)
{
    return gather(wizard, server, "look at the unit", "report_unit", unit, "");
}

bool new_look_at_address(struct wizard *wizard, struct new_server *server)
{
    json_object_del(server->facts, "answers");
    return gather(
        wizard, server, "probe the address", "report_address", wizard->floating, wizard->interface);
}

bool new_look_at_share(struct wizard *wizard, struct new_server *server, const char *path)
{
    json_object_del(server->facts, "mounted");
    return gather(wizard, server, "use the shared directory", "report_share", path, "");
}

bool new_look_at_disk(struct wizard *wizard, struct new_server *server)
{
    static const char *const kinds[] = {"identity", "drbd",   "volume-group", "system-id",
                                        "fstype",   "target", "in-use",       "serial"};

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        json_object_del(server->facts, kinds[i]);
    }
    return gather(wizard, server, "look at the disk", "report_disk", wizard->device, "");
}

bool new_look_at_fencing(struct wizard *wizard, struct new_server *server, const char *script)
{
    return gather(wizard, server, "check self-fencing", "report_fencing", wizard->share, script);
}

const char *new_fact(const struct new_server *server, const char *kind, size_t index)
{
    return json_string_value(json_array_get(json_object_get(server->facts, kind), index));
}

bool new_has_fact(const struct new_server *server, const char *kind, const char *text)
{
    const char *fact;
    size_t i;

    for (i = 0; (fact = new_fact(server, kind, i)) != NULL; i++) {
        if (strcmp(fact, text) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- Changes ----------------------------------------------------------------------------- */

/* "restrict" takes terminals and forwarding away; Baton needs neither. */
static bool edit_keys(
    struct wizard *wizard, struct new_server *server, const char *function,
    struct new_output *output)
{
    char line[1024] = "restrict ";
    size_t len = strlen(line);
    FILE *file = fopen(wizard->public_key, "re");
    bool ok = file != NULL && fgets(line + len, (int)(sizeof line - len), file) != NULL;

    if (file != NULL) {
        fclose(file);
    }
    if (!ok) {
        return new_fail(
            wizard, BATON_IO, "%s can't be read. Remove %s, and baton new makes another key",
            wizard->public_key, wizard->key);
    }
    line[strcspn(line, "\n")] = '\0';
    return new_as_root(wizard, server, "change root's authorized_keys", function, line, "", output);
}

bool new_add_key(struct wizard *wizard, struct new_server *server)
{
    struct new_output output;

    server->key_added = wizard->key_made; /* An interrupted command may have added it. */
    if (!edit_keys(wizard, server, "add_key", &output)) {
        return false;
    }
    server->key_added = strstr(output.out, "added\n") != NULL;
    return true;
}

bool new_remove_key(struct wizard *wizard, struct new_server *server)
{
    struct new_output output;

    return edit_keys(wizard, server, "remove_key", &output);
}

bool new_systemctl(struct wizard *wizard, struct new_server *server, const char *verb)
{
    struct new_output output;
    char what[2 * NEW_WORD_SIZE];

    snprintf(what, sizeof what, "%s %s", verb, wizard->unit);
    return run_function(wizard, server, what, "control_unit", verb, wizard->unit, &output);
}
