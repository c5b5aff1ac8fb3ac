// Stand-ins for the cmdlets and programs that only Windows has. PowerShell binds their parameters, which are those of
// Microsoft's reference; the model does the rest. One that PowerShell also has on Linux is hidden by an alias.
using System;
using System.Collections;
using System.Management.Automation;

namespace StandIn;

public abstract class Command : PSCmdlet
{
    protected virtual object Wrap(object item) => item;

    protected override void ProcessRecord()
    {
        try
        {
            var parameters = new Hashtable(MyInvocation.BoundParameters);
            object result = Model.Stream(item => WriteObject(Wrap(item)), "cmdlet", MyInvocation.InvocationName, parameters);
            if (result is int code) { SessionState.PSVariable.Set("global:LASTEXITCODE", code); }
        }
        catch (Exception error) when (error is not RuntimeException)
        {
            WriteError(new ErrorRecord(error, MyInvocation.InvocationName, ErrorCategory.NotSpecified, null));
        }
    }
}

public abstract class Named : Command { [Parameter(Position = 0)] public string Name; }
public abstract class OfPath : Command { [Parameter(Mandatory = true)] public string LiteralPath; }

[Cmdlet("Invoke", "Program"), Alias("robocopy.exe", "taskkill.exe", "icacls.exe")]
public class Program : Command { [Parameter(ValueFromRemainingArguments = true)] public object[] Words; }

// ---- PowerShell's own ----

[Cmdlet("Import", "WindowsModule"), Alias("Import-Module")] public class ImportModule : Named { }
[Cmdlet("Get", "WindowsPolicy"), Alias("Get-ExecutionPolicy")] public class GetExecutionPolicy : Command { }
[Cmdlet("Get", "WindowsItem"), Alias("Get-Item")] public class GetItem : OfPath { }
[Cmdlet("Get", "WindowsHash"), Alias("Get-FileHash")]
public class GetFileHash : OfPath { [Parameter, ValidateSet("SHA256")] public string Algorithm; }
[Cmdlet("Get", "Acl")] public class GetAcl : OfPath { }
[Cmdlet("Test", "WindowsConnection"), Alias("Test-Connection")]
public class TestConnection : Command
{
    [Parameter] public string ComputerName;
    [Parameter] public int Count;
    [Parameter] public SwitchParameter Quiet;
}
[Cmdlet("New", "WindowsDrive"), Alias("New-PSDrive")]
public class NewPSDrive : Named
{
    [Parameter] public string PSProvider, Root, Scope;
    [Parameter] public PSCredential Credential;
}

// ---- Services ----

public class ServiceController(PSObject service)
{
    public string Name => (string)service.Properties["Name"].Value;
    public object Status => service.Properties["Status"].Value;
    public void Start() => Model.Call("control_service", Name, "start");
    public void Stop() => Model.Call("control_service", Name, "stop");
}

[Cmdlet("Get", "Service")]
public class GetService : Named { protected override object Wrap(object item) => new ServiceController((PSObject)item); }
[Cmdlet("Start", "Service")] public class StartService : Named { }
[Cmdlet("Stop", "Service")] public class StopService : Named { }
[Cmdlet("Set", "Service")]
public class SetService : Named { [Parameter, ValidateSet("Automatic", "Manual", "Disabled")] public string StartupType; }
[Cmdlet("Get", "CimInstance")] public class GetCimInstance : Command { [Parameter] public string ClassName, Filter; }
[Cmdlet("Get", "WinEvent")] public class GetWinEvent : Command { [Parameter] public string LogName, FilterXPath; }

// ---- NetTCPIP ----

[Cmdlet("Get", "NetTCPConnection")] public class GetNetTCPConnection : Command { [Parameter] public string State; }
[Cmdlet("Get", "NetIPAddress")] public class GetNetIPAddress : Command { }
[Cmdlet("Get", "NetIPInterface")]
public class GetNetIPInterface : Command { [Parameter] public string InterfaceAlias, AddressFamily; }
[Cmdlet("New", "NetIPAddress")]
public class NewNetIPAddress : Command
{
    [Parameter] public string IPAddress, InterfaceAlias, PolicyStore;
    [Parameter] public int PrefixLength;
    [Parameter] public bool SkipAsSource;
}
[Cmdlet("Remove", "NetIPAddress", SupportsShouldProcess = true)]
public class RemoveNetIPAddress : Command { [Parameter] public string IPAddress; }

// ---- NetworkLoadBalancingClusters ----

public abstract class Nlb : Command { [Parameter, ValidateNotNullOrEmpty] public string HostName, InterfaceName; }

[Cmdlet("Get", "NlbCluster")] public class GetNlbCluster : Nlb { }
[Cmdlet("Get", "NlbClusterVip")] public class GetNlbClusterVip : Nlb { }
[Cmdlet("Get", "NlbClusterPortRule")] public class GetNlbClusterPortRule : Nlb { [Parameter] public string NodeName; }
[Cmdlet("Get", "NlbClusterNode")] public class GetNlbClusterNode : Nlb { [Parameter(Position = 0)] public string NodeName; }
[Cmdlet("Start", "NlbClusterNode")] public class StartNlbClusterNode : Nlb { }
[Cmdlet("Resume", "NlbClusterNode")] public class ResumeNlbClusterNode : Nlb { }
[Cmdlet("Stop", "NlbClusterNode")] public class StopNlbClusterNode : Nlb { [Parameter] public SwitchParameter Drain; }

// ---- WebAdministration ----

[Cmdlet("Get", "WebAppPoolState")] public class GetWebAppPoolState : Named { }
[Cmdlet("Start", "WebAppPool")] public class StartWebAppPool : Named { }
[Cmdlet("Stop", "WebAppPool")] public class StopWebAppPool : Named { }
[Cmdlet("Get", "Website")] public class GetWebsite : Command { }
[Cmdlet("Get", "WebBinding")] public class GetWebBinding : Named { }

// ---- Hyper-V ----

public abstract class OfVM : Command { [Parameter(Mandatory = true)] public PSObject VM; }

[Cmdlet("Disable", "VMEventing")] public class DisableVMEventing : Command { [Parameter] public SwitchParameter Force; }
[Cmdlet("Get", "VM")] public class GetVM : Command { }
[Cmdlet("Start", "VM")] public class StartVM : OfVM { }
[Cmdlet("Stop", "VM", SupportsShouldProcess = true)]
public class StopVM : OfVM { [Parameter] public SwitchParameter TurnOff, Force; }
[Cmdlet("Remove", "VMSavedState", SupportsShouldProcess = true)] public class RemoveVMSavedState : OfVM { }

// ---- ScheduledTasks ----

public abstract class OfTask : Command { [Parameter(Mandatory = true)] public string TaskName; }

[Cmdlet("New", "ScheduledTaskAction")] public class NewTaskAction : Command { [Parameter] public string Execute, Argument; }
[Cmdlet("New", "ScheduledTaskSettingsSet")]
public class NewTaskSettings : Command
{
    [Parameter, ValidateRange(0, 10)] public int Priority;
    [Parameter] public TimeSpan ExecutionTimeLimit;
    [Parameter, ValidateSet("Parallel", "Queue", "IgnoreNew")] public string MultipleInstances;
    [Parameter] public SwitchParameter AllowStartIfOnBatteries, DontStopIfGoingOnBatteries;
}
// It has no -Trigger: a task that could start at boot is an error.
[Cmdlet("Register", "ScheduledTask")]
public class RegisterTask : OfTask
{
    [Parameter] public string Action, Settings, User, Description;
    [Parameter] public SwitchParameter Force;
}
[Cmdlet("Start", "ScheduledTask")] public class StartTask : OfTask { }
[Cmdlet("Unregister", "ScheduledTask", SupportsShouldProcess = true)] public class UnregisterTask : OfTask { }
