/* The configuration: one XML file and those in conf.d beside it, validated against the shipped
 * RELAX NG schema.
 *
 * Read with libxml2 without network, without external entities, with bounded expansion
 * and size. Every error names file and line. What the schema can't say (addresses that
 * parse, names that are unique, files that exist and are safe) is checked after it, all
 * errors are collected, not only the first.
 *
 * Secrets are never in the file: <secret name= file=/> names a file that nobody but its
 * owner (root or the daemon's user) may read or write, or it is refused.
 */
#ifndef BATON_CONFIG_CONFIG_H
#define BATON_CONFIG_CONFIG_H

#include "base/error.h"
#include "engine/group/group.h"
#include "engine/lease/lease.h"
#include "engine/policy/policy.h"

#define CONFIG_READY_MS ((int64_t)600000)

/* A row for each transport: its constant CONFIG_ID, and its name, which is that of its element in
 * <node>. live/node/transport.h says how to add one. */
#define CONFIG_TRANSPORTS(ROW)                                                                     \
    ROW(LOCAL, local)                                                                              \
    ROW(SSH, ssh)                                                                                  \
    ROW(WINRM, winrm)

#define CONFIG_TRANSPORT_ID(ID, name) CONFIG_##ID,
enum config_transport {
    CONFIG_TRANSPORTS(CONFIG_TRANSPORT_ID)
    /* No transport: among peers, all nodes but this one. Also the number of transports. */
    CONFIG_PEER
};
extern const char *const config_transport_names[CONFIG_PEER + 1];

#define CONFIG_WINRM_HTTP_PORT  5985
#define CONFIG_WINRM_HTTPS_PORT 5986

enum config_winrm_scheme {
    CONFIG_EITHER = 0, /* the one at which WinRM answers; http is tried first */
    CONFIG_HTTP,
    CONFIG_HTTPS,
};

enum config_winrm_auth {
    CONFIG_NEGOTIATE = 0, /* Kerberos */
    CONFIG_BASIC
};

struct config_node {
    char *name, *address;
    int priority;
    int line;
    enum config_transport transport;
    struct {
        char *user;        /* NULL: ssh's own default */
        int port;          /* 0: ssh's own default */
        char *identity;    /* NULL or a file */
        char *known_hosts; /* NULL or a file */
        char *config;      /* NULL or an ssh_config file (ssh -F) */
        char *host;        /* NULL: the node's address; else where ssh connects to */
        bool powershell;   /* a Windows server */
    } ssh;
    struct {
        char *user;   /* "baton", "EXAMPLE\\baton" or "baton@EXAMPLE.ORG" */
        char *secret; /* name of the password's <secret>; NULL: there is a keytab */
        char *keytab; /* for Kerberos, instead of a password; NULL: none */
        enum config_winrm_auth auth;
        enum config_winrm_scheme scheme;
        int port;          /* 0: 5985 for http, 5986 for https */
        char *ca_file;     /* NULL: the system's */
        char *fingerprint; /* NULL, or SHA-256 of the node's certificate, 64 small hex digits:
                              then nothing else of the certificate is looked at */
        char *host;        /* NULL, or the node's name in its certificate and in Kerberos. The
                              connection goes to the node's address */
    } winrm;
};

struct config_group {
    char *name;
    char *file;         /* that has it: the configuration's own, or one in conf.d */
    uint64_t text_hash; /* of the file's name and the whole element: has somebody changed it? */
    int line;
    int n_resources, n_requirements, n_fences;
    struct site_element *resource, *requirement, *fence;
    int n_addresses;                  /* floating ones, in the order of the file */
    struct site_address *address;     /* borrows from `resource` */
    const char *floating, *interface; /* borrowed from the first address; NULL if there is none */
    char *share, *gateway;
    char *share_user, *share_secret; /* by which Windows nodes log in at the share; NULL: none */
    char *
        token_directory; /* see config_token_directory; NULL: the default; "": no tokens are kept */
    int n_ping_hosts;
    char *ping_host[SITE_PING_HOSTS_MAX];
    int64_t
        ready_every_ms; /* all checks of readiness are made within that, default 10 min; 0: none */
    char *policy_file;
    size_t memory_max;
    int instructions_max;
    int n_params;
    struct world_pair *param;
    struct site_origin *origin; /* one for each of `param` */
    int n_nodes;                /* in order of priority, then of the file */
    struct config_node node[GROUP_NODES_MAX];
    int n_hosts;
    struct config_node
        *host;    /* the <host>s of all its fences: they run commands, and never serve */
    bool ask;     /* failover="ask" */
    bool enabled; /* IsEnabled of a failoverConfig.xml, where one is named */
    int self;     /* among peers: which of the nodes this is, or GROUP_NOBODY: the group is none
                     of this node's business */
};

struct config_secret {
    char *name, *file;
};

/* <etcd>: the store of <peers> or of <controllers>. */
struct config_etcd {
    int line;
    int n_endpoints;
    char **endpoint;                             /* "https://10.0.0.1:2379" */
    char *prefix;                                /* of all keys; default "/baton" */
    char *ca_file, *certificate_file, *key_file; /* of the store; NULL: none */
    char *user, *password_secret;                /* NULL: no authentication */
};

/* Of a pool's ttl: to let go of all groups, and for clocks that differ. */
#define CONFIG_POOL_STOP_MS   1000
#define CONFIG_POOL_MARGIN_MS 1000

/* <controllers>: several of them share the groups, each acts on all nodes of those it has. */
struct config_pool {
    int line;
    char *self; /* name of this controller; NULL where config_load was not told */
    struct config_etcd etcd;
    int64_t ttl_ms, renew_ms; /* of this controller's lease */
};

/* <peers>: a Baton on every node, the baton in etcd. */
struct config_peers {
    int line;
    char *self; /* name of this node; NULL where config_load was not told */
    struct config_etcd etcd;
    struct lease_times times;
    bool guardian;         /* default true; tests and simulator may do without */
    char *guardian_socket; /* default STATE/guardian.sock */
    char *watchdog;        /* device file, NULL: none; its time is times.watchdog_ms */
    bool failsafe;         /* <failsafe>: the rest is for it */
    int failsafe_port;     /* 7400 */
    char *failsafe_ca, *failsafe_certificate, *failsafe_key;
    char *health_address; /* NULL: there is no <health>. */
    int health_port;
};

/* Who comes with a certificate of <api client-ca=>: its common name. */
struct config_api_client {
    char *name;
    bool may_act; /* operator; else observer */
};

#define CONFIG_API_PORT        7443
#define CONFIG_API_CERTIFICATE "api.crt" /* in the state directory, if <api> names none */

struct config_api {
    int line; /* 0: the file says nothing of it */
    bool enabled;
    char *address; /* default 127.0.0.1 */
    int port;
    char *certificate, *key; /* NULL: its own, made in the state directory */
    char *client_ca;         /* NULL: none is asked for a certificate */
    int n_clients;
    struct config_api_client *client;
};

enum config_log_to {
    CONFIG_LOG_STDERR = 0,
    CONFIG_LOG_SYSLOG,
    CONFIG_LOG_JOURNALD
};

struct config {
    char *file;
    char *user;                /* NULL: batond stays who started it */
    char *state_directory;     /* default /var/lib/baton */
    char *control_socket;      /* default /run/baton/control.sock */
    struct config_api api;     /* over https */
    char *lua_directory;       /* default: where Baton is installed */
    char *hooks_directory;     /* default /etc/baton/hooks */
    char *hooks_user;          /* NULL: hooks run as the daemon's own user */
    int64_t hooks_deadline_ms; /* default 10000 */
    enum config_log_to log_to;
    int log_level;   /* enum world_level */
    int64_t keep_ms; /* observations in the journal, default 7 days */
    int n_secrets;
    struct config_secret *secret;
    const char **secret_name;   /* [n_secrets], for policy_site; borrows from `secret` */
    struct config_peers *peers; /* NULL: a controller acts on all nodes */
    struct config_pool *pool;   /* NULL: … and there is but one, with the baton in its journal */
    int n_groups;
    struct config_group *group;
};

/* Read and check `file`. On error nothing is returned and the error has one line for
 * each thing wrong, "file:line: what; what to do", as many as it can hold. Relative paths
 * in it are relative to the file; a policy that isn't there is looked for among the
 * shipped ones too. Blocks; for start and reload only. */
enum baton_err config_load(const char *file, struct config **out, struct baton_error *error);

/* The same on one of the nodes. Among peers that is the node `self`; NULL: the one that the
 * file says, or else the one with the name of this machine, whole or up to its first dot. One
 * that no group has is refused. With <controllers> it is the name of this one, which no group need
 * have. Without either a `self` is refused.
 *
 * config_load asks for none, so that a configuration can be checked and simulated anywhere: then
 * all nodes are CONFIG_PEER, and a site's `self` is the group's first node. */
enum baton_err config_load_as(
    const char *file, const char *self, struct config **out, struct baton_error *error);
void config_free(struct config *config);

/* The store; NULL: there is none. */
static inline const struct config_etcd *config_etcd(const struct config *config)
{
    return config->peers != NULL  ? &config->peers->etcd
           : config->pool != NULL ? &config->pool->etcd
                                  : NULL;
}

/* Is it a group that the Baton here has to care for: enabled, and among peers of this node? */
bool config_is_ours(const struct config *config, const struct config_group *group);

/* Does an interface of this machine have this IP address? False for NULL, names and loopback. */
bool config_is_own_address(const char *text);

/* What a policy may see of a group. Borrows from `config`. `secrets` gets the names. */
void config_site(const struct config *config, const struct config_group *group, struct site *site);

/* The three settings of a SmarterMail failoverConfig.xml, found by local name at any
 * depth; a setting that is there twice is refused. Strings are owned by the caller, NULL
 * where the file doesn't have them; `is_enabled` is false only where it says False. */
struct config_failover {
    char *shared_system_files_path, *failover_ip_address;
    bool is_enabled, has_enabled;
};
enum baton_err config_parse_failover(
    const char *text, size_t len, struct config_failover *out, struct baton_error *error);

/* The shipped schema, built into the program. */
const char *config_schema(size_t *len);

/* A hash of transport, address, host and port: if it changes, another machine may be meant. */
uint32_t config_node_endpoint_hash(const struct config_node *node);
/* Do the nodes of the group keep fencing tokens? */
bool config_keeps_tokens(const struct config *config, const struct config_group *group);
/* The directory in which the node keeps the group's fencing token, malloc'd; "": there is none. */
char *config_token_directory(
    const struct config *config, const struct config_group *group, const struct config_node *node);
/* Are its commands run by PowerShell, over WinRM or over ssh? */
static inline bool config_node_is_windows(const struct config_node *node)
{
    return node->transport == CONFIG_WINRM || node->ssh.powershell;
}
/* Could its commands run under sudo? On the local node batond has given up that right. */
static inline bool config_node_can_sudo(const struct config_node *node)
{
    return node->transport != CONFIG_LOCAL && !config_node_is_windows(node);
}
/* Do they, by the group's setting `sudo`? */
bool config_uses_sudo(const struct config_group *group, const struct config_node *node);

/* By name; NULL if there is none, or if an argument is NULL. A fence's host counts as a node. */
const struct config_group *config_find_group(const struct config *config, const char *name);
const struct config_node *config_find_node(const struct config_group *group, const char *name);

#endif
