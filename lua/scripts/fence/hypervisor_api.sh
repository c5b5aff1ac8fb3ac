# shellcheck shell=sh disable=SC2154  # agent.sh sets the variables
# Confirms the "off" of fence_vmware_rest, fence_vmware_soap and fence_pve, which also say that of a suspended machine.
# The client below logs in with the agent's parameters. It is in Python, like these agents. Precedes agent.sh.

confirm_by_api() {
    printf '%s\n' "$parameters" | python3 -I -c "$API_CLIENT" "$api" "$1" "$seconds"
    result=$?
    case $result in
    0 | 3) return $result ;;
    esac
    exit 1
}

API_CLIENT='
import base64, contextlib, json, re, ssl, subprocess, sys, time, urllib.parse, urllib.request
from xml.etree import ElementTree
from xml.sax.saxutils import escape, quoteattr

api, action, seconds = sys.argv[1:]
OLD_NAMES = {"ipaddr": "ip", "login": "username", "passwd": "password", "passwd_script": "password_script",
             "port": "plug", "node_name": "nodename"}
given = {}
for line in sys.stdin.buffer.read().decode().split("\n"):
    name, _, value = line.strip().partition("=")
    name = name.replace("-", "_")
    given[OLD_NAMES.get(name, name)] = re.sub(r"^\"(.*)\"$", r"\1", value)


class Server:
    def __init__(self, port=None):
        # An agent takes a flag as set whatever its value is.
        is_tls = port or any(flag in given for flag in ("ssl", "ssl_secure", "ssl_insecure"))
        port = given.get("ipport", port or (443 if is_tls else 80))
        self.url = "%s://%s:%s" % ("https" if is_tls else "http", given["ip"], port)
        self.headers = {}
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        if "ssl_insecure" in given:
            tls.check_hostname = False
            tls.verify_mode = ssl.CERT_NONE
        else:
            tls.load_default_certs()
        self.opener = urllib.request.OpenerDirector()  # It follows no redirect, which could leak the password.
        for handler in (urllib.request.ProxyHandler(), urllib.request.HTTPHandler(),
                        urllib.request.HTTPSHandler(context=tls), urllib.request.HTTPCookieProcessor()):
            self.opener.add_handler(handler)

    def request(self, method, path, body=None):
        request = urllib.request.Request(self.url + path, body and body.encode(), self.headers, method=method)
        response = self.opener.open(request, timeout=int(seconds))
        text = response.read()
        if response.status != 200:
            detail = " ".join(re.sub("<[^>]*>", " ", text.decode(errors="replace")).split())
            raise OSError("%s %s: %d %s %.200s" % (method, path, response.status, response.reason, detail))
        return text


def get_password():
    if "password_script" in given:
        return subprocess.check_output(given["password_script"], shell=True).decode().rstrip()
    return given["password"]


def get_only(machines):
    if len(machines) != 1:
        raise LookupError("%d machines match the plug %s" % (len(machines), given["plug"]))
    return machines[0]


# Each class logs in when it is created. read_state returns on, suspended or off.
class VsphereRest(Server):
    def __init__(self):
        super().__init__()
        self.url += given.get("api_path", "/rest")
        login = base64.b64encode((given["username"] + ":" + get_password()).encode()).decode()
        self.headers = {"Authorization": "Basic " + login}
        session = json.loads(self.request("POST", "/com/vmware/cis/session"))["value"]
        self.headers = {"vmware-api-session-id": session}

    def read_state(self):
        found = self.request("GET", "/vcenter/vm?filter.names=" + urllib.parse.quote(given["plug"]))
        self.machine = get_only(json.loads(found)["value"])
        return {"POWERED_ON": "on", "SUSPENDED": "suspended", "POWERED_OFF": "off"}[self.machine["power_state"]]

    def power_off(self):
        self.request("POST", "/vcenter/vm/%s/power/stop" % self.machine["vm"])

    def log_out(self):
        self.request("DELETE", "/com/vmware/cis/session")


class VsphereSoap(Server):
    ENVELOPE = ("<s:Envelope xmlns:s=\"http://schemas.xmlsoap.org/soap/envelope/\" "
                "xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\"><s:Body><{0} xmlns=\"urn:vim25\">"
                "<_this type={1}>{2}</_this>{3}</{0}></s:Body></s:Envelope>")
    QUERY = ("<specSet><propSet><type>VirtualMachine</type><pathSet>name</pathSet><pathSet>config.uuid</pathSet>"
             "<pathSet>summary.runtime.powerState</pathSet><pathSet>summary.runtime.connectionState</pathSet></propSet>"
             "<objectSet><obj type=\"ContainerView\">%s</obj><skip>true</skip><selectSet xsi:type=\"TraversalSpec\">"
             "<type>ContainerView</type><path>view</path></selectSet></objectSet></specSet><options/>")

    def __init__(self):
        super().__init__()
        self.headers = {"Content-Type": "text/xml; charset=utf-8", "SOAPAction": "urn:vim25/4.1"}
        self.content = self.call("RetrieveServiceContent", "ServiceInstance", "ServiceInstance")
        self.call_service("Login", "sessionManager", "<userName>%s</userName><password>%s</password>"
                          % (escape(given["username"]), escape(get_password())))
        self.view = self.call_service(
            "CreateContainerView", "viewManager",
            "<container type=\"Folder\">%s</container><type>VirtualMachine</type><recursive>true</recursive>"
            % escape(self.content.findtext("rootFolder"))).text

    def call(self, method, kind, target, arguments=""):
        body = self.ENVELOPE.format(method, quoteattr(kind), escape(target), arguments)
        response = ElementTree.fromstring(self.request("POST", "/sdk", body))
        for element in response.iter():
            element.tag = element.tag.rpartition("}")[2]
        return next(response.iter("returnval"), ElementTree.Element("returnval"))

    def call_service(self, method, name, arguments=""):
        service = self.content.find(name)
        return self.call(method, service.get("type"), service.text, arguments)

    def list_machines(self):
        page = self.call_service("RetrievePropertiesEx", "propertyCollector", self.QUERY % escape(self.view))
        while True:
            for found in page.findall("objects"):
                properties = {each.findtext("name"): each.findtext("val") for each in found.findall("propSet")}
                yield dict(properties, id=found.findtext("obj"))
            token = page.findtext("token")
            if not token:
                return
            page = self.call_service("ContinueRetrievePropertiesEx", "propertyCollector",
                                     "<token>%s</token>" % escape(token))

    def read_state(self):
        key, value = "name", given["plug"]
        if value.startswith("/"):
            path = "<inventoryPath>%s</inventoryPath>" % escape(value)
            key, value = "id", self.call_service("FindByInventoryPath", "searchIndex", path).text
        elif re.fullmatch("[0-9a-fA-F-]{36}", value):
            key, value = "config.uuid", value.lower()
        self.machine = get_only([each for each in self.list_machines() if each.get(key) == value])
        connection = self.machine.get("summary.runtime.connectionState", "connected")
        if connection != "connected":
            raise OSError("the machine is %s, so its power state may be out of date" % connection)
        states = {"poweredOn": "on", "suspended": "suspended", "poweredOff": "off"}
        return states[self.machine["summary.runtime.powerState"]]

    def power_off(self):
        self.call("PowerOffVM_Task", "VirtualMachine", self.machine["id"])

    def log_out(self):
        self.call_service("Logout", "sessionManager")


class Proxmox(Server):
    def __init__(self):
        super().__init__(8006)
        self.url += "/api2/json"
        login = self.call("POST", "/access/ticket", username=given.get("username", "root@pam"), password=get_password())
        self.headers = {"Cookie": "PVEAuthCookie=" + login["ticket"],
                        "CSRFPreventionToken": login["CSRFPreventionToken"]}
        kind = given.get("vmtype", "qemu")
        node = given.get("pve_node") or given.get("nodename")
        if "pve_node_auto" in given or not node:
            machines = self.call("GET", "/cluster/resources?type=vm")
            node = get_only([each for each in machines if str(each["vmid"]) == given["plug"]])["node"]
        self.path = urllib.parse.quote("/nodes/%s/%s/%s" % (node, kind, given["plug"]))

    def call(self, method, path, **form):
        return json.loads(self.request(method, path, urllib.parse.urlencode(form) or None))["data"]

    def read_state(self):
        if self.call("GET", self.path + "/status/current")["status"] != "stopped":
            return "on"
        config = self.call("GET", self.path + "/config?current=1")
        if config.get("lock") == "migrate":
            raise OSError("the machine is being migrated, and may run on another node")
        if "vmstate" in config or config.get("lock") in ("suspending", "suspended"):
            return "suspended"
        return "off"

    def power_off(self):  # Proxmox ignores a stop of a hibernated machine.
        self.call("PUT", self.path + "/config", delete="vmstate")

    def log_out(self):
        pass  # A ticket only expires.


def confirm(server):
    state = server.read_state()
    if action == "check":
        return 0
    if state == "off":
        return 3
    if action == "status":
        return 0
    if state == "on":
        raise OSError("the machine is on, though the fence agent says off")
    server.power_off()
    for _ in range(20):
        if server.read_state() == "off":
            return 0
        time.sleep(0.5)
    raise OSError("the machine is still suspended after a power-off")


try:
    server = {"vsphere-rest": VsphereRest, "vsphere-soap": VsphereSoap, "proxmox": Proxmox}[api]()
    try:
        sys.exit(confirm(server))
    finally:
        with contextlib.suppress(Exception):
            server.log_out()
except Exception as error:
    detail = "unexpected or missing value %s" % error if isinstance(error, KeyError) else error
    sys.exit("the machine may be suspended or migrated; the API of the hypervisor failed: %s" % detail)
'
