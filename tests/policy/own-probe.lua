-- A probe that runs on all nodes.
return policy { probes = { app = probe.http { port = 8081, path = "/health" } } }
