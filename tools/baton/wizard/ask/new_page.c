/* Chooses the web page that Baton probes: the one that clients ask for, under the site's name. */
#include "baton/wizard/new.h"

#include "base/text.h"
#include "engine/known_ports.h"
#include "live/curl.h"

#include <stdlib.h>
#include <string.h>

#define CONNECT_S 2
#define PAGE_S    10L
#define SITES_MAX 8 /* how many names are tried */

/* Where the request for a page has ended. */
struct visit {
    char url[4 * NEW_WORD_SIZE];
    bool redirects; /* `url` is the target of a redirect that the probe does not follow */
};

bool new_is_https_port(int port)
{
    return known_ports_find("https", port) != NULL;
}

static void format_root(char url[NEW_WORD_SIZE], bool is_https, const char *host, int port)
{
    struct text_buffer out = {url, NEW_WORD_SIZE, 0};

    text_append(&out, "%s://", is_https ? "https" : "http");
    text_append(&out, strchr(host, ':') != NULL ? "[%s]" : "%s", host);
    if (port != (is_https ? 443 : 80)) {
        text_append(&out, ":%d", port);
    }
    text_append(&out, "/");
}

/* Sets `root` to the page / of the site of `url`. Returns false if the URL is invalid. */
static bool find_root(const char *url, char root[NEW_WORD_SIZE])
{
    struct url_origin origin;

    if (!curl_parse_origin(url, CURLU_DISALLOW_USER, &origin) || !text_is_plain(origin.host)) {
        return false;
    }
    format_root(root, strcmp(origin.scheme, "https") == 0, origin.host, origin.port);
    return true;
}

static bool is_root(const char *url)
{
    const char *host = strstr(url, "://") + 3, *path = host + strcspn(host, "/?");

    return path[0] == '\0' || strcmp(path, "/") == 0;
}

static size_t discard_body(char *bytes, size_t size, size_t count, void *context)
{
    (void)bytes;
    (void)context;
    return size * count;
}

/* These two send one request for `visit->url` to the unit's address. They store the target of a
 * redirect, or else why the request has failed. */
static bool request_here(
    const struct new_unit *unit, struct visit *visit, char why[CURL_ERROR_SIZE])
{
    char *route =
        text_format_alloc(strchr(unit->address, ':') != NULL ? "::[%s]:" : "::%s:", unit->address);
    struct curl_slist *routes = curl_slist_append(NULL, route);
    char *target = NULL;
    CURL *easy = curl_easy_init();
    bool ok;

    curl_easy_setopt(easy, CURLOPT_URL, visit->url);
    curl_easy_setopt(easy, CURLOPT_CONNECT_TO, routes);
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT, PAGE_S);
    curl_easy_setopt(easy, CURLOPT_FAILONERROR, 1L);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, why);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, discard_body);
    ok = curl_easy_perform(easy) == CURLE_OK;
    curl_easy_getinfo(easy, CURLINFO_REDIRECT_URL, &target);
    visit->redirects = ok && target != NULL;
    if (visit->redirects) {
        text_copy(visit->url, sizeof visit->url, target);
        text_replace_controls(visit->url, "");
    }
    text_repair_utf8(why);
    text_replace_controls(why, "");
    curl_easy_cleanup(easy);
    curl_slist_free_all(routes);
    free(route);
    return ok;
}

static bool request_there(
    struct wizard *wizard, const struct new_unit *unit, struct visit *visit,
    char why[CURL_ERROR_SIZE])
{
    struct new_server *server = unit->page_tester;
    const char *target;

    if (!new_inspect_server(
            wizard, server, "request it", "print_redirect", unit->address, visit->url)) {
        text_copy(why, CURL_ERROR_SIZE, wizard->error.text);
        return false;
    }
    target = new_get_property(server, "redirect", 0);
    visit->redirects = target != NULL;
    if (visit->redirects) {
        text_copy(visit->url, sizeof visit->url, target);
    }
    return true;
}

static bool request_url(struct wizard *wizard, const struct new_unit *unit, struct visit *visit)
{
    char why[CURL_ERROR_SIZE] = "";
    bool ok;

    new_show_progress(wizard, "request %s", visit->url);
    ok = unit->page_tester != NULL ? request_there(wizard, unit, visit, why)
                                   : request_here(unit, visit, why);
    new_end_progress(wizard);
    return ok || new_fail(
                     wizard, BATON_REFUSED, "the page %s fails on %s: %s. Choose one that works",
                     visit->url, unit->address, why);
}

/* Requests a path or URL as the probe will. Fails unless the last status is below 400. */
static bool visit_page(
    struct wizard *wizard, const struct new_unit *unit, const char *page, struct visit *visit)
{
    char root[NEW_WORD_SIZE] = "", url[2 * NEW_WORD_SIZE];

    if (page[0] == '/') {
        format_root(root, new_is_https_port(unit->port), unit->address, unit->port);
    }
    snprintf(url, sizeof url, "%s%s", root, page + (page[0] == '/'));
    text_copy(visit->url, sizeof visit->url, url);
    for (int i = 0; i <= CURL_REDIRECTS_MAX; i++) {
        if (!request_url(wizard, unit, visit)) {
            return false;
        }
        if (!visit->redirects || !is_root(url) || !curl_is_same_site(url, visit->url)) {
            return true;
        }
    }
    return new_fail(
        wizard, BATON_REFUSED, "the page %s has too many redirects. Choose one that works", page);
}

/* Returns true if the page / of the site of `url` is served here, and stores it in `page`. */
static bool adopt_root(
    struct wizard *wizard, const struct new_unit *unit, const char *url, char page[NEW_WORD_SIZE])
{
    char root[NEW_WORD_SIZE];
    struct visit visit;

    if (!find_root(url, root) || !visit_page(wizard, unit, root, &visit) || visit.redirects) {
        return false;
    }
    text_copy(page, NEW_WORD_SIZE, root);
    return true;
}

/* Returns a new array with the URLs of the sites in the unit's configuration: first those on the
 * probed port, then those with HTTPS. */
static json_t *list_sites(const struct wizard *wizard, const struct new_unit *unit)
{
    json_t *facts = new_list_facts(wizard, unit->name, "site", NEW_UNOPPOSED), *unused;
    json_t *sites = json_array(), *secure = json_array();
    char url[NEW_WORD_SIZE], *name;
    const char *fact;

    json_object_foreach(facts, fact, unused)
    {
        int port = (int)strtol(fact, &name, 10);

        format_root(url, new_is_https_port(port), name + strspn(name, " "), port);
        if (port == unit->port || new_is_https_port(port)) {
            json_array_append_new(port == unit->port ? sites : secure, text_to_json(url));
        }
    }
    json_array_extend(sites, secure);
    json_decref(secure);
    json_decref(facts);
    return sites;
}

/* Proposes the first site that works, at the end of its redirects. A site that only redirects to
 * another is the last choice. */
static void propose_site(
    struct wizard *wizard, const struct new_unit *unit, char page[NEW_WORD_SIZE])
{
    json_t *sites = list_sites(wizard, unit);
    struct visit visit;

    for (size_t i = 0; i < json_array_size(sites) && i < SITES_MAX; i++) {
        const char *url = json_string_value(json_array_get(sites, i));

        if (!visit_page(wizard, unit, url, &visit)) {
            fprintf(wizard->out, "warning: %s.\n", wizard->error.text);
            continue;
        }
        if (page[0] == '\0' || !visit.redirects) {
            text_copy(page, NEW_WORD_SIZE, url);
        }
        if (!visit.redirects) {
            adopt_root(wizard, unit, visit.url, page);
            break;
        }
    }
    json_decref(sites);
}

/* Without a name in the configuration, a redirect may reveal the site's. */
static void propose_root(
    struct wizard *wizard, const struct new_unit *unit, char page[NEW_WORD_SIZE])
{
    struct visit visit;

    if (!visit_page(wizard, unit, "/", &visit)) {
        fprintf(wizard->out, "warning: %s.\n", wizard->error.text);
    } else if (!visit.redirects) {
        text_copy(page, NEW_WORD_SIZE, "/");
    } else if (!adopt_root(wizard, unit, visit.url, page)) {
        /* The target is another site. For the page "/", the status would warn of that. */
        format_root(page, new_is_https_port(unit->port), unit->address, unit->port);
    }
}

static bool set_page(struct wizard *wizard, const char *answer)
{
    struct new_unit *unit = wizard->asked;
    bool is_page = answer[0] == '/' || strstr(answer, "http://") == answer ||
                   strstr(answer, "https://") == answer;
    struct visit visit = {0};

    if (strcmp(answer, NEW_NONE) == 0) {
        return true;
    }
    if (!is_page || strlen(answer) >= sizeof unit->page) {
        return new_fail(
            wizard, BATON_INVALID, "%s is not a path like /health, a URL, or " NEW_NONE, answer);
    }
    if (unit->port == 0) {
        return new_fail(
            wizard, BATON_INVALID, "--page needs the port of %s: add --port", unit->name);
    }
    if (unit->can_test_page && !visit_page(wizard, unit, answer, &visit)) {
        return false;
    }
    unit->page_redirects = visit.redirects;
    text_copy(unit->page, sizeof unit->page, answer);
    return true;
}

/* Returns the first unit that speaks HTTP, else the first with a port, else the first. A port on
 * the loopback does not count, because the controller requests the page. */
static struct new_unit *find_web_unit(struct wizard *wizard)
{
    struct new_unit *found = wizard->units;

    for (struct new_unit *unit = wizard->units; unit < wizard->units + wizard->n_units; unit++) {
        bool has_found_port = found->port != 0 && !new_is_on_loopback(wizard, found);

        if (new_is_on_loopback(wizard, unit)) {
            continue;
        }
        if (unit->speaks_http) {
            return unit;
        }
        if (!has_found_port && unit->port != 0) {
            found = unit;
        }
    }
    return found;
}

/* Another address than the server's own may be in the clients' network, or on no server yet. */
static void choose_tester(struct wizard *wizard, struct new_unit *unit)
{
    const struct new_server *server = new_find_instance(wizard, unit);

    if (server == NULL || new_is_on_loopback(wizard, unit)) {
        return;
    }
    unit->can_test_page = true;
    if (strcmp(unit->address, server->address) == 0 ||
        new_can_connect(unit->address, unit->port, CONNECT_S)) {
        return;
    }
    for (struct new_server *one = wizard->server; one < wizard->server + wizard->n_servers; one++) {
        if (new_server_has_ip(one, unit->address) && new_has_property(one, "program", "curl")) {
            unit->page_tester = one;
            return;
        }
    }
    unit->can_test_page = false;
    fprintf(
        wizard->out,
        "No page can be tested now: this machine does not reach %s, where %s listens, and no "
        "server has both that address and curl.\n",
        unit->address, unit->name);
}

bool new_prompt_page(struct wizard *wizard)
{
    char proposal[NEW_WORD_SIZE] = "";
    struct question question = {
        "Which page shall Baton probe (a path, a URL, or none)?",
        "--page",
        wizard->args->page,
        proposal,
        proposal,
        set_page,
        true};
    struct new_unit *unit = find_web_unit(wizard);
    bool has_site = unit->speaks_http && !new_is_on_loopback(wizard, unit);

    if (question.given == NULL && !has_site) {
        return true;
    }
    choose_tester(wizard, unit);
    if (question.given == NULL && unit->can_test_page) {
        propose_site(wizard, unit, proposal);
        if (proposal[0] == '\0') {
            propose_root(wizard, unit, proposal);
        }
    }
    if (proposal[0] == '\0') {
        text_copy(proposal, sizeof proposal, NEW_NONE);
    }
    wizard->asked = unit;
    return new_get_answer(wizard, &question);
}
