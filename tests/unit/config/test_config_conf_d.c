/* Tests the conf.d directory next to the main configuration file. */
#include "fixtures/config_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define GROUP_XML(name, inside)                                                                    \
    "<group name='" name "'>\n<policy file='../p.lua'/>\n" inside NODES "</group>\n"

static const char *const files[] = {
    "conf.d/a.xml", "conf.d/b.xml", "conf.d/.a.xml", "conf.d/a.xml.dpkg-old"};

static void write_conf_file(int file, const char *text)
{
    write_file(files[file], text, strlen(text), 0644);
}

static void set_up(void)
{
    config_setup();
    ck_assert_int_eq(mkdir(get_path("conf.d"), 0755), 0);
}

static void tear_down(void)
{
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        unlink(get_path(files[i]));
    }
    config_teardown();
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(conf_d_groups_and_secrets_follow_those_of_the_main_file)
{
    write_file("token", "x", 1, 0600);
    write_conf_file(
        1, "<baton><secret name='s' file='../token'/>" GROUP_XML("db", "")
               GROUP_XML("dns", "") "</baton>");
    write_conf_file(0, GROUP_XML("web", ""));
    write_conf_file(2, "an editor's lock");
    write_conf_file(3, "an old copy");
    expect_loads(GOOD);
    ck_assert_int_eq(config->n_groups, 4);
    ck_assert_str_eq(config->group[0].name, "mail");
    ck_assert_str_eq(config->group[1].name, "web");
    ck_assert_str_eq(config->group[1].file, get_path("conf.d/a.xml"));
    ck_assert_str_eq(config->group[1].policy_file, get_path("conf.d/../p.lua"));
    ck_assert_str_eq(config->group[3].name, "dns");
    ck_assert_str_eq(config->secret_name[0], "s");
}

TEST(the_main_file_needs_no_group)
{
    expect_loads("<baton/>");
    write_conf_file(0, GROUP_XML("web", ""));
    expect_loads("<baton/>");
    expect_refused(GROUP_XML("db", ""), 1, "put this file into conf.d");
}

static const struct {
    const char *text, *error;
} wrong[] = {
    {"<group name='web'>", "conf.d/a.xml:1: not well-formed"},
    {"<web/>", "conf.d/a.xml:1: the outermost element is <web>"},
    {GROUP_XML("web", "<adress/>\n"), "conf.d/a.xml:3: unknown element <adress>"},
    {GROUP_XML("web", "<gateway address='10.9.0.1'/>\n"),
     "conf.d/a.xml:4: <gateway> has the address"},
    {GROUP_XML("web", "<share path='\\\\N\\s' user='u' password='p'/>"),
     "conf.d/a.xml:1: <share> of"},
    {GROUP_XML("mail", ""), "conf.d/a.xml:1: two groups are named \"mail\""},
    {GROUP_XML("mail", ""), "/baton.xml:2"},
    {"<baton>\n<daemon user='root'/></baton>", "conf.d/a.xml:2: a file in conf.d holds only"},
};

TEST_EACH(an_error_names_the_file_that_has_it, COUNT(wrong))
{
    write_conf_file(0, wrong[_i].text);
    expect_refused(GOOD, 0, wrong[_i].error);
}

TEST(world_writable_file_or_directory_is_refused)
{
    write_conf_file(0, GROUP_XML("web", ""));
    chmod(get_path(files[0]), 0666);
    expect_refused(GOOD, 0, "conf.d/a.xml: this file");
    chmod(get_path(files[0]), 0644);
    chmod(get_path("conf.d"), 0777);
    expect_refused(GOOD, 0, "the directory");
}

TEST(dangling_conf_d_symlink_is_an_error)
{
    rmdir(get_path("conf.d"));
    ck_assert_int_eq(symlink("unmounted", get_path("conf.d")), 0);
    expect_refused(GOOD, 0, "conf.d: No such file");
}
