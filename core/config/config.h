/* Loads the configuration: one XML file and the files in conf.d beside it, validated against the
 * shipped RELAX NG schema.
 *
 * libxml2 parses the files without network access or entities, and with a size limit. Rules that
 * the schema can't express (valid addresses, unique names, files that exist and are safe) are
 * checked in code. All errors are collected, each with its file and line.
 *
 * The configuration contains no secrets: <secret name= file=/> names a file that only its owner
 * (root or the daemon's user) may read or write. */
#pragma once

#include "base/error.h"
#include "engine/group/group.h"
#include "engine/policy/policy.h"

#define CONFIG_READY_MS        ((int64_t)600000)
#define CONFIG_STATE_DIRECTORY "/var/lib/baton" /* the default */

/* One row per transport: the suffix of its CONFIG_ constant, and the name of its element in <node>.
 * live/node/transport.h explains how to add a transport. */
#define CONFIG_TRANSPORTS(ROW)                                                                     \
    ROW(LOCAL, local)                                                                              \
    ROW(SSH, ssh)                                                                                  \
    ROW(WINRM, winrm)

#define CONFIG_TRANSPORT_ID(ID, name) CONFIG_##ID,
enum config_transport {
    CONFIG_TRANSPORTS(CONFIG_TRANSPORT_ID) CONFIG_TRANSPORT_COUNT
};
extern const char *const config_transport_names[CONFIG_TRANSPORT_COUNT];

#define CONFIG_WINRM_HTTP_PORT  5985
#define CONFIG_WINRM_HTTPS_PORT 5986

#define CONFIG_NO_WINRM                                                                            \
    "WinRM needs libcurl 7.84 or newer, so that no command runs twice. Use <ssh>, or build Baton " \
    "on a newer system; see baton-nodes(7)"

enum config_winrm_scheme {
    CONFIG_EITHER = 0, /* WinRM: whichever the host offers */
    CONFIG_HTTP,
    CONFIG_HTTPS,
};

enum config_winrm_auth {
    CONFIG_NEGOTIATE = 0, /* Kerberos authentication */
    CONFIG_BASIC
};

struct config_node {
    char *name, *address;
    int priority;
    int line;
    enum config_transport transport;
    struct {
        char *user;        /* login name; NULL: ssh's default */
        int port;          /* 0: ssh's default port */
        char *identity;    /* path of the private key, or NULL */
        char *known_hosts; /* path of a known_hosts file, or NULL */
        char *config;      /* path of an ssh_config file (ssh -F), or NULL */
        char *host;        /* host that ssh connects to; NULL: the node's address */
        bool powershell;   /* the node runs Windows, and commands use PowerShell */
    } ssh;
    struct {
        char *user;   /* such as "baton", "EXAMPLE\\baton" or "baton@EXAMPLE.ORG" */
        char *secret; /* name of the <secret> with the password; NULL if a keytab is used */
        char *keytab; /* path of a Kerberos keytab that replaces the password, or NULL */
        enum config_winrm_auth auth;
        enum config_winrm_scheme scheme;
        int port;      /* 0: 5985 for http, 5986 for https */
        char *ca_file; /* path of the CA certificate; NULL: the system's CAs */
        /* SHA-256 of the node's certificate as 64 lower-case hex digits, or NULL. If it is set, no
         * other property of the certificate is verified. */
        char *fingerprint;
        /* The node's name in its certificate and in Kerberos, or NULL. The connection still goes to
         * the node's address. */
        char *host;
    } winrm;
};

struct config_group {
    char *name;
    char *file;            /* file that defines the group: the main file, or one in conf.d */
    uint64_t text_hash;    /* hash of the file name and the <group> element, to detect edits */
    uint64_t content_hash; /* hash of what the element says, to compare the members of a pool */
    int line;
    int n_resources, n_requirements, n_fences, n_attributes;
    struct site_element *resource, *requirement, *fence, *attribute;
    int n_addresses;                  /* number of floating addresses */
    struct site_floating_ip *address; /* in file order; the strings belong to `resource` */
    const char *floating, *interface; /* IP and interface of the first address, or NULL */
    char *share, *gateway;
    char *share_user, *share_secret; /* Windows nodes' file share login; NULL: none */
    char *token_directory; /* of the fencing tokens; NULL: the default; "": none are kept */
    int n_ping_hosts;
    char *ping_host[SITE_PING_HOSTS_MAX];
    int64_t ready_every_ms; /* interval in which all readiness checks run; default 10 min; 0: off */
    char *policy_file;
    size_t memory_max;
    int instructions_max;
    int n_params;
    struct world_pair *param;
    struct site_origin *origin; /* file and line of each policy setting in `param` */
    int n_nodes;                /* sorted by priority, but the only controller's machine is last */
    struct config_node node[GROUP_NODES_MAX];
    int n_hosts;
    struct config_node *host; /* <host> elements of the fences; they never run the service */
    bool ask;                 /* failover="ask": a failover needs an operator's approval */
    bool enabled; /* false with `awaits`, or if SmarterMail's failoverConfig.xml says so */
    char *awaits; /* what must first bring the data to the share: "init", "migrate" or "copy" */
};

struct config_secret {
    char *name, *file;
};

#define CONFIG_RECEIVERS_MAX 16

/* The mail, the webhook or the heartbeat of a <notify>. */
struct config_receiver {
    int line;
    const char *program; /* the hook in hooks/lib that sends a message */
    char *target;        /* the value of mail=, webhook= or heartbeat= */
    char *settings;      /* lines of "NAME = VALUE" for the program */
    int n_secrets;
    struct world_pair secret[2]; /* further settings, each with the name of its <secret> */
};

/* The <etcd> element of <controllers>. */
struct config_etcd {
    int line;
    int n_endpoints;
    char **endpoint;                             /* URLs such as "https://10.0.0.1:2379" */
    char *prefix;                                /* prefix of all keys; default "/baton" */
    char *ca_file, *certificate_file, *key_file; /* TLS files for connections to etcd; NULL: none */
    char *user, *password_secret;                /* NULL: no authentication */
};

/* Time reserved in a controller's lease TTL for releasing all groups, and for clock drift. */
#define CONFIG_POOL_STOP_MS   1000
#define CONFIG_POOL_MARGIN_MS 1000

#define CONFIG_MEMBERS_MAX    256

/* A <member> of <controllers>: a machine that is meant to run batond. */
struct config_member {
    char *name, *address;
};

/* <controllers>: a pool of controllers that share the groups. Each group has one controller. */
struct config_pool {
    int line;
    char *self; /* name of this controller; may be NULL after config_load */
    struct config_etcd etcd;
    int64_t ttl_ms, renew_ms; /* TTL and renewal interval of this controller's lease */
    int n_members;            /* 0: the members are not listed */
    struct config_member *member;
};

/* An API client, identified by the common name of a certificate signed by <api client-ca=>. */
struct config_api_client {
    char *name;
    bool may_act; /* true for the role "operator", false for "observer" */
};

#define CONFIG_API_PORT        7443
#define CONFIG_API_CERTIFICATE "api.crt" /* the default, in the state directory */

struct config_api {
    int line; /* line of <api>; 0 if the element is absent */
    bool enabled;
    char *address; /* listen address; default 127.0.0.1 */
    int port;
    char *certificate, *key; /* TLS files; NULL: generated in the state directory */
    char *client_ca;         /* CA of client certificates; NULL: none is requested */
    int n_clients;
    struct config_api_client *client;
    bool admits_hooks;      /* <hooks role="operator">: they may send commands to the socket */
    const char *hooks_user; /* as in struct config */
};

enum config_log_to {
    CONFIG_LOG_STDERR = 0,
    CONFIG_LOG_SYSLOG,
    CONFIG_LOG_JOURNALD
};

struct config_source { /* one XML file, as it was read */
    const char *file, *text;
};

struct config {
    char *file;
    int n_sources; /* the main file, and then those of conf.d */
    struct config_source *source;
    struct snapshot *snapshot; /* see config/snapshot.h; may be NULL, except in a daemon */
    bool is_copy;              /* loaded from saved sources instead of the files */
    char *user;                /* user that batond switches to; NULL: no switch */
    char *state_directory;     /* default /var/lib/baton */
    char *control_socket;      /* default /run/baton/control.sock */
    struct config_api api;     /* the HTTPS API and web page */
    char *lua_directory;       /* default: the installed Lua library */
    char *hooks_directory;     /* default /etc/baton/hooks */
    char *hooks_user;          /* NULL: hooks run as the daemon's own user */
    int64_t hooks_deadline_ms; /* timeout of a hook; default 10000 */
    enum config_log_to log_to;
    int log_level;   /* enum world_level */
    int64_t keep_ms; /* retention of probe results in the journal; default 7 days */
    int n_receivers;
    struct config_receiver *receiver;
    struct config_receiver *heartbeat; /* gets no messages; NULL: none */
    int n_secrets;
    struct config_secret *secret;
    const char **secret_name; /* names of all <secret>s, borrowed from `secret` */
    struct config_pool *pool; /* NULL without <controllers> */
    int n_groups;
    struct config_group *group;
    struct config_block *blocks; /* all strings, arrays and structs that the members point to */
};

/* Reads and checks the configuration `file`. On failure `*out` is NULL, and the error has one line
 * "file:line: problem; advice" per problem, as many as fit. Relative paths are relative to the
 * file; a policy that is not found there is looked up among the shipped ones. Blocks, so it is only
 * for start and reload. */
enum baton_err config_load(const char *file, struct config **out, struct baton_error *error);

/* Like config_load, but for a daemon that will use the configuration on this machine.
 *
 * With <controllers>, `self` names this controller. If it is NULL, the name is self= of that
 * element, or else the host name up to its first dot. Without <controllers>, `self` must be NULL.
 */
enum baton_err config_load_for_daemon(
    const char *file, const char *self, struct config **out, struct baton_error *error);
/* Like config_load_for_daemon. Takes over `snapshot`, which may have been given files. */
enum baton_err config_load_snapshot(
    const char *file, const char *self, struct snapshot *snapshot, struct config **out,
    struct baton_error *error);
/* Like config_load, for a command that contacts no server, and may run on any machine. The keys,
 * secrets, certificates and users need not exist. Takes over `snapshot`, which may be NULL. */
enum baton_err config_load_offline(
    const char *file, struct snapshot *snapshot, struct config **out, struct baton_error *error);
/* Loads a configuration from the sources of an earlier one, which must outlive the result. */
enum baton_err config_load_copy(
    struct config_source *source, int count, struct config **out, struct baton_error *error);
void config_free(struct config *config);

/* Both return a copy of `text` that config_free frees, or NULL for NULL.
 * config_adopt_text also frees the malloc'd `text`. Never free() the copy. */
char *config_copy_text(struct config *config, const char *text);
char *config_adopt_text(struct config *config, char *text);

/* Returns the etcd settings, or NULL if the configuration uses no etcd. */
static inline const struct config_etcd *config_etcd(const struct config *config)
{
    return config->pool != NULL ? &config->pool->etcd : NULL;
}

/* Returns true if an interface of this machine has this IP address; false for NULL, host names and
 * loopback addresses. */
bool config_is_local_address(const char *text);

/* Puts the nodes into the order that the file gives them, also the controller's machine. */
void config_sort_by_priority(struct config_group *group);

/* Fills `site` with the description of a group that policies see. Borrows from `config`. */
void config_describe_group(
    const struct config *config, const struct config_group *group, struct site *site);

/* The three settings of SmarterMail's failoverConfig.xml, found by local name at any depth. A
 * duplicate setting is an error. The caller frees the strings, which are NULL if missing.
 * `is_enabled` is false only if the file has IsEnabled set to False. */
struct config_failover {
    char *shared_system_files_path, *failover_ip_address;
    bool is_enabled, has_enabled;
};
enum baton_err config_parse_smartermail(
    const char *text, size_t len, struct config_failover *out, struct baton_error *error);

/* Returns the text of the RELAX NG schema that is built into the program. */
const char *config_get_schema(size_t *len);

/* Hashes a node's transport, address, host and port. A new hash may mean a different machine. */
uint32_t config_node_endpoint_hash(const struct config_node *node);
/* Returns true if the nodes of the group store fencing tokens. */
bool config_uses_tokens(const struct config_group *group);
/* Returns the malloc'd directory of the group's fencing token on `node`; "" if none is kept. */
char *config_token_directory(
    const struct config *config, const struct config_group *group, const struct config_node *node);
/* Returns true if the node's commands are run by PowerShell, over WinRM or ssh. */
static inline bool config_node_is_windows(const struct config_node *node)
{
    return node->transport == CONFIG_WINRM || node->ssh.powershell;
}
/* Returns true if the node's commands can use sudo. On the local node, no_new_privs prevents it. */
static inline bool config_node_supports_sudo(const struct config_node *node)
{
    return node->transport != CONFIG_LOCAL && !config_node_is_windows(node);
}
/* Returns true if the group's setting `sudo` is on and the node can use sudo. */
bool config_node_uses_sudo(const struct config_group *group, const struct config_node *node);

/* Returns the path of a shipped file or directory, such as "lua": the installed one, or for a
 * program in the build folder the one in its source tree. The caller frees the result. */
char *config_shipped_path(const char *name);

/* Find a group, or a node or fence host, by name. Return NULL if not found or given NULL. */
const struct config_group *config_find_group(const struct config *config, const char *name);
const struct config_node *config_find_node(const struct config_group *group, const char *name);
