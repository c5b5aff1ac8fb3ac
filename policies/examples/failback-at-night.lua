--- Fail back only at night. The hours are in batond's local time, and follow summer time.

return policy {
    transitions = { failback = { only_if = within_hours { from = "22:00", to = "05:00" } } },
}
