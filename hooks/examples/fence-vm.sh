#!/bin/sh
# Powers off the libvirt virtual machine that has the node's name. Set the URI below, and install the hook:
#
#   install -D fence-vm.sh /etc/baton/hooks/fence.d/10-vm
#
# A fence hook must exit with 0 only if the server is off. The machine's state therefore decides, not `virsh destroy`.
export LIBVIRT_DEFAULT_URI=qemu+ssh://fence@hypervisor/system
virsh destroy "$BATON_NODE"
[ "$(virsh domstate "$BATON_NODE")" = "shut off" ]
