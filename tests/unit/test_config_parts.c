/* The folder conf.d beside a configuration. */
#include "config_fixture.h"

#include <check.h>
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

START_TEST(its_groups_and_secrets_follow_those_of_the_configuration)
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
END_TEST

START_TEST(it_may_have_all_groups_but_there_must_be_one)
{
    refused("<baton/>", 1, "needs a <group>: add it here, or as a file in conf.d");
    part(0, PART("web", ""));
    loads("<baton/>");
    refused(PART("db", ""), 1, "put this file into conf.d");
}
END_TEST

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

START_TEST(an_error_names_the_file_that_has_it)
{
    part(0, wrong[_i].text);
    refused(GOOD, 0, wrong[_i].error);
}
END_TEST

START_TEST(what_others_may_write_is_refused)
{
    part(0, PART("web", ""));
    chmod(in(files[0]), 0666);
    refused(GOOD, 0, "conf.d/a.xml: this file");
    chmod(in(files[0]), 0644);
    chmod(in("conf.d"), 0777);
    refused(GOOD, 0, "the folder");
}
END_TEST

START_TEST(a_link_to_a_missing_folder_is_no_empty_folder)
{
    rmdir(in("conf.d"));
    ck_assert_int_eq(symlink("unmounted", in("conf.d")), 0);
    refused(GOOD, 0, "conf.d: No such file");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("conf.d");
    TCase *tcase = tcase_create("conf.d");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, its_groups_and_secrets_follow_those_of_the_configuration);
    tcase_add_test(tcase, it_may_have_all_groups_but_there_must_be_one);
    tcase_add_loop_test(
        tcase, an_error_names_the_file_that_has_it, 0, sizeof wrong / sizeof wrong[0]);
    tcase_add_test(tcase, what_others_may_write_is_refused);
    tcase_add_test(tcase, a_link_to_a_missing_folder_is_no_empty_folder);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
