#include "live/windows/powershell_text.h"

#include "base/text.h"
#include "live/windows/wsman/wsman.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Scripts run in a second runspace, where `exit` ends the script and not the process, and modules
 * stay loaded. The streams are opened anew, so that no code page matters. The timer needs no
 * compiler, and fires while a cmdlet blocks. The mark is in two pieces, because an error may quote
 * this line. */
static const char loop[] =
    "$ErrorActionPreference = 'Stop'; $ProgressPreference = 'SilentlyContinue'; "
    "if ($ExecutionContext.SessionState.LanguageMode -ne 'FullLanguage') { exit 5 }; "
    "try { "
    "$utf8 = New-Object Text.UTF8Encoding $false; "
    "try { [Console]::OutputEncoding = $utf8; [Console]::InputEncoding = $utf8 } catch { }; "
    "$in = New-Object IO.BinaryReader ([Console]::OpenStandardInput()); "
    "$out = New-Object IO.StreamWriter ([Console]::OpenStandardOutput()), $utf8; "
    "$err = New-Object IO.StreamWriter ([Console]::OpenStandardError()), $utf8; "
    "$out.AutoFlush = $true; $err.AutoFlush = $true; "
    "[Console]::SetOut($out); [Console]::SetError($err); "
    "$kill = [Delegate]::CreateDelegate(([Action]), [Diagnostics.Process]::GetCurrentProcess(), "
    "'Kill'); "
    "$how = New-Object Management.Automation.PSInvocationSettings; "
    "$how.ExposeFlowControlExceptions = $true; "
    "$job = [PowerShell]::Create(); $mark = '#baton' + '%s'; $code = 0; "
    "while ($true) { "
    "$out.Write(\"$mark$code`n\"); $err.Write(\"$mark$code`n\"); "
    "$head = $utf8.GetString($in.ReadBytes(64)).Split(' '); "
    "if ($head[0] -ne 'run') { exit 0 }; "
    "$script = $utf8.GetString($in.ReadBytes([int]$head[2])); "
    "$bytes = $in.ReadBytes([int]$head[3]); "
    "$password = $utf8.GetString($in.ReadBytes([int]$head[4])); "
    "if ($utf8.GetString($in.ReadBytes(1)) -ne \"`n\") { exit 0 }; "
    "$out.Write($mark + \"begin`n\"); $err.Write($mark + \"begin`n\"); "
    "[Console]::SetIn((New-Object IO.StringReader ($utf8.GetString($bytes)))); "
    "$timer = New-Object Threading.CancellationTokenSource; "
    "$null = $timer.Token.Register($kill); $timer.CancelAfter([int]$head[1]); "
    "$code = -1; $job.Commands.Clear(); $job.Streams.ClearStreams(); "
    "$null = $job.AddScript($script, "
    "$true).AddArgument($bytes).AddArgument($password).AddArgument($timer); "
    "try { $null = $job.Invoke($null, $how) } catch { "
    "$end = $_.Exception.GetBaseException(); "
    "if ($end -is [Management.Automation.ExitException]) { $code = [int]$end.Argument } "
    "else { $err.WriteLine($end.Message); $code = 1 } }; "
    "$timer.Dispose() } "
    "} catch { [Console]::Error.WriteLine($_.Exception.GetBaseException().Message); exit 1 }\n";

static const char script_head[] =
    "param($BatonInput, $BatonPassword, $BatonTimer)\n"
    "$ErrorActionPreference = 'Stop'; $ProgressPreference = 'SilentlyContinue'\n"
    "$orders = $null\n"
    "try {\n";

/* Orders are remembered in a volatile key of the registry: it is in memory, ends with a reboot, and
 * only administrators may write it. There is no lock for a stop to wait for. Each order enters
 * itself first and reads the others then, so of two at once at least one sees the other.
 *
 * An entry is "NUMBER PID STARTED", because Windows soon gives a process id to another process; it
 * is "NUMBER 0 0" if there is nothing to end. taskkill ends children too, but it needs WMI, which
 * may hang. */
static const char check_number[] =
    "$number = %lld; $starts = $%s; $entry = \"$number 0 0\"\n"
    "try {\n"
    "if ($%s) { $entry = \"$number $PID \" + "
    "[Diagnostics.Process]::GetCurrentProcess().StartTime.ToFileTime() }\n"
    "$orders = [Microsoft.Win32.Registry]::LocalMachine.CreateSubKey('SOFTWARE\\BatonOrders\\%s', "
    "[Microsoft.Win32.RegistryKeyPermissionCheck]::ReadWriteSubTree, "
    "[Microsoft.Win32.RegistryOptions]::Volatile)\n"
    "$orders.SetValue($entry, '')\n"
    "foreach ($other in $orders.GetValueNames()) {\n"
    "$its = $other.Split(' ')\n"
    "if ($starts -and ($number -lt [int64]$its[0])) { exit %d }\n"
    "if ($number -gt [int64]$its[0]) {\n"
    "if (($its[1] -ne '0') -and ($its[1] -ne \"$PID\")) { try {\n"
    "$older = [Diagnostics.Process]::GetProcessById($its[1])\n"
    "if ($older.StartTime.ToFileTime() -eq $its[2]) {\n"
    "try { $killer = Start-Process 'taskkill.exe' ('/F /T /PID ' + $its[1]) -PassThru\n"
    "$null = $killer.WaitForExit(1000) } finally { $older.Kill() }\n"
    "} } catch { } }\n"
    "$orders.DeleteValue($other, $false)\n"
    "} } } catch { }\n";

static const char check_moment[] = "$left = %lld - 1000 * " POWERSHELL_UPTIME "\n"
                                   "if ($left -le 0) { exit %d }\n";

/* The password is no part of the script, nor of a cmdlet's parameters: Windows may log both. 86,
 * 1326: wrong password; 1327 to 1331, 1909: the account may not log in; 1219: it is logged in
 * already. */
static const char share_login[] =
    "$login = New-Object Net.NetworkCredential; $login.Password = $BatonPassword\n"
    "$login = New-Object Management.Automation.PSCredential $user, $login.SecurePassword\n"
    "try { $null = New-PSDrive -Name BatonShare -PSProvider FileSystem -Root $share "
    "-Credential $login } catch {\n"
    "$error_number = $_.Exception.GetBaseException().NativeErrorCode\n"
    "if (@(86, 1326, 1327, 1328, 1329, 1330, 1331, 1909) -contains $error_number) { exit %d }\n"
    "if ($error_number -ne 1219) { throw }\n"
    "}\n"
    "$BatonPassword = $null; $login = $null\n";

/* Without a login Windows says "access denied" (5), or that the password is wrong (1326). */
static const char share_look[] =
    "try { $null = [IO.File]::GetAttributes($share) } catch {\n"
    "if (@(5, 1326) -contains ($_.Exception.GetBaseException().HResult -band 65535)) { exit %d }\n"
    "}\n";

/* cmd.exe gets the line as it would from WinRM, and writes to our own two streams. */
static const char program[] =
    "$start = New-Object Diagnostics.ProcessStartInfo\n"
    "$start.FileName = 'cmd.exe'; $start.Arguments = '/s /c \"' + $line + '\"'\n"
    "$start.UseShellExecute = $false; $start.RedirectStandardInput = $true\n"
    "$program = [Diagnostics.Process]::Start($start); $pipe = $program.StandardInput.BaseStream\n"
    "try { $pipe.Write($BatonInput, 0, $BatonInput.Length); $pipe.Close() } catch { }\n"
    "$program.WaitForExit(); exit $program.ExitCode";

/* Out-String would break a long text into lines. */
static const char script_tail[] =
    "\n} | ForEach-Object {\n"
    "if ($_ -is [string]) { [Console]::Out.WriteLine($_) } "
    "else { [Console]::Out.Write(($_ | Out-String)) }\n"
    "}\n"
    "exit 0\n"
    "} catch { [Console]::Error.WriteLine($_.Exception.GetBaseException().Message); exit 1 }\n"
    "finally { if ($orders) { try {\n"
    "if ($entry -ne \"$number 0 0\") { $orders.SetValue(\"$number 0 0\", ''); "
    "$orders.DeleteValue($entry, $false) }\n"
    "$orders.Close() } catch { } } }\n";

char *powershell_text_loop(uint64_t random, char mark[POWERSHELL_MARK_MAX])
{
    snprintf(mark, POWERSHELL_MARK_MAX, "#baton:%012" PRIx64 " ", random >> 16);
    return text_format(loop, mark + strlen("#baton"));
}

/* PowerShell takes four more characters than ' for a single quote, U+2018 to U+201B; each one
 * doubled is itself. */
static void put_variable(FILE *out, const char *name, const char *text)
{
    fprintf(out, "$%s = '", name);
    for (; *text != '\0'; text++) {
        if (*text == '\'') {
            fputc('\'', out);
        } else if (strncmp(text, "\xe2\x80", 2) == 0 && ((unsigned char)text[2] & 0xfc) == 0x98) {
            fwrite(text, 1, 3, out);
        }
        fputc(*text, out);
    }
    fputs("'\n", out);
}

bool powershell_text_is_script(const char *const *argv)
{
    return strcmp(argv[0], "powershell.exe") == 0 && argv[1] != NULL &&
           strcmp(argv[1], "-Command") == 0 && argv[2] != NULL && argv[3] == NULL;
}

static void put_check(FILE *out, const struct powershell_script *script)
{
    const struct ssh_order *order = script->order;

    if (order->number != 0) {
        fprintf(
            out, check_number, (long long)order->number, order->starts ? "true" : "false",
            script->acts ? "true" : "false", order->of, POWERSHELL_OLD);
    }
    if (order->last_ms != 0) {
        fprintf(out, check_moment, (long long)order->last_ms, POWERSHELL_LATE);
    }
    /* A program would outlive the timer, and the next order could not find it any more. */
    if (order->last_ms != 0 && order->starts && powershell_text_is_script(script->argv)) {
        fputs("$BatonTimer.CancelAfter([int]$left)\n", out);
    }
}

enum baton_err powershell_text_script(
    const struct powershell_script *script, char **out, struct baton_error *error)
{
    bool is_script = powershell_text_is_script(script->argv);
    char *line = NULL;
    enum baton_err err = is_script ? BATON_OK : wsman_line(script->argv, &line, error);
    size_t len;
    FILE *text;

    if (err != BATON_OK) {
        return err;
    }
    text = open_memstream(out, &len);
    fputs(script_head, text);
    put_check(text, script);
    if (script->share != NULL) {
        put_variable(text, "share", script->share);
    }
    if (script->share != NULL && script->share_user != NULL) {
        put_variable(text, "user", script->share_user);
        fprintf(text, share_login, POWERSHELL_SHARE_REFUSED);
    } else if (script->share != NULL) {
        fprintf(text, share_look, POWERSHELL_SHARE_DENIED);
    }
    fputs("& {\n", text);
    if (line != NULL) {
        put_variable(text, "line", line);
    }
    fputs(is_script ? script->argv[2] : program, text);
    fputs(script_tail, text);
    fclose(text);
    free(line);
    return BATON_OK;
}

char *powershell_text_request(
    const char *script, const char *input, size_t input_len, const char *password, int64_t kill_ms,
    size_t *len)
{
    char head[64], *text, *at;

    snprintf(
        head, sizeof head, "run %d %zu %zu %zu", (int)(kill_ms < INT32_MAX ? kill_ms : INT32_MAX),
        strlen(script), input_len, strlen(password));
    *len = sizeof head + strlen(script) + input_len + strlen(password) + 1;
    text = malloc(*len + 1);
    at = text + sprintf(text, "%-63s\n%s", head, script);
    if (input_len > 0) {
        at = mempcpy(at, input, input_len);
    }
    sprintf(at, "%s\n", password);
    return text;
}
