--- Fail back only at night. The hours are in batond's local time, and follow summer time.

return policy {
    -- The policy that the group has had so far, such as "postfix-floating-ip". It has the resources and probes.
    extends     = "default",
    transitions = { failback = { only_if = within_hours { from = "22:00", to = "05:00" } } },
}
