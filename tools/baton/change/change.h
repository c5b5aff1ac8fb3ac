/* `baton add`, `replace` and `remove`: one change in which a server may come, and a server or a
 * group may go. `baton accept` edits the configuration in the same way.
 *
 *   change.c          the main sequence: the plan, the moves, the reload
 *   change_config.c   edits, writes and restores the files on this machine
 *   change_address.c  recognizes a server at a new address
 *   change_join.c     prepares and checks the new server
 *   change_member.c   `baton add` of a server that is a member already
 *   change_parts.c    `baton add` of a fence, a side service or a receiver
 *   change_unit.c     inspects and prepares that side service
 *   change_accept.c   `baton accept`
 *   change_leave.c    takes Baton's files and keys off the old servers
 *
 * All that comes before the reload is undone if a step fails, except a move. */
#pragma once

#include "baton/cli/context.h"
#include "baton/cli/xml_edit.h"
#include "baton/wizard/new.h"

struct change {
    struct wizard wizard; /* its only server, if any, is the new one; see `adds_parts` */
    struct args daemon;   /* for requests to batond */
    const char *old;      /* the name of the server that goes, or NULL */
    bool removes_group;
    bool accepts;        /* only the setting `accepted` changes */
    bool adds_parts;     /* no server comes, and the wizard's servers are the group's nodes */
    bool unit_follows;   /* the side service starts after the group's units */
    bool is_reinstalled; /* the new server is the old one's machine, and keeps its name */
    bool is_renumbered;  /* likewise, and only its address is new */
    int n_groups;
    const struct config_group **group;       /* the groups concerned, as they are now */
    const struct config_group *with_postfix; /* the one that moves Postfix, or NULL */
    json_t *status;
    char **old_xml; /* each file of the configuration, byte for byte */
    char **xml;     /* the new text of each file of the configuration; NULL: it goes */
    int n_drafts;
    struct config_source *draft;
    struct config *wanted; /* loaded from `draft` */
    json_t *saved;         /* by path: the text that a file had before it was written */
    json_t *running;       /* names of units on the new server */
    json_t *enabled;       /* its Windows services that start at boot */
    json_t *staying;       /* by name: groups that keep running on a "reinstalled" server */
    json_t *left;          /* by server: why it could not be cleaned */
    bool has_paused, has_moved;
};

/* Returns the node whose login and fence settings the new server gets in that group. */
const struct config_node *change_find_model(
    const struct change *change, const struct config_group *group);

bool change_fetch_status(struct change *change);
/* Returns NULL unless batond guards that group. */
const json_t *change_get_status(const struct change *change, int group);
bool change_is_wanted_running(const json_t *status);
/* Has batond load the written files. */
bool change_activate(struct change *change);
/* Waits until batond has checked the nodes, and prints the groups' headlines. */
void change_report_result(struct change *change);
/* Prints that the configuration needs no edit. Returns the exit code. */
int change_report_unchanged(const struct change *change);
/* Undoes a change that has failed before its reload. Returns a sentence about what remains. */
const char *change_undo(struct change *change);

/* Returns the old server in batond's status, or NULL. */
const json_t *change_find_old_status(const struct change *change, int group);

/* Returns true if the old server runs that group's service. */
bool change_runs_on_old(const struct change *change, int group);

/* Returns the index of that group's active node, or GROUP_NOBODY. */
int change_find_owner(const struct change *change, int group);
/* Returns false also if batond has no status of the group. */
bool change_moves_only_addresses(const struct change *change, int group);

/* ---- change_config.c ---- */

/* Builds and loads the new configuration, in memory. */
bool change_edit_config(struct change *change);
/* Its first and last step: fills `old_xml` and `xml`, and loads `xml` as `draft` and `wanted`. */
bool change_read_config(struct change *change);
bool change_load_edits(struct change *change);
struct xml_span change_find_group(const char *text, const struct config_group *group);
bool change_fail_edit(struct change *change, const char *file);
bool change_write_config(struct change *change);
/* Replaces the node's line in its known_hosts by `line`, which may be "". */
bool change_write_host_key(struct change *change, const struct config_node *node, const char *line);
bool change_restore_files(struct change *change);

/* ---- change_address.c ---- */

/* Returns a line for known_hosts if the machine at `new` presents a host key that the text
 * `known_hosts` has for `old`; otherwise NULL. The caller frees it. */
char *change_find_same_key(
    const struct config_node *node, const char *known_hosts, const char *old, const char *new);

/* ---- change_join.c ---- */

/* Logs in to the new server, and finds its name and the state of the groups' units. */
bool change_inspect_server(struct change *change, const char *host);
void change_print_joining(const struct change *change);
bool change_prepare_server(struct change *change);
bool change_restore_server(struct change *change);

/* ---- change_member.c ---- */

/* Returns true if the host is a node of the group `name`, or with NULL of every group. */
bool change_is_member(const struct config *config, const char *name, const char *host);
/* Succeeds if such a host has the given fence settings, and batond uses it. Changes nothing. Prints
 * the result, and returns the exit code. */
int change_confirm_member(struct wizard *wizard, const char *name, const char *host);

/* ---- change_parts.c, change_unit.c ---- */

/* `group` may be NULL. Prints the result, and returns the exit code. */
int change_add_parts(struct change *change, const char *group);
bool change_inspect_units(struct change *change, const char *units);
/* Edits the text of the group's file. */
void change_edit_units(const struct change *change, char **text);
void change_print_units_plan(const struct change *change);
bool change_prepare_units(struct change *change);
/* Fails unless batond has seen that the group, with its new units, leaves no data behind. */
bool change_observe_units(struct change *change);

/* ---- change_accept.c ---- */

/* Prints the result, and returns the exit code. */
int change_accept(struct change *change, const char *group);

/* ---- change_leave.c ---- */

void change_print_leaving(const struct change *change);
/* Cleans the servers that the groups have left, and prints what remains to be done by hand. */
void change_clean_servers(struct change *change);
