-- Loops for ever with goto.
-- Ends: budget
::again::
goto again
