/* The folder conf.d beside the configuration: more groups and secrets, in files of their own. */
#include "config/read.h"

#include "base/text.h"
#include "config/xml/schema.h"
#include "config/xml/xml.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Hidden files are left out, because editors keep their locks and copies in them. */
static int is_part(const struct dirent *entry)
{
    return fnmatch("*.xml", entry->d_name, FNM_PERIOD) == 0;
}

static void parts_read_one(const char *file, struct config *config, struct report *report)
{
    xmlDoc *doc = xml_read(file, report);

    if (doc == NULL) {
        return;
    }
    files_check(FILES_READABLE, "this file", file, file, 0, report);
    schema_explain(doc, file, report);
    read_part(doc, file, config, report);
    schema_validate(doc, file, report);
    xmlFreeDoc(doc);
}

static void parts_read_folder(const char *folder, struct config *config, struct report *report)
{
    struct dirent **entry;
    int count = scandir(folder, &entry, is_part, versionsort);

    if (count < 0) {
        report_add(
            report, BATON_IO, folder, 0, "can't be listed: %s; check who may read it",
            strerror(errno));
        return;
    }
    for (int i = 0; i < count; i++) {
        char *file = text_format("%s/%s", folder, entry[i]->d_name);

        parts_read_one(file, config, report);
        free(file);
        free(entry[i]);
    }
    free((void *)entry);
}

void conf_d_read(struct config *config, struct report *report)
{
    char *folder = files_resolve(config->file, "conf.d");
    struct stat status;

    /* A folder that exists and can't be read is an error: nobody would watch its groups. */
    if (lstat(folder, &status) == 0 &&
        files_check(FILES_FOLDER, "the folder", folder, config->file, 0, report)) {
        parts_read_folder(folder, config, report);
    }
    free(folder);
}
