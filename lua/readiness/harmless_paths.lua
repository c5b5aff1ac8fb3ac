--- The paths that are no finding, although a service uses them outside its share or disk. This list is all that Baton
--- knows about the files of particular services. Each entry is an extended regular expression.

local harmless_paths = {}

-- A move may leave these behind, and they may differ. They are places: a name such as 000003.log or tmp proves nothing.
local WRITES = {
    -- Logs, caches and runtime files.
    "^/(dev|proc|sys|run|tmp|var/(log|cache|tmp|run|lock|crash))(/|$)",
    "^/(root|home/[^/]+|var/lib/[^/]+|var/www)/[.]cache/",
    "^/var/lib/(nginx|apache2|haproxy|varnish|systemd|sudo|sss|cni|wtmpdb|lastlog)/",
    "^/var/spool/squid/",
    "^/.*/__pycache__/[^/]+[.]pyc[.0-9]*$",

    -- Baton watches Postfix's queue on each server, and has it delivered before a stop.
    "^/var/spool/postfix/",

    -- Each server's mail filters have their own work files, rules, statistics and quarantine.
    "^/var/(lib|spool)/(amavisd?|clamav|spamassassin|spamd|rspamd|postgrey|opendkim|opendmarc)(/|$)",

    -- What a start generates.
    "^/var/lib/(postfix|dovecot|exim4|unbound|dpkg)/",
    "^/var/(named(/dynamic)?|lib/bind)/managed-keys[.]bind",
    "^/var/lib/knot/timers/",
    "^/etc/aliases[.](db|lmdb)$",
}

-- A service that runs on all servers delivers its own queue on each.
local HOT_WRITES = "^/var/spool/exim4?/"

-- These may differ.
local READS = {
    -- Programs, whose versions the check same-software compares.
    "^/(bin|sbin|lib[^/]*|usr/(bin|sbin|lib[^/]*|share|include))/",
    "^/var/lib/rpm/",

    -- Baton's own files, which its short-lived commands read while the tracer runs.
    "^/usr/local/sbin/baton-node$",
    "^/(etc/baton-node|var/lib/baton-fencing-tokens)(/|$)",
    "/zz-baton-permit[.]conf$",

    -- The machine's identity, accounts and administration.
    "^/etc/(hostname|hosts|mailname|machine-id|resolv[.]conf|fstab|localtime|timezone|ld[.]so[.]cache)$",
    "^/etc/(passwd|group|g?shadow|os-release|debian_version)$",
    "^/etc/(ssl/certs|pki/ca-trust|selinux|apparmor[.]d|systemd|alternatives)(/|$)",

    -- What a package's installation generates.
    "/ssl-cert-snakeoil[.]key$",
    "/rndc[.]key$",
    "^/etc/mysql(/debian[.]cnf)?$",
    "^/etc/unbound/unbound_(server|control)[.]",

    -- What is built from another file.
    "^/etc/(aliases|postfix/.*)[.](db|lmdb|cdb)$",
}

-- By the name of a check: the files that it compares by their meaning.
local COMPARED = {
    ["same-postfix"] = "^/etc/(aliases|postfix(/main[.]cf|/master[.]cf)?)$",
    ["same-dovecot"] = "^/etc/dovecot(/conf[.]d|/.*[.]conf)?$",
}

--- Matches the paths that a service may leave behind when it stops.
harmless_paths.COLD_WRITES = table.concat(WRITES, "|")

--- Matches the paths that a service may write.
harmless_paths.WRITES = harmless_paths.COLD_WRITES .. "|" .. HOT_WRITES

--- Returns the expression for the paths that a service may read without being compared.
---@param checks Check[]  the policy's own checks
---@return string
function harmless_paths.match_reads(checks)
    local expressions = { table.unpack(READS) }
    for _, item in ipairs(checks) do
        expressions[#expressions + 1] = COMPARED[item.name]
    end
    return table.concat(expressions, "|")
end

return harmless_paths
