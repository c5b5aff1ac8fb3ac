#!/bin/bash
# Where the servers' files differ, Baton names the lines without their words. Root follows no link of another user.
# shellcheck source=tests/live/web/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
web_up

on_both 'cd /etc/nginx; echo "open sesame" >secret; chmod 600 secret; touch -d yesterday secret nginx.conf sites-*/default'
on server01 'systemctl start nginx'
require "the site is guarded" new --unit nginx --same-files /etc/nginx
preflight() { lab_baton preflight --json | jq -r '.groups[].checks[] | select(.outcome != "ok") | .. | strings' >"$LAB_DIR/said"; }

on server01 'cd /etc/nginx; sed -i "s,^\troot .*,\troot /s3cret;\n\tgzip off;," sites-available/default'
preflight
check "the lines are named" has_said 'default: the content differs from server01 (newer on server01: line 41 differs, line 42 is only on'
check "... without their words" not has_said gzip
check "no command copies the file" not has_said 'tar -'
on server02 'cd /etc/nginx; sed -i "s,^\troot .*,\troot /s3cret;\n\tgzip off;," sites-available/default'

on server02 'echo "other words" >/etc/nginx/secret'
preflight
check "a private file shows only numbers" has_said 'secret: the content differs from server01 (newer on server02: line 1 differs)'
on server02 'echo "open sesame" >/etc/nginx/secret'
preflight
check "a pass ends the finding" not has_said 'the content differs'
# A finding that batond still has would stand while the next comparison has no result.
check "... in batond too" wait_for lab_status 'all(.readiness.checks[] | select(.name == "same-files"); .outcome == "ok")'

on_both 'install -d -o www-data /etc/nginx/theirs; ln -s /etc/notes /etc/nginx/theirs/link; uname -n | md5sum | install -m 600 /dev/stdin /etc/notes'
on server01 'echo "HiddenWord and more" >>/etc/notes'
preflight
check "root's file is not read through another user's link" not has_said 'link: the content'
check "... so the files are not called equal" has_said "can't read /etc/nginx/theirs/link"
on_both 'rm /etc/nginx/theirs/link; install -m 600 /etc/notes /etc/nginx/theirs/private'
preflight
check "root's own file in that directory is compared" has_said 'theirs/private: the content differs from server01'
on_both 'chown www-data /etc/nginx/theirs/private'
preflight
check "the owner's own file is compared" has_said 'theirs/private: the content differs from server01 ('
on_both 'rm /etc/nginx/theirs/private'
on server01 'cd /etc/nginx/theirs; echo >"$(printf "a\033[8m\"><set\n\$(id)")"'
preflight
check "a hostile name is shown without its control characters" has_said 'theirs/a?[8m"><set?$(id) is only on server01'
check "... and stays out of the advice" has_said 'baton accept shop /FULL/PATH'
on_both 'rm -r /etc/nginx/theirs'
preflight
check "now the files are equal" not has_said 'make the files equal'

on server01 "echo 'allow $(lab_address server01);' >/etc/nginx/own"
preflight
check "a file with a server's own address is not to be copied" has_said "edit /etc/nginx/own by hand"

on server01 "rm /etc/nginx/own; ip address add fd77::100/64 dev $LAB_INTERFACE nodad"
write_both /etc/nginx/conf.d/six.conf <<<$'server {\n    listen [fd77::100]:8080;\n}'
on server01 'systemctl restart nginx'
preflight
check "equal files don't help if their address stays behind" not lab_baton drill --wait
check "... and the drill says why" output_has 'fd77::100'
check "... and the service returns" wait_for lab_status '.active_node == "server01" and .move == null'
check "... and the standby is not ready" not lab_headline_has 'is ready'
