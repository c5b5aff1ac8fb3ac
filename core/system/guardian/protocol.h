/* The protocol between batond and the guardian on the same node.
 *
 * The guardian is a small separate process that stops the service if batond is dead, stopped or
 * hung. batond arms each group with a deadline. Unless a later request changes the deadline or
 * disarms the group, the guardian then runs the group's stop list (base/stop_list.h).
 *
 * Messages go over a SOCK_SEQPACKET UNIX socket in native byte order, one per packet. Each request
 * gets one answer, in order. A request is a struct guardian_request, optionally followed by a stop
 * list; an answer is a struct guardian_answer. The header of both is the same in all versions, so
 * that a version mismatch can be reported.
 *
 * Only one batond may be connected; a second one gets GUARDIAN_BUSY and is disconnected. A closed
 * connection leaves all groups armed, so a batond that reconnects in time can continue. Only root
 * and the guardian's own user may connect.
 *
 *   HELLO      the first request; `instance` in the answer identifies the guardian
 *   WATCHDOG   selects the hardware watchdog to feed; "" for none. While a group is armed the
 *              device is not changed: the result is DONE, with a note in `text`. REFUSED means
 *              that no watchdog is in use
 *   ARM        sets the group's deadline to `until_ms`, even if that is earlier than before. A
 *              past deadline stops the group at once. Without a stop list, the last one is kept
 *   DISARM     cancels the deadline, because the service no longer runs on this node
 *   QUERY      only requests the group's state, which every answer contains
 *
 * protocol.c validates and builds messages for both sides, and does no I/O. */
#ifndef BATON_SYSTEM_GUARDIAN_PROTOCOL_H
#define BATON_SYSTEM_GUARDIAN_PROTOCOL_H

#include "base/stop_list.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define GUARDIAN_MAGIC      UINT32_C(0x42474431) /* "BGD1" */
#define GUARDIAN_VERSION    2
#define GUARDIAN_GROUPS_MAX 32
#define GUARDIAN_NAME_MAX   64
#define GUARDIAN_PATH_MAX   108

enum guardian_op {
    GUARDIAN_HELLO = 1,
    GUARDIAN_WATCHDOG,
    GUARDIAN_ARM,
    GUARDIAN_DISARM,
    GUARDIAN_QUERY,
};

struct guardian_head {
    uint32_t magic;
    uint16_t version, op;
    uint64_t number; /* request ID, repeated in the answer */
};

struct guardian_request {
    struct guardian_head head;
    char group[GUARDIAN_NAME_MAX]; /* NUL-terminated group name; "" for HELLO and WATCHDOG */
    int64_t until_ms;  /* ARM: time (CLOCK_BOOTTIME) at which the guardian stops the group */
    int64_t epoch;     /* ARM: the group's ownership epoch; 0: not yet the owner */
    int32_t budget_ms; /* ARM: time allowed for the stop; WATCHDOG: the timeout */
    char path[GUARDIAN_PATH_MAX]; /* WATCHDOG: path of the device */
};

struct guardian_message {
    struct guardian_request request;
    char stop_list[STOP_LIST_MAX]; /* ARM: optional NUL-terminated commands that stop the group */
};

enum guardian_result {
    GUARDIAN_DONE = 1,    /* the request succeeded */
    GUARDIAN_REFUSED,     /* the request was refused; `text` has the reason */
    GUARDIAN_BUSY,        /* another batond is already connected */
    GUARDIAN_BAD_REQUEST, /* malformed request or other version; the connection is closed */
};

enum guardian_state {
    GUARDIAN_NONE = 0, /* the guardian does not know the group */
    GUARDIAN_DISARMED, /* the guardian has no deadline for the group, and has not stopped it */
    GUARDIAN_ARMED,
    GUARDIAN_FIRING, /* the deadline has passed, and the guardian is stopping the service */
    GUARDIAN_FIRED,  /* the guardian has stopped the service successfully */
    GUARDIAN_FAILED, /* the stop failed; the guardian retries until success or a new request */
};

struct guardian_answer {
    struct guardian_head head;     /* operation and request ID, copied from the request */
    int32_t result;                /* enum guardian_result */
    int32_t state;                 /* enum guardian_state of the group */
    uint64_t instance;             /* guardian ID; a new ID means that all armed state was lost */
    int64_t until_ms, epoch;       /* deadline and epoch of the last ARM request */
    int64_t fired_ms, finished_ms; /* start and end time of the guardian's stop of the group */
    int64_t uid;                   /* user ID under which the guardian runs the stop commands */
    char text[256]; /* NUL-terminated reason of a refusal, or outcome of the stop, or "" */
};

/* Validates a request: version, sizes, string termination, times and addresses. Returns NULL if it
 * is valid, else a static description of the problem. Reads at most `size` bytes. */
const char *guardian_validate_request(const void *message, size_t size);

/* Validates an answer. Returns NULL if it is valid, else a static error message. */
const char *guardian_validate_answer(const void *message, size_t size);

/* Zeroes `request` and sets its header and group. Returns false if the group name is too long. */
bool guardian_request_init(
    struct guardian_request *request, enum guardian_op op, uint64_t number, const char *group);

/* Splits "CIDR INTERFACE" in place, and returns the interface; "" if there is none. */
const char *guardian_split_address(char *value);

/* Parses "10.9.0.100/24" or "fd00::9/64" into the family (AF_INET or AF_INET6), 4 or 16 bytes and
 * the prefix length. Returns false if `text` is invalid. */
bool guardian_parse_cidr(const char *text, int *family, unsigned char bytes[16], int *prefix_len);

#endif
