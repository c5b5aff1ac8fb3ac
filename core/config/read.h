/* Converts the XML document to a struct config and checks it. Private to core/config. */
#pragma once

#include "config/config.h"
#include "config/xml/report.h"
#include "system/trust.h"

#include <libxml/tree.h>
#include <stdbool.h>

struct reader {
    const char *file;
    struct config *config;
    struct report *report;
};

/* Like realloc, but config_free frees the block. `block` is NULL or a result of this function. */
void *config_realloc(struct config *config, void *block, size_t size);

/* Reads the user of <daemon> in advance, so that files owned by that user are trusted. */
void read_daemon_user(const xmlDoc *doc);

/* Fills `config` from the XML document and conf.d as far as possible; adds errors to `report`. */
void read_config(const xmlDoc *doc, const char *file, struct config *config, struct report *report);

/* Adds the groups and secrets of one file in conf.d; conf_d_read calls this for each file. */
void read_included_document(
    const xmlDoc *doc, const char *file, struct config *config, struct report *report);
void conf_d_read(struct config *config, struct report *report);
/* Parses a file, and adds it to the configuration's sources. A copy uses its saved source instead.
 */
xmlDoc *config_parse_source(struct config *config, const char *file, struct report *report);

/* Checks the whole configuration for duplicates, contradictions and missing references. */
void check_config(const struct config *config, struct report *report);

/* Checks that the Lua and hook directories, which may be defaults, are safe for a daemon to use. */
void check_code_directories(const struct config *config, struct report *report);

/* Returns `path` as a malloc'd absolute path, resolved relative to the directory of `file`. */
char *files_resolve_path(const char *file, const char *path);

/* Checks that a file is readable and satisfies `rule`. With report.check_trust, also checks each
 * parent directory, and treats TRUST_LOOSE as TRUST_FILE. */
bool files_check_permissions(
    enum trust_rule rule, const char *what, const char *path, const char *file, int line,
    struct report *report);

/* Returns true if the configuration is loaded by config_load_offline. */
bool files_is_offline(const struct report *report);

/* Checks the file at `path`, which the attribute `name` names for a later use. Returns the path to
 * use, which the configuration owns. Only a saved configuration may get another. */
char *files_use_named(
    const struct reader *r, const xmlNode *node, const char *name, enum trust_rule rule,
    char *path);

/* Returns `path`, malloc'd. Offline, a path in /etc/baton means the file of that name beside the
 * configuration, if there is one. */
char *files_find_in_checkout(const struct config *config, const char *path);

/* Returns the path of a policy, relative to the configuration or among the shipped policies.
 * Reports an error if neither exists. */
char *files_find_policy(const char *file, const char *policy, int line, struct report *report);

void api_read_config(const struct reader *r, const xmlNode *node);
void notify_read_config(const struct reader *r, const xmlNode *node);
void notify_check_secrets(const struct config *config, struct report *report);
void controllers_read_config(const struct reader *r, const xmlNode *node);
void controllers_check_config(const struct config *config, struct report *report);
/* Sets this controller's name in the pool: `self` (--node), else self= in XML, else the host
 * name. */
void controllers_identify_self(
    struct config *config, bool for_daemon, const char *self, struct report *report);

void etcd_read_config(const struct reader *r, const xmlNode *node, struct config_etcd *etcd);
/* Checks that the <secret> with etcd's password exists. */
void etcd_check_secret(
    const struct config *config, const struct config_etcd *etcd, struct report *report);

void resources_read_config(const struct reader *r, const xmlNode *node, struct config_group *group);
/* Appends a <require> or <fence> element to `list`. */
void resources_read_element(
    const struct reader *r, const xmlNode *node, struct site_element **list, int *count);
/* Uses `ip`, which has no prefix length, for the group's first <address> unless that already has an
 * ip. Adds an <address> if the group has none. Returns the first address's resulting ip. */
const char *resources_set_default_ip(
    const struct reader *r, const xmlNode *node, struct config_group *group, const char *ip);
/* Fills the group's list of addresses. Call it once, after the whole group has been read. */
void resources_list_addresses(struct config *config, struct config_group *group);

void winrm_read_config(const struct reader *r, const xmlNode *node, struct config_node *to);
/* Checks the logins for WinRM and Windows shares, and that each secret they name exists. */
void winrm_check_logins(const struct config *config, struct report *report);
/* Returns the node's WinRM port; 0 if either 5985 or 5986 may be used. */
int winrm_get_port(const struct config_node *node);

/* Reads SmarterMail's failoverConfig.xml. Returns false after adding errors to `report`. */
bool smartermail_read_config(const char *file, struct config_failover *out, struct report *report);
void smartermail_fini(struct config_failover *failover);

/* Returns the malloc'd path of the share that contains SmarterMail's system files. Removes a final
 * "Service" directory, which policies append themselves; other paths are unchanged. */
char *smartermail_share_path(const char *system_files);

/* Reads an <attribute> of the node `name`. */
void resources_read_attribute(
    const struct reader *r, const xmlNode *node, const char *name, struct config_group *group);
