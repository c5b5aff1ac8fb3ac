/* Implements `baton complete`, which the shell completion scripts in tools/completion call.
 *
 * Candidates come from the tables of commands and options, so a new command needs no change here.
 * Group and node names come from batond, or from its configuration if batond is unreachable. The
 * command ends within seconds even if something hangs, and never prints an error. */
#include "commands.h"

#include "base/names.h"
#include "base/text.h"
#include "config/config.h"
#include "dry_run/dry_run.h"
#include "live/exec/hooks.h"
#include "live/journal/journal.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TIMEOUT_S   3    /* time limit of the whole command */
#define RESPONSE_MS 2000 /* timeout for batond's response */
#define WORD_SIZE   64

/* The part of a command line that precedes the word which the shell is completing. */
struct typed {
    const struct command *command; /* NULL until the command name is complete */
    const char *first;             /* first word of the command name */
    const char *value_of;          /* option whose value is being completed, without "--" */
    const char *socket, *config;
    int n_args;
    const char *group; /* group whose node names are completion candidates */
    bool no_options;   /* a "--" argument has ended the options */
};

/* Copies the placeholder of argument `index` in the synopsis ("GROUP", "FILE" or "") to `word`. */
static void find_placeholder(const struct command *command, int index, char *word)
{
    const char *at = command->arguments;
    bool is_value = false;

    word[0] = '\0';
    while (*at != '\0' && *at != '|') {
        const char *start = at + strspn(at, " [");
        size_t len = strcspn(start, " ]");

        if (strncmp(start, "--", 2) == 0) {
            is_value = start[len] == ' '; /* true in "--to NODE", false in "--wait]" */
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
        word[0] = '\0'; /* the command takes no further argument */
    }
}

static void print_completion(const char *word, const char *current, const char *about)
{
    if (strncmp(word, current, strlen(current)) == 0) {
        printf("%s\t%s\n", word, about);
    }
}

static bool complete_from_batond(const struct typed *typed, bool nodes, const char *current)
{
    json_t *status = client_fetch_status(typed->socket, RESPONSE_MS, NULL);
    const json_t *group, *node;
    bool answered = json_bool_at(status, "ok");
    size_t i, j;

    json_array_foreach(json_object_get(status, "groups"), i, group)
    {
        char about[128];

        if (!nodes) {
            snprintf(
                about, sizeof about, "active on %s",
                json_text_at(group, "active_node")[0] != '\0' ? json_text_at(group, "active_node")
                                                              : "nobody");
            print_completion(json_text_at(group, "name"), current, about);
            continue;
        }
        json_array_foreach(json_object_get(group, "nodes"), j, node)
        {
            if (typed->group == NULL || strcmp(typed->group, json_text_at(group, "name")) == 0) {
                print_completion(json_text_at(node, "name"), current, json_text_at(node, "state"));
            }
        }
    }
    json_decref(status);
    return answered;
}

static void complete_from_config(const struct typed *typed, bool nodes, const char *current)
{
    struct baton_error error;
    struct config *config;

    if (config_load(typed->config != NULL ? typed->config : CONFIG_DEFAULT, &config, &error) !=
        BATON_OK) {
        return;
    }
    for (int i = 0; i < config->n_groups; i++) {
        const struct config_group *group = &config->group[i];

        if (!nodes) {
            print_completion(group->name, current, "configured");
        }
        for (int j = 0; nodes && j < group->n_nodes; j++) {
            if (typed->group == NULL || strcmp(typed->group, group->name) == 0) {
                print_completion(group->node[j].name, current, "configured");
            }
        }
    }
    config_free(config);
}

/* Offers what the advice of the group's checks proposes to accept. */
static void complete_findings(const struct typed *typed, const char *current)
{
    json_t *status = client_fetch_status(typed->socket, RESPONSE_MS, nullptr);
    const json_t *group = json_find_item(json_object_get(status, "groups"), "name", typed->group);
    char *command = text_format_alloc("baton accept %s ", typed->group);
    const json_t *check;
    size_t i;

    json_array_foreach(json_object_get(json_object_get(group, "readiness"), "checks"), i, check)
    {
        const char *found = strstr(json_text_at(check, "advice"), command);
        char *words = strdup(found != nullptr ? found + strlen(command) : ""), *rest = words;

        for (char *word; (word = strsep(&rest, " ")) != nullptr && text_is_plain(word);) {
            print_completion(word, current, json_text_at(check, "name"));
        }
        free(words);
    }
    free(command);
    json_decref(status);
}

static void complete_choices(const char *word, const char *current)
{
    char one[WORD_SIZE];

    while (*word != '\0') {
        size_t len = strcspn(word, "|");

        snprintf(one, sizeof one, "%.*s", (int)len, word);
        print_completion(one, current, "");
        word += len + (word[len] == '|');
    }
}

/* Offers the values for a placeholder of the synopsis, such as NODE or FILE. */
static void complete_placeholder(const struct typed *typed, const char *word, const char *current)
{
    static const char *const files[] = {"FILE", "CONFIG", "SCENARIO", "PATH"};
    bool nodes = strncmp(word, "NODE", 4) == 0;

    if (current[0] != '\0' && typed->value_of == NULL &&
        strcmp(typed->command->name, "simulate") == 0) {
        for (size_t i = 0; dry_run_event_name((int)i) != NULL; i++) {
            print_completion(dry_run_event_name((int)i), current, "");
        }
        nodes = typed->n_args > 0;
    }
    if (nodes || strncmp(word, "GROUP", 5) == 0) {
        if (typed->config != NULL || !complete_from_batond(typed, nodes, current)) {
            complete_from_config(typed, nodes, current);
        }
    } else if (strncmp(word, "EVENT", 5) == 0) {
        for (size_t i = 0; i < hooks_n_events; i++) {
            print_completion(hooks_events[i].name, current, hooks_events[i].when);
        }
    } else if (strncmp(word, "WHAT", 4) == 0) {
        complete_findings(typed, current);
    } else if (strcmp(word, "KIND") == 0) {
        for (size_t i = 0; journal_kind_name((int)i) != NULL; i++) {
            print_completion(journal_kind_name((int)i), current, "");
        }
    } else if (strncmp(word, "DIRECTORY", 9) == 0) {
        puts(":directories");
    } else if (strchr(word, '|') != NULL && islower((unsigned char)word[0])) {
        complete_choices(word, current);
    }
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        if (strncmp(word, files[i], strlen(files[i])) == 0) {
            puts(":files");
        }
    }
}

static void complete_options(const struct typed *typed, const char *current)
{
    char word[WORD_SIZE], about[160];

    for (const struct option_row *row = option_rows; row->name != NULL; row++) {
        if (option_applies_to(row, typed->command->name)) {
            snprintf(word, sizeof word, "--%s", row->name);
            snprintf(about, sizeof about, "%.*s", (int)strcspn(row->help, "\n"), row->help);
            print_completion(word, current, about);
        }
    }
}

static void complete_commands(const struct typed *typed, const char *current)
{
    size_t len = typed->first == NULL ? 0 : strlen(typed->first) + 1;
    char word[WORD_SIZE], last[WORD_SIZE] = "";

    for (size_t i = 0; i < n_commands; i++) {
        const char *name = commands[i].name;

        if (len > 0 && (strncmp(name, typed->first, len - 1) != 0 || name[len - 1] != ' ')) {
            continue;
        }
        name += len;
        snprintf(word, sizeof word, "%.*s", (int)strcspn(name, " "), name);
        if (strcmp(word, last) != 0) { /* offer "token" once for "token add" and "token list" */
            print_completion(word, current, commands[i].about);
        }
        snprintf(last, sizeof last, "%s", word);
    }
}

const char *command_find_similar(const char *word)
{
    const char *nearest = NULL;
    int least = NAMES_TYPO_DISTANCE + 1;

    for (size_t i = 0; i < n_commands; i++) {
        int off = names_edit_distance(word, commands[i].name);

        if (off < least) {
            least = off;
            nearest = commands[i].name;
        }
    }
    return nearest;
}

static void parse_option(struct typed *typed, const char *word, const char *value)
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

/* Appends `word` to the command name and returns whether a command has that name. The name can
 * still grow: "hooks" is a command, and also the first word of "hooks test". */
static bool extend_command(struct typed *typed, const char *word)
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

static void parse_argument(struct typed *typed, const char *word)
{
    bool begins = typed->command == NULL || strchr(typed->command->name, ' ') == NULL;

    if (typed->n_args > 0 || !begins || (!extend_command(typed, word) && typed->command != NULL)) {
        typed->group =
            typed->n_args++ == 0 && typed->command != NULL && command_takes_group(typed->command)
                ? word
                : typed->group;
    }
}

/* Parses the arguments so far. bash splits "--format=svg" into three words; zsh does not. */
static void parse_words(struct typed *typed, int n, char **words)
{
    for (int i = 0; i < n; i++) {
        if (typed->value_of != NULL) {
            if (strcmp(words[i], "=") != 0) {
                parse_option(typed, typed->value_of, words[i]);
            }
        } else if (strcmp(words[i], "--") == 0) {
            typed->no_options = true;
        } else if (words[i][0] == '-' && !typed->no_options) {
            parse_option(typed, words[i] + strspn(words[i], "-"), NULL);
        } else {
            parse_argument(typed, words[i]);
        }
    }
}

int command_complete(const struct args *args, int n, char **words)
{
    struct typed typed = {.socket = args->socket};
    const char *current = n > 0 ? words[n - 1] : "", *equals = strchr(current, '=');
    char word[WORD_SIZE] = "";

    alarm(TIMEOUT_S);
    if (freopen("/dev/null", "w", stderr) == NULL) {
        return BATON_NO;
    }
    parse_words(&typed, n - 1, words);
    if (typed.value_of == NULL && equals != NULL && strspn(current, "-") >= 2) {
        char option[WORD_SIZE];

        snprintf(option, sizeof option, "%.*s", (int)(equals - current - 2), current + 2);
        parse_option(&typed, option, NULL);
        current = equals + 1;
    } else if (strcmp(current, "=") == 0) {
        current = "";
    }
    if (typed.command == NULL && typed.value_of == NULL) {
        complete_commands(&typed, current);
    } else if (typed.value_of != NULL) {
        const struct option_row *row =
            options_find(typed.command != NULL ? typed.command->name : "", typed.value_of);

        complete_placeholder(&typed, row != NULL ? row->value.word : "", current);
    } else if (current[0] == '-' && !typed.no_options) {
        complete_options(&typed, current);
    } else {
        if (typed.n_args == 0 && strchr(typed.command->name, ' ') == NULL) {
            complete_commands(&typed, current);
        }
        find_placeholder(typed.command, typed.n_args, word);
        complete_placeholder(&typed, word, current);
    }
    return BATON_DONE;
}
