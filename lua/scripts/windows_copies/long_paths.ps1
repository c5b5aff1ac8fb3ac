# A path of 260 characters needs a prefix, and PowerShell 4 does not take that before it is told to; before .NET
# 4.6.2 never: then such a path is an error. robocopy takes long ones as they are.
try {
    $switches = [IO.Path].Assembly.GetType('System.AppContextSwitches')
    foreach ($name in @('_useLegacyPathHandling', '_blockLongPaths')) {
        $switches.GetField($name, 'NonPublic, Static').SetValue($null, -1)
    }
} catch { }
