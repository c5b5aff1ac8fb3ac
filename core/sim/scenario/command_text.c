/* A request as it would be typed at a shell. */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Characters of one word; the end of a longer script is cut off. What changes something is
 * worth more room than what asks. */
#define CHANGES_MAX 200
#define ASKS_MAX    80
#define WHOLE_MAX   65536 /* bytes of a command with all its words */

struct line {
    char *text;
    size_t used, size, word_max;
    bool script; /* the next word is one, for a shell */
    bool raw;    /* the script is PowerShell, shown within braces */
};

static void command_put(struct line *line, const char *text, size_t len)
{
    size_t room = line->size - 1 - line->used;

    len = len > room ? room : len;
    memcpy(line->text + line->used, text, len);
    line->used += len;
    line->text[line->used] = '\0';
}

static bool is_plain(const char *word)
{
    return word[0] != '\0' &&
           strspn(
               word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:=@%+,") ==
               strlen(word);
}

/* As long as a character of more than one byte goes on. */
static bool goes_on(char byte)
{
    return ((unsigned char)byte & 0xc0) == 0x80;
}

/* Does the shell go on in the next line, after what is there? Then no semicolon ends it. */
static bool is_open(const struct line *line)
{
    static const char *const words[] = {" then", " do", " else", " in"};
    const char *open = line->raw ? "{;|(" : "'{;&|)(\\";
    size_t i;

    if (line->used == 0 || strchr(open, line->text[line->used - 1]) != NULL) {
        return true;
    }
    for (i = 0; i < sizeof words / sizeof words[0]; i++) {
        size_t len = strlen(words[i]);

        if (line->used >= len && memcmp(line->text + line->used - len, words[i], len) == 0) {
            return true;
        }
    }
    return false;
}

/* What is between two words of a script, in one line. */
static size_t put_space(struct line *line, const char *script)
{
    size_t len = strspn(script, " \t\n");

    if (line->script && memchr(script, '\n', len) != NULL && !is_open(line)) {
        command_put(line, ";", 1);
    }
    command_put(line, " ", 1);
    return len;
}

/* In single quotes or braces, a script in one line, its end cut off where it is long. */
static void command_put_quoted(struct line *line, const char *word)
{
    size_t shown = 0;

    command_put(line, line->raw ? "{ " : "'", line->raw ? 2 : 1);
    for (word += strspn(word, " \t\n"); *word != '\0';) {
        if (strchr(" \t\n", *word) != NULL) {
            if (word[strspn(word, " \t\n")] == '\0') {
                break;
            }
            word += put_space(line, word);
        }
        if (shown >= line->word_max && !goes_on(*word)) {
            command_put(line, "…", strlen("…"));
            break;
        }
        shown += !goes_on(*word);
        if (*word == '\'' && !line->raw) {
            command_put(line, "'\\''", 4);
        } else {
            command_put(line, word, 1);
        }
        word++;
    }
    command_put(line, line->raw ? " }" : "'", line->raw ? 2 : 1);
}

static void put_word(struct line *line, const char *word)
{
    if (line->used > 0) {
        command_put(line, " ", 1);
    }
    if (is_plain(word) && (strlen(word) <= CHANGES_MAX || strlen(word) <= line->word_max)) {
        command_put(line, word, strlen(word));
    } else {
        command_put_quoted(line, word);
    }
    line->script = strcmp(word, "-c") == 0;
}

/* Of a long script that changes something the last line is shown: the others only prepare it. */
static void put_powershell(struct line *line, const char *script)
{
    const char *last = strrchr(script, '\n');

    line->script = line->raw = true;
    command_put(line, " ", 1);
    if (line->word_max == CHANGES_MAX && strlen(script) > CHANGES_MAX && last != NULL) {
        command_put(line, "… ", strlen("… "));
        script = last;
    }
    command_put_quoted(line, script);
    line->script = line->raw = false;
}

static void put_argv(struct line *line, const char *const *argv)
{
    for (int i = 0; argv[i] != NULL; i++) {
        if (i == 1 && strcmp(argv[i], "-Command") == 0 && argv[i + 1] != NULL) {
            put_powershell(line, argv[++i]);
        } else {
            put_word(line, argv[i]);
        }
    }
}

static void print_address(struct line *line, const struct world_request *request)
{
    const char *full = request->u.address.address, *interface = request->u.address.interface;
    char address[GROUP_NAME_MAX];

    snprintf(address, sizeof address, "%.*s", (int)strcspn(full, "/"), full);
    switch (request->u.address.op) {
    case WORLD_ADDRESS_ADD:
        put_argv(line, (const char *const[]){"ip", "address", "add", full, "dev", interface, NULL});
        if (strchr(address, ':') != NULL) {
            put_argv(line, (const char *const[]){"nodad", "preferred_lft", "0", NULL});
        } else if (request->u.address.label != NULL) {
            put_argv(line, (const char *const[]){"label", request->u.address.label, NULL});
        }
        break;
    case WORLD_ADDRESS_DELETE:
        put_argv(line, (const char *const[]){"ip", "address", "del", full, "dev", interface, NULL});
        break;
    case WORLD_ADDRESS_PRESENT:
        put_argv(line, (const char *const[]){"ip", "address", "show", "to", address, NULL});
        break;
    case WORLD_ADDRESS_ANNOUNCE:
        put_argv(line, (const char *const[]){"baton-announce", interface, address, NULL});
        break;
    case WORLD_ADDRESS_UNIQUE:
        put_argv(line, (const char *const[]){"baton-probe", interface, address, NULL});
        break;
    }
}

static void print(struct line *line, const struct world_request *request)
{
    int i;

    line->text[0] = '\0';
    switch (request->kind) {
    case WORLD_EXEC:
        put_argv(line, request->u.exec.argv);
        break;
    case WORLD_ADDRESS:
        print_address(line, request);
        break;
    case WORLD_HTTP:
        put_word(line, "curl");
        put_word(line, "-X");
        put_word(line, request->u.http.method);
        put_word(line, request->u.http.url);
        break;
    case WORLD_HOOK:
        put_word(line, "hooks");
        put_word(line, request->u.hook.event);
        for (i = 0; i < request->u.hook.n_facts; i++) {
            if (strcmp(request->u.hook.fact[i].name, "NODE") == 0) {
                put_word(line, request->u.hook.fact[i].value);
            }
        }
        break;
    case WORLD_SLEEP:
    case WORLD_TCP:
    case WORLD_PING:
    case WORLD_SSH:
    case WORLD_MAIL:
    case WORLD_STORE:
    case WORLD_LEASE:
    case WORLD_PEER:
    case WORLD_GUARD:
    case WORLD_FENCING_TOKEN:
    case WORLD_PROCESS:
    case WORLD_POOL:
        break;
    }
}

/* Writes "start postfix" for a long shell script with the effect "service:postfix.start". Returns
 * false for any other request. */
static bool format_script_effect(const struct world_request *request, char *text, size_t size)
{
    const char *effect = request->kind == WORLD_EXEC ? world_effect(request) : NULL;
    const char *dot = effect != NULL ? strrchr(effect, '.') : NULL, *name;

    if (dot == NULL) {
        return false;
    }
    name = strncmp(effect, "service:", 8) == 0 ? effect + 8 : effect;
    for (const char *const *word = request->u.exec.argv; word[0] != NULL && word[1] != NULL;
         word++) {
        if (strcmp(word[0], "-c") == 0 && strlen(word[1]) > ASKS_MAX) {
            snprintf(text, size, "%s %.*s", dot + 1, (int)(dot - name), name);
            return true;
        }
    }
    return false;
}

void command_text_print(const struct world_request *request, char *text, size_t size)
{
    struct line line = {
        .text = text,
        .size = size,
        .word_max = request_trace_changes(request) ? CHANGES_MAX : ASKS_MAX};

    if (!format_script_effect(request, text, size)) {
        print(&line, request);
    }
}

char *command_text_whole(const struct world_request *request)
{
    struct line line = {.size = WHOLE_MAX, .word_max = WHOLE_MAX};

    line.text = memory_zeroed(line.size, 1);
    print(&line, request);
    return line.text;
}

static uint64_t mix_text(uint64_t hash, const char *text)
{
    for (; *text != '\0'; text++) {
        hash = (hash ^ (unsigned char)*text) * 0x100000001b3u; /* FNV-1a */
    }
    return (hash ^ 0xff) * 0x100000001b3u;
}

/* Who is asked what: the same for the same question. */
uint64_t command_text_hash(const struct world_request *request, int node)
{
    uint64_t hash = (0xcbf29ce484222325u ^ (uint64_t)(unsigned)node) * 0x100000001b3u;
    int i;

    if (request->kind == WORLD_EXEC) {
        for (i = 0; request->u.exec.argv[i] != NULL; i++) {
            hash = mix_text(hash, request->u.exec.argv[i]);
        }
    } else if (request->kind == WORLD_ADDRESS) {
        hash = mix_text(hash, request->u.address.address);
        hash = mix_text(hash, request->u.address.op == WORLD_ADDRESS_UNIQUE ? "unique" : "");
    } else if (request->kind == WORLD_HTTP) {
        hash = mix_text(mix_text(hash, request->u.http.method), request->u.http.url);
    }
    return hash;
}
