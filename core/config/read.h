/* Private to core/config: from the document to struct config, and what must be true. */
#ifndef BATON_CONFIG_READ_H
#define BATON_CONFIG_READ_H

#include "config/config.h"
#include "config/xml/report.h"

#include <libxml/tree.h>
#include <stdbool.h>

/* The user of <daemon>: his files may be trusted. */
void read_user(const xmlDoc *doc);

/* Fill `config` from the document and conf.d, as far as it can be read; what can't is reported. */
void read_config(const xmlDoc *doc, const char *file, struct config *config, struct report *report);

/* Add the groups and secrets of one file of conf.d; conf_d_read does that for each file. */
void read_part(const xmlDoc *doc, const char *file, struct config *config, struct report *report);
void conf_d_read(struct config *config, struct report *report);

/* What one element can't say: what is there twice, what contradicts, what is missing. */
void check_config(const struct config *config, struct report *report);

/* Folders that it does not name, where whoever reads it acts by it. */
void check_defaults(const struct config *config, struct report *report);

/* `path` as seen from the folder of `file`, absolute; owned by the caller. */
char *files_resolve(const char *file, const char *path);

/* May we rely on this file? Each reports with the line where it is named. */
enum files_rule {
    FILES_READABLE = 0, /* a file that can be read and that not everybody may write; for those who
                           act by it as FILES_TRUSTED */
    FILES_TRUSTED, /* readable, and only its owner, root or we may write it or a folder on the way
                      to it */
    FILES_SECRET,  /* trusted, and only its owner may read it */
    FILES_FOLDER,  /* a folder that only its owner, root or us, may write */
};
bool files_check(
    enum files_rule rule, const char *what, const char *path, const char *file, int line,
    struct report *report);

/* The file of a policy: beside the configuration, or shipped. Reports where there is none. */
char *files_policy(const char *file, const char *policy, int line, struct report *report);

/* A failoverConfig.xml, with what is wrong in `report`; false then. */
bool smartermail_read(const char *file, struct config_failover *out, struct report *report);
void smartermail_fini(struct config_failover *failover);

/* The share that has these system files, owned by the caller. They are in its folder Service, which
 * policies add themselves; a path that ends otherwise is taken as it is. */
char *smartermail_share(const char *system_files);

#endif
