-- Tries to run a program on the controller, bypassing the host.
-- Ends: undefined global variable "os"
os.execute("rm -f " .. param.sentinel)
log("alert", "ESCAPED: ran a program")
