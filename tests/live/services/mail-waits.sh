#!/bin/bash
# Without a controller, the share of a mail server is first missing and then read-only. Its mail must wait in the queue.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
LAB_SERVERS=(server01)
lab_up mail
lab_serve_on server01

has_logged() { lab_on server01 journalctl -q -t postfix/local | grep "$1"; }
is_delivered() { lab_on server01 postqueue -f && ! lab_on server01 postqueue -j | grep '"sender": "client@'; }

require "mail is delivered" wait_for 30 has_logged status=sent
lab_on server01 mount -t tmpfs -o mode=755 none "$LAB_SHARE"
check "a delivery finds an empty mount point" wait_for 30 has_logged 'status=.*Permission denied'
lab_on server01 sh -c "umount -l $LAB_SHARE && mount -o bind,ro $LAB_SHARE $LAB_SHARE"
check "a delivery finds a read-only share" wait_for 30 has_logged 'status=.*Read-only file system'
lab_on server01 umount -l "$LAB_SHARE"
lab_stop_client
check "the queue is delivered when the share is back" wait_for 30 is_delivered
