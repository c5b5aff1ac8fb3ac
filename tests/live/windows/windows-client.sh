#!/bin/bash
# Tests the WinRM server of tests/windows with a client that is independent of Baton: python3-winrm for Basic and NTLM,
# and python3-gssapi for Kerberos, since Debian's python3-kerberos can't encrypt.
set -u
build=${1:-build}
lab=$build/tests/windows/windows_lab
[ -e "$build/tests/windows/StandIns.dll" ] || { echo "skipped: there is no PowerShell (tests/windows/fetch)"; exit 77; }
/usr/bin/python3 -c 'import winrm, gssapi' 2>/dev/null || { echo "skipped: there is no python3-winrm, or python3-gssapi"; exit 77; }
[ -x /usr/sbin/krb5kdc ] || { echo "skipped: there is no krb5kdc"; exit 77; }
work=$(mktemp -d "${TMPDIR:-/tmp}/windows-XXXXXX") || exit 1
trap 'rm -rf "$work"' EXIT
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 365 -subj /CN=server01 \
    -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout "$work/key.pem" -out "$work/cert.pem" 2>/dev/null
echo 'pa ss"w' >"$work/password"

# python3-ntlm-auth needs MD4.
printf '%s\n' 'openssl_conf = a' '[a]' 'providers = b' '[b]' 'default = c' 'legacy = c' '[c]' 'activate = 1' >"$work/openssl.cnf"

OPENSSL_CONF=$work/openssl.cnf PATH=$PATH:/usr/sbin timeout 300 /usr/bin/python3 - "$lab" "$work" "$(dirname "$0")/../../windows/kdc" <<'END'
import base64, os, socket, subprocess, sys, urllib.request
import gssapi, gssapi.raw as raw, requests, winrm
from winrm.encryption import Encryption
from winrm.exceptions import InvalidCredentialsError, WinRMTransportError, WinRMError

lab, work, kdc = sys.argv[1:]
with socket.socket() as free:
    free.bind(("127.0.0.1", 0))
    kdc_port = free.getsockname()[1]
kdc = subprocess.Popen([kdc, work, str(kdc_port), 'pa ss"w'], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
kdc.stdout.readline()
os.environ.update(KRB5_CONFIG=work + "/krb5-lab.conf", KRB5_KTNAME=work + "/hosts.keytab", KRB5RCACHENAME="none:")
server = subprocess.Popen(
    [lab, "--cert", work + "/cert.pem", "--key", work + "/key.pem", "--user", "baton",
     "--password-file", work + "/password", "--host", "server01=127.0.0.1:0",
     "--host", "server02=127.0.0.1:0", "--http", "server02=127.0.0.1:0", "--control", "127.0.0.1:0"],
    stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
port = {}
for line in server.stdout:
    if line == "ready\n":
        break
    name, _, number = line.split()
    port[name] = int(number)

passed = failed = 0

def check(what, is_so, seen=""):
    global passed, failed
    passed, failed = passed + bool(is_so), failed + (not is_so)
    if not is_so:
        print("FAILED", what, seen)

def session(host="server01", password='pa ss"w', **more):
    return winrm.Session("https://127.0.0.1:%d/wsman" % port[host], auth=("baton", password), transport="basic",
                         **{"server_cert_validation": "validate", "ca_trust_path": work + "/cert.pem", **more})

def lua(chunk):
    return urllib.request.urlopen("http://127.0.0.1:%d/" % port["control"], data=chunk.encode()).read().decode().strip()

def powershell(script, host="server01"):
    text = base64.b64encode(script.encode("utf_16_le")).decode()
    return session(host).run_cmd("powershell", ["-encodedcommand", text])

lua("lab.hurry() lab.delays.pool_cancel_request = 3600")
result = session().run_cmd("hostname")
check("a command's output is returned", result.std_out == b"server01\r\n" and result.status_code == 0, result.std_out)
result = session("server02").run_cmd("fail", ["7"])
check("an exit code and errors", (result.status_code, result.std_err) == (7, b"it went wrong\r\n"), result.std_err)
result = powershell("Write-Output 'h\u00e4ll\u00f6 \u2603'")
check("non-ASCII output", result.std_out.decode() == "h\u00e4ll\u00f6 \u2603\n", result.std_out)
result = powershell("Get-Nothing")
check("an unknown cmdlet", result.status_code == 1 and b"not recognized" in result.std_err, result.std_err)
result = powershell("Stop-Service -Name MailService; [string](Get-Service MailService).Status")
check("a service stops", result.std_out == b"Stopped\n", result.std_out)
result = powershell("Stop-WebAppPool SmarterMail; Start-WebAppPool SmarterMail")
check("a pool that is about to stop can't be started", b"0x80070425" in result.std_err, result.std_err)
lua("lab.server01.stops_at = 0")
result = powershell("Stop-WebAppPool SmarterMail")
check("a pool that is stopped complains", b"already in the stopped state" in result.std_err, result.std_err)
result = powershell("Stop-NlbClusterNode; if ([string](Get-NlbClusterNode).State -eq 'Stopped') { exit 4 }")
check("an NLB node stops, and a script's exit code is returned", result.status_code == 4, result.std_err)
check("the changes are logged", "service MailService Stopped" in lua("return table.concat(lab.log, ';')"))
for password, wanted in (("wrong", InvalidCredentialsError),):
    try:
        session(password=password).run_cmd("hostname")
        check("a wrong password is refused", False)
    except wanted:
        check("a wrong password is refused", True)
try:
    session(ca_trust_path="/etc/ssl/certs/ca-certificates.crt").run_cmd("hostname")
    check("an unknown certificate is refused", False)
except Exception as error:
    check("an unknown certificate is refused", "certificate" in str(error), error)
try:
    session().run_cmd("x" * 9000)
    check("a line that is too long is a fault", False)
except (WinRMError, WinRMTransportError):
    check("a line that is too long is a fault", True)

HTTP = "http://127.0.0.1:%d/wsman" % port["server02/http"]

def by_ntlm(url, **more):
    return winrm.Session(url, auth=("LAB\\baton", 'pa ss"w'), transport="ntlm", **more)

check("NTLM, encrypted", by_ntlm(HTTP, message_encryption="always").run_cmd("hostname").std_out == b"server02\r\n")
result = by_ntlm("https://127.0.0.1:%d/wsman" % port["server02"], ca_trust_path=work + "/cert.pem").run_cmd("hostname")
check("NTLM, bound to the certificate", result.std_out == b"server02\r\n")
try:
    by_ntlm(HTTP, message_encryption="never").run_cmd("hostname")
    check("a message in clear is answered with 500 and no text", False)
except WinRMTransportError as error:
    check("a message in clear is answered with 500 and no text", (error.code, error.response_text) == (500, ""), error)

class Kerberos(requests.auth.AuthBase):
    """Implements the part of requests-kerberos that python3-winrm uses."""
    def __call__(self, request):
        return request

    def __init__(self, connection):
        name = gssapi.Name("baton@LAB.TEST", gssapi.NameType.user)
        account = gssapi.Credentials(raw.acquire_cred_with_password(name, b'pa ss"w', usage="initiate").creds)
        self.context = gssapi.SecurityContext(
            name=gssapi.Name("HTTP/server02.lan@LAB.TEST", gssapi.NameType.kerberos_principal), creds=account)
        answer = connection.post(HTTP, headers={"Authorization": "Negotiate " + base64.b64encode(self.context.step()).decode()})
        self.context.step(base64.b64decode(answer.headers["WWW-Authenticate"].split()[1]))

    def wrap_winrm(self, host, message):
        parts = raw.IOV(raw.IOVBufferType.header, message, raw.IOVBufferType.padding, std_layout=False)
        raw.wrap_iov(self.context, parts, confidential=True)
        return parts[1].value + (parts[2].value or b""), parts[0].value

    def unwrap_winrm(self, host, message, header):
        parts = raw.IOV((raw.IOVBufferType.header, False, header), message, std_layout=False)
        assert raw.unwrap_iov(self.context, parts).encrypted
        return parts[1].value

client = by_ntlm(HTTP)
transport = client.protocol.transport
transport.session = requests.Session()
transport.session.auth = Kerberos(transport.session)
transport.encryption = Encryption(transport.session, "kerberos")
transport.build_session = lambda: transport.session
check("Kerberos, encrypted", client.run_cmd("hostname").std_out == b"server02\r\n")
check("the host saw those logins", "server02 Kerberos" in lua("return table.concat(lab.logins, ';')"))
kdc.stdin.close()
kdc.wait(10)
check("nothing is left open on server02", lua("return lab.counts 'server02'") == "0 shells, 0 commands",
      lua("return lab.counts 'server02'"))
server.stdin.close()
check("the server ends with its standard input", server.wait(10) == 0)
print("%d passed, %d failed" % (passed, failed))
sys.exit(failed > 0)
END
