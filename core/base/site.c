#include "base/site.h"

#include <stdio.h>
#include <string.h>

const char *site_element_attribute(const struct site_element *element, const char *name)
{
    for (int i = 0; i < element->n_attributes; i++) {
        if (strcmp(element->attribute[i].name, name) == 0) {
            return element->attribute[i].value;
        }
    }
    return NULL;
}

int site_count_floating_ips(const struct site *site)
{
    return site->floating != NULL ? 1 + site->n_further : 0;
}

struct site_floating_ip site_get_floating_ip(const struct site *site, int i)
{
    return i == 0 ? (struct site_floating_ip){site->floating, site->interface, 0}
                  : site->further[i - 1];
}

const char *site_format_floating_ips(const struct site *site, char text[SITE_ADDRESSES_TEXT_MAX])
{
    size_t len = 0;

    text[0] = '\0';
    for (int i = 0; i < site_count_floating_ips(site) && len < SITE_ADDRESSES_TEXT_MAX; i++) {
        len += (size_t)snprintf(
            text + len, SITE_ADDRESSES_TEXT_MAX - len, "%s%s", i > 0 ? " " : "",
            site_get_floating_ip(site, i).ip);
    }
    return text;
}
