#!/bin/bash
# The lab's mail service starts again after a crash in the middle of a mail, with or without a power cut.
# Other tests meet that moment only by chance, and Baton would get the blame.
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../able" namespaces postfix dovecot sshd ip
# shellcheck source=tests/live/lab
. "$(dirname "$0")/lab"
trap lab_down EXIT
passed=0 failed=0

starts_again() { # AFTER_WHAT
    # Postfix gives a queue file such a name until it knows the file's inode.
    lab_on server01 install -o postfix -m 600 /dev/null /var/spool/postfix/incoming/123456.789 || exit 2
    if lab_mail_start server01 >"$LAB_DIR/said" 2>&1; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "no start after $1: $(cat "$LAB_DIR/said")"
    fi
}

lab_up && lab_boot server01 && lab_mail_start server01 || exit 2
lab_mail_kill server01 || exit 2
for _ in $(seq 500); do
    [ -n "$(lab_mail_pids server01)" ] || break
    sleep 0.02
done
starts_again "kill -9"
lab_power_off server01 >/dev/null && lab_boot server01 || exit 2
starts_again "a power cut"
echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
