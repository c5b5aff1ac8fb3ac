/* Tests how `baton add`, `baton accept` and `baton replace` edit the configuration. */
#include "fixtures/temporary.h"
#include "unit.h"

#include "baton/change/change.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define WINRM "<winrm user='baton' password='windows'/>"
#define CONFIG                                                                                     \
    "<baton><secret name='windows' file='windows.secret'/><group name='mail'>"                     \
    "<resources><address ip='10.9.0.100/24' interface='LAN'/></resources>"                         \
    "<fence kind='hyper-v'><host name='hv01' address='10.9.0.11'>" WINRM "</host></fence>"         \
    "<node name='server01' address='10.9.0.1' priority='1'>" WINRM "</node>"                       \
    "<node name='server02' address='10.9.0.2' priority='2'>" WINRM "</node></group></baton>"

static char folder[256];

static void write_text(const char *name, const char *text)
{
    FILE *file = fopen(name, "w");

    ck_assert_ptr_nonnull(file);
    fputs(text, file);
    fclose(file);
}

static void set_up(void)
{
    umask(077);
    snprintf(folder, sizeof folder, "%s/baton-change-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    ck_assert_int_eq(chdir(folder), 0);
    write_text("windows.secret", "password");
    write_text("baton.xml", CONFIG);
}

static void tear_down(void)
{
    ck_assert(temporary_remove(folder));
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

static struct config *load_config(void)
{
    struct baton_error error;
    struct config *config;

    ck_assert_msg(config_load("baton.xml", &config, &error) == BATON_OK, "%s", error.text);
    return config;
}

static void free_change(struct change *change, struct config *config)
{
    config_free(change->wanted);
    config_free(config);
    free(change->xml[0]);
    free(change->old_xml[0]);
    free(change->xml);
    free(change->old_xml);
    free(change->draft);
}

static const struct {
    const char *old; /* the server that is replaced */
    bool names_vm;
} changes[] = {{NULL, false}, {NULL, true}, {"server02", false}, {"server02", true}};

/* A new server chooses its own name, and by default the fence turns off the machine of that name.
 */
TEST_EACH(a_new_server_needs_the_name_of_its_virtual_machine, COUNT(changes))
{
    struct config *config = load_config();
    const struct config_group *group = &config->group[0];
    struct args args = {.set = {{"vm", "third"}}, .n_sets = changes[_i].names_vm};
    struct change change = {
        .wizard = {.args = &args, .existing = config, .n_servers = 1},
        .old = changes[_i].old,
        .n_groups = 1,
        .group = &group};
    bool is_edited;

    change.wizard.server[0] = (struct new_server){.name = "server03", .address = "10.9.0.3"};
    is_edited = change_edit_config(&change);
    ck_assert_msg(is_edited == changes[_i].names_vm, "%s", change.wizard.error.text);
    if (is_edited) {
        ck_assert_ptr_nonnull(strstr(change.xml[0], "\"server03\" name=\"vm\" value=\"third\""));
    } else {
        ck_assert_ptr_nonnull(strstr(change.wizard.error.text, "--set vm=VALUE"));
    }
    free_change(&change, config);
}

TEST(a_new_server_is_the_last_also_without_priorities)
{
    struct args args = {0};
    const struct config_group *group;
    struct change change = {
        .wizard = {.args = &args, .n_servers = 1}, .n_groups = 1, .group = &group};

    write_text(
        "baton.xml", "<baton><group name='mail'><resources><unit name='a.service'/></resources>"
                     "<node name='one' address='10.9.0.1'><ssh/></node>"
                     "<node name='two' address='10.9.0.2'><local/></node></group></baton>");
    change.wizard.existing = load_config();
    change.wizard.server[0] = (struct new_server){.name = "three", .address = "10.9.0.3"};
    group = change.wizard.existing->group;
    ck_assert_msg(change_edit_config(&change), "%s", change.wizard.error.text);
    ck_assert_ptr_null(strstr(change.xml[0], "priority"));
    ck_assert_int_eq(config_find_node(change.wanted->group, "three")->priority, 3);
    free_change(&change, change.wizard.existing);
}

TEST(an_accepted_finding_creates_a_missing_policy)
{
    char *text = strdup(CONFIG);
    struct config *config;

    ck_assert(!new_add_accepted(&text, "shop", "/var/lib/a"));
    ck_assert(new_add_accepted(&text, "mail", "/var/lib/a"));
    ck_assert(new_add_accepted(&text, "mail", "/srv/Q&A"));
    write_text("baton.xml", text);
    config = load_config();
    ck_assert_int_eq(config->group[0].n_params, 1);
    ck_assert_str_eq(config->group[0].param[0].value, "/var/lib/a,/srv/Q&A");
    config_free(config);
    free(text);
}
