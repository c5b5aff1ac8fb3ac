/* Chooses the mailbox to which the SMTP probe offers mail. Mail for postmaster would pass without
 * the lookups that real mail needs. */
#include "baton/wizard/new.h"

#include "base/text.h"

#include <string.h>

static bool set_recipient(struct wizard *wizard, const char *answer)
{
    const char *at = strchr(answer, '@');
    bool has_both_parts = at != NULL && at[1] != '\0' && strchr(at + 1, '@') == NULL;

    if (strcmp(answer, NEW_NONE) == 0) {
        fprintf(
            wizard->out, "warning: without a real mailbox, Baton may miss that mail is refused. "
                         "Name one later in the setting recipient.\n");
        return true;
    }
    if (!has_both_parts ||
        !new_is_valid_name(answer, NEW_ALNUM "._+-='@", sizeof wizard->recipient)) {
        return new_fail(
            wizard, BATON_INVALID, "%s is not a mail address, such as anna@example.com", answer);
    }
    text_copy(wizard->recipient, sizeof wizard->recipient, answer);
    fprintf(wizard->out, "The SMTP probe will offer mail to %s, and send none.\n", answer);
    return true;
}

/* The active server has the best log. */
static const char *find_mailbox(const struct wizard *wizard)
{
    const char *found = NULL;

    for (int i = 0; i < wizard->n_servers; i++) {
        const char *address = new_get_property(&wizard->server[i], "recipient", 0);

        if (address != NULL && (found == NULL || &wizard->server[i] == wizard->owner)) {
            found = address;
        }
    }
    return found;
}

bool new_choose_recipient(struct wizard *wizard)
{
    const char *given = wizard->args->recipient;
    struct question question = {
        "Which real mailbox may the SMTP probe offer mail to?",
        "--recipient",
        given != NULL ? given : find_mailbox(wizard),
        NEW_NONE,
        NEW_NONE,
        .set = set_recipient};

    if (!wizard->has_mail_policy && !new_is_smartermail(wizard)) {
        return given == NULL ||
               new_fail(wizard, BATON_INVALID, "--recipient needs the mail policy or SmarterMail");
    }
    return new_get_answer(wizard, &question);
}
