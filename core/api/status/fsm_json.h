/* The tables of the machine and of the group's decisions as JSON, for `baton fsm --json` and the
 * API. */
#ifndef BATON_API_STATUS_FSM_JSON_H
#define BATON_API_STATUS_FSM_JSON_H

#include <jansson.h>

/* [{"id","from":[STATE,…],"event","needs":[FACT,…],"bars":[FACT,…],"to":STATE,"why"}] */
json_t *control_json_machine(void);

/* {"facts":[{"name","meaning"}],"rows":[{"id","needs":[FACT,…],"bars":[FACT,…],"operation","server","why"}]}
 * `server` is missing where the order is for none. */
json_t *control_json_decisions(void);

#endif
