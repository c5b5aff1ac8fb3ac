// Stand-ins for the .NET types that work only on Windows, for a real PowerShell on Linux. DOTNET_STARTUP_HOOKS loads
// them into each process, so the scripts under test are not changed. The members are those of Microsoft's reference.
using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Reflection;
using Microsoft.Win32;

public class StandInSecurity
{
    public string Sddl;
    public void SetSecurityDescriptorSddlForm(string sddl) { Sddl = sddl; }
}

// A key is a directory below $HOST_ROOT/registry, and a value is a file. Only volatile keys exist.
public class StandInKey
{
    readonly string path;

    public StandInKey(string path) { this.path = path; }
    string Below(string name) { return Path.Combine(path, name.Replace('\\', '/')); }
    public StandInKey OpenSubKey(string name) { return Directory.Exists(Below(name)) ? new StandInKey(Below(name)) : null; }
    public StandInKey OpenSubKey(string name, bool writable) { return OpenSubKey(name); }

    public StandInKey CreateSubKey(string name, RegistryKeyPermissionCheck check, RegistryOptions options)
    {
        if (options != RegistryOptions.Volatile) { throw new NotSupportedException("the key would outlive a reboot"); }
        Directory.CreateDirectory(Below(name));
        return OpenSubKey(name);
    }

    public StandInKey CreateSubKey(
        string name, RegistryKeyPermissionCheck check, RegistryOptions options, StandInSecurity security)
    {
        var key = CreateSubKey(name, check, options);
        File.WriteAllText(key.Below(".sddl"), security.Sddl);
        return key;
    }

    public void SetValue(string name, string value)
    {
        string draft = Below("." + Guid.NewGuid());
        File.WriteAllText(draft, value);
        File.Move(draft, Below(name), true);
    }

    public object GetValue(string name, object otherwise)
    {
        try { return File.ReadAllText(Below(name)); } catch (IOException) { return otherwise; }
    }

    public void DeleteValue(string name, bool throwOnMissingValue) { File.Delete(Below(name)); }
    public string[] GetValueNames() { return Directory.GetFiles(path).Select(Path.GetFileName).Where(n => n[0] != '.').ToArray(); }
    public string[] GetSubKeyNames() { return Directory.GetDirectories(path).Select(Path.GetFileName).ToArray(); }
    public void Close() { }
}

public static class StandInRegistry
{
    public static StandInKey LocalMachine = new StandInKey(Environment.GetEnvironmentVariable("HOST_ROOT") + "/registry");

    public static object GetValue(string keyName, string valueName, object otherwise)
    {
        var key = LocalMachine.OpenSubKey(keyName.Substring(@"HKEY_LOCAL_MACHINE\".Length));
        return key == null ? null : key.GetValue(valueName, otherwise);
    }
}

// Process 4 is the System process. All others are real.
public static class StandInProcess
{
    public class SystemProcess { public DateTime StartTime = new DateTime(2026, 1, 1); }

    public static object GetProcessById(int id) { return id == 4 ? new SystemProcess() : Process.GetProcessById(id); }
    public static Process GetCurrentProcess() { return Process.GetCurrentProcess(); }
    public static Process Start(ProcessStartInfo start) { return Process.Start(start); }
}

class StartupHook
{
    public static void Initialize()
    {
        var types = (Dictionary<string, Type>)Type.GetType(
                "System.Management.Automation.TypeAccelerators, System.Management.Automation")
            .GetField("builtinTypeAccelerators", BindingFlags.NonPublic | BindingFlags.Static).GetValue(null);
        types["Microsoft.Win32.Registry"] = typeof(StandInRegistry);
        types["Security.AccessControl.RegistrySecurity"] = typeof(StandInSecurity);
        types["Diagnostics.Process"] = typeof(StandInProcess);
    }
}
