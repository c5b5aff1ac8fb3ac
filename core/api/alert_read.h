/* What monitoring systems send when something is down, or well again, read into one form.
 *
 *   Alertmanager   its webhook, version 4 (Grafana sends the same):
 * {"alerts":[{"status":"firing",…}]} PRTG           "Execute HTTP Action": a form,
 * status=%laststatus&host=%host&… SolarWinds     "Send a GET or POST Request": a form, or flat JSON
 *   anything else  {"status":"down","node":"server01","text":"…"}, or the same as a form
 *
 * Pure: it makes no system call, keeps nothing and decides nothing. A server that the alarm names
 * is looked for among the group's nodes, by name or address; what is none of them is the service.
 */
#ifndef BATON_API_ALERT_READ_H
#define BATON_API_ALERT_READ_H

#include "base/error.h"
#include "engine/policy/policy.h"

#define ALERT_READ_MAX 256 /* in one message */

enum alert_status {
    ALERT_CLEAR = 0,
    ALERT_DOWN,
    ALERT_NEITHER /* "Warning", "Paused", a test of the template … */
};

struct alert_read {
    enum alert_status status;
    char said[32]; /* the status as it was sent */
    int node;      /* or GROUP_NOBODY: it speaks of the service */
    char by[24];   /* "Alertmanager" …; "" where it doesn't say */
    char name[GROUP_NAME_MAX];
    char text[GROUP_TEXT_MAX / 2];
    int64_t since_ms; /* wall time; 0: it does not say */
};

struct alert_list {
    int count;
    struct alert_read *alert; /* freed by alert_list_free */
};

/* Read a message. `type` is its Content-Type, NULL or "" where it has none: then it is told by its
 * first letter. BATON_INVALID with what is wrong and how a right one looks, BATON_LIMIT where there
 * are too many. An Alertmanager that says nothing of any alarm is fine: none. */
enum baton_err alert_read_body(
    const char *type, const char *body, size_t len, const struct site *site, struct alert_list *out,
    struct baton_error *error);
void alert_list_free(struct alert_list *list);

/* A status in words. False: it is no word that we know. */
bool alert_read_status(const char *text, enum alert_status *status);

/* "%host", "${N=SwisEntity;M=IP_Address}": what the sender should have filled in. */
bool alert_is_placeholder(const char *text);

/* The node that `text` names: by its name, also with a domain, by its address, or by either with a
 * port or in a URL. GROUP_NOBODY where it is none. */
int alert_read_node(const char *text, const struct site *site);

#endif
