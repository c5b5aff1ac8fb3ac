#!/bin/bash
# The attribute `page` of a resource and of a required unit.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

for page in /health https://shop.example/; do
    RESOURCES="<unit name='web' port='443' page='$page'/>" configure default.lua
    says 'restart in place.*web_page failed' simulate baton.xml fail_probe server01 web_page
    says '^server02 serves' simulate baton.xml fail_probe server01 web_page

    configure default.lua
    sed -i "s,<gateway,<require unit='web' port='443' page='$page'/>&," baton.xml
    says '^server02 serves' simulate baton.xml fail_probe server01 unit_web_page
done

for attributes in "page='/'" "port='80' page='health'"; do
    RESOURCES="<unit name='web' $attributes/>" configure default.lua
    says 'a page is a path or a URL, and needs a port' simulate baton.xml failover
done

RESOURCES="<unit name='web' port='80' page='/'/>" configure default.lua
simulate <<'END' || fail "the page / gets 30 s for an error"
return scenario "an application is deployed, and later breaks" {
    at(60, fail_probe("server01", "web_page")),
    at(88, pass_probe("server01", "web_page")),
    at(200, fail_probe("server01", "web_page")),
    expect.outage { at_most = 0, to = 228 },
    expect.logged "restart in place on server01 begins",
    ends(240),
}
END
