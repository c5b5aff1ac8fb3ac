#include "config/resources.h"

#include "base/memory.h"
#include "base/text.h"
#include "config/xml/value.h"
#include "config/xml/xml.h"
#include "engine/world.h"

#include <limits.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>

#define PAIRS_MAX 64 /* attributes of an element, and <set>s in it */

static void free_const(const void *memory)
{
    free((void *)(uintptr_t)memory);
}

/* Takes ownership of `name` and `value`. Adds nothing if one of them is NULL. */
static void add_pair(
    const struct reader *r, const xmlNode *node, const struct world_pair **list, int *count,
    char *name, char *value)
{
    struct world_pair *more =
        name != NULL && value != NULL
            ? attribute_room(r, node, (void *)(uintptr_t)*list, *count, PAIRS_MAX, sizeof *more)
            : NULL;

    if (more == NULL) {
        free(name);
        free(value);
        return;
    }
    more[(*count)++] = (struct world_pair){name, value};
    *list = more;
}

static void add_attribute(
    const struct reader *r, const xmlNode *node, struct site_element *element, const char *name,
    char *value)
{
    add_pair(r, node, &element->attribute, &element->n_attributes, strdup(name), value);
}

static struct site_element *add_element(
    const struct reader *r, const xmlNode *node, const char *tag, struct site_element **list,
    int *count)
{
    *list = attribute_room(r, node, *list, *count, INT_MAX, sizeof **list);
    (*list)[*count] =
        (struct site_element){.tag = strdup(tag), .file = strdup(r->file), .line = xml_line(node)};
    return &(*list)[(*count)++];
}

static void read_setting(const struct reader *r, const xmlNode *node, struct site_element *element)
{
    char *name = attribute_text(r, node, "name"), *host = attribute_text(r, node, "node");

    if (name != NULL && host != NULL) {
        char *key = text_format("%s/%s", host, name);

        free(name);
        name = key;
    }
    free(host);
    if (name != NULL && names_find(NAMES_OF(element->setting, element->n_settings), name) >= 0) {
        report_add(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<set>: \"%s\" is set twice: keep one", name);
    }
    add_pair(r, node, &element->setting, &element->n_settings, name, xml_attribute(node, "value"));
}

static void read_element(
    const struct reader *r, const xmlNode *node, struct site_element **list, int *count)
{
    struct site_element *element = add_element(r, node, (const char *)node->name, list, count);

    for (const xmlAttr *attr = node->properties; attr != NULL; attr = attr->next) {
        const char *name = (const char *)attr->name;

        add_attribute(r, node, element, name, attribute_text(r, node, name));
    }
    for (const xmlNode *child = attribute_next_element(node->children); child != NULL;
         child = attribute_next_element(child->next)) {
        if (attribute_element_is(child, "set")) {
            read_setting(r, child, element);
        } else if (attribute_element_is(child, "host")) {
            add_pair(
                r, child, &element->host, &element->n_hosts, xml_attribute(child, "name"),
                xml_attribute(child, "address"));
        }
    }
}

/* ---- Addresses ---- */

static bool is_address(const struct site_element *element)
{
    return strcmp(element->tag, "address") == 0;
}

/* `ip` and `interface` may be NULL. Returns false if the group has too many addresses. */
static bool add_address(
    const struct reader *r, const xmlNode *node, struct config_group *group, const char *ip,
    const char *interface)
{
    struct site_element *element;

    if (group->n_addresses == SITE_ADDRESSES_MAX) {
        report_add(
            r->report, BATON_LIMIT, r->file, xml_line(node),
            "a group has at most %d floating addresses: remove some", SITE_ADDRESSES_MAX);
        return false;
    }
    group->n_addresses++;
    element = add_element(r, node, "address", &group->resource, &group->n_resources);
    /* Policies compare addresses with what the servers print, which is the short spelling. */
    add_attribute(r, node, element, "ip", ip != NULL ? value_canonical(ip) : NULL);
    add_attribute(r, node, element, "interface", interface != NULL ? strdup(interface) : NULL);
    return true;
}

/* Returns NULL if there is no valid label. Older kernels and ifconfig need the interface's name in
 * it, and the colon. */
static char *read_label(const struct reader *r, const xmlNode *node, const char *interface)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:";
    char *label = attribute_text(r, node, "label");
    size_t len = interface != NULL ? strlen(interface) : 0;

    if (label != NULL && (len == 0 || strncmp(label, interface, len) != 0 || label[len] != ':' ||
                          strlen(label) >= IF_NAMESIZE || label[strspn(label, allowed)] != '\0')) {
        attribute_report_wrong(
            r, node, "label", label,
            "the interface's name, a colon and a word, like eth0:mail, at most 15 characters");
        free(label);
        return NULL;
    }
    return label;
}

/* ip= is a list, separated by blanks or commas. Each item becomes an element of its own. */
static void read_address(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    char *list = attribute_text(r, node, "ip"), *rest = NULL;
    char *interface = attribute_checked(r, node, "interface", value_interface);
    const char *ip = list != NULL ? strtok_r(list, ", ", &rest) : NULL, *wants;
    char *label = read_label(r, node, interface);

    if (ip == NULL) {
        add_address(r, node, group, NULL, interface);
    }
    for (; ip != NULL; ip = strtok_r(NULL, ", ", &rest)) {
        if (!value_prefixed(ip, &wants)) {
            attribute_report_wrong(r, node, "ip", ip, wants);
        } else if (!add_address(r, node, group, ip, interface)) {
            break;
        } else if (label != NULL && strchr(ip, ':') == NULL) { /* IPv6 has no labels. */
            add_attribute(
                r, node, &group->resource[group->n_resources - 1], "label", strdup(label));
        }
    }
    free(label);
    free(list);
    free(interface);
}

const char *resources_default_address(
    const struct reader *r, const xmlNode *node, struct config_group *group, const char *ip)
{
    struct site_element *first;

    if (group->n_addresses == 0) {
        add_address(r, node, group, NULL, NULL);
    }
    for (first = group->resource; !is_address(first); first++) {
    }
    if (site_attribute(first, "ip") == NULL) {
        char *prefixed = text_format("%s/%d", ip, strchr(ip, ':') != NULL ? 128 : 32);

        add_attribute(r, node, first, "ip", value_canonical(prefixed));
        free(prefixed);
    }
    return site_attribute(first, "ip");
}

void resources_list_addresses(struct config_group *group)
{
    int count = 0;

    group->address = memory_zeroed((size_t)group->n_addresses + 1, sizeof group->address[0]);
    for (int i = 0; i < group->n_resources; i++) {
        const struct site_element *element = &group->resource[i];

        if (is_address(element)) {
            group->address[count++] = (struct site_address){
                site_attribute(element, "ip"), site_attribute(element, "interface"), element->line};
        }
    }
    group->floating = group->address[0].ip;
    group->interface = group->address[0].interface;
}

/* ---- The lists ---- */

void resources_parse(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    for (const xmlNode *child = attribute_next_element(node->children); child != NULL;
         child = attribute_next_element(child->next)) {
        if (attribute_element_is(child, "address")) {
            read_address(r, child, group);
        } else if (group->n_resources - group->n_addresses < SITE_RESOURCES_MAX) {
            read_element(r, child, &group->resource, &group->n_resources);
        } else {
            report_add(
                r->report, BATON_LIMIT, r->file, xml_line(child),
                "a group has at most %d resources besides its addresses: remove some",
                SITE_RESOURCES_MAX);
            return;
        }
    }
}

void resources_read_element(
    const struct reader *r, const xmlNode *node, struct site_element **list, int *count)
{
    if (*count == SITE_RESOURCES_MAX) {
        report_add(
            r->report, BATON_LIMIT, r->file, xml_line(node),
            "a group has at most %d <%s>: remove some", SITE_RESOURCES_MAX,
            (const char *)node->name);
        return;
    }
    read_element(r, node, list, count);
}

static void free_pairs(const struct world_pair *pair, int count)
{
    for (int i = 0; i < count; i++) {
        free_const(pair[i].name);
        free_const(pair[i].value);
    }
    free_const(pair);
}

static void free_elements(struct site_element *element, int count)
{
    for (int i = 0; i < count; i++) {
        free_const(element[i].tag);
        free_const(element[i].file);
        free_pairs(element[i].attribute, element[i].n_attributes);
        free_pairs(element[i].setting, element[i].n_settings);
        free_pairs(element[i].host, element[i].n_hosts);
    }
    free(element);
}

void resources_free(struct config_group *group)
{
    free_elements(group->resource, group->n_resources);
    free_elements(group->requirement, group->n_requirements);
    free_elements(group->fence, group->n_fences);
    free(group->address);
}
