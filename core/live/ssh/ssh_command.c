#include "live/ssh/ssh_command.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SSH_TEXT_MAX 512

/* The only two characters that mean something within single quotes and after them. */
char *ssh_quote(const char *const *argv)
{
    size_t size = 1;
    char *line, *at;
    const char *c;
    int i;

    for (i = 0; argv[i] != NULL; i++) {
        size += 3;
        for (c = argv[i]; *c != 0; c++) {
            size += *c == '\'' ? 4 : 1;
        }
    }
    line = at = malloc(size);
    for (i = 0; argv[i] != NULL; i++) {
        if (i > 0) {
            *at++ = ' ';
        }
        /* cppcheck-suppress uninitdata ; this is where it is written */
        *at++ = '\'';
        for (c = argv[i]; *c != 0; c++) {
            if (*c == '\'') {
                at = stpcpy(at, "'\\''");
            } else {
                *at++ = *c;
            }
        }
        *at++ = '\'';
    }
    *at = 0;
    return line;
}

void ssh_words_add(struct ssh_words *words, const char *word)
{
    assert(words->count < SSH_WORDS_MAX);
    words->word[words->count++] = strdup(word);
}

void ssh_words_option(struct ssh_words *words, const char *option)
{
    ssh_words_add(words, "-o");
    ssh_words_add(words, option);
}

/* A file as the value of an option: ssh splits values at blanks and expands "%". */
static void add_file(struct ssh_words *words, const char *option, const char *file)
{
    char text[SSH_TEXT_MAX * 2];
    size_t n = (size_t)snprintf(text, sizeof text, "%s=\"", option);

    for (; *file != 0 && n + 4 < sizeof text; file++) {
        if (*file == '%') {
            text[n++] = '%';
        } else if (*file == '"' || *file == '\\') {
            text[n++] = '\\';
        }
        text[n++] = *file;
    }
    text[n++] = '"';
    text[n] = 0;
    ssh_words_option(words, text);
}

/* What leads to the node. The command line wins over any ssh_config. */
void ssh_words_add_login(struct ssh_words *words, const struct config_node *node)
{
    static const char *const always[] = {
        "BatchMode=yes", "StrictHostKeyChecking=yes", "LogLevel=ERROR", "ForwardAgent=no",
        "ForwardX11=no", "ClearAllForwardings=yes", "PermitLocalCommand=no", "UpdateHostKeys=no",
        "RequestTTY=no", "RemoteCommand=none", "EscapeChar=none", "ControlPersist=no",
        /* Their product also limits each step of a login. ssh_pool.c notices silence sooner. */
        "ServerAliveInterval=10", "ServerAliveCountMax=3",
        "ConnectTimeout=30", /* also the wait for the version of an sshd that is overloaded */
    };
    char port[32];
    size_t i;

    for (i = 0; i < sizeof always / sizeof always[0]; i++) {
        ssh_words_option(words, always[i]);
    }
    if (node->ssh.config != NULL) {
        ssh_words_add(words, "-F");
        ssh_words_add(words, node->ssh.config);
    }
    if (node->ssh.identity != NULL) {
        add_file(words, "IdentityFile", node->ssh.identity);
        ssh_words_option(words, "IdentitiesOnly=yes");
    }
    if (node->ssh.known_hosts != NULL) {
        add_file(words, "UserKnownHostsFile", node->ssh.known_hosts);
        ssh_words_option(words, "GlobalKnownHostsFile=/dev/null");
    }
    if (node->ssh.port > 0) {
        snprintf(port, sizeof port, "%d", node->ssh.port);
        ssh_words_add(words, "-p");
        ssh_words_add(words, port);
    }
    if (node->ssh.user != NULL) {
        ssh_words_add(words, "-l");
        ssh_words_add(words, node->ssh.user);
    }
}

void ssh_words_free(struct ssh_words *words)
{
    int i;

    for (i = 0; i < words->count; i++) {
        free(words->word[i]);
    }
}
