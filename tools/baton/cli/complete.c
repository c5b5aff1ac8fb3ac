/* baton complete, which the shells ask for what may come next: tools/completion has their side.
 *
 * All of it is read from the tables of commands and options; groups and nodes from
 * batond, or where that can't be asked, from its configuration. A command that is added there
 * completes without a line here. It answers within seconds, whatever hangs, and never complains.
 */
#include "commands.h"

#include "base/names.h"
#include "config/config.h"
#include "live/exec/hooks.h"
#include "live/journal/journal.h"

#include <ctype.h>
#include <string.h>
#include <unistd.h>

#define CONFIG_DEFAULT "/etc/baton/baton.xml"
#define PATIENCE_S     3    /* of the whole, whatever hangs */
#define ANSWER_MS      2000 /* of batond */
#define WORD_SIZE      64

/* The words before the one that is completed, taken apart. */
struct typed {
    const struct command *command; /* NULL: not complete yet */
    const char *first;             /* of a command of two words */
    const char *value_of;          /* an option whose value comes next, without "--" */
    const char *socket, *config;
    int n_words;
    const char *group; /* that its nodes are of */
    bool no_options;   /* after "--" */
};

/* The word of the usage for the argument that comes next: "GROUP", "FILE"; "" where none does. */
static void argument_word(const struct command *command, int index, char *word)
{
    const char *at = command->arguments;
    bool is_value = false;

    word[0] = '\0';
    while (*at != '\0' && *at != '|') {
        const char *start = at + strspn(at, " [");
        size_t len = strcspn(start, " ]");

        if (strncmp(start, "--", 2) == 0) {
            is_value = start[len] == ' '; /* "--to NODE" against "--wait]" */
        } else if (is_value) {
            is_value = false;
        } else if (
            len > 0 && (isupper((unsigned char)start[0]) || memchr(start, '|', len) != NULL)) {
            snprintf(word, WORD_SIZE, "%.*s", (int)len, start);
            if (index-- == 0) {
                return;
            }
        }
        at = start + len + strspn(start + len, "] ");
    }
    if (strstr(word, "…") == NULL && strstr(word, "...") == NULL) {
        word[0] = '\0'; /* only one that repeats is still due */
    }
}

/* ---- Groups and nodes ---------------------------------------------------------------------- */

static void offer(const char *word, const char *current, const char *about)
{
    if (strncmp(word, current, strlen(current)) == 0) {
        printf("%s\t%s\n", word, about);
    }
}

static json_t *ask_status(const struct typed *typed)
{
    struct args args = {.socket = typed->socket};
    struct client *client = client_open(&args);
    json_t *answer;
    bool gone;

    if (client == NULL) {
        return NULL;
    }
    answer = client_say(client, client_status(NULL), ANSWER_MS, &gone);
    client_close(client);
    return answer;
}

static bool offer_running(const struct typed *typed, bool nodes, const char *current)
{
    json_t *status = ask_status(typed);
    const json_t *group, *node;
    bool answered = bool_at(status, "ok");
    size_t i, j;

    json_array_foreach(json_object_get(status, "groups"), i, group)
    {
        char about[128];

        if (!nodes) {
            snprintf(
                about, sizeof about, "held by %s",
                text_at(group, "active_node")[0] != '\0' ? text_at(group, "active_node")
                                                         : "nobody");
            offer(text_at(group, "name"), current, about);
            continue;
        }
        json_array_foreach(json_object_get(group, "nodes"), j, node)
        {
            if (typed->group == NULL || strcmp(typed->group, text_at(group, "name")) == 0) {
                offer(text_at(node, "name"), current, text_at(node, "state"));
            }
        }
    }
    json_decref(status);
    return answered;
}

static void offer_configured(const struct typed *typed, bool nodes, const char *current)
{
    struct baton_error error;
    struct config *config;
    int i, j;

    if (config_load(typed->config != NULL ? typed->config : CONFIG_DEFAULT, &config, &error) !=
        BATON_OK) {
        return;
    }
    for (i = 0; i < config->n_groups; i++) {
        const struct config_group *group = &config->group[i];

        if (!nodes) {
            offer(group->name, current, "configured");
        }
        for (j = 0; nodes && j < group->n_nodes; j++) {
            if (typed->group == NULL || strcmp(typed->group, group->name) == 0) {
                offer(group->node[j].name, current, "configured");
            }
        }
    }
    config_free(config);
}

/* ---- Words --------------------------------------------------------------------------------- */

static void offer_alternatives(const char *word, const char *current)
{
    char one[WORD_SIZE];

    while (*word != '\0') {
        size_t len = strcspn(word, "|");

        snprintf(one, sizeof one, "%.*s", (int)len, word);
        offer(one, current, "");
        word += len + (word[len] == '|');
    }
}

/* A word of the usage says what it stands for. */
static void offer_value(const struct typed *typed, const char *word, const char *current)
{
    static const char *const files[] = {"FILE", "CONFIG", "SCENARIO", "PATH"};
    bool nodes = strncmp(word, "NODE", 4) == 0;
    size_t i;

    if (nodes || strncmp(word, "GROUP", 5) == 0) {
        if (typed->config != NULL || !offer_running(typed, nodes, current)) {
            offer_configured(typed, nodes, current);
        }
    } else if (strncmp(word, "EVENT", 5) == 0) {
        for (i = 0; i < hooks_n_events; i++) {
            offer(hooks_events[i].name, current, hooks_events[i].when);
        }
    } else if (strcmp(word, "KIND") == 0) {
        for (i = 0; journal_kind((int)i) != NULL; i++) {
            offer(journal_kind((int)i), current, "");
        }
    } else if (strncmp(word, "DIRECTORY", 9) == 0) {
        puts(":directories");
    } else if (strchr(word, '|') != NULL && islower((unsigned char)word[0])) {
        offer_alternatives(word, current);
    }
    for (i = 0; i < sizeof files / sizeof files[0]; i++) {
        if (strncmp(word, files[i], strlen(files[i])) == 0) {
            puts(":files");
        }
    }
}

static void offer_options(const struct typed *typed, const char *current)
{
    char word[WORD_SIZE], about[160];

    for (const struct option_row *row = option_rows; row->name != NULL; row++) {
        if (options_apply_to(row, typed->command->name)) {
            snprintf(word, sizeof word, "--%s", row->name);
            snprintf(about, sizeof about, "%.*s", (int)strcspn(row->help, "\n"), row->help);
            offer(word, current, about);
        }
    }
}

static void offer_commands(const struct typed *typed, const char *current)
{
    size_t i, len = typed->first == NULL ? 0 : strlen(typed->first) + 1;
    char word[WORD_SIZE], last[WORD_SIZE] = "";

    for (i = 0; i < n_commands; i++) {
        const char *name = commands[i].name;

        if (len > 0 && (strncmp(name, typed->first, len - 1) != 0 || name[len - 1] != ' ')) {
            continue;
        }
        name += len;
        snprintf(word, sizeof word, "%.*s", (int)strcspn(name, " "), name);
        if (strcmp(word, last) != 0) { /* "token add" and "token list": token once */
            offer(word, current, commands[i].about);
        }
        snprintf(last, sizeof last, "%s", word);
    }
}

const char *command_nearest(const char *word)
{
    const char *nearest = NULL;
    int least = NEAR_TYPO + 1;
    size_t i;

    for (i = 0; i < n_commands; i++) {
        int off = near_distance(word, commands[i].name);

        if (off < least) {
            least = off;
            nearest = commands[i].name;
        }
    }
    return nearest;
}

/* ---- What has been typed -------------------------------------------------------------------- */

static void take_option(struct typed *typed, const char *word, const char *value)
{
    const char *equals = strchr(word, '=');
    const struct option_row *option;
    char name[WORD_SIZE];

    snprintf(name, sizeof name, "%.*s", (int)strcspn(word, "="), word);
    option = typed->command != NULL ? options_find(typed->command->name, name) : NULL;
    option = option != NULL ? option : options_find(NULL, name);
    if (option == NULL || option->value.type == OPTION_FLAG) {
        return;
    }
    value = equals != NULL ? equals + 1 : value;
    if (value != NULL && strcmp(name, "socket") == 0) {
        typed->socket = value;
    } else if (value != NULL && strcmp(name, "config") == 0) {
        typed->config = value;
    } else if (value != NULL && strcmp(name, "group") == 0) {
        typed->group = value;
    }
    typed->value_of = value == NULL ? option->name : NULL;
}

/* "hooks" is a command, and the first word of "hooks test". */
static bool take_command(struct typed *typed, const char *word)
{
    char name[2 * WORD_SIZE];
    size_t i;

    snprintf(
        name, sizeof name, "%s%s%s", typed->first != NULL ? typed->first : "",
        typed->first != NULL ? " " : "", word);
    for (i = 0; i < n_commands; i++) {
        if (strcmp(commands[i].name, name) == 0) {
            typed->command = &commands[i];
            break;
        }
    }
    if (typed->first == NULL) {
        typed->first = word;
    }
    return i < n_commands;
}

static void take_word(struct typed *typed, const char *word)
{
    bool begins = typed->command == NULL || strchr(typed->command->name, ' ') == NULL;

    if (typed->n_words > 0 || !begins || (!take_command(typed, word) && typed->command != NULL)) {
        typed->group =
            typed->n_words++ == 0 && typed->command != NULL && command_of_group(typed->command)
                ? word
                : typed->group;
    }
}

/* bash gives "--format=svg" as three words, zsh as one. */
static void take_all(struct typed *typed, int n, char **words)
{
    int i;

    for (i = 0; i < n; i++) {
        if (typed->value_of != NULL) {
            if (strcmp(words[i], "=") != 0) {
                char option[WORD_SIZE];

                snprintf(option, sizeof option, "%s", typed->value_of);
                take_option(typed, option, words[i]);
            }
        } else if (strcmp(words[i], "--") == 0) {
            typed->no_options = true;
        } else if (words[i][0] == '-' && !typed->no_options) {
            take_option(typed, words[i] + strspn(words[i], "-"), NULL);
        } else {
            take_word(typed, words[i]);
        }
    }
}

int command_complete(const struct args *args, int n, char **words)
{
    struct typed typed = {.socket = args->socket};
    const char *current = n > 0 ? words[n - 1] : "", *equals = strchr(current, '=');
    char word[WORD_SIZE] = "";

    alarm(PATIENCE_S);
    if (freopen("/dev/null", "w", stderr) == NULL) {
        return BATON_NO;
    }
    take_all(&typed, n - 1, words);
    if (typed.value_of == NULL && strncmp(current, "--", 2) == 0 && equals != NULL) {
        char option[WORD_SIZE];

        snprintf(option, sizeof option, "%.*s", (int)(equals - current - 2), current + 2);
        take_option(&typed, option, NULL);
        current = equals + 1;
    } else if (strcmp(current, "=") == 0) {
        current = "";
    }
    if (typed.command == NULL && typed.value_of == NULL) {
        offer_commands(&typed, current);
    } else if (typed.value_of != NULL) {
        const struct option_row *row =
            options_find(typed.command != NULL ? typed.command->name : "", typed.value_of);

        offer_value(&typed, row != NULL ? row->value.word : "", current);
    } else if (current[0] == '-' && !typed.no_options) {
        offer_options(&typed, current);
    } else {
        if (typed.n_words == 0 && strchr(typed.command->name, ' ') == NULL) {
            offer_commands(&typed, current);
        }
        argument_word(typed.command, typed.n_words, word);
        offer_value(&typed, word, current);
    }
    return BATON_DONE;
}
