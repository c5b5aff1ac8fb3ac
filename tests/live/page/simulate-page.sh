#!/bin/bash
# Tests the page of `baton simulate --html` in a real browser: the drawing matches the run, is correctly placed and
# readable in light and dark themes, and the page makes no network request.
#
# Chromium first renders the unmodified page. A copy, with a script in place of the Content Security Policy, measures
# the drawing.
set -u -o pipefail

build=$(cd "$1" && pwd) || exit 2
source=$(cd "$(dirname "$0")/../../.." && pwd) || exit 2
chromium=$(command -v chromium || command -v chromium-browser || command -v google-chrome) || {
    echo "skipped: there is no chromium"
    exit 77
}
work=$(mktemp -d "${TMPDIR:-/tmp}/baton-page.XXXXXX") || exit 2
# Chromium's helper processes may outlive it briefly; find them by the profile path in their arguments.
clean_up() {
    local pids tries
    for tries in 1 2 3 4 5 6 7 8 9 10; do
        pids=$(pgrep -f -- "--[a-z-]+=$work/profile")
        [ -n "$pids" ] || break
        # shellcheck disable=SC2086  # one word a process
        [ $tries -lt 5 ] || kill -KILL $pids 2>/dev/null
        sleep 0.2
    done
    rm -rf "$work"
}
trap clean_up EXIT
passed=0 failed=0

ok() { # NAME COMMAND…
    local name=$1 said
    shift
    if said=$("$@" 2>&1); then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        printf '%s:\n%s\n' "$name" "${said:-  is not so}" | head -n 20
    fi
}

# Runs Chromium with name resolution disabled. The net log still records each request of the page. Errors about a
# missing D-Bus or GPU are harmless.
browse() { # URL OPTION…
    local url=$1
    shift
    timeout -k 5 90 "$chromium" --headless --no-sandbox --disable-gpu --disable-quic --no-first-run \
        --disable-background-networking --disable-component-update --disable-sync \
        --disable-dev-shm-usage --hide-scrollbars --no-proxy-server \
        --host-resolver-rules='MAP * ~NOTFOUND' --enable-logging=stderr \
        --log-net-log="$work/net.json" --user-data-dir="$work/profile" "$@" "$url" 2>"$work/chromium.log"
    local rc=$?
    rm -rf "$work/profile"
    return $rc
}
console() { grep -a ':CONSOLE:' "$work/chromium.log"; }
requests() { grep -a '"network_isolation_key":"file://' "$work/net.json" | grep -oE '"url":"[^"]*"' | sort -u; }
silent() { [ -s "$work/net.json" ] && ! { console || requests; }; }

# ---- the runs ------------------------------------------------------------------------------

cat >"$work/baton.xml" <<END
<baton>
  <state directory="state"/>
  <control socket="control.sock"/>
  <lua directory="$source/lua"/>
  <hooks directory="$source/tests/scenario/config/hooks"/>
  <group name="mail">
    <resources><address ip="10.9.0.100/24" interface="eth0"/></resources>
    <share path="/srv/mail"/>
    <gateway address="10.9.0.254"/>
    <fence kind="hook"/>
    <policy file="$source/policies/postfix-floating-ip.lua">
      <set name="failback_after" value="600"/>
    </policy>
    <node name="server01" address="10.9.0.1" priority="1"><ssh user="root"/></node>
    <node name="server02" address="10.9.0.2" priority="2"><ssh user="root"/></node>
  </group>
</baton>
END
cat >"$work/lunch.lua" <<'END'
return scenario "the primary <dies> at \"lunch\" & comes back" {
    at(60,  crash "server01"),
    at(300, recover "server01"),
    expect.active("server02", { from = 95, to = 880 }),
    expect.active("server01", { by = 960 }),
    expect.outage { at_most = 1 },
}
END
cat >"$work/day.lua" <<'END'
local day = {}
for hour = 1, 23 do
    table.insert(day, at(hour * 3600, crash_service "server01", cut("client", "gateway")))
    table.insert(day, at(hour * 3600 + 300, recover_service "server01", restore_link("client", "gateway")))
end
return scenario "a day on which something happens every hour" { day, ends(86400) }
END
baton=$build/tools/baton/baton
simulate() { "$baton" simulate "$work/baton.xml" "$@" >"$work/out" 2>"$work/err"; }
simulate "$work/lunch.lua" --json --html "$work/lunch.html"
cp "$work/out" "$work/lunch.json"
simulate "$work/day.lua" "$work/lunch.lua" --html "$work/both.html"
ok "pages are written" [ -s "$work/lunch.html" -a -s "$work/both.html" ]
ok "the first run is a failover and a failback, not a fence that is retried" \
    jq -e '.scenarios[0].outages | length == 2 and all(.to_ms - .from_ms < 30000)' "$work/lunch.json"
[ $failed -eq 0 ] || cat "$work/err"

# ---- the unmodified page -------------------------------------------------------------------

for page in lunch both; do
    browse "file://$work/$page.html" --dump-dom >"$work/$page.dom"
    ok "$page.html makes no request and logs no console message" silent
    ok "$page.html is read to its end" grep -q '</html>' "$work/$page.dom"
done
# Verify that requests and console messages would be detected.
sed 's,</body>,<img src="http://192.0.2.1/seen.png"><script>1</script></body>,' "$work/lunch.html" >"$work/spoilt.html"
browse "file://$work/spoilt.html" --dump-dom >"$work/spoilt.dom"
ok "the CSP blocks an image" eval 'console | grep -q seen.png'
ok "the CSP blocks a script" eval 'console | grep -q "inline script"'
ok "no request is made for the blocked image" eval '! requests | grep -q .'
sed 's,<meta http-equiv[^>]*>,,' "$work/spoilt.html" >"$work/open.html"
browse "file://$work/open.html" --dump-dom >"$work/open.dom"
ok "without the CSP the image is requested" eval 'requests | grep -q seen.png'

# ---- layout measurements -------------------------------------------------------------------

cat >"$work/measure.js" <<'END'
const box = element => {
    const b = element.getBoundingClientRect();
    return { left: b.left, right: b.right, top: b.top, bottom: b.bottom };
};
const all = (within, selector) => [...within.querySelectorAll(selector)];
const fill = element => getComputedStyle(element).fill;
const number = (element, name) => Number(element.dataset[name]);
function overlaps(svg) {
    const texts = all(svg, "text").map(t => ({ text: t.textContent, b: box(t) }));
    const found = [];
    texts.forEach((one, i) => texts.slice(i + 1).forEach(two => {
        const x = Math.min(one.b.right, two.b.right) - Math.max(one.b.left, two.b.left);
        const y = Math.min(one.b.bottom, two.b.bottom) - Math.max(one.b.top, two.b.top);
        if (x > 3 && y > 3) found.push(one.text + " / " + two.text);
    }));
    return found;
}
const drawings = all(document, "svg.lanes").map(svg => ({
    box: box(svg),
    lanes: all(svg, ".lane").map(lane => ({
        node: lane.dataset.node,
        states: all(lane, ".state").map(state => ({
            state: state.dataset.state, from: number(state, "from"), to: number(state, "to"),
            fill: fill(state.querySelector("rect")), box: box(state.querySelector("rect")),
            label: state.querySelector(":scope > text")?.textContent ?? "",
        })),
    })),
    outages: all(svg, ".outage").map(band => ({
        from: number(band, "from"), to: number(band, "to"), box: box(band.querySelector("rect")),
    })),
    flags: all(svg, ".flag").map(flag => {
        const b = box(flag.querySelector("circle"));
        return { at: number(flag, "at"), x: (b.left + b.right) / 2, text: flag.querySelector(":scope > text")?.textContent ?? "" };
    }),
    overlaps: overlaps(svg),
}));
const measured = {
    drawings,
    background: getComputedStyle(document.body).backgroundColor,
    ink: getComputedStyle(document.body).color,
    wide: document.documentElement.scrollWidth - document.documentElement.clientWidth,
    links: all(document, "table.index a").filter(a => document.querySelector(a.getAttribute("href"))).length,
    title: document.title,
};
const pre = document.createElement("pre");
pre.id = "measured";
pre.textContent = btoa(unescape(encodeURIComponent(JSON.stringify(measured))));
document.body.append(pre);
END

measure() { # NAME OPTION…: writes NAME.measured
    local name=$1
    shift
    {
        sed 's,<meta http-equiv[^>]*>,,; s,</body>.*,,' "$work/$name.html"
        echo '<script>' && cat "$work/measure.js" && echo '</script></body></html>'
    } >"$work/measure.html"
    browse "file://$work/measure.html" --dump-dom "$@" |
        sed -n 's,.*<pre id="measured">\([^<]*\)</pre>.*,\1,p' | base64 -d >"$work/$name.measured"
    [ -s "$work/$name.measured" ] || echo "nothing could be measured of $name.html"
}
layout_matches() { jq -e --slurpfile run "$work/lunch.json" "$1" "$work/lunch.measured"; }

measure lunch --window-size=1280,900
run='$run[0].scenarios[0]'
ok "its title is the scenario's" layout_matches ".title == $run.name"
ok "a lane for each node" layout_matches "[.drawings[0].lanes[].node] == $run.nodes"
# Consecutive spans with the same state form one bar.
ok "each lane's states, in order and at their times" layout_matches "
    def bars: reduce .[] as \$s ([]; if length > 0 and .[-1].state == \$s.state then .[-1].to = \$s.to else . + [\$s] end);
    . as \$page | $run as \$r | all(\$r.nodes[]; . as \$node
        | [\$r.spans[] | select(.node == \$node and .to_ms > .from_ms) | {state, from: .from_ms, to: .to_ms}] | bars
        | . == [\$page.drawings[0].lanes[] | select(.node == \$node) | .states[] | {state, from, to}])"
ok "the bars run from left to right without gaps" layout_matches '
    all(.drawings[0].lanes[].states; . as $s | all(range(1; length); ($s[.].box.left - $s[. - 1].box.right) | fabs < 1.5))'
ok "a state has a colour, and no two have the same" layout_matches '
    [.drawings[0].lanes[].states[] | {state, fill}] | unique | group_by(.state) | all(length == 1)
        and (map(.[0].fill) | unique | length) == length and length >= 4'
ok "each bar that is wide enough has a label" layout_matches '
    all(.drawings[0].lanes[].states[]; .box.right - .box.left < 12 or .label != "")'
ok "lanes lie one beneath another" layout_matches '
    [.drawings[0].lanes[].states[0].box] | .[0].bottom < .[1].top'
ok "the outages match the run" layout_matches "
    [.drawings[0].outages[] | {from_ms: .from, to_ms: .to}] == $run.outages and ($run.outages | length) > 0"
ok "the outage band begins at the crash's flag" layout_matches '
    .drawings[0] | (.flags[] | select(.text | contains("server01")) | select(.at == 60000)) as $crash
    | (.outages[] | select(.from == 60000)).box.left - $crash.x | fabs < 1.5'
ok "the outage band crosses all lanes" layout_matches '
    .drawings[0] | .outages[0].box as $band
    | all(.lanes[].states[].box; .top > $band.top and .bottom < $band.bottom)'
ok "no labels overlap" layout_matches '.drawings[0].overlaps == [] or error(.drawings[0].overlaps | join("\n"))'
ok "the page is as wide as the window" layout_matches '.wide <= 0'
ok "the drawing fits into it" layout_matches '.drawings[0].box.right <= 1280'
ok "light" layout_matches '.background | test("25[0-9], 25[0-9], 2[45][0-9]")'

measure lunch --window-size=1280,900 --blink-settings=preferredColorScheme=0
ok "the page follows a dark colour scheme" layout_matches '.background | test("rgb\\([12]?[0-9], [12]?[0-9], [12]?[0-9]\\)")'
ok "the dark page has light text" layout_matches '.ink | test("rgb\\(2")'
measure lunch --window-size=500,900
ok "on a phone the drawing scrolls, not the page" layout_matches '.wide <= 0 and .drawings[0].box.right > 500'

measure both --window-size=1280,900
both() { jq -e "$1" "$work/both.measured"; }
ok "of two scenarios, both are drawn and found" both '(.drawings | length) == 2 and .links == 2'
ok "a day has a drawing that can be scrolled" both '.drawings[0].box | .right - .left < 2600'
ok "each event of the day has a flag" both '.drawings[0].flags | length == 92'
ok "no labels of the day overlap" both '.drawings[0].overlaps == [] or error(.drawings[0].overlaps | join("\n"))'

# ---- screenshot ----------------------------------------------------------------------------

# The browser itself counts the colours in the screenshot.
browse "file://$work/lunch.html" --window-size=1280,900 --screenshot="$work/shot.png" >/dev/null
cat >"$work/count.html" <<END
<!DOCTYPE html><body><img id="shot" src="data:image/png;base64,$(base64 -w0 "$work/shot.png")"><script>
const shot = document.getElementById("shot");
const count = () => {
    const canvas = document.createElement("canvas");
    canvas.width = shot.naturalWidth; canvas.height = shot.naturalHeight;
    const context = canvas.getContext("2d");
    context.drawImage(shot, 0, 0);
    const data = context.getImageData(0, 0, canvas.width, canvas.height).data, seen = new Map();
    for (let i = 0; i < data.length; i += 4) {
        const colour = data[i] + "," + data[i + 1] + "," + data[i + 2];
        seen.set(colour, (seen.get(colour) ?? 0) + 1);
    }
    const many = [...seen].filter(([, n]) => n > 200).map(([colour]) => colour);
    document.body.innerHTML = '<pre id="colours">' + canvas.width + "x" + canvas.height + " " + many.join(" ") + "</pre>";
};
if (shot.complete) count(); else shot.onload = count;
</script></body>
END
browse "file://$work/count.html" --dump-dom --virtual-time-budget=10000 |
    sed -n 's,.*<pre id="colours">\([^<]*\)</pre>.*,\1,p' >"$work/colours"
ok "the picture has the size of the window" grep -q '^1280x900 ' "$work/colours"
colour() { grep -qF " $1" "$work/colours" || { cat "$work/colours" && false; }; }
ok "the screenshot has the colour of Active" colour 46,125,91
ok "the screenshot has the colour of Standby" colour 197,211,223
ok "the screenshot has the colour of an outage" colour 194,54,47

echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
