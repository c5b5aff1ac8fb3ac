/* Reading XML that is not trusted: no network, no DOCTYPE (so no entities, internal or
 * external, and no expansion), a bounded size. */
#ifndef BATON_CONFIG_XML_XML_H
#define BATON_CONFIG_XML_XML_H

#include "config/xml/report.h"

#include <libxml/tree.h>
#include <stdint.h>

#define XML_SIZE_MAX ((size_t)16 << 20) /* some 40,000 groups */

/* The document of a file, freed with xmlFreeDoc; NULL with what is wrong in `report`. */
xmlDoc *xml_read(const char *file, struct report *report);
/* The same of a text; `file` names it in the report. */
xmlDoc *xml_parse(const char *text, size_t len, const char *file, struct report *report);

/* An attribute's value, freed with free(); NULL if it isn't there. */
char *xml_attribute(const xmlNode *node, const char *name);

int xml_line(const xmlNode *node);

/* Goes on from `hash` with the text of an element and all that is in it. */
uint64_t xml_hash(uint64_t hash, const xmlNode *node);

#endif
