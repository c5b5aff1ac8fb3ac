/* The receiver of messages, for `baton new` and `baton add`. */
#include "baton/wizard/new.h"

#include "base/text.h"
#include "live/secret.h"

#include <stdlib.h>
#include <string.h>

bool new_has_webhook(const struct wizard *wizard)
{
    return strncmp(wizard->notify, "https://", 8) == 0;
}

static bool check_receiver(struct wizard *wizard, const char *target, const char *answer)
{
    if (strncmp(target, "http://", 7) == 0) {
        return new_fail(
            wizard, BATON_INVALID,
            "http:// would expose the webhook's URL: use https://, or choose " NEW_NONE
            " and later add <notify webhook=\"URL\" tls=\"no\"/> to the configuration");
    }
    text_copy(wizard->notify, sizeof wizard->notify, strcmp(target, NEW_NONE) == 0 ? "" : target);
    return (strlen(target) < sizeof wizard->notify &&
            (wizard->notify[0] == '\0' || new_has_webhook(wizard) ||
             strchr(target, '@') != NULL)) ||
           new_fail(
               wizard, BATON_INVALID, "%s is not a mail address, an https:// URL, or " NEW_NONE,
               answer);
}

bool new_set_receiver(struct wizard *wizard, const char *answer)
{
    char *target =
        answer[0] == '/' ? new_read_password(wizard, "--notify", answer) : strdup(answer);
    bool ok = target != NULL && check_receiver(wizard, target, answer);

    free(target);
    return ok;
}

static bool set_mail_server(struct wizard *wizard, const char *answer)
{
    text_copy(wizard->mail_server, sizeof wizard->mail_server, answer);
    return new_is_valid_name(answer, NEW_ALNUM ".-_:/[]", sizeof wizard->mail_server) ||
           new_fail(wizard, BATON_INVALID, "%s is not a server, like relay.example.com:25", answer);
}

bool new_complete_receiver(struct wizard *wizard)
{
    struct question server = {"Through which mail server?",
                              "--mail-server",
                              wizard->args->mail_server,
                              "localhost",
                              "localhost",
                              .set = set_mail_server};

    if (new_has_webhook(wizard)) { /* The URL is a password, and the configuration is not secret. */
        wizard->webhook_secret = new_plan_secret(wizard, "webhook", "-url", wizard->notify);
        return true;
    }
    return wizard->notify[0] == '\0' || new_get_answer(wizard, &server);
}

bool new_prompt_receiver(struct wizard *wizard)
{
    struct question receiver = {
        "Send messages about incidents to (a mail address, a webhook's URL, or none)?",
        "--notify",
        wizard->args->notify,
        NEW_NONE,
        NEW_NONE,
        .set = new_set_receiver};

    if (wizard->existing != NULL && wizard->existing->n_receivers > 0) {
        if (receiver.given != NULL) {
            fprintf(
                wizard->out,
                "--notify is not used: the <notify> in %s covers all groups. For a further "
                "receiver, use baton add --notify.\n",
                wizard->file);
        }
        return true;
    }
    return new_get_answer(wizard, &receiver) && new_complete_receiver(wizard);
}

static const char *choose_format_attribute(const char *url)
{
    if (strstr(url, "//hooks.slack.com/") != NULL) {
        return " format=\"slack\"";
    }
    return strstr(url, "/workflows/") != NULL ? " format=\"teams\"" : "";
}

void new_print_receiver(const struct wizard *wizard, const char *secret, FILE *out)
{
    if (new_has_webhook(wizard)) {
        fprintf(out, "<notify webhook=\"%s\"%s/>", secret, choose_format_attribute(wizard->notify));
        return;
    }
    new_print_escaped(out, "<notify mail=\"", wizard->notify, "\"");
    if (strcmp(wizard->mail_server, "localhost") != 0) {
        new_print_escaped(out, " server=\"", wizard->mail_server, "\"");
    }
    fputs("/>", out);
}

static bool is_given_receiver(const struct wizard *wizard, const struct config_receiver *receiver)
{
    const char *server = wizard->args->mail_server;
    char url[SECRET_MAX + 1], why[256], line[2 * NEW_WORD_SIZE];

    if (secret_read(wizard->existing, receiver->target, url, why, sizeof why)) {
        return text_equals(url, wizard->notify);
    }
    if (!text_equals(receiver->target, wizard->notify)) {
        return false;
    }
    if (server == NULL || text_equals(server, "localhost")) {
        return true;
    }
    snprintf(
        line, sizeof line, "mail_server = %s%s\n", strstr(server, "://") != NULL ? "" : "smtp://",
        server);
    return strstr(receiver->settings, line) != NULL;
}

bool new_has_receiver(const struct wizard *wizard)
{
    for (int i = 0; i < wizard->existing->n_receivers; i++) {
        if (is_given_receiver(wizard, &wizard->existing->receiver[i])) {
            return true;
        }
    }
    return false;
}

bool new_try_receiver(struct wizard *wizard)
{
    char file[NEW_WORD_SIZE], *xml;
    size_t len;
    FILE *out = open_memstream(&xml, &len);
    bool ok;

    new_print_receiver(wizard, NEW_TRIAL, out);
    fclose(out);
    ok = new_write_trial(wizard, xml, new_has_webhook(wizard) ? wizard->notify : NULL, file) &&
         notify_test_send(file, wizard->out, &wizard->error) == BATON_OK;
    new_remove_trial(wizard);
    free(xml);
    return ok;
}
