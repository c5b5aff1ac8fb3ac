/* Converts arbitrary bytes to a JSON string, which must be valid UTF-8. */
#ifndef BATON_BASE_TEXT_JSON_H
#define BATON_BASE_TEXT_JSON_H

#include <jansson.h>

/* Returns `text` as a JSON string, with invalid UTF-8 repaired. Never returns NULL. */
json_t *text_to_json(const char *text);

#endif
