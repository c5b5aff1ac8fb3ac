/* The power fence of `baton new` and `baton add`: IPMI, a fence agent or Hyper-V.
 *
 *   new_fence.c    chooses the fences, and describes those that need no hardware
 *   new_power.c    gets a power fence's settings and password
 *   new_agent.c    asks a fence agent for its parameters, and for a server's status
 *   new_element.c  prints the <fence>, and compares the settings with a configured one
 *   new_proof.c    tries the fence's status; switches nothing */
#pragma once

#include "baton/wizard/new.h"

#define POWER_PASSWORD_FLAG "--fence-password-file"

/* ---- new_power.c ---- */

/* Takes "ipmi", "hyper-v", or the name or path of an agent. Returns false for any other word. */
bool new_select_power(struct wizard *wizard, const char *word);
/* Reads --set and the password file. The servers must have their names. */
bool new_read_power_options(struct wizard *wizard);
/* Asks for the settings that are missing. */
bool new_complete_power(struct wizard *wizard);
/* Forgets the fence. Its settings become the proposals for the next one. */
void new_drop_power(struct wizard *wizard);
/* Returns the server's own setting, or else the common one, or NULL. `server` may be NULL. */
const char *new_get_setting(const json_t *settings, const char *server, const char *name);

/* ---- new_agent.c ---- */

/* Returns an object with the agent's parameters: true for one that is required and has no default.
 * Returns NULL with an error if the agent can't be run. */
json_t *new_list_parameters(struct wizard *wizard);
/* Fails unless the agent prints "Status: ON". An empty script has the exit code of "on" too. */
bool new_confirm_agent_status(
    struct wizard *wizard, struct context *trial, const struct new_server *server);

/* ---- new_element.c ---- */

/* Returns true for a setting that is an attribute of <fence>, and no parameter of its device. */
bool new_is_power_attribute(const char *name);

/* ---- new_proof.c ---- */

/* Fails unless the fence says "on" for each server, and could prove a power-off. */
bool new_try_power(struct wizard *wizard);
