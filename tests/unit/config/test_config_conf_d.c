/* The folder conf.d beside a configuration. */
#include "fixtures/config_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PART(name, inside)                                                                         \
    "<group name='" name "'>\n<policy file='../p.lua'/>\n" inside NODES "</group>\n"

static const char *const files[] = {
    "conf.d/a.xml", "conf.d/b.xml", "conf.d/.a.xml", "conf.d/a.xml.dpkg-old"};

static void part(int file, const char *text)
{
    put(files[file], text, strlen(text), 0644);
}

static void set_up(void)
{
    config_setup();
    ck_assert_int_eq(mkdir(in("conf.d"), 0755), 0);
}

static void tear_down(void)
{
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        unlink(in(files[i]));
    }
    config_teardown();
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(its_groups_and_secrets_follow_those_of_the_configuration)
{
    put("token", "x", 1, 0600);
    part(1, "<baton><secret name='s' file='../token'/>" PART("db", "") PART("dns", "") "</baton>");
    part(0, PART("web", ""));
    part(2, "an editor's lock");
    part(3, "an old copy");
    loads(GOOD);
    ck_assert_int_eq(config->n_groups, 4);
    ck_assert_str_eq(config->group[0].name, "mail");
    ck_assert_str_eq(config->group[1].name, "web");
    ck_assert_str_eq(config->group[1].file, in("conf.d/a.xml"));
    ck_assert_str_eq(config->group[1].policy_file, in("conf.d/../p.lua"));
    ck_assert_str_eq(config->group[3].name, "dns");
    ck_assert_str_eq(config->secret_name[0], "s");
}

TEST(it_may_have_all_groups_but_there_must_be_one)
{
    refused("<baton/>", 1, "needs a <group>: add it here, or as a file in conf.d");
    part(0, PART("web", ""));
    loads("<baton/>");
    refused(PART("db", ""), 1, "put this file into conf.d");
}

static const struct {
    const char *text, *error;
} wrong[] = {
    {"<group name='web'>", "conf.d/a.xml:1: not well-formed"},
    {"<web/>", "conf.d/a.xml:1: the outermost element is <web>"},
    {PART("web", "<adress/>\n"), "conf.d/a.xml:3: unknown element <adress>"},
    {PART("web", "<gateway address='10.9.0.1'/>\n"), "conf.d/a.xml:4: <gateway> has the address"},
    {PART("web", "<share path='\\\\N\\s' user='u' password='p'/>"), "conf.d/a.xml:1: <share> of"},
    {PART("mail", ""), "conf.d/a.xml:1: two groups are named \"mail\""},
    {PART("mail", ""), "/baton.xml:2"},
    {"<baton>\n<daemon user='root'/></baton>", "conf.d/a.xml:2: a file in conf.d holds only"},
};

TEST_EACH(an_error_names_the_file_that_has_it, COUNT(wrong))
{
    part(0, wrong[_i].text);
    refused(GOOD, 0, wrong[_i].error);
}

TEST(what_others_may_write_is_refused)
{
    part(0, PART("web", ""));
    chmod(in(files[0]), 0666);
    refused(GOOD, 0, "conf.d/a.xml: this file");
    chmod(in(files[0]), 0644);
    chmod(in("conf.d"), 0777);
    refused(GOOD, 0, "the folder");
}

TEST(a_link_to_a_missing_folder_is_no_empty_folder)
{
    rmdir(in("conf.d"));
    ck_assert_int_eq(symlink("unmounted", in("conf.d")), 0);
    refused(GOOD, 0, "conf.d: No such file");
}
