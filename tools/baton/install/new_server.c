/* What `baton new` looks at and changes on a server. Each look prints lines of "kind text". */
#include "new.h"

#include "base/text.h"
#include "live/address/neighbours.h"

#include <stdlib.h>
#include <string.h>

/* "listens UNIT PORT" for each port that other machines can reach; "unit UNIT" for any port. */
#define LISTENERS                                                                                  \
    "ss -Hltnp | while read -r _ _ _ at _ who; do\n"                                               \
    "    pid=${who#*pid=}\n"                                                                       \
    "    unit=$(grep -so '[^/]*\\.service' \"/proc/${pid%%,*}/cgroup\" | tail -n 1)\n"             \
    "    case $unit in '' | ssh* | systemd-* | rpc* | nfs* | exim* | baton*) continue ;; esac\n"   \
    "    echo \"unit $unit\"\n"                                                                    \
    "    case $at in 127.* | '[::1]'*) ;; *) echo \"listens $unit ${at##*:}\" ;; esac\n"           \
    "done\n"

/* Worth suggesting: what listens, then well-known services with their ports, then own units. */
static const char server_script[] =
    "command -v systemctl >/dev/null || { echo 'it has no systemd' >&2; exit 1; }\n"
    "echo \"name $(uname -n | cut -d. -f1)\"\n" LISTENERS
    "for known in redis-server:6379 mariadb:3306 mysql:3306 nginx:80 apache2:80 slapd:389; do\n"
    "    unit=${known%:*}.service\n"
    "    [ \"$(systemctl show --value -p LoadState $unit)\" = loaded ] &&\n"
    "        echo \"unit $unit\" && echo \"usual $unit ${known#*:}\"\n"
    "done\n"
    "pg_lsclusters -h 2>/dev/null | while read -r version cluster port _; do\n"
    "    echo \"unit postgresql@$version-$cluster.service\"\n"
    "    echo \"usual postgresql@$version-$cluster.service $port\"\n"
    "done\n"
    "find /etc/systemd/system -maxdepth 1 -type f -name '*[!@].service' -printf 'unit %f\\n'\n"
    "findmnt -rn -o TARGET -t nfs,nfs4,cifs,smb3,ceph,fuse.glusterfs,gfs2,ocfs2 | sed 's/^/mount "
    "/'\n"
    "ip -o address show scope global | while read -r _ link _ address rest; do\n"
    "    echo \"address $address $link\"\n"
    "    case $rest in *secondary*) echo \"secondary $address\" ;; esac\n"
    "done\n";

/* Debian's postgresql.service runs /bin/true, and only pulls the real units in. */
static const char unit_script[] =
    "systemctl show -p Id,LoadState,ActiveState,UnitFileState -- \"$1\" | sed 's/=/ /'\n"
    "systemctl show -p ExecStart -- \"$1\" | grep -q 'path=[/usr]*/bin/true ' &&\n"
    "    echo 'hollow yes' || echo 'hollow no'";

/* Follows the script of neighbours.h. ping serves where that script could not ask. */
static const char address_script[] =
    "case $? in\n"
    "0) ;;\n"
    "3) echo 'answers yes' ;;\n"
    "*) ! ping -c 1 -W 2 \"$1\" >/dev/null 2>&1 || echo 'answers yes' ;;\n"
    "esac";

static const char share_script[] = "[ -d \"$1\" ] || { echo \"$1 is no directory\" >&2; exit 1; }\n"
                                   "! mountpoint -q \"$1\" || echo 'mounted yes'";

/* The file may lack its last newline; the key must not join another's line. */
static const char add_key_script[] =
    "set -e; umask 077; cd ~root; mkdir -p .ssh; keys=.ssh/authorized_keys\n"
    "! grep -qsxF \"$1\" $keys || exit 0\n"
    "[ ! -s $keys ] || [ -z \"$(tail -c 1 $keys)\" ] || echo >>$keys\n"
    "printf '%s\\n' \"$1\" >>$keys\n"
    "restorecon -F .ssh $keys 2>/dev/null || true\n"
    "echo added";

/* The rest is written beside the file first: a full disk must not cost root its other keys. */
static const char remove_key_script[] =
    "keys=$(readlink -f ~root/.ssh/authorized_keys); cp -a \"$keys\" \"$keys.baton\" || exit 1\n"
    "grep -vxF \"$1\" \"$keys\" >\"$keys.baton\"\n"
    "[ $? -le 1 ] && mv \"$keys.baton\" \"$keys\" || { rm -f \"$keys.baton\"; exit 1; }";

/* Facts of a kind that the script reports replace the earlier ones of that kind. */
static bool gather(
    struct wizard *wizard, struct new_server *server, const char *what, const char *script,
    const char *first, const char *second)
{
    struct new_output output;
    char *line, *rest;
    json_t *found;

    if (!new_as_root(wizard, server, what, script, first, second, &output)) {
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
    return gather(wizard, server, "look for services", server_script, "", "");
}

bool new_look_at_unit(struct wizard *wizard, struct new_server *server, const char *unit)
{
    return gather(wizard, server, "look at the unit", unit_script, unit, "");
}

bool new_look_at_address(struct wizard *wizard, struct new_server *server)
{
    char *conflict = neighbours_conflict_script();
    char *script = text_format("(%s) >/dev/null\n%s", conflict, address_script);
    bool ok;

    json_object_del(server->facts, "answers");
    ok = gather(wizard, server, "probe the address", script, wizard->floating, wizard->interface);
    free(script);
    free(conflict);
    return ok;
}

bool new_look_at_share(struct wizard *wizard, struct new_server *server, const char *path)
{
    json_object_del(server->facts, "mounted");
    return gather(wizard, server, "use the shared directory", share_script, path, "");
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
    struct wizard *wizard, struct new_server *server, const char *script, struct new_output *output)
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
    return new_as_root(wizard, server, "change root's authorized_keys", script, line, "", output);
}

bool new_add_key(struct wizard *wizard, struct new_server *server)
{
    struct new_output output;

    server->key_added = wizard->key_made; /* An interrupted command may have added it. */
    if (!edit_keys(wizard, server, add_key_script, &output)) {
        return false;
    }
    server->key_added = strstr(output.out, "added\n") != NULL;
    return true;
}

bool new_remove_key(struct wizard *wizard, struct new_server *server)
{
    struct new_output output;

    return edit_keys(wizard, server, remove_key_script, &output);
}

bool new_systemctl(struct wizard *wizard, struct new_server *server, const char *verb)
{
    struct new_output output;
    char what[2 * NEW_WORD_SIZE];

    snprintf(what, sizeof what, "%s %s", verb, wizard->unit);
    return new_as_root(
        wizard, server, what, "systemctl \"$1\" -- \"$2\"", verb, wizard->unit, &output);
}
