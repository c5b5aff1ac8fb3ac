/* Validates and builds the messages between batond and the guardian; see protocol.h. */
#include "system/guardian/protocol.h"

#include <arpa/inet.h>
#include <string.h>

/* upper limit of a service stop timeout or a watchdog timeout */
#define GUARDIAN_TIME_MAX_MS 3600000

static bool is_nul_terminated(const char *text, size_t size)
{
    return memchr(text, 0, size) != NULL;
}

const char *guardian_split_address(char *value)
{
    char *blank = strchr(value, ' ');

    if (blank == NULL) {
        return "";
    }
    *blank = 0;
    return blank + 1;
}

static const char *validate_stop_commands(const char *list, size_t size)
{
    struct stop_list_line line;
    unsigned char bytes[16];
    int family, prefix_len;

    if (memchr(list, 0, size) != list + size - 1) {
        return "a request whose list of stop commands has the wrong length";
    }
    while (stop_list_read_header(&list, &line)) {
        if (strcmp(line.key, "address") == 0 &&
            (guardian_split_address(line.value)[0] == 0 ||
             !guardian_parse_cidr(line.value, &family, bytes, &prefix_len))) {
            return "a floating address without a prefix length or an interface";
        }
    }
    return NULL;
}

const char *guardian_validate_request(const void *message, size_t size)
{
    const struct guardian_request *request = message;

    if (size < sizeof request->head || request->head.magic != GUARDIAN_MAGIC) {
        return "a message that is not a valid baton-guardian request";
    }
    if (request->head.version != GUARDIAN_VERSION) {
        return "a request from another version of Baton";
    }
    if (request->head.op < GUARDIAN_HELLO || request->head.op > GUARDIAN_QUERY ||
        size < sizeof *request ||
        size > sizeof *request + (request->head.op == GUARDIAN_ARM ? STOP_LIST_MAX : 0)) {
        return "a request with an unknown operation or the wrong size";
    }
    if (!is_nul_terminated(request->group, sizeof request->group) ||
        !is_nul_terminated(request->path, sizeof request->path)) {
        return "a request with an unterminated string";
    }
    if (request->head.op == GUARDIAN_HELLO) {
        return NULL;
    }
    if (request->head.op == GUARDIAN_WATCHDOG) {
        return request->path[0] != 0 &&
                       (request->budget_ms < 1 || request->budget_ms > GUARDIAN_TIME_MAX_MS)
                   ? "a watchdog timeout that is not between 1 ms and 1 h"
                   : NULL;
    }
    if (request->group[0] == 0) {
        return "a request without a group name";
    }
    if (request->until_ms < 0 || request->until_ms > INT64_MAX / 4) {
        return "a request with an invalid deadline";
    }
    if (size == sizeof *request) {
        return NULL;
    }
    if (request->budget_ms < 1 || request->budget_ms > GUARDIAN_TIME_MAX_MS) {
        return "a timeout for stopping the service that is not between 1 ms and 1 h";
    }
    return validate_stop_commands((const char *)message + sizeof *request, size - sizeof *request);
}

const char *guardian_validate_answer(const void *message, size_t size)
{
    const struct guardian_answer *answer = message;

    if (size < sizeof answer->head || answer->head.magic != GUARDIAN_MAGIC) {
        return "the reply on the guardian's socket is not a guardian message";
    }
    if (answer->head.version != GUARDIAN_VERSION) {
        return "the guardian is from another version of Baton; stop it, and batond starts a new "
               "one";
    }
    if (size != sizeof *answer) {
        return "the guardian's reply has the wrong size";
    }
    if (!is_nul_terminated(answer->text, sizeof answer->text)) {
        return "the guardian's reply has an unterminated string";
    }
    return NULL;
}

bool guardian_request_init(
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

bool guardian_parse_cidr(const char *text, int *family, unsigned char bytes[16], int *prefix_len)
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
