#include "base/site.h"

#include <stdio.h>
#include <string.h>

const char *site_attribute(const struct site_element *element, const char *name)
{
    for (int i = 0; i < element->n_attributes; i++) {
        if (strcmp(element->attribute[i].name, name) == 0) {
            return element->attribute[i].value;
        }
    }
    return NULL;
}

int site_n_addresses(const struct site *site)
{
    return site->floating != NULL ? 1 + site->n_further : 0;
}

struct site_address site_address(const struct site *site, int i)
{
    return i == 0 ? (struct site_address){site->floating, site->interface, 0}
                  : site->further[i - 1];
}

const char *site_addresses_text(const struct site *site, char text[SITE_ADDRESSES_TEXT_MAX])
{
    size_t len = 0;

    text[0] = '\0';
    for (int i = 0; i < site_n_addresses(site) && len < SITE_ADDRESSES_TEXT_MAX; i++) {
        len += (size_t)snprintf(
            text + len, SITE_ADDRESSES_TEXT_MAX - len, "%s%s", i > 0 ? " " : "",
            site_address(site, i).ip);
    }
    return text;
}
