/* Tests the parsing of baton.xml and the errors for invalid configurations. */
#include "engine/world.h"
#include "fixtures/config_fixture.h"
#include "unit.h"

#include <dirent.h>
#include <libxml/parser.h>
#include <libxml/relaxng.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- Valid configurations ---- */

FIXTURE(.set_up = config_setup, .tear_down = config_teardown)

TEST(the_smallest_configuration_has_defaults)
{
    expect_loads(GOOD);
    ck_assert_str_eq(config->state_directory, "/var/lib/baton");
    ck_assert_str_eq(config->control_socket, "/run/baton/control.sock");
    ck_assert_str_eq(config->hooks_directory, "/etc/baton/hooks");
    ck_assert_ptr_null(config->hooks_user);
    ck_assert_int_eq(config->hooks_deadline_ms, 10000);
    ck_assert_int_eq(config->keep_ms, 7 * INT64_C(86400000));
    ck_assert_int_eq(config->log_to, CONFIG_LOG_STDERR);
    ck_assert_int_eq(config->log_level, WORLD_INFO);
    ck_assert_int_eq(config->n_groups, 1);
    ck_assert(config->group[0].enabled);
    ck_assert_int_eq(config->group[0].line, 2);
    ck_assert_ptr_null(config->group[0].floating);
    ck_assert_str_eq(config->group[0].policy_file, get_path("p.lua"));
}

TEST(repeated_elements_need_not_be_adjacent)
{
    expect_loads(
        GROUP("<resources><unit name='a.service'/></resources>"
              "<fence kind='hook'/><require port='1'/><ping-host address='10.9.0.7' port='1'/>"
              "<node name='c' address='10.9.0.3' priority='3'><ssh/></node>" POLICY NODES
              "<fence kind='arp'/><require port='2'/><ping-host address='10.9.0.8' port='1'/>"));
    ck_assert_int_eq(config->group[0].n_nodes, 3);
}

TEST(all_settings_are_parsed)
{
    const struct config_group *g;

    write_file("id", "key", 3, 0600);
    write_file("known", "", 0, 0644);
    write_file("token", "x", 1, 0400);
    expect_loads(
        "<baton>\n"
        "<hooks user='root' deadline='600ms'/><log level='debug' to='syslog'/>\n"
        "<state keep='36h' directory='state'/><control socket='sock'/>\n"
        "<secret name='hook' file='token'/>\n"
        "<group name='mail'>\n"
        "<node name='b' address='fd00::2' priority='20'><local/></node>\n"
        "<policy file='p.lua' memory='1M' instructions='5000'>\n"
        "  <set name='every' value='0.2'/><set name='note' value=''/></policy>\n"
        "<ping-host address='10.9.0.253' port='53'/><ping-host address='fd00::53' port='80'/>\n"
        "<node name='a' address='10.9.0.1' priority='3'>\n"
        "  <ssh user='root' port='2222' identity='id' known-hosts='known' host='a.lan'/></node>\n"
        "<gateway address='10.9.0.254'/><share path='/srv/mail'/>\n"
        "<resources><address interface='eth0' ip='10.9.0.100/24'/></resources>\n"
        "</group></baton>\n");
    g = &config->group[0];
    ck_assert_str_eq(config->hooks_user, "root");
    ck_assert_int_eq(config->hooks_deadline_ms, 600);
    ck_assert_int_eq(config->keep_ms, 36 * 3600 * 1000);
    ck_assert_str_eq(config->state_directory, get_path("state"));
    ck_assert_str_eq(config->control_socket, get_path("sock"));
    ck_assert_int_eq(config->log_to, CONFIG_LOG_SYSLOG);
    ck_assert_int_eq(config->log_level, WORLD_DEBUG);
    ck_assert_str_eq(config->secret[0].name, "hook");
    ck_assert_str_eq(config->secret[0].file, get_path("token"));
    ck_assert_str_eq(g->floating, "10.9.0.100/24");
    ck_assert_str_eq(g->interface, "eth0");
    ck_assert_str_eq(g->ping_host[0], "10.9.0.253:53");
    ck_assert_str_eq(g->ping_host[1], "[fd00::53]:80");
    ck_assert_uint_eq(g->memory_max, 1 << 20);
    ck_assert_int_eq(g->instructions_max, 5000);
    ck_assert_int_eq(g->n_params, 2);
    ck_assert_str_eq(g->param[0].value, "0.2");
    ck_assert_str_eq(g->param[1].value, "");
    ck_assert_str_eq(g->node[0].name, "a"); /* sorted by priority, not file order */
    ck_assert_str_eq(g->node[1].name, "b");
    ck_assert_int_eq(g->node[0].transport, CONFIG_SSH);
    ck_assert_int_eq(g->node[1].transport, CONFIG_LOCAL);
    ck_assert_int_eq(g->node[0].ssh.port, 2222);
    ck_assert_str_eq(g->node[0].ssh.identity, get_path("id"));
    ck_assert_str_eq(g->node[0].ssh.known_hosts, get_path("known"));
    ck_assert_str_eq(g->node[0].ssh.host, "a.lan");
    ck_assert_ptr_null(g->node[0].ssh.config);
}

TEST(the_api_may_listen_everywhere)
{
    static const char *const everywhere[] = {"0.0.0.0", "::"};
    char xml[1000];
    size_t i;

    for (i = 0; i < 2; i++) {
        snprintf(xml, sizeof xml, TOP("<api address='%s'/>\n"), everywhere[i]);
        expect_loads(xml);
        ck_assert_str_eq(config->api.address, everywhere[i]);
    }
}

#define WINDOWS(attributes)                                                                        \
    TOP_SECRET "<node name='w' address='10.9.0.4' priority='1'><winrm " attributes "/></node>\n"   \
               "</group></baton>"
#define SET_UNIT "<policy file='p.lua'><set name='unit' value='db.service'/></policy>\n"
#define UNIT     "<resources><unit name='db.service'/></resources>\n"
#define TOP_SECRET                                                                                 \
    "<baton><secret name='s' file='token'/><group name='mail'>\n"                                  \
    "<share path='\\\\NAS01\\SmarterMail'/><fencing-tokens directory='D:\\marks'/>\n" POLICY

TEST(a_windows_node_is_reached_by_winrm)
{
    struct site site;
    const struct config_node *node;

    write_file("token", "x", 1, 0400);
    write_file("ca.pem", "x", 1, 0644);
    expect_loads(WINDOWS("user='baton' password='s' auth='basic' port='15986' host='server01.lan' "
                         "ca='ca.pem'"));
    node = &config->group[0].node[0];
    ck_assert_int_eq(node->transport, CONFIG_WINRM);
    ck_assert_str_eq(node->winrm.user, "baton");
    ck_assert_str_eq(node->winrm.secret, "s");
    ck_assert_int_eq(node->winrm.auth, CONFIG_BASIC);
    ck_assert_int_eq(node->winrm.port, 15986);
    ck_assert_str_eq(node->winrm.host, "server01.lan");
    ck_assert_str_eq(node->winrm.ca_file, get_path("ca.pem"));
    ck_assert_str_eq(config->group[0].share, "\\\\NAS01\\SmarterMail");
    config_describe_group(config, &config->group[0], &site);
    ck_assert_str_eq(site.node[0].transport, "winrm");
    expect_loads(WINDOWS("user='baton@X.ORG' password='s' fingerprint='AB:"
                         "ababababababababababababababababababababababababababababababab' "));
    node = &config->group[0].node[0];
    ck_assert_int_eq(node->winrm.auth, CONFIG_NEGOTIATE);
    ck_assert_str_eq(
        node->winrm.fingerprint,
        "abababababababababababababababababababababababababababababababab");
}

#define HOST(name, content)                                                                        \
    TOP_SECRET NODES "<fence kind='hyper-v'><host name='" name "' address='10.9.0.11'>" content    \
                     "</host></fence></group></baton>"

TEST(the_host_of_a_fence_is_reached_by_winrm_and_is_no_node)
{
    const struct config_node *host;

    write_file("token", "x", 1, 0400);
    expect_loads(HOST("hv01", "<winrm user='baton' password='s'/>"));
    host = config_find_node(&config->group[0], "hv01");
    ck_assert_int_eq(config->group[0].n_nodes, 2);
    ck_assert_int_eq(host->transport, CONFIG_WINRM);
    ck_assert_str_eq(host->winrm.secret, "s");
    ck_assert_int_eq(config->group[0].fence[0].n_hosts, 1);
    ck_assert_str_eq(config->group[0].fence[0].host[0].value, "10.9.0.11");
}

#define SHARE(attributes)                                                                          \
    "<baton><secret name='s' file='token'/><group name='mail'><share " attributes "/>" POLICY      \
    "<node name='w' address='10.9.0.4' priority='1'><ssh "                                         \
    "shell='powershell'/></node></group></baton>"

static const struct {
    const char *xml;
    enum config_winrm_scheme scheme;
    int port;
} schemes[] = {
    {WINDOWS("user='a' password='s'"), CONFIG_EITHER, 0},
    {WINDOWS("user='a' password='s' port='15985'"), CONFIG_EITHER, 15985},
    {WINDOWS("user='a' password='s' port='5986'"), CONFIG_HTTPS, 5986},
    {WINDOWS("user='a' password='s' ca='token'"), CONFIG_HTTPS, 5986},
    {WINDOWS("user='a' password='s' auth='basic'"), CONFIG_HTTPS, 5986},
};

TEST_EACH(https_is_required_if_any_attribute_implies_it, COUNT(schemes))
{
    struct site site;

    write_file("token", "x", 1, 0400);
    expect_loads(schemes[_i].xml);
    config_describe_group(config, &config->group[0], &site);
    ck_assert_int_eq(config->group[0].node[0].winrm.scheme, schemes[_i].scheme);
    ck_assert_int_eq(site.node[0].login_port, schemes[_i].port);
}

TEST(the_controller_is_the_local_node_and_not_one_behind_a_forwarded_port)
{
    struct site site;

    expect_loads(
        GROUP(POLICY NODES "<node name='tunnel' address='127.0.0.1' priority='3'><ssh/></node>\n"));
    config_describe_group(config, &config->group[0], &site);
    ck_assert(!site.is_controller[0]);
    ck_assert(site.is_controller[1]); /* <local/> */
    ck_assert(!site.is_controller[2]);
}

TEST(a_windows_node_is_reached_by_ssh)
{
    struct site site;

    write_file("token", "x", 1, 0400);
    expect_loads(SHARE("path='\\\\n\\s' user='n\\mail' password='s'"));
    config_describe_group(config, &config->group[0], &site);
    ck_assert(config_node_is_windows(&config->group[0].node[0]));
    ck_assert_str_eq(site.node[0].transport, "ssh-powershell");
    ck_assert_str_eq(config->group[0].share_user, "n\\mail");
}

static const struct {
    const char *xml;
    const char *message;
} bad_winrm[] = {
    {WINDOWS("password='s'"), "<winrm> needs the attribute \"user\""},
    {WINDOWS("user='a' auth='basic'"), "needs password="},
    {WINDOWS("user='a' auth='ntlm' password='s'"), "it may be: negotiate, basic"},
    {WINDOWS("user='a' auth='basic' password='t'"), "there is no <secret name=\"t\">"},
    {WINDOWS("user='a' password='s' keytab='token'"), "needs one of password="},
    {WINDOWS("user='a'"), "needs one of password="},
    {WINDOWS("user='a' keytab='gone'"), "keytab"},
    {WINDOWS("user='a' password='s' fingerprint='abc'"), "SHA-256 of the certificate"},
    {WINDOWS("user='a' password='s' port='0'"), "a number from 1 to 65535"},
    {HOST("hv01", ""), "<host> needs a <winrm>"},
    {HOST("hv01", "<winrm user='a'/>"), "<winrm> of host \"hv01\": auth="},
    {HOST("hv01", "<winrm user='a' password='t'/>"), "there is no <secret name=\"t\">"},
    {HOST("server01", "<winrm user='a' password='s'/>"), "a node or another host"},
    {SHARE("path='\\\\n\\s' user='a'"), "user and password (the name of a <secret>) go together"},
    {SHARE("path='\\\\n\\s' user='a' password='t'"), "there is no <secret name=\"t\">"},
    {SHARE("path='/srv' user='a' password='s'"), "are for a share of Windows nodes"},
};

TEST_EACH(a_bad_winrm_is_refused, COUNT(bad_winrm))
{
    write_file("token", "x", 1, 0400);
    ck_assert_int_ne(load_config_bytes(bad_winrm[_i].xml, strlen(bad_winrm[_i].xml)), BATON_OK);
    ck_assert_msg(strstr(load_error.text, bad_winrm[_i].message) != NULL, "%s", load_error.text);
}

TEST(relative_paths_are_made_absolute)
{
    char *before = getcwd(NULL, 0);

    write_file(
        "baton.xml", TOP("<state directory='s'/>"), strlen(TOP("<state directory='s'/>")), 0644);
    ck_assert_int_eq(chdir(directory), 0);
    ck_assert_msg(
        config_load("baton.xml", &config, &load_error) == BATON_OK, "%s", load_error.text);
    ck_assert_ptr_nonnull(before);
    ck_assert_int_eq(chdir(before), 0);
    free(before);
    ck_assert_str_eq(config->state_directory, get_path("s"));
    ck_assert_str_eq(config->group[0].policy_file, get_path("p.lua"));
}

TEST(site_is_built_from_the_configuration)
{
    struct site site;

    write_file("token", "x", 1, 0400);
    expect_loads("<baton><secret name='hook' file='token'/><group name='mail'>" POLICY NODES
                 "<ping-host address='10.9.0.253' port='53'/></group></baton>");
    config_describe_group(config, &config->group[0], &site);
    ck_assert_str_eq(site.group, "mail");
    ck_assert_int_eq(site.n_nodes, 2);
    ck_assert_str_eq(site.node[0].transport, "ssh");
    ck_assert_str_eq(site.node[1].transport, "local");
    ck_assert_str_eq(site.ping_host[0], "10.9.0.253:53");
    ck_assert_int_eq(site.n_secrets, 1);
    ck_assert_str_eq(site.secret[0], "hook");
}

TEST(the_shipped_example_loads)
{
    /* The example's policy file must exist in the configuration's directory. */
    FILE *example = fopen(SOURCE_DIR "/core/config/example.xml", "rb");
    char text[8192];
    size_t len;

    ck_assert_ptr_nonnull(example);
    len = fread(text, 1, sizeof text, example);
    fclose(example);
    write_file("postfix-floating-ip.lua", "return policy {}\n", 17, 0644);
    ck_assert_msg(load_config_bytes(text, len) == BATON_OK, "%s", load_error.text);
    ck_assert_int_eq(config->group[0].n_nodes, 2);
    ck_assert_str_eq(config->group[0].node[1].ssh.user, "root");
}

TEST(any_order_and_utf16_are_fine)
{
    static const char plain[] = "<?xml version='1.0' encoding='UTF-16'?>" GOOD;
    char wide[2 * sizeof plain];
    size_t i;

    expect_loads(GROUP(NODES POLICY));
    wide[0] = (char)0xff;
    wide[1] = (char)0xfe;
    for (i = 0; i < sizeof plain - 1; i++) {
        wide[2 + 2 * i] = plain[i];
        wide[3 + 2 * i] = 0;
    }
    ck_assert_msg(load_config_bytes(wide, 2 * sizeof plain) == BATON_OK, "%s", load_error.text);
}

/* ---- Invalid configurations ---- */

static const struct {
    const char *xml;
    int line;
    const char *message;
} bad[] = {
    {TOP("<statr/>\n"), 2,
     "unknown element <statr> in <baton>; allowed there: <daemon>, <state>, <control>, <api>, "
     "<log>, <lua>, "
     "<hooks>, <notify>, <secret>, "
     "<controllers>, <group>"},
    {TOP("<log colour='red'/>\n"), 2,
     "unknown attribute \"colour\" of <log>; it may have: to, level"},
    {TOP("<log to='printer'/>\n"), 2,
     "to=\"printer\" isn't known; it may be: stderr, syslog, journald"},
    {TOP("<log/>\n<log/>\n"), 3, "<log> appears twice in <baton>"},
    {TOP("<notify webhook='http://chat.example.com/a1'/>\n"), 2, "use https://, or set tls=\"no\""},
    {TOP("<notify mail='a@b' server='smtp://a:b@relay'/>\n"), 2, "use user= and password="},
    {TOP("<notify heartbeat='http://kuma.example.com/a1'/>\n"), 2, "expose the heartbeat's URL"},
    {TOP("<notify heartbeat='url'/>\n"), 2, "there is no <secret name=\"url\">"},
    {TOP("<notify heartbeat='https://a'/>\n<notify heartbeat='https://b'/>\n"), 3, "keep one"},
    {TOP("<notify tls='no'/>\n"), 2, "<notify> needs mail="},
    {TOP("<control/>\n"), 2, "<control> needs the attribute \"socket\""},
    {TOP("hello\n"), 2, "there is text in <baton>, \"hello\""},
    {"<group/>\n", 1, "the outermost element is <group>, not <baton>"},
    {"<baton xmlns='urn:x'/>\n", 1, "of a namespace"},
    {GROUP(NODES), 2, "has nothing to run: add <resources>"},
    {GROUP(POLICY), 2, "<group> needs a <node>"},
    {GROUP(POLICY NODES "<node name='x' address='10.9.0.3' priority='3'/>\n"), 6,
     "needs exactly one transport, <ssh/>, <winrm/> or <local/>, and has none"},
    {GROUP(POLICY NODES "<node name='x' address='10.9.0.3' priority='3'><ssh/><local/></node>\n"),
     6, "more than one"},
    {GROUP(POLICY "<node name='x' address='10.9.0.3' priority='3'><local user='a'/></node>\n"), 4,
     "unknown attribute \"user\" of <local>; it may have: nothing"},
    /* Bad values. */
    {TOP("<state keep='7 days'/>\n"), 2, "keep=\"7 days\" must be a duration, like 90, 90s, 10m"},
    {TOP("<state keep='0s'/>\n"), 2, "keep=\"0s\""},
    {TOP("<state keep='99999999999999999999d'/>\n"), 2, "must be a duration"},
    {TOP("<state directory=''/>\n"), 2, "<state>: directory: the attribute is empty"},
    {TOP("<hooks user='no one'/>\n"), 2, "must be a user name"},
    {TOP("<hooks user='nosuchuser-7'/>\n"), 0, "no user \"nosuchuser-7\""},
    {TOP("<hooks directory='gone'/>\n"), 2, "gone: No such file"},
    {TOP("<lua directory='p.lua'/>\n"), 2, "is not a directory"},
    {"<baton><group name='-x'>\n" POLICY NODES "</group></baton>", 1,
     "name=\"-x\" must be a name of at most 63 letters"},
    {GROUP(POLICY NODES "<resources><address ip='10.9.0.300/24'/></resources>\n"), 6,
     "ip=\"10.9.0.300/24\" must be an address with its prefix length"},
    {GROUP(POLICY NODES "<resources><address ip='10.9.0.100'/></resources>\n"), 6,
     "with its prefix length"},
    {GROUP(POLICY NODES "<resources><address ip='10.9.0.100/33'/></resources>\n"), 6,
     "with its prefix length"},
    {GROUP(POLICY NODES "<resources><address ip='10.9.0.0/24'/></resources>\n"), 6,
     "the network or broadcast address"},
    {GROUP(POLICY NODES "<resources><address ip='10.9.0.255/24'/></resources>\n"), 6,
     "the network or broadcast"},
    {GROUP(POLICY NODES "<resources><address ip='fd00::/64'/></resources>\n"), 6,
     "the network or broadcast"},
    {GROUP(POLICY NODES "<resources><address ip='127.0.0.1/8'/></resources>\n"), 6,
     "no client can reach the floating address 127.0.0.1/8"},
    {GROUP(POLICY NODES "<resources><address ip='::1/128'/></resources>\n"), 6,
     "no client can reach"},
    {GROUP(POLICY NODES "<resources><address interface='eth0'/></resources>\n"), 6,
     "has an interface but no ip"},
    {GROUP(POLICY NODES "<resources><address ip='10.9.0.1/24'/></resources>\n"), 4, "as its own"},
    {GROUP(POLICY NODES
           "<resources><address ip='10.9.0.9/24' interface='way-too-long-name'/></resources>\n"),
     6, "name of a network interface"},
    {GROUP(POLICY NODES "<gateway address='gw'/>\n"), 6, "must be an IPv4 or IPv6 address"},
    {GROUP(POLICY NODES "<gateway address='0.0.0.0'/>\n"), 6, "must be an IPv4 or IPv6 address"},
    {GROUP(POLICY NODES "<gateway address='10.9.0.1'/>\n"), 4,
     "<gateway> has the address 10.9.0.1 of node \"server01\", which stops answering when"},
    {GROUP(POLICY NODES
           "<resources><address ip='10.9.0.9/24'/></resources><gateway address='10.9.0.9'/>\n"),
     2, "<gateway> has the floating address 10.9.0.9, which stops answering when"},
    {GROUP(POLICY NODES "<ping-host address='10.9.0.2' port='25'/>\n"), 5,
     "<ping-host> has the address 10.9.0.2 of node \"server02\""},
    {GROUP(POLICY NODES "<resources><address ip='fd00::9/64'/></resources><ping-host "
                        "address='fd00:0::9' port='25'/>\n"),
     2, "<ping-host> has the floating address fd00:0::9"},
    {GROUP(POLICY NODES "<ping-host address='10.9.0.7' port='0'/>\n"), 6,
     "a number from 1 to 65535"},
    {GROUP(POLICY NODES "<ping-host address='10.9.0.7' port='65536'/>\n"), 6, "port=\"65536\""},
    {GROUP(POLICY NODES "<share path='mail'/>\n"), 6, "must be an absolute path"},
    {GROUP("<policy file='p.lua' memory='12'/>\n" NODES), 3, "memory=\"12\" must be from 256K"},
    {GROUP("<policy file='p.lua' memory='4MB'/>\n" NODES), 3, "memory=\"4MB\" must be a number"},
    {GROUP("<policy file='p.lua' instructions='7'/>\n" NODES), 3, "a number from 1000"},
    {GROUP("<policy file='q.lua'/>\n" NODES), 3, "q.lua, and no shipped policy"},
    {GROUP("<policy file='.'/>\n" NODES), 3, "is not a regular file"},
    {GROUP("<policy file='p.lua'><set name='a b' value=''/></policy>\n" NODES), 3,
     "must be a name of at most 63 letters"},
    {GROUP(
         "<policy file='p.lua'><set name='a' value=''/>\n<set name='a' value=''/></policy>" NODES),
     4, "\"a\" is set twice"},
    {GROUP(POLICY "<node name='x' address='10.9.0.3' priority='first'><local/></node>\n"), 4,
     "priority=\"first\" must be a number"},
    {GROUP(POLICY "<node name='x' address='x.lan' priority='1'><local/></node>\n"), 4,
     "must be an IPv4 or IPv6 address"},
    {GROUP(POLICY "<node name='x' address='10.9.0.3' priority='1'>\n"
                  "<ssh user='-oProxyCommand=x'/></node>\n"),
     5, "must be a user name"},
    {GROUP(POLICY "<node name='x' address='10.9.0.3' priority='1'>\n"
                  "<ssh host='-oProxyCommand=x'/></node>\n"),
     5, "must be a host name"},
    {GROUP(POLICY "<node name='x' address='10.9.0.3' priority='1'>\n"
                  "<ssh identity='gone'/></node>\n"),
     5, "<ssh>: identity"},
    /* Conflicts between elements. */
    {GROUP(POLICY NODES "<node name='server01' address='10.9.0.3' priority='3'><ssh/></node>\n"), 6,
     "two nodes are named \"server01\""},
    {GROUP(POLICY NODES "<node name='c' address='10.9.0.2' priority='3'><ssh/></node>\n"), 6,
     "two nodes have the address 10.9.0.2"},
    {GROUP(POLICY NODES "<node name='c' address='::ffff:10.9.0.2' priority='3'><ssh/></node>\n"), 6,
     "two nodes have the address"},
    {GROUP(POLICY NODES "<node name='c' address='10.9.0.3' priority='2'><ssh/></node>\n"), 6,
     "two nodes have priority 2"},
    {GROUP(POLICY NODES "<node name='c' address='10.9.0.3' priority='3'><local/></node>\n"), 6,
     "two nodes are <local/>"},
    {TOP("<group name='mail'>" POLICY NODES "</group>\n"), 6, "two groups are named \"mail\""},
    {TOP("<group name='web'>\n" POLICY
         "<node name='server01' address='10.9.0.7' priority='1'><ssh/></node>\n</group>\n"),
     8, "node \"server01\" is a different server in group \"web\" ("},
    {TOP("<group name='a'>" UNIT NODES "</group>\n<group name='b'>" UNIT NODES "</group>\n"), 6,
     "groups \"a\" and \"b\" both control db.service on server01, and one would stop what the "
     "other "
     "has started"},
    {TOP("<group name='a'>" UNIT NODES
         "</group>\n<group name='b'><resources><unit name='db'/></resources>\n" NODES "</group>\n"),
     6, "both control db on server01"},
    {TOP("<group name='a'>" SET_UNIT NODES "</group>\n<group name='b'>" SET_UNIT NODES
         "</group>\n"),
     6, "groups \"a\" and \"b\" both control db.service on server01"},
    {TOP("<secret name='a' file='gone'/>\n"), 2, "secret>: file"},
    {TOP("<api address='0.0.0.1'/>\n"), 2, "must be an IPv4 or IPv6 address of this host"},
    {TOP("<api address='localhost'/>\n"), 2, "0.0.0.0 or :: for all"},
    /* Malformed XML. */
    {"<baton>\n<group name='mail'>\n" POLICY, 4, "not well-formed XML"},
    {"<baton>\n<group name='mail>\n</baton>", 3, "not well-formed XML"},
    {"<baton>\n<group name='\xff\xfe'/></baton>", 2, "save the file as UTF-8"},
    {"<?xml version='1.0' encoding='klingon'?>\n<baton/>", 1, "save the file as UTF-8"},
    {"hello", 1, "not well-formed XML"},
    {"<baton>&amp;&nothing;</baton>", 1, "write & as &amp;"},
};

TEST_EACH(errors_are_reported_with_their_line, COUNT(bad))
{
    expect_refused(bad[_i].xml, bad[_i].line, bad[_i].message);
}

/* libxml2 reports no line number for this error. */
TEST(invalid_bytes_for_the_declared_encoding_are_reported)
{
    ck_assert_int_eq(
        load_config("<?xml version='1.0' encoding='EUC-JP'?><baton>\xe9\xff</baton>"),
        BATON_INVALID);
    ck_assert_msg(strstr(load_error.text, "save the file as UTF-8") != NULL, "%s", load_error.text);
}

TEST(all_errors_are_collected_in_the_order_of_the_lines)
{
    const char *first, *second, *third;

    ck_assert_int_eq(
        load_config(GROUP("<policy file='p.lua' memory='x'/>\n"
                          "<node name='a' address='nowhere' priority='1'><local/></node>\n"
                          "<frob/>\n")),
        BATON_INVALID);
    first = strstr(load_error.text, ":3: <policy>: memory");
    second = strstr(load_error.text, "\n");
    third = strstr(load_error.text, ":5: unknown element <frob>");
    ck_assert_msg(first && second && third, "%s", load_error.text);
    ck_assert_ptr_nonnull(strstr(second, ":4: <node>: address"));
    ck_assert(first < second && second < third);
}

TEST(more_errors_than_fit_are_counted)
{
    char xml[4000];
    FILE *out = fmemopen(xml, sizeof xml, "w");
    int i;

    fputs("<baton>\n", out);
    for (i = 0; i < 30; i++) {
        fputs("<nothing-of-the-kind/>\n", out);
    }
    fputs("<group name='mail'>" POLICY NODES "</group></baton>", out);
    fclose(out);
    ck_assert_int_eq(load_config(xml), BATON_INVALID);
    expect_error("baton.xml:2: unknown element");
    expect_error("\n… and 2");
    ck_assert_uint_lt(strlen(load_error.text), BATON_ERROR_TEXT_MAX);
}

/* ---- Files ---- */

TEST(unusable_configuration_files_are_reported)
{
    char *big = malloc((16 << 20) + 10);

    ck_assert_int_eq(config_load(get_path("gone.xml"), &config, &load_error), BATON_NOT_FOUND);
    expect_error("gone.xml: can't be read");
    ck_assert_int_eq(config_load(directory, &config, &load_error), BATON_INVALID);
    expect_error("is a directory");
    ck_assert_int_eq(load_config(""), BATON_INVALID);
    expect_error("is empty");
    ck_assert_int_eq(mkfifo(get_path("pipe"), 0600), 0);
    ck_assert_int_eq(config_load(get_path("pipe"), &config, &load_error), BATON_INVALID);
    expect_error("not a regular file");
    memset(big, ' ', (16 << 20) + 10);
    ck_assert_int_eq(load_config_bytes(big, (16 << 20) + 10), BATON_LIMIT);
    expect_error("larger than 16 MiB");
    free(big);
    write_file("baton.xml", GOOD, strlen(GOOD), 0666);
    ck_assert_int_eq(config_load(get_path("baton.xml"), &config, &load_error), BATON_INVALID);
    expect_error("written by everybody");
}

TEST(every_truncated_file_is_refused)
{
    size_t len;

    for (len = 0; len < strlen(GOOD) - 1; len++) {
        ck_assert_msg(load_config_bytes(GOOD, len) != BATON_OK, "loaded with %zu bytes", len);
    }
    ck_assert_int_eq(load_config_bytes(GOOD, len), BATON_OK);
}

TEST(secrets_that_others_can_read_are_refused)
{
    static const char xml[] = TOP("<secret name='hook' file='token'/>\n");

    write_file("token", "x", 1, 0600);
    expect_loads(xml);
    write_file("token", "x", 1, 0640);
    expect_refused(xml, 2, "can be read by others than its owner (mode 0640): chmod 600 /");
    write_file("token", "x", 1, 0602);
    expect_refused(xml, 2, "can be written by everybody");
    write_file("token", "x", 1, 0620);
    expect_refused(xml, 2, "can be written by its group");
    if (geteuid() == 0) {
        write_file("token", "x", 1, 0600);
        ck_assert_int_eq(chown(get_path("token"), 12345, 0), 0);
        expect_refused(xml, 2, "belongs to user 12345, neither root nor");
    }
    ck_assert_ptr_null(strstr(load_error.text, "x\n"));
}

TEST(keys_that_others_can_read_are_refused)
{
    static const char xml[] =
        GROUP(POLICY "<node name='x' address='10.9.0.3' priority='1'><ssh identity='id' "
                     "known-hosts='known'/></node>\n");

    write_file("id", "x", 1, 0600);
    write_file("known", "x", 1, 0644);
    expect_loads(xml);
    write_file("id", "x", 1, 0644);
    expect_refused(xml, 4, "identity");
    write_file("id", "x", 1, 0600);
    write_file("known", "x", 1, 0664);
    expect_refused(xml, 4, "known-hosts");
}

/* The daemon checks the permissions of every referenced file and of its parent directories. */
TEST(daemon_checks_permissions_of_every_referenced_file)
{
    static const char xml[] =
        "<baton><lua directory='lua'/><hooks directory='hooks'/><secret name='s' file='secret'/>\n"
        "<api certificate='api.pem' key='api.key' client-ca='staff.pem'/>\n"
        "<group name='mail'><policy file='p.lua'/>\n"
        "<node name='a' address='10.9.0.1' priority='1'>"
        "<ssh identity='id' known-hosts='known' config='ssh'/></node>\n"
        "<node name='b' address='10.9.0.2' priority='2'>"
        "<winrm user='b@E' keytab='keytab' ca='ca.pem'/></node></group></baton>\n";
    static const struct {
        const char *name;
        mode_t good;
    } file[] = {{"baton.xml", 0644}, {"p.lua", 0644},  {"secret", 0600},    {"api.pem", 0644},
                {"api.key", 0600},   {"id", 0600},     {"staff.pem", 0644}, {"known", 0644},
                {"ssh", 0644},       {"keytab", 0600}, {"ca.pem", 0644},    {"lua", 0755},
                {"hooks", 0755}};
    char expected[300];

    for (size_t i = 1; i < sizeof file / sizeof file[0]; i++) {
        if (file[i].good == 0755) {
            ck_assert_int_eq(mkdir(get_path(file[i].name), 0755), 0);
        } else {
            write_file(file[i].name, "x", 1, file[i].good);
        }
    }
    ck_assert_msg(load_config_as(xml, NULL) == BATON_OK, "%s", load_error.text);
    config_free(config);
    config = NULL;
    for (size_t i = 0; i < sizeof file / sizeof file[0]; i++) {
        ck_assert_int_eq(chmod(get_path(file[i].name), file[i].good | 020), 0);
        ck_assert_int_eq(
            config_load_for_daemon(get_path("baton.xml"), NULL, &config, &load_error),
            BATON_INVALID);
        snprintf(expected, sizeof expected, "): chmod g-w %s", get_path(file[i].name));
        expect_error(expected);
        ck_assert_int_eq(chmod(get_path(file[i].name), file[i].good), 0);
    }
    ck_assert_int_eq(chmod(directory, 0770), 0);
    ck_assert_int_eq(
        config_load_for_daemon(get_path("baton.xml"), NULL, &config, &load_error), BATON_INVALID);
    expect_error("can be written by its group (mode 0770): chmod g-w /");
    ck_assert_int_eq(chmod(directory, 0700), 0);
}

/* ---- Entities ---- */

TEST(a_doctype_is_refused_before_it_can_do_anything)
{
    char xml[1000];

    write_file("outside", "SEEN-IT", 7, 0644);
    snprintf(
        xml, sizeof xml,
        "<?xml version='1.0'?>\n<!DOCTYPE baton [<!ENTITY x SYSTEM 'file://%s'>]>\n"
        "<baton><state directory='d'/>&x;</baton>",
        get_path("outside"));
    expect_refused(xml, 2, "a DOCTYPE isn't allowed");
    ck_assert_ptr_null(strstr(load_error.text, "SEEN-IT"));
    snprintf(xml, sizeof xml, "<!DOCTYPE baton SYSTEM 'http://127.0.0.1:9/x.dtd'>\n" GOOD);
    expect_refused(xml, 1, "a DOCTYPE isn't allowed");
    expect_refused(
        "<!DOCTYPE baton [<!ENTITY a 'ha'><!ENTITY b '&a;&a;&a;&a;&a;&a;&a;&a;&a;&a;'>\n"
        "<!ENTITY c '&b;&b;&b;&b;&b;&b;&b;&b;&b;&b;'><!ENTITY d '&c;&c;&c;&c;&c;&c;&c;&c;&c;&c;'>\n"
        "<!ENTITY e '&d;&d;&d;&d;&d;&d;&d;&d;&d;&d;'><!ENTITY f "
        "'&e;&e;&e;&e;&e;&e;&e;&e;&e;&e;'>]>\n"
        "<baton><state directory='&f;'/></baton>",
        1, "a DOCTYPE isn't allowed");
}

static int opened;

static xmlParserInputPtr on_external_entity(
    const char *url, const char *id, xmlParserCtxtPtr parser)
{
    (void)url;
    (void)id;
    (void)parser;
    opened++;
    return NULL;
}

TEST(external_entities_are_never_loaded)
{
    xmlExternalEntityLoader before = xmlGetExternalEntityLoader();

    xmlSetExternalEntityLoader(on_external_entity);
    load_config("<!DOCTYPE baton [<!ENTITY % x SYSTEM 'file:///etc/passwd'> %x;]>\n" GOOD);
    load_config("<!DOCTYPE baton SYSTEM 'file:///etc/passwd'>\n" GOOD);
    expect_loads("<?xml-stylesheet href='file:///etc/passwd'?>" GOOD);
    expect_refused(
        GROUP(POLICY NODES "<xi:include xmlns:xi='http://www.w3.org/2001/XInclude' "
                           "href='file:///etc/passwd' parse='text'/>\n"),
        6, "unknown element <include>");
    xmlSetExternalEntityLoader(before);
    ck_assert_int_eq(opened, 0);
}

/* ---- SmarterMail ---- */

#define FAILOVER GROUP(POLICY NODES "<smartermail failover-config='failoverConfig.xml'/>\n")

static void write_failover_config(const char *text)
{
    write_file("failoverConfig.xml", text, strlen(text), 0644);
}

TEST(a_floating_address_may_be_on_a_tiny_network_or_all_on_one_machine)
{
    expect_loads(GROUP("<resources><address ip='10.9.0.8/31'/></resources>" POLICY NODES));
    expect_loads(GROUP("<resources><address ip='10.9.0.9/31'/></resources>" POLICY NODES));
    expect_loads(GROUP("<resources><address ip='10.9.0.255/32'/></resources>" POLICY NODES));
    expect_loads(GROUP("<resources><address ip='10.9.0.255/23'/></resources>" POLICY NODES));
    expect_loads(GROUP("<resources><address ip='fd00::/127'/></resources>" POLICY NODES));
    expect_loads(GROUP("<resources><address ip='fd00::ffff/112'/></resources>" POLICY NODES));
    expect_loads(GROUP("<resources><address ip='127.0.0.100/8'/></resources>" POLICY
                       "<node name='a' address='127.0.0.1' priority='1'><ssh/></node>"
                       "<node name='b' address='127.0.0.2' priority='2'><ssh/></node>"));
}

TEST(a_group_has_several_addresses)
{
    struct site site;
    char text[SITE_ADDRESSES_TEXT_MAX];

    expect_loads(
        GROUP("<resources><address ip='10.9.0.100/24, FD00:0::100/64\n 10.9.0.101/24' "
              "interface='eth0'/>\n"
              "<address ip='10.8.0.100/16' interface='eth1'/></resources>\n" POLICY NODES));
    config_describe_group(config, &config->group[0], &site);
    ck_assert_str_eq(
        site_format_floating_ips(&site, text),
        "10.9.0.100/24 fd00::100/64 10.9.0.101/24 10.8.0.100/16");
    ck_assert_str_eq(site_get_floating_ip(&site, 2).interface, "eth0");
    ck_assert_str_eq(site_get_floating_ip(&site, 3).interface, "eth1");
}

#define SECOND(ip)                                                                                 \
    "<resources><address ip='10.9.0.100/24 fd00::100/64'/>\n<address ip='" ip "'/></resources>\n"

TEST(each_address_is_checked_at_its_line)
{
    expect_refused(GROUP(SECOND("fd00:0::100/128") POLICY NODES), 4, "address fd00::100/128 twice");
    expect_refused(
        GROUP(SECOND("10.9.0.101/24 10.9.0.1o2/24") POLICY NODES), 4, "\"10.9.0.1o2/24\"");
    expect_refused(
        GROUP(SECOND("10.9.0.101/24 fd00::101") POLICY NODES), 4, "with its prefix length");
    expect_refused(GROUP(SECOND(",") POLICY NODES), 4, "has no ip");
    expect_refused(GROUP(SECOND("127.0.0.9/8") POLICY NODES), 4, "no client can reach");
    expect_refused(
        GROUP(SECOND("10.9.0.2/24") POLICY NODES), 7, "has the floating address 10.9.0.2");
    expect_refused(
        GROUP(SECOND("10.9.0.101/24") "<gateway address='10.9.0.101'/>" POLICY NODES), 2,
        "<gateway> has the floating address");
    expect_loads(GROUP(SECOND("10.9.0.101/24' interface='eth0") POLICY NODES));
    expect_refused(
        TOP("<group name='web'>" SECOND("10.9.0.101/24") POLICY NODES
            "</group>\n"
            "<group name='ftp'><resources><address ip='10.9.0.7/24 "
            "10.9.0.101/24'/></resources>" POLICY NODES "</group>\n"),
        8, "two groups have the floating address 10.9.0.101/24");
}

/* Returns a configuration with `addresses` addresses and `units` units. Element n is on line 3 +
 * n. */
static const char *format_large_group(int addresses, int units)
{
    static char list[8192], text[9000];
    size_t len = 0;

    for (int i = 0; i < addresses + units; i++) {
        len += (size_t)snprintf(
            list + len, sizeof list - len,
            i < addresses ? "<address ip='10.9.1.%d/16'/>\n" : "<unit name='u%d'/>\n", i + 1);
    }
    snprintf(text, sizeof text, GROUP("<resources>\n%s</resources>" NODES), list);
    return text;
}

TEST(a_group_has_at_most_64_addresses_and_32_other_resources)
{
    expect_loads(format_large_group(64, 32));
    ck_assert_int_eq(config->group[0].n_resources, 96);
    expect_refused(format_large_group(65, 0), 3 + 65, "at most 64 floating addresses");
    expect_refused(format_large_group(1, 33), 3 + 34, "at most 32 resources");
}

TEST(resources_and_requirements_keep_their_order_attributes_and_lines)
{
    struct site site;

    expect_loads(GROUP("<require unit='haproxy.service' port='80'/><resources>\n"
                       "<own-kind name='data'><set name='options' value=''/></own-kind>\n"
                       "<address ip='10.9.0.100/24 FD00:0::100/64' interface='eth0'/>\n"
                       "<unit name='apache2.service' port='80'/></resources>\n"
                       "<node name='b' address='10.9.0.2'><ssh/></node>"
                       "<node name='a' address='10.9.0.1'><ssh/></node>"));
    config_describe_group(config, &config->group[0], &site);
    ck_assert_int_eq(site.n_resources, 4);
    ck_assert_str_eq(site.resource[0].tag, "own-kind");
    ck_assert_str_eq(site.resource[0].setting[0].name, "options");
    ck_assert_str_eq(site_element_attribute(&site.resource[2], "ip"), "fd00::100/64");
    ck_assert_str_eq(site_element_attribute(&site.resource[3], "port"), "80");
    ck_assert_int_eq(site.resource[3].line, 6);
    ck_assert_str_eq(site_element_attribute(&site.requirement[0], "unit"), "haproxy.service");
    ck_assert_str_eq(strrchr(config->group[0].policy_file, '/'), "/default.lua");
    ck_assert_str_eq(site.node[0].name, "b");
    ck_assert_int_eq(site.node[1].priority, 2);
}

TEST(mistakes_in_resources_are_named)
{
    expect_refused(
        GROUP("<address ip='10.9.0.100/24'/>" POLICY NODES), 3, "unknown element <address>");
    expect_refused(
        GROUP("<resources><address ip='10.9.0.9/24' port='1'/></resources>" NODES), 3,
        "unknown attribute \"port\" of <address>");
    expect_refused(
        GROUP("<resources><unit><unit/></unit></resources>" NODES), 3, "unknown element <unit>");
    expect_refused(
        GROUP("<resources><x><set name='a' value='1'/>\n<set name='a' "
              "value='2'/></x></resources>" NODES),
        4, "set twice");
    expect_refused(
        GROUP(POLICY NODES "<node name='c' address='10.9.0.3'><ssh/></node>"), 6,
        "give one to all or to none");
}

TEST(accepted_findings_add_up)
{
    expect_loads(GROUP(
        "<policy file='p.lua'><set name='accepted' value='/var/lib/a'/><set name='b' value=''/>"
        "<set name='accepted' value='/var/lib/c'/></policy>" NODES));
    ck_assert_int_eq(config->group[0].n_params, 2);
    ck_assert_str_eq(config->group[0].param[0].value, "/var/lib/a,/var/lib/c");
}

TEST(failover_config_provides_address_share_and_enabled_flag)
{
    write_failover_config(
        "<?xml version='1.0'?><Any xmlns='urn:any'><Deep>\n"
        "<SharedSystemFilesPath> \\\\NAS01\\SmarterMail\\Service </SharedSystemFilesPath>\n"
        "<!-- kept --><FailoverIPAddress>10.9.0.100</FailoverIPAddress></Deep>\n"
        "<IsEnabled>False</IsEnabled></Any>");
    expect_loads(FAILOVER);
    ck_assert_str_eq(config->group[0].floating, "10.9.0.100/32");
    ck_assert_str_eq(config->group[0].share, "\\\\NAS01\\SmarterMail");
    ck_assert(!config->group[0].enabled);
}

TEST(the_share_is_where_smartermails_service_folder_is)
{
    static const char *const paths[][2] = {
        {"\\\\NAS01\\Mail\\SERVICE\\", "\\\\NAS01\\Mail"},
        {"\\\\NAS01\\Mail/Old/service", "\\\\NAS01\\Mail/Old"},
        {"\\\\NAS01\\Mail\\MyService", "\\\\NAS01\\Mail\\MyService"},
        {"\\\\NAS01\\Service", "\\\\NAS01\\Service"},
        {"\\\\NAS01\\Mail", "\\\\NAS01\\Mail"},
        {"/srv/mail/Service//", "/srv/mail"},
        {"/srv/mail/service", "/srv/mail/service"},
        {"/Service", "/Service"},
        {"/", "/"},
        {"\\", "\\"},
    };
    size_t i;

    for (i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        char text[200];

        snprintf(
            text, sizeof text, "<f><SharedSystemFilesPath>%s</SharedSystemFilesPath></f>",
            paths[i][0]);
        write_failover_config(text);
        expect_loads(FAILOVER);
        ck_assert_str_eq(config->group[0].share, paths[i][1]);
    }
}

TEST(group_address_must_match_the_failover_config)
{
    static const char same[] =
        GROUP("<smartermail failover-config='failoverConfig.xml'/>\n"
              "<resources><address ip='10.9.0.100/24' interface='eth0'/></resources>\n<share "
              "path='/srv'/>\n" POLICY NODES);
    static const char other[] =
        GROUP("<smartermail failover-config='failoverConfig.xml'/>\n"
              "<resources><address ip='10.9.0.101/24'/></resources>\n" POLICY NODES);

    write_failover_config(
        "<f><FailoverIPAddress>10.9.0.100</FailoverIPAddress><IsEnabled>True</IsEnabled>"
        "<SharedSystemFilesPath>\\\\N\\S</SharedSystemFilesPath></f>");
    expect_loads(same);
    ck_assert_str_eq(config->group[0].floating, "10.9.0.100/24");
    ck_assert_str_eq(config->group[0].share, "/srv");
    ck_assert(config->group[0].enabled);
    expect_refused(other, 3, "<address> says 10.9.0.101/24, but FailoverIPAddress in");
    expect_error("says 10.9.0.100: make them equal");
}

TEST(a_bad_failover_config_is_named_with_its_line)
{
    write_failover_config("<f>\n<IsEnabled>True</IsEnabled>\n<IsEnabled>False</IsEnabled></f>");
    expect_refused(
        FAILOVER, 0, "failoverConfig.xml:3: <IsEnabled> appears twice (first in line 2)");
    write_failover_config("<f>\n<IsEnabled>maybe</IsEnabled></f>");
    expect_refused(FAILOVER, 0, "failoverConfig.xml:2: IsEnabled \"maybe\" must be True or False");
    write_failover_config("<f>\n<FailoverIPAddress>mail</FailoverIPAddress></f>");
    expect_refused(FAILOVER, 0, "failoverConfig.xml:2: FailoverIPAddress \"mail\" must be an IPv4");
    write_failover_config("<f/>");
    expect_refused(FAILOVER, 0, "is it SmarterMail's failoverConfig.xml?");
    write_failover_config("<f>");
    expect_refused(FAILOVER, 0, "failoverConfig.xml:1: not well-formed");
    unlink(get_path("failoverConfig.xml"));
    expect_refused(FAILOVER, 0, "failoverConfig.xml: can't be read");
}

TEST(a_failover_config_can_be_read_by_itself)
{
    static const char text[] =
        "<f><FailoverIPAddress/><SharedSystemFilesPath>/x</SharedSystemFilesPath></f>";
    struct config_failover f;

    ck_assert_int_eq(config_parse_smartermail(text, sizeof text - 1, &f, &load_error), BATON_OK);
    ck_assert_str_eq(f.shared_system_files_path, "/x");
    ck_assert_ptr_null(f.failover_ip_address);
    ck_assert(f.is_enabled);
    free(f.shared_system_files_path);
    ck_assert_int_eq(config_parse_smartermail(text, 10, &f, &load_error), BATON_INVALID);
}

/* ---- The schema ---- */

TEST(the_schema_in_the_program_is_the_shipped_one)
{
    FILE *shipped = fopen(SOURCE_DIR "/core/config/baton.rng", "rb");
    char text[20000];
    size_t len, read_len;
    const char *schema = config_get_schema(&len);

    ck_assert_ptr_nonnull(shipped);
    read_len = fread(text, 1, sizeof text, shipped);
    fclose(shipped);
    ck_assert_uint_eq(len, read_len);
    ck_assert_mem_eq(schema, text, len);
}

static void ignore_xml_error(void *arg, xmlErrorPtr found)
{
    (void)arg;
    (void)found;
}

static bool is_valid(xmlRelaxNGValidCtxtPtr valid, const char *xml)
{
    xmlDocPtr doc = xmlReadMemory(xml, (int)strlen(xml), NULL, NULL, XML_PARSE_NONET);
    int wrong = xmlRelaxNGValidateDoc(valid, doc);

    xmlFreeDoc(doc);
    return wrong == 0;
}

/* The schema must reject the structural errors that the parser rejects; otherwise an editor would
 * accept invalid files. */
TEST(schema_rejects_the_same_structural_errors)
{
    static const char *const form[] = {
        TOP("<statr/>"),
        TOP("<log colour='red'/>"),
        TOP("<log to='printer'/>"),
        TOP("<log/><log/>"),
        TOP("<control/>"),
        GROUP(POLICY),
        TOP("<state keep='7 days'/>"),
        GROUP("<policy file='p.lua' memory='4MB'/>" NODES),
        GROUP(POLICY NODES "<ping-host address='10.9.0.7' port='65536'/>"),
        GROUP(POLICY "<node name='x' address='10.9.0.3' priority='1'>"
                     "<local/><ssh/></node>")};
    size_t len, i;
    const char *text = config_get_schema(&len);
    xmlRelaxNGParserCtxtPtr parser = xmlRelaxNGNewMemParserCtxt(text, (int)len);
    xmlRelaxNGPtr schema = xmlRelaxNGParse(parser);
    xmlRelaxNGValidCtxtPtr valid = xmlRelaxNGNewValidCtxt(schema);

    xmlRelaxNGSetValidStructuredErrors(valid, ignore_xml_error, NULL);
    for (i = 0; i < sizeof form / sizeof form[0]; i++) {
        ck_assert_msg(!is_valid(valid, form[i]), "the schema allows %s", form[i]);
    }
    ck_assert(is_valid(valid, GOOD));
    xmlRelaxNGFreeValidCtxt(valid);
    xmlRelaxNGFree(schema);
    xmlRelaxNGFreeParserCtxt(parser);
}

TEST(the_schema_refuses_what_no_other_check_explains)
{
    expect_refused(
        GROUP(POLICY "<fence kind='a b'/>" NODES), 0, "not valid according to the schema: ");
}

#define BYTES(text) text, sizeof(text) - 1
#define KEY         "-----BEGIN OPENSSH PRIVATE KEY-----"
#define WITH_SSH(attribute)                                                                        \
    GROUP(POLICY NODES "<node name='c' address='192.0.2.3' priority='3'><ssh " attribute           \
                       "='saved'/></node>\n")

static const struct {
    const char *xml, *bytes;
    size_t len;
    const char *cause; /* NULL: the file is accepted */
} named_files[] = {
    {TOP("<secret name='a' file='saved'/>\n"), BYTES("\xef\xbb\xbfx\r\n"), NULL},
    {TOP("<secret name='a' file='saved'/>\n"), BYTES("\xff\xfex\0"), "saved: is UTF-16"},
    {WITH_SSH("known-hosts"), BYTES("c ssh-ed25519 AAAA\r\n"), NULL},
    {WITH_SSH("known-hosts"), BYTES("\xef\xbb\xbf[c]:2 ssh-ed25519 AAAA\n"), "(BOM)"},
    {WITH_SSH("known-hosts"), BYTES("c\0 \0"), "saved: is UTF-16"},
    {WITH_SSH("identity"), BYTES(KEY "\nAAAA\n"), NULL},
    {WITH_SSH("identity"), BYTES(KEY "\r\nAAAA\r\n"), "(CRLF)"},
    {WITH_SSH("identity"), BYTES(KEY "\nAAAA"), "has no newline at its end"},
};

TEST_EACH(a_named_file_that_its_reader_can_not_use_is_reported, COUNT(named_files))
{
    write_file("saved", named_files[_i].bytes, named_files[_i].len, 0600);
    if (named_files[_i].cause == NULL) {
        expect_loads(named_files[_i].xml);
    } else {
        ck_assert_int_eq(load_config(named_files[_i].xml), BATON_INVALID);
        expect_error(named_files[_i].cause);
    }
}
