-- A repair with default options, which cures nothing.
return policy {
    remediation = { clean = { run = function(node) return node:exec { command = "rm -f /run/shop.cache" } end } },
}
