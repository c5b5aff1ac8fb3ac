/* Makes sure that a mail server keeps its mail. Runs the scripts of the mail policy's checks
 * "mailboxes" and "soft-bounce" before the plan, where the policy can't run yet. */
#include "baton/wizard/new.h"

#include "base/embed.h"
#include "base/names.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

#define MAILBOX_ADVICE                                                                             \
    "Move the mail to a directory that all servers mount, and name that with --share; see "        \
    "baton-floating-ip(7)"

EMBED_TEXT(new_find_owner_sh, BATON_FIND_OWNER_SH);
EMBED_TEXT(new_mail_mounts_sh, BATON_MOUNTS_SH);
EMBED_TEXT(new_mail_cut_paths_sh, BATON_CUT_PATHS_SH);
EMBED_TEXT(new_mail_common_sh, BATON_MAIL_COMMON_SH);
EMBED_TEXT(new_mail_bounces_sh, BATON_MAIL_BOUNCES_SH);
EMBED_TEXT(new_mail_mailboxes_sh, BATON_MAIL_MAILBOXES_SH);
EMBED_TEXT(new_mail_recipient_sh, BATON_MAIL_RECIPIENT_SH);

static bool has_mail_unit(const struct wizard *wizard, const char *unit)
{
    for (int i = 0; i < wizard->n_units; i++) {
        if (new_get_mail_port(wizard->units[i].name) == new_get_mail_port(unit)) {
            return true;
        }
    }
    return false;
}

static bool run_script(
    struct wizard *wizard, struct new_server *server, const char *what, const char *function,
    const char *body)
{
    const char *storage = wizard->shape == NEW_DISK ? wizard->directory : wizard->share;
    char *script = text_format_alloc(
        "postfix_config=/etc/postfix dovecot_config=%s\n%s%s%s%s%s",
        has_mail_unit(wizard, "dovecot.service") ? "/etc/dovecot/dovecot.conf" : "",
        new_find_owner_sh, new_mail_mounts_sh, new_mail_cut_paths_sh, new_mail_common_sh, body);
    bool ok = new_inspect_server(wizard, server, what, function, script, storage);

    free(script);
    return ok;
}

static bool check_mailboxes(struct wizard *wizard, struct new_server *server)
{
    const char *place;

    if (!run_script(
            wizard, server, "find the mailboxes", "print_mailboxes", new_mail_mailboxes_sh)) {
        return false;
    }
    place = new_get_property(server, "local-mailbox", 0);
    if (place != NULL) {
        return new_fail(
            wizard, BATON_REFUSED,
            "the mailboxes are not shared: on %s, %s. After a failover, users would miss "
            "mail.\n" MAILBOX_ADVICE "%s",
            server->name, place,
            has_mail_unit(wizard, "dovecot.service")
                ? ""
                : ". A mere relay needs no domain in mydestination");
    }
    if (new_has_property(server, "mailboxes", "unknown") && new_keeps_data_local(wizard)) {
        return new_fail(
            wizard, BATON_REFUSED,
            "%s stores mail, but the group has no share. After a failover, users would miss "
            "mail.\n" MAILBOX_ADVICE,
            server->name);
    }
    return true;
}

bool new_check_mail(struct wizard *wizard)
{
    if (wizard->on_windows || !has_mail_unit(wizard, "postfix.service")) {
        return true;
    }
    for (int i = 0; i < wizard->n_servers; i++) {
        struct new_server *server = &wizard->server[i];
        bool may_store;

        if (!check_mailboxes(wizard, server)) {
            return false;
        }
        may_store = wizard->has_mail_policy || new_get_property(server, "mailboxes", 0) != NULL;
        if (may_store &&
            !run_script(wizard, server, "inspect Postfix", "print_bounces", new_mail_bounces_sh)) {
            return false;
        }
        if (wizard->has_mail_policy && wizard->args->recipient == NULL &&
            !run_script(
                wizard, server, "find a mailbox", "print_recipient", new_mail_recipient_sh)) {
            return false;
        }
    }
    return true;
}

void new_print_mail_plan(const struct wizard *wizard)
{
    char servers[SITE_NODES_MAX * sizeof wizard->server->name] = "";

    for (int i = 0; i < wizard->n_servers; i++) {
        if (new_get_property(&wizard->server[i], "bounces", 0) != NULL) {
            names_append(servers, sizeof servers, wizard->server[i].name);
        }
    }
    if (servers[0] != '\0') {
        fprintf(
            wizard->out,
            "  - set soft_bounce in Postfix's master.cf on %s: mail that can't be stored\n"
            "    then waits in the queue, instead of bouncing at once\n",
            servers);
    }
}

bool new_set_soft_bounce(struct wizard *wizard, struct new_server *server)
{
    const char *service = new_get_property(server, "bounces", 0);

    return service == NULL ||
           new_change_server(wizard, server, "set soft_bounce", "set_soft_bounce", service, "");
}
