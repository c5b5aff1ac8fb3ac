/* Tests <peers> and <controllers>: etcd, lease times, the guardian, and the local node's name. */
#include "fixtures/config_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PEER_NODES                                                                                 \
    "<node name='server01' address='10.9.0.1' priority='1'/>\n"                                    \
    "<node name='server02' address='10.9.0.2' priority='2'/>\n"
#define MAIL     "<group name='mail'>\n" POLICY PEER_NODES "</group>\n"
#define ENDPOINT "<endpoint url='https://10.9.0.11:2379'/>"
#define ETCD     "<etcd>" ENDPOINT "</etcd>\n"

/* `inside` is on line 2, and the group starts on line 4. */
#define PEERS(inside)    "<baton>\n<peers>" inside "</peers>\n" MAIL "</baton>\n"
#define WITH(inside)     PEERS(ETCD inside) /* `inside` is on line 3 */
#define IN_GROUP(inside)                    /* on line 5 */                                        \
    "<baton>\n<peers>" ETCD "</peers>\n<group name='mail'>\n" inside POLICY PEER_NODES             \
    "</group>\n</baton>\n"

static void assert_loads_as(const char *text, const char *self)
{
    ck_assert_msg(load_config_as(text, self) == BATON_OK, "%s", load_error.text);
}

/* ---- Valid configurations ---- */

FIXTURE(.set_up = config_setup, .tear_down = config_teardown)

TEST(only_etcd_is_required)
{
    const struct config_peers *p;
    struct lease_times times = lease_times_default();

    assert_loads_as(WITH(""), "server01");
    p = config->peers;
    ck_assert_int_eq(p->etcd.n_endpoints, 1);
    ck_assert_str_eq(p->etcd.endpoint[0], "https://10.9.0.11:2379");
    ck_assert_str_eq(p->etcd.prefix, "/baton");
    ck_assert_mem_eq(&p->times, &times, sizeof times);
    ck_assert(p->guardian);
    ck_assert_str_eq(p->guardian_socket, "/var/lib/baton/guardian.sock");
    ck_assert(!p->failsafe);
    ck_assert_ptr_null(p->health_address);
    ck_assert_ptr_null(p->watchdog);
    ck_assert_ptr_null(p->etcd.user);
    ck_assert_int_eq(p->line, 2);
}

TEST(the_shipped_example_with_everything_loads)
{
    static const char *const files[] = {"ca.pem", "node.pem", "node.key", "etcd.password"};
    const struct config_peers *p;
    char text[8000];
    FILE *example = fopen(SOURCE_DIR "/core/config/example-peers.xml", "rb");
    size_t len, i;

    ck_assert_ptr_nonnull(example);
    len = fread(text, 1, sizeof text - 1, example);
    fclose(example);
    text[len] = '\0';
    for (i = 0; i < 4; i++) {
        write_file(files[i], "x", 1, 0600);
    }
    write_file("postfix-floating-ip.lua", "return policy {}\n", 17, 0644);
    assert_loads_as(text, "server02");
    p = config->peers;
    ck_assert_str_eq(p->self, "server02");
    ck_assert_int_eq(p->etcd.n_endpoints, 3);
    ck_assert_str_eq(p->etcd.endpoint[2], "https://10.9.0.13:2379");
    ck_assert_str_eq(p->etcd.ca_file, get_path("ca.pem"));
    ck_assert_str_eq(p->etcd.certificate_file, get_path("node.pem"));
    ck_assert_str_eq(p->etcd.key_file, get_path("node.key"));
    ck_assert_str_eq(p->etcd.user, "baton");
    ck_assert_str_eq(p->etcd.password_secret, "etcd-password");
    ck_assert_int_eq(p->times.ttl_ms, 15000);
    ck_assert_int_eq(p->times.renew_ms, 2000);
    ck_assert_int_eq(p->times.stop_ms, 4000);
    ck_assert_int_eq(p->times.guardian_ms, 2000);
    ck_assert_int_eq(p->times.margin_ms, 1000);
    ck_assert_int_eq(p->times.watchdog_ms, 5000);
    ck_assert_str_eq(p->watchdog, "/dev/watchdog");
    ck_assert_str_eq(p->guardian_socket, "/run/baton-guardian.sock");
    ck_assert(p->failsafe);
    ck_assert_int_eq(p->failsafe_port, 7400);
    ck_assert_str_eq(p->health_address, "0.0.0.0");
    ck_assert_int_eq(p->health_port, 7401);
    ck_assert_str_eq(p->failsafe_ca, get_path("ca.pem"));
    ck_assert_str_eq(p->failsafe_certificate, get_path("node.pem"));
    ck_assert_str_eq(p->failsafe_key, get_path("node.key"));
}

TEST(plain_http_is_fine_on_this_machine_and_where_it_is_allowed)
{
    assert_loads_as(PEERS("<etcd><endpoint url='http://127.0.0.1:2379'/></etcd>\n"), "server01");
    assert_loads_as(PEERS("<etcd><endpoint url='http://[::1]:2379'/></etcd>\n"), "server01");
    assert_loads_as(PEERS("<etcd><endpoint url='http://localhost:2379'/></etcd>\n"), "server01");
    assert_loads_as(
        PEERS("<etcd allow-plain='yes'><endpoint url='http://10.9.0.11:2379'/></etcd>\n"),
        "server01");
}

/* ---- Identifying the local node ---- */

TEST(same_file_works_on_every_node)
{
    struct site site;

    assert_loads_as(WITH(""), "server02");
    ck_assert_str_eq(config->peers->self, "server02");
    ck_assert_int_eq(config->group[0].self, 1);
    ck_assert_int_eq(config->group[0].node[0].transport, CONFIG_PEER);
    ck_assert_int_eq(config->group[0].node[1].transport, CONFIG_LOCAL);
    config_describe_group(config, &config->group[0], &site);
    ck_assert_str_eq(site.self, "server02");
    ck_assert_str_eq(site.node[0].transport, "peer");
    ck_assert_str_eq(site.node[1].transport, "local");

    assert_loads_as(WITH(""), "server01");
    ck_assert_int_eq(config->group[0].self, 0);
    ck_assert_int_eq(config->group[0].node[0].transport, CONFIG_LOCAL);
    ck_assert_int_eq(config->group[0].node[1].transport, CONFIG_PEER);
}

TEST(node_option_overrides_the_self_attribute)
{
    static const char with_self[] =
        "<baton>\n<peers self='server01'>" ETCD "</peers>\n" MAIL "</baton>\n";

    assert_loads_as(with_self, NULL);
    ck_assert_str_eq(config->peers->self, "server01");
    assert_loads_as(with_self, "server02");
    ck_assert_str_eq(config->peers->self, "server02");
}

TEST(local_node_defaults_to_the_host_name)
{
    char name[256] = "", xml[2000];

    ck_assert_int_eq(gethostname(name, sizeof name - 1), 0);
    name[strcspn(name, ".")] = '\0';
    snprintf(
        xml, sizeof xml,
        "<baton><peers>" ETCD "</peers><group name='mail'>" POLICY PEER_NODES
        "<node name='%s' address='10.9.0.3' priority='3'/></group></baton>",
        name);
    assert_loads_as(xml, NULL);
    ck_assert_str_eq(config->peers->self, name);
    ck_assert_int_eq(config->group[0].self, 2);
}

TEST(unknown_local_node_is_refused_with_advice)
{
    ck_assert_int_eq(load_config_as(WITH(""), "server09"), BATON_INVALID);
    expect_error("baton.xml:2: <peers>: can't identify the local node: --node server09 is not "
                 "among the nodes (server01, "
                 "server02): set self=\"NODE\" here, or run batond --node NODE");
    ck_assert_int_eq(
        load_config_as("<baton>\n<peers self='x'>" ETCD "</peers>\n" MAIL "</baton>\n", NULL),
        BATON_INVALID);
    expect_error("self= x is not among the nodes");
    ck_assert_int_eq(load_config_as(GOOD, "server01"), BATON_INVALID);
    expect_error("there is no <peers>");
}

TEST(configuration_can_be_inspected_on_any_host)
{
    struct site site;

    expect_loads(WITH(""));
    ck_assert_ptr_null(config->peers->self);
    ck_assert_int_eq(config->group[0].self, GROUP_NOBODY);
    ck_assert_int_eq(config->group[0].node[0].transport, CONFIG_PEER);
    config_describe_group(config, &config->group[0], &site);
    ck_assert_str_eq(site.self, "server01");
    expect_loads(GOOD);
    config_describe_group(config, &config->group[0], &site);
    ck_assert_ptr_null(site.self);
}

TEST(group_without_the_local_node_has_no_self)
{
    assert_loads_as(
        "<baton><peers>" ETCD "</peers>" MAIL "<group name='web'>" POLICY
        "<node name='server03' address='10.9.0.3' priority='1'/></group></baton>",
        "server03");
    ck_assert_int_eq(config->group[0].self, GROUP_NOBODY);
    ck_assert_int_eq(config->group[1].self, 0);
}

/* ---- Invalid configurations ---- */

static const struct {
    const char *xml;
    int line;
    const char *message;
} bad[] = {
    {PEERS(""), 2, "<peers> needs a <etcd>: add it"},
    {WITH("<health port='7443'/>\n"), 2, "<health>: <api> uses port 7443 already"},
    {WITH("<health address='server01'/>\n"), 3, "an IPv4 or IPv6 address of this host"},
    {PEERS("<etcd/>\n"), 2, "<etcd> needs a <endpoint>: add it"},
    {WITH("<etcd>" ENDPOINT "</etcd>"), 3, "<etcd> appears twice"},
    {"<baton>\n<peers>" ETCD "</peers>\n<peers>" ETCD "</peers>\n" MAIL "</baton>\n", 4,
     "<peers> appears twice in <baton>"},
    /* Endpoints. */
    {PEERS("<etcd><endpoint url='10.9.0.11:2379'/></etcd>\n"), 2,
     "url=\"10.9.0.11:2379\" must be https://HOST:PORT"},
    {PEERS("<etcd><endpoint url='https://10.9.0.11'/></etcd>\n"), 2, "must be https://HOST:PORT"},
    {PEERS("<etcd><endpoint url='https://u:p@10.9.0.11:2379'/></etcd>\n"), 2, "must be https://"},
    {PEERS("<etcd><endpoint url='https://10.9.0.11:2379/v3'/></etcd>\n"), 2, "must be https://"},
    {PEERS("<etcd><endpoint url='ftp://10.9.0.11:2379'/></etcd>\n"), 2, "must be https://"},
    {PEERS("<etcd>" ENDPOINT ENDPOINT "</etcd>\n"), 2, "is listed twice: keep one"},
    {PEERS("<etcd prefix='baton'>" ENDPOINT "</etcd>\n"), 2, "must be a path like /baton"},
    {PEERS("<etcd prefix='/baton/'>" ENDPOINT "</etcd>\n"), 2, "must be a path like /baton"},
    /* Encryption and authentication. */
    {PEERS("<etcd><endpoint url='http://10.9.0.11:2379'/></etcd>\n"), 2,
     "can read and change which node owns a group: use https, or set allow-plain=\"yes\""},
    {PEERS("<etcd><endpoint url='http://127.0.0.1.evil.org:2379'/></etcd>\n"), 2, "use https"},
    {"<baton>\n<secret name='pw' file='p.lua'/>\n<peers>\n"
     "<etcd user='baton' password='pw' allow-plain='yes'>"
     "<endpoint url='http://127.0.0.1:2379'/></etcd></peers>\n" MAIL "</baton>\n",
     4, "the password would be sent to http://127.0.0.1:2379 unencrypted: use https"},
    {PEERS("<etcd user='baton' password='pw'>" ENDPOINT "</etcd>\n"), 2,
     "there is no <secret name=\"pw\">"},
    {PEERS("<etcd user='baton'>" ENDPOINT "</etcd>\n"), 2,
     "<etcd> has a user but no password: name both, or none"},
    {PEERS("<etcd certificate='p.lua'>" ENDPOINT "</etcd>\n"), 2,
     "<etcd> has a certificate but no key"},
    {PEERS("<etcd ca='gone.pem'>" ENDPOINT "</etcd>\n"), 2, "gone.pem: No such file"},
    {PEERS("<etcd allow-plain='maybe'>" ENDPOINT "</etcd>\n"), 2,
     "isn't known; it may be: yes, no"},
    {WITH("<failsafe/>"), 3, "<failsafe> needs the attribute \"certificate\": add it"},
    {WITH("<failsafe ca='p.lua' certificate='p.lua' key='p.lua'/>"), 3,
     "can be read by others than its owner (mode 0644): chmod 600 /"},
    /* Inconsistent lease times. */
    {WITH("<lease ttl='10s' stop='4s'/>"), 3,
     "<lease>: 2 × 2 s renew + 4 s stop + 1.5 s guardian + 1 s margin = 10.5 s, more than the ttl "
     "of 10 s: make the ttl longer or the others shorter"},
    {WITH("<lease ttl='10500ms'/>"), 3, "whole number of seconds"},
    {WITH("<lease margin='1ms'/>"), 3, "a margin of 1 ms is too small"},
    {WITH("<lease ttl='ten'/>"), 3, "ttl=\"ten\" must be a number with"},
    {WITH("<guardian watchdog='/dev/watchdog' watchdog-timeout='60s'/>"), 2,
     "60 s watchdog + 1 s margin = 68 s"},
    /* The guardian. */
    {WITH("<guardian watchdog='/dev/watchdog'/>"), 3,
     "the timeout of the watchdog /dev/watchdog is missing: add watchdog-timeout"},
    {WITH("<guardian watchdog-timeout='2s'/>"), 3, "but no watchdog: name its device"},
    {WITH("<guardian watchdog='/dev/watchdog' watchdog-timeout='1500ms'/>"), 3,
     "watchdog-timeout must be a whole number of seconds"},
    {WITH("<guardian enabled='no' watchdog='/dev/watchdog' watchdog-timeout='2s'/>"), 3,
     "only baton-guardian feeds the hardware watchdog"},
    {IN_GROUP("<guardian/>\n"), 5, "<guardian>"},
    /* The nodes. */
    {"<baton>\n<peers>" ETCD "</peers>\n<group name='mail'>\n" POLICY NODES "</group></baton>\n", 7,
     "node> \"server01\": with <peers>, each node's own batond runs its commands: remove <ssh/>"},
};

TEST_EACH(errors_are_reported_with_their_line, COUNT(bad))
{
    expect_refused(bad[_i].xml, bad[_i].line, bad[_i].message);
}

TEST(keys_that_others_can_read_are_refused)
{
    write_file("cert.pem", "x", 1, 0644);
    write_file("open.key", "x", 1, 0640);
    expect_refused(
        PEERS("<etcd certificate='cert.pem' key='open.key'>" ENDPOINT "</etcd>\n"), 2,
        "open.key can be read by others than its owner (mode 0640): chmod 600 /");
    write_file("closed.key", "x", 1, 0600);
    expect_loads(PEERS("<etcd certificate='cert.pem' key='closed.key'>" ENDPOINT "</etcd>\n"));
}

/* ---- <controllers> ---- */

#define SSH_NODES                                                                                  \
    "<node name='server01' address='10.9.0.1' priority='1'><ssh/></node>\n"                        \
    "<node name='server02' address='10.9.0.2' priority='2'><ssh/></node>\n"
#define CONTROLLERS(attributes, inside)                                                            \
    "<baton>\n<controllers " attributes ">" inside                                                 \
    "</controllers>\n<group name='mail'>\n" POLICY SSH_NODES "</group>\n</baton>\n"

TEST(controllers_share_groups_whose_nodes_they_reach_themselves)
{
    const struct config_pool *pool;

    assert_loads_as(CONTROLLERS("self='monitor1'", ETCD), NULL);
    pool = config->pool;
    ck_assert_str_eq(pool->self, "monitor1");
    ck_assert_str_eq(pool->etcd.endpoint[0], "https://10.9.0.11:2379");
    ck_assert_int_eq(pool->ttl_ms, 10000);
    ck_assert_int_eq(pool->renew_ms, 2000);
    ck_assert_ptr_eq(config_etcd(config), &pool->etcd);
    ck_assert_int_eq(config->group[0].node[0].transport, CONFIG_SSH);
    ck_assert(config_is_local_group(config, &config->group[0]));
    assert_loads_as(CONTROLLERS("self='monitor1' ttl='4s' renew='500ms'", ETCD), "monitor2");
    ck_assert_str_eq(config->pool->self, "monitor2");
    ck_assert_int_eq(config->pool->ttl_ms, 4000);
}

static const struct {
    const char *text, *message;
} bad_pool[] = {
    {CONTROLLERS("ttl='4s'", ETCD), "with renew=\"2s\" it must be at least 6s, not 4s"},
    {CONTROLLERS("ttl='10500ms'", ETCD), "the ttl must be a whole number of seconds"},
    {CONTROLLERS("ttl='2h'", ETCD), "up to an hour"},
    {CONTROLLERS("renew='5ms'", ETCD), "the ttl must be a whole number of seconds"},
    {CONTROLLERS("", ETCD "</controllers><controllers>" ETCD), "controllers"},
    {CONTROLLERS("self='a b'", ETCD), "a b"},
    {CONTROLLERS("", ""), "etcd"},
    {CONTROLLERS("", "<etcd user='baton' password='none'>" ENDPOINT "</etcd>"),
     "<secret name=\"none\">"},
    {"<baton>\n<controllers>" ETCD "</controllers><peers>" ETCD "</peers>\n" MAIL "</baton>\n",
     "remove one of the two"},
};

TEST(invalid_controller_name_is_refused)
{
    ck_assert_int_ne(load_config_as(CONTROLLERS("", ETCD), "a b"), BATON_OK);
    ck_assert_msg(
        strstr(load_error.text, "\"a b\" can't be this controller's name") != NULL, "%s",
        load_error.text);
}

TEST_EACH(errors_in_controllers_are_reported, COUNT(bad_pool))
{
    ck_assert_int_ne(load_config_as(bad_pool[_i].text, NULL), BATON_OK);
    ck_assert_msg(strstr(load_error.text, bad_pool[_i].message) != NULL, "%s", load_error.text);
}
