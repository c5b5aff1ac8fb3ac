// Stand-ins for the .NET types that work only on Windows. DOTNET_STARTUP_HOOKS gives them the names of the real ones in
// each PowerShell, so the scripts under test are not changed. The members are those of Microsoft's reference.
using System;
using System.Collections.Generic;
using System.Management.Automation.Runspaces;
using System.Reflection;
using Microsoft.Win32;
using Real = System.Diagnostics;

class StartupHook
{
    public static void Initialize()
    {
        var types = (Dictionary<string, Type>)Type.GetType("System.Management.Automation.TypeAccelerators, System.Management.Automation")
            .GetField("builtinTypeAccelerators", BindingFlags.NonPublic | BindingFlags.Static).GetValue(null);
        foreach (string name in new[] {
            "Baton.Kernel", "DateTime", "PowerShell", "ComponentModel.Win32Exception", "Diagnostics.Process", "Diagnostics.Stopwatch",
            "IO.Directory", "IO.DirectoryInfo", "IO.File", "IO.FileInfo", "IO.Path", "IO.StreamWriter",
            "IO.Pipes.NamedPipeClientStream", "IO.Pipes.NamedPipeServerStream", "IO.Pipes.PipeSecurity",
            "Microsoft.Win32.Registry", "Net.Dns", "Net.NetworkInformation.NetworkInterface",
            "Security.AccessControl.DirectorySecurity", "Security.AccessControl.RegistrySecurity",
            "Security.Principal.NTAccount", "Security.Principal.WindowsIdentity", "Security.Principal.WindowsPrincipal" })
        {
            types[name] = Type.GetType("StandIn." + name[(name.LastIndexOf('.') + 1)..], true);
        }
    }
}

namespace StandIn
{
    // ---- Time and processes ----

    public static class DateTime
    {
        public static System.DateTime UtcNow => (System.DateTime)Model.Call("now");
    }

    public static class Stopwatch
    {
        public const long Frequency = 10000000;
        public static long GetTimestamp() => Convert.ToInt64(Model.Call("uptime"));
    }

    // Each runspace gets the cmdlets, and the model learns of each script.
    public static class PowerShell
    {
        public static System.Management.Automation.PowerShell Create(System.Management.Automation.RunspaceMode mode) =>
            System.Management.Automation.PowerShell.Create(mode);

        public static System.Management.Automation.PowerShell Create()
        {
            var state = InitialSessionState.CreateDefault2();
            state.ImportPSModule(typeof(Model).Assembly.Location);
            var shell = System.Management.Automation.PowerShell.Create(state);
            shell.InvocationStateChanged += (_, change) =>
            {
                var values = shell.Commands.Commands.Count > 0 ? shell.Commands.Commands[0].Parameters : null;
                if (change.InvocationStateInfo.State == System.Management.Automation.PSInvocationState.Running && values?.Count > 0)
                {
                    Model.Call("script", values[0].Value);
                }
            };
            return shell;
        }
    }

    // Process 4 is the System process. All others are real.
    public static class Process
    {
        // On Linux each process estimates the boot time anew, so two would disagree about a StartTime.
        static Process()
        {
            long booted = long.Parse(System.IO.File.ReadAllText("/proc/stat").Split("btime ")[1].Split('\n')[0]);
            typeof(Real.Process).GetField("s_bootTimeTicks", BindingFlags.NonPublic | BindingFlags.Static)
                .SetValue(null, DateTimeOffset.FromUnixTimeSeconds(booted).UtcTicks);
        }

        public class SystemProcess { public System.DateTime StartTime = (System.DateTime)Model.Call("boot_time"); }

        public static object GetProcessById(int id) => id == 4 ? new SystemProcess() : Real.Process.GetProcessById(id);
        public static Real.Process GetCurrentProcess() => Real.Process.GetCurrentProcess();

        public static Real.Process Start(Real.ProcessStartInfo start)
        {
            string[] words = Model.Strings("child", start.FileName == "cmd.exe" ? "cmd.exe" : "powershell.exe", start.Arguments);
            (start.FileName, start.Arguments) = (words[0], "");
            foreach (string word in words[1..]) { start.ArgumentList.Add(word); }
            return Real.Process.Start(start);
        }
    }

    public class Win32Exception(int code)
    {
        public string Message => (string)Model.Call("error_message", code);
    }

    // ---- Names ----

    public static class Dns
    {
        public static string GetHostName() => (string)Model.Call("host_name");
        public static System.Net.IPAddress[] GetHostAddresses(string name) => [System.Net.IPAddress.Parse("192.0.2.9")];
    }

    public record NetworkInterface(string Id, string Name, int OperationalStatus)
    {
        public static NetworkInterface[] GetAllNetworkInterfaces() => Array.ConvertAll((object[])Model.Call("adapters"),
            row => new NetworkInterface((string)((object[])row)[0], (string)((object[])row)[1],
                Convert.ToInt32(((object[])row)[2])));
        public object GetIPProperties() => null;
    }

    // ---- Accounts ----

    public record Sid(string Value);

    public class NTAccount(string name)
    {
        public Sid Translate(Type type) => new((string)Model.Call("sid", name));
        public override string ToString() => name;
    }

    public class WindowsIdentity
    {
        public static WindowsIdentity GetCurrent() => new();
        public string Name => (string)Model.Call("account");
    }

    public class WindowsPrincipal
    {
        public WindowsPrincipal(WindowsIdentity identity) { }
        public bool IsInRole(int rid) => (bool)Model.Call("is_in_role", rid);
    }

    public class DirectorySecurity
    {
        internal string Sddl;
        public void SetSecurityDescriptorSddlForm(string sddl) => Sddl = sddl;
    }

    public class RegistrySecurity : DirectorySecurity { }

    // ---- The registry: only HKEY_LOCAL_MACHINE ----

    public static class Registry
    {
        public static RegistryKey LocalMachine => new("");

        public static object GetValue(string keyName, string valueName, object otherwise) =>
            Model.Call("registry.get", keyName[@"HKEY_LOCAL_MACHINE\".Length..], valueName) ?? otherwise;
    }

    public class RegistryKey(string path)
    {
        string Below(string name) => path == "" ? name : $@"{path}\{name}";

        public RegistryKey OpenSubKey(string name, bool writable = false) =>
            (bool)Model.Call("registry.exists", Below(name)) ? new(Below(name)) : null;

        public RegistryKey CreateSubKey(
            string name, RegistryKeyPermissionCheck check, RegistryOptions options, RegistrySecurity security = null)
        {
            Model.Call("registry.create", Below(name), options, security?.Sddl);
            return new(Below(name));
        }

        public void SetValue(string name, string value) => Model.Call("registry.set", path, name, value);
        public void DeleteValue(string name, bool throwOnMissingValue) => Model.Call("registry.set", path, name);
        public string[] GetValueNames() => Model.Strings("registry.values", path);
        public string[] GetSubKeyNames() => Model.Strings("registry.keys", path);
        public void Close() { }
    }
}
