-- Removes the globals that the prelude calls when it runs an action.
-- Ends: any
type, tostring, ipairs, error, sleep, table, string = nil, nil, nil, nil, nil, nil, nil
