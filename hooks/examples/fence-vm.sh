#!/bin/sh
# Powers off the libvirt virtual machine that has the node's name. Set the URI below, and install the hook:
#
#   install -D fence-vm.sh /etc/baton/hooks/fence.d/10-vm
#
# A fence hook must exit with 0 only if the server is off. The machine's state therefore decides, not `virsh destroy`.
# A saved machine is "shut off" too, but can resume, so the hook removes its image. So is one that has been migrated,
# and libvirt forgets that reason when it restarts.
export LIBVIRT_DEFAULT_URI=qemu+ssh://fence@hypervisor/system LC_ALL=C
state=$(virsh domstate --reason "$BATON_NODE" && virsh dominfo "$BATON_NODE") || exit 1
case $state in
*"paused (migrating)"* | *"paused (post-copy"*) exit 1 ;; # Another host may have resumed the machine.
*"State:"*"shut off"*"Managed save:   yes"*) exec virsh managedsave-remove "$BATON_NODE" ;;
esac
virsh destroy "$BATON_NODE"
virsh domstate --reason "$BATON_NODE" | grep -Eqx 'shut off \((destroyed|shutdown|crashed)\)'
