/* Converts the node state machine and the decision table to JSON, for `baton fsm --json` and the
 * API. */
#pragma once

#include <jansson.h>

/* Returns the transitions of the node state machine:
 * [{"id","from":[STATE,…],"event","needs":[FACT,…],"excludes":[FACT,…],"to":STATE,"why"}] */
json_t *fsm_json_transitions(void);

/* Returns the decision table: {"facts":[{"name","meaning"}],
 * "rows":[{"id","needs":[FACT,…],"excludes":[FACT,…],"operation","server","why"}]}.
 * "server" is missing if the operation applies to no node. */
json_t *fsm_json_decisions(void);

/* Returns the condition table: {"rows": [{"id", "name", "if", "condition", "until"}]}. */
json_t *fsm_json_conditions(void);
json_t *fsm_json_holds(void);
