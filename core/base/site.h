/* A group and its nodes, as the configuration describes them. Policy, group, controller, pool and
 * simulator all borrow this one description; its strings must outlive them. */
#ifndef BATON_BASE_SITE_H
#define BATON_BASE_SITE_H

#include <stdbool.h>
#include <stdint.h>

#define SITE_NODES_MAX      16
#define SITE_PING_HOSTS_MAX 8
#define SITE_ADDRESSES_MAX  64 /* floating addresses of one group */
#define SITE_RESOURCES_MAX  32 /* its other resources; likewise its requirements */

struct world_pair {
    const char *name, *value;
};

struct site_node {
    const char *name, *address;
    const char *transport; /* "local", "ssh"; "winrm" and "ssh-powershell" (Windows); "peer": only
                              that node's own batond acts there */
    int priority;          /* 1: the preferred primary */
    const char *identity;  /* NULL, or the file of the key for ssh */
    uint32_t way;          /* hash of its address and transport */
    int login_port;        /* of ssh or WinRM; 0: the configuration names none */
};

/* Where the configuration has a <set>. */
struct site_origin {
    const char *value; /* the same pointer as in `param`, unless --set or a scenario replaced it */
    char *file;
    int line;
};

struct site_address {
    const char *ip;        /* with its prefix length */
    const char *interface; /* on the nodes, or NULL */
    int line;              /* in the configuration; 0: unknown */
};

/* A child of <resources>, a <require> or a <fence>. Lua gives it a meaning. */
struct site_element {
    const char *tag; /* "unit" */
    const char *file;
    int line;
    int n_attributes, n_settings, n_hosts;
    const struct world_pair *attribute;
    const struct world_pair *setting; /* its <set> children; "NODE/NAME" with node= */
    const struct world_pair *host;    /* name and address of each <host> of a <fence> */
};

struct site {
    const char *group;
    const char *self;      /* peers: the node whose batond this is; NULL: one acts on all */
    bool shared;           /* several controllers share the groups */
    bool ask;              /* failover="ask": a failover waits for a person */
    const char *floating;  /* the first floating address, "10.9.0.100/24", or NULL */
    const char *interface; /* of the first floating address, or NULL */
    const char *share;     /* path on the nodes, or NULL */
    const char *gateway;   /* address to ask "am I cut off?", or NULL */
    int n_further;         /* floating addresses after the first; site_address() gives all */
    const struct site_address *further;
    int n_resources, n_requirements, n_fences;
    const struct site_element *resource; /* in start order; each address is one element */
    const struct site_element *requirement;
    const struct site_element *fence; /* the levels, in their order */
    int n_ping_hosts;
    const char *ping_host[SITE_PING_HOSTS_MAX]; /* "address:port" each */
    int n_nodes;
    struct site_node node[SITE_NODES_MAX]; /* in the order of the group's nodes */
    uint32_t
        token_directory[SITE_NODES_MAX];  /* hash of the directory of each node's fencing token */
    const char *ssh_user[SITE_NODES_MAX]; /* "": the default of ssh; NULL: it is no "ssh" node */
    /* The only controller runs on that node, so nobody handles the node's death. */
    bool is_controller[SITE_NODES_MAX];
    int edits, renames; /* only in the simulator: see sim/scenario/edit.c */
    int n_params;
    const struct world_pair *param; /* <set name= value=/>: what `param` holds in Lua */
    int n_origins;
    const struct site_origin *origin; /* of the first ones of `param` */
    int n_secrets;
    const char *const *secret; /* names of configured secrets */
};

/* The value of an attribute, or NULL. */
const char *site_attribute(const struct site_element *element, const char *name);

int site_n_addresses(const struct site *site);

/* `i` is less than site_n_addresses. */
struct site_address site_address(const struct site *site, int i);

#define SITE_ADDRESSES_TEXT_MAX (SITE_ADDRESSES_MAX * 50)
/* All floating addresses with blanks between, "10.9.0.100/24 fd00::100/64". Returns `text`. */
const char *site_addresses_text(const struct site *site, char text[SITE_ADDRESSES_TEXT_MAX]);

#endif
