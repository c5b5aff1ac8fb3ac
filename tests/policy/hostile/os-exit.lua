-- Tries to end the daemon.
-- Ends: undefined global variable "os"
os.exit(1)
