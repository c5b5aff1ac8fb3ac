/* Tests that an edit of the configuration keeps all other bytes. */
#include "baton/cli/xml_edit.h"
#include "unit.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define HEAD "<?xml version='1.0'?>\n<group note='a > b'><!-- <node name=\"a\"/> -->\n"

static struct xml_span find_node(const char *text, const char *name)
{
    return xml_edit_find(text, (struct xml_span){0, SIZE_MAX}, "node", "name", name);
}

TEST(a_removal_takes_the_lines_and_keeps_the_comments)
{
    char *text = strdup(HEAD "  <node hostname='b' name = 'a'>\n <ssh/></node>\n  <node "
                             "name='b'><!-- </node> --></node>\n</group>");

    xml_edit_remove(&text, find_node(text, "b"));
    xml_edit_remove(&text, find_node(text, "a"));
    ck_assert_str_eq(text, HEAD "  <!-- </node> -->\n</group>");
    ck_assert_uint_eq(find_node(text, "a").end, 0);
    free(text);
}

TEST(an_addition_follows_the_comment_of_its_neighbour)
{
    char *text = strdup(HEAD "\t<node name='a'\n host='x'/> <!-- rack 1 -->\n</group>");

    xml_edit_set(&text, xml_edit_append(&text, find_node(text, "a"), "<node/>"), "name", "b&\"");
    xml_edit_set(&text, find_node(text, "a"), "host", NULL);
    xml_edit_set(&text, find_node(text, "a"), "name", "c");
    ck_assert_str_eq(
        text,
        HEAD "\t<node name=\"c\"/> <!-- rack 1 -->\n\t<node name=\"b&amp;&quot;\"/>\n</group>");
    free(text);
}

static const struct {
    const char *text, *before, *edited;
} additions[] = {
    {"<g>\n\t<a/> <!-- of a -->\n\t<!-- of b -->\n\t<b><a/></b>\n</g>", "b",
     "<g>\n\t<a/> <!-- of a -->\n\t<n>\n\t</n>\n\t<!-- of b -->\n\t<b><a/></b>\n</g>"},
    {"<g>\r\n <b/>\r\n</g>", "b", "<g>\r\n <n>\r\n </n>\r\n <b/>\r\n</g>"},
    {"<g>\n <b/>\n <!-- <c/> -->\n</g>", "c", "<g>\n <b/>\n <n>\n </n>\n <!-- <c/> -->\n</g>"},
    {"<g><b/></g>", "c", "<g><b/>\n  <n>\n  </n></g>"},
    {" <g x='/'/><b/>", "c", " <g x='/'>\n   <n>\n   </n>\n </g><b/>"},
};

TEST_EACH(a_child_gets_the_indent_of_its_siblings_and_leaves_them_their_comments, COUNT(additions))
{
    char *text = strdup(additions[_i].text);
    struct xml_span parent = xml_edit_find(text, (struct xml_span){0, SIZE_MAX}, "g", NULL, NULL);

    xml_edit_add_child(
        &text, parent, xml_edit_find(text, parent, additions[_i].before, NULL, NULL),
        "<n>\n</n>\n");
    ck_assert_str_eq(text, additions[_i].edited);
    free(text);
}
