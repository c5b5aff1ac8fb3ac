/* Takes names and addresses out of a report. The same one always becomes the same stand-in, so the
 * report still shows what belongs together. */
#ifndef BATON_VERIFY_REDACT_H
#define BATON_VERIFY_REDACT_H

#include <stdbool.h>
#include <stdio.h>

struct redact;

struct redact *redact_new(void);
void redact_free(struct redact *redact);

/* Each word of `text` is a name, in any case, and becomes "KIND1", "KIND2" and so on. NULL is fine.
 */
void redact_name(struct redact *redact, const char *kind, const char *text);
/* Find the names in what a server has said: DOMAIN\account, \\server\share, user@domain,
 * the folders of a path, and words in capitals. */
void redact_learn(struct redact *redact, const char *text);
/* Write `text` without those names, and without any IP or MAC address, domain name, or SID of a
 * domain. In a `script` only what stands in single quotes can be a name. */
void redact_write(struct redact *redact, FILE *out, const char *text, bool script);

#endif
