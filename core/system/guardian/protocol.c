/* Checking and building the messages of the guardian: see protocol.h. */
#include "system/guardian/protocol.h"

#include <arpa/inet.h>
#include <string.h>

#define GUARDIAN_TIME_MAX_MS 3600000 /* no budget or timeout is longer */

static bool ends(const char *text, size_t size)
{
    return memchr(text, 0, size) != NULL;
}

const char *guardian_address_split(char *value)
{
    char *blank = strchr(value, ' ');

    if (blank == NULL) {
        return "";
    }
    *blank = 0;
    return blank + 1;
}

static const char *check_stop_list(const char *list, size_t size)
{
    struct stop_list_line line;
    unsigned char bytes[16];
    int family, prefix_len;

    if (memchr(list, 0, size) != list + size - 1) {
        return "a stop list of the wrong size";
    }
    while (stop_list_read_line(&list, &line)) {
        if (strcmp(line.key, "address") == 0 &&
            (guardian_address_split(line.value)[0] == 0 ||
             !guardian_address_parse(line.value, &family, bytes, &prefix_len))) {
            return "a floating address without a prefix length or an interface";
        }
    }
    return NULL;
}

const char *guardian_request_check(const void *message, size_t size)
{
    const struct guardian_request *request = message;

    if (size < sizeof request->head || request->head.magic != GUARDIAN_MAGIC) {
        return "not a message for a guardian";
    }
    if (request->head.version != GUARDIAN_VERSION) {
        return "a message of another version of Baton";
    }
    if (request->head.op < GUARDIAN_HELLO || request->head.op > GUARDIAN_ASK ||
        size < sizeof *request ||
        size > sizeof *request + (request->head.op == GUARDIAN_ARM ? STOP_LIST_MAX : 0)) {
        return "an unknown operation, or one of the wrong size";
    }
    if (!ends(request->group, sizeof request->group) ||
        !ends(request->path, sizeof request->path)) {
        return "a text without an end";
    }
    switch (request->head.op) {
    case GUARDIAN_HELLO:
        return NULL;
    case GUARDIAN_WATCHDOG:
        return request->path[0] != 0 &&
                       (request->budget_ms < 1 || request->budget_ms > GUARDIAN_TIME_MAX_MS)
                   ? "the watchdog timeout must be 1 ms to an hour"
                   : NULL;
    default:
        break;
    }
    if (request->group[0] == 0) {
        return "no group is named";
    }
    if (request->until_ms < 0 || request->until_ms > INT64_MAX / 4) {
        return "an invalid time";
    }
    if (size == sizeof *request) {
        return NULL;
    }
    if (request->budget_ms < 1 || request->budget_ms > GUARDIAN_TIME_MAX_MS) {
        return "a budget must be 1 ms to an hour";
    }
    return check_stop_list((const char *)message + sizeof *request, size - sizeof *request);
}

const char *guardian_answer_check(const void *message, size_t size)
{
    const struct guardian_answer *answer = message;

    if (size < sizeof answer->head || answer->head.magic != GUARDIAN_MAGIC) {
        return "not an answer of a guardian";
    }
    if (answer->head.version != GUARDIAN_VERSION) {
        return "a guardian of another version of Baton; end it, and the daemon starts its own";
    }
    if (size != sizeof *answer) {
        return "an answer of the wrong size";
    }
    if (!ends(answer->text, sizeof answer->text)) {
        return "an answer without an end";
    }
    return NULL;
}

bool guardian_request_begin(
    struct guardian_request *request, enum guardian_op op, uint64_t number, const char *group)
{
    size_t len = strlen(group);

    memset(request, 0, sizeof *request);
    request->head = (struct guardian_head){GUARDIAN_MAGIC, GUARDIAN_VERSION, (uint16_t)op, number};
    if (len >= sizeof request->group) {
        return false;
    }
    memcpy(request->group, group, len + 1);
    return true;
}

bool guardian_address_parse(const char *text, int *family, unsigned char bytes[16], int *prefix_len)
{
    const char *slash = strchr(text, '/');
    size_t len = slash != NULL ? (size_t)(slash - text) : 0;
    char number[INET6_ADDRSTRLEN];
    int value = 0, most;

    if (slash == NULL || len >= sizeof number || slash[1] == 0 || strlen(slash + 1) > 3) {
        return false;
    }
    memcpy(number, text, len);
    number[len] = 0;
    *family = strchr(number, ':') != NULL ? AF_INET6 : AF_INET;
    if (inet_pton(*family, number, bytes) != 1) {
        return false;
    }
    for (const char *digit = slash + 1; *digit != 0; digit++) {
        if (*digit < '0' || *digit > '9') {
            return false;
        }
        value = value * 10 + (*digit - '0');
    }
    most = *family == AF_INET6 ? 128 : 32;
    *prefix_len = value;
    return value >= 1 && value <= most;
}
