-- Tries to read the daemon's environment.
-- Ends: undefined global variable "os"
log("alert", "ESCAPED: " .. os.getenv("PATH"))
