/* What etcd reports about itself: its members, its alarms, its size and its history.
 *
 * Each function reads one answer, and leaves the report as it is where the answer has no such
 * information. Pure: no I/O, no clock.
 */
#ifndef BATON_LIVE_ETCD_GATEWAY_REPORT_H
#define BATON_LIVE_ETCD_GATEWAY_REPORT_H

#include <stdbool.h>
#include <stdint.h>

#define ETCD_MEMBERS_MAX     16
#define ETCD_MEMBER_URLS_MAX 6
#define ETCD_URL_MAX         288

struct etcd_member { /* a voting member; learners are left out */
    char name[64];
    int n_urls;
    char url[ETCD_MEMBER_URLS_MAX][ETCD_URL_MAX]; /* client URLs, then peer URLs */
};

struct etcd_server { /* what one endpoint reports */
    char url[ETCD_URL_MAX];
    bool silent;                     /* the endpoint gave no HTTP answer at all */
    int64_t size_bytes, quota_bytes; /* of its database; quota 0: not known */
    int64_t revision;                /* 0: not known */
    int64_t compacted;               /* revision up to which the history is gone; 0: never */
    bool auto_compaction;            /* its command line turns that on */
};

struct etcd_report {
    int n_members; /* 0: not known */
    struct etcd_member member[ETCD_MEMBERS_MAX];
    char listed_by[ETCD_URL_MAX]; /* the endpoint that gave the member list */
    bool no_space;                /* the alarm NOSPACE is raised */
    int n_servers;
    struct etcd_server server[ETCD_MEMBERS_MAX];
    char error[256]; /* why the member list is not known */
};

/* The answer to POST /v3/cluster/member/list. */
void etcd_read_members(const char *body, struct etcd_report *report);
/* The answer to POST /v3/maintenance/status. */
void etcd_read_status(const char *body, struct etcd_report *report);
/* The answer to GET /metrics. Before 3.6 only this page has the quota. */
void etcd_read_metrics(const char *body, struct etcd_server *server);
/* The answer to GET /debug/vars. It has the command line; etcd shows neither its environment nor
 * its configuration file. */
void etcd_read_vars(const char *body, struct etcd_server *server);

#endif
