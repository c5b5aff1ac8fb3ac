-- Tries to change a module for all who load it.
-- Ends: undefined global variable "package"
package.loaded.guards = nil
