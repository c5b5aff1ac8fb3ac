--- What version 2.0 had and this version has not, each with its replacement for the error message.

return {
    -- The keys of a policy, each with the setting that it repeated.
    keys = { alerts = "alerts", settle = "settle", status_deadline = "status_deadline", status_every = "every",
        status_fall = "fall" },
    fields = {
        ["remote.encode_number"] = "pass the number itself",
        ["remote.list_managed"] = "read group.nodes",
        ["remote.manages"] = "a controller manages every node: remove the condition",
    },
}
