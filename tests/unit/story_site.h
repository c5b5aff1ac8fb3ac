/* The group "mail" on server01, server02 and so on, in the order of their priorities. */
#ifndef BATON_TESTS_STORY_SITE_H
#define BATON_TESTS_STORY_SITE_H

#include "base/site.h"

static inline struct site story_site(int n_nodes)
{
    static const char *const names[SITE_NODES_MAX] = {
        "server01", "server02", "server03", "server04", "server05", "server06",
        "server07", "server08", "server09", "server10", "server11", "server12",
        "server13", "server14", "server15", "server16"};
    struct site site = {.group = "mail", .n_nodes = n_nodes};

    for (int i = 0; i < n_nodes; i++) {
        site.node[i] = (struct site_node){.name = names[i], .priority = i + 1};
    }
    return site;
}

#endif
