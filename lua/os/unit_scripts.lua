--- The shell functions that read the state of a systemd unit, for the scripts that follow them.

local shared_text = require "shared_text"

local unit_scripts = {}

--- Defines read_service (see systemd/members.sh) and the functions that it uses. Ends with a newline.
--- The text is long, and each group holds its own copy of a joined string, so prepend it to a rare command only
--- when that is sent.
unit_scripts.READ_SERVICE = shared_text.new(table.concat({
    script_file "linux/cgroup.sh",
    script_file "systemd/properties.sh",
    script_file "systemd/failed_stop.sh",
    script_file "systemd/unit.sh",
    script_file "systemd/members.sh",
}, "\n") .. "\n")

--- Follows READ_SERVICE, and defines the functions of linux/unit_links.sh. Ends with a newline.
unit_scripts.LINKS = shared_text.new(table.concat({
    script_file "linux/limit.sh",
    script_file "linux/sockets.sh",
    script_file "linux/mounts.sh",
    script_file "linux/disk_users.sh",
    script_file "linux/unit_links.sh",
}, "\n") .. "\n")

return unit_scripts
