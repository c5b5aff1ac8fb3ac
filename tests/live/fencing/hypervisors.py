"""Mocks of the APIs behind fence agents, after their makers' references: vSphere REST and SOAP, Proxmox VE and EC2.

    hypervisors.py DIRECTORY

Serves HTTP on 127.0.0.1:8080, and HTTPS on port 8006 with DIRECTORY/tls.pem. There is one machine. The file "power" has
its state: on, suspended or off. The file "fault" names a fault. The file "sessions" counts the open sessions.
"""
import base64
import http.server
import json
import pathlib
import re
import ssl
import sys
import threading
from urllib.parse import parse_qs, urlsplit
from xml.etree import ElementTree

WORK = pathlib.Path(sys.argv[1])
PASSWORD = "s3 <&'$(cr)*"
UUID = "421d9f1c-0c5a-4a6e-9d3b-5f0e6c1b7a01"

# The part of vim25 that fence_vmware_soap uses. "*" marks a list, and "?" an optional member.
REFERENCE = "ManagedObjectReference"
TYPES = {
    "ServiceContent": "rootFolder:R propertyCollector:R viewManager:R sessionManager:R searchIndex:R",
    "TraversalSpec": "name:s type:s path:s skip:s",
    "ObjectSpec": "obj:R skip:s *selectSet:TraversalSpec",
    "PropertySpec": "type:s all:s *pathSet:s",
    "PropertyFilterSpec": "*propSet:PropertySpec *objectSet:ObjectSpec",
    "DynamicProperty": "name:s val:s",
    "ObjectContent": "obj:R *propSet:DynamicProperty",
    "RetrieveResult": "?token:s *objects:ObjectContent",
}
METHODS = {
    "RetrieveServiceContent": ("", "ServiceContent"), "Login": ("userName:s password:s", "s"), "Logout": ("", "s"),
    "CreateContainerView": ("container:R *type:s recursive:s", "R"), "FindByUuid": ("uuid:s vmSearch:s", "R"),
    "RetrievePropertiesEx": ("*specSet:PropertyFilterSpec", "RetrieveResult"), "PowerOffVM_Task": ("", "R"),
    "ContinueRetrievePropertiesEx": ("token:s", "RetrieveResult"), "FindByInventoryPath": ("inventoryPath:s", "R"),
}


def format_type(members, name=""):
    text = ""
    for mark, member, kind in re.findall(r"([*?]?)(\w+):(\w+)", members):
        kind = {"s": "x:string", "R": "v:" + REFERENCE}.get(kind, "v:" + kind)
        occurs = {"*": 'minOccurs="0" maxOccurs="unbounded"', "?": 'minOccurs="0"', "": ""}[mark]
        text += f'<x:element name="{member}" type="{kind}" {occurs}/>'
    return f"<x:complexType {name}><x:sequence>{text}</x:sequence></x:complexType>"


def format_wsdl():
    types = "".join(format_type(members, f'name="{name}"') for name, members in TYPES.items())
    messages = operations = bindings = ""
    for name, (arguments, result) in METHODS.items():
        for element, members in (name, "_this:R " + arguments), (name + "Response", "?returnval:" + result):
            types += f'<x:element name="{element}">{format_type(members)}</x:element>'
            messages += f'<message name="{element}"><part name="parameters" element="v:{element}"/></message>'
        operations += f'<operation name="{name}"><input message="v:{name}"/><output message="v:{name}Response"/></operation>'
        bindings += (f'<operation name="{name}"><s:operation soapAction="urn:vim25"/><input><s:body use="literal"/></input>'
                     '<output><s:body use="literal"/></output></operation>')
    return f"""<definitions xmlns="http://schemas.xmlsoap.org/wsdl/" xmlns:s="http://schemas.xmlsoap.org/wsdl/soap/"
        xmlns:x="http://www.w3.org/2001/XMLSchema" xmlns:v="urn:vim25" targetNamespace="urn:vim25">
      <types><x:schema targetNamespace="urn:vim25" elementFormDefault="qualified">{types}
        <x:complexType name="{REFERENCE}"><x:simpleContent><x:extension base="x:string">
          <x:attribute name="type" type="x:string"/></x:extension></x:simpleContent></x:complexType></x:schema></types>
      {messages}<portType name="Vim">{operations}</portType>
      <binding name="Vim" type="v:Vim"><s:binding style="document" transport="http://schemas.xmlsoap.org/soap/http"/>
        {bindings}</binding>
      <service name="Vim"><port name="Vim" binding="v:Vim"><s:address location="/sdk"/></port></service></definitions>"""


def read(name):
    return (WORK / name).read_text().strip()


def choose(on, suspended, off):
    return {"on": on, "suspended": suspended, "off": off}[read("power")]


def power_off():
    if read("fault") != "stuck":
        (WORK / "power").write_text("off")


def count_session(change):
    (WORK / "sessions").write_text(str(int(read("sessions")) + change))


class Handler(http.server.BaseHTTPRequestHandler):
    def serve_rest(self, path, _):
        if path.endswith("/session") and self.command == "POST":
            if self.headers["Authorization"] != "Basic " + base64.b64encode(f"baton:{PASSWORD}".encode()).decode():
                return 401, ""
            count_session(1)
            return 200, {"value": "key"}
        if self.headers["vmware-api-session-id"] != "key":
            return 401, ""
        if path.endswith("/session"):
            count_session(-1)
            return 200, ""
        if path == "/rest/vcenter/vm/vm-1/power/stop":
            if read("fault") == "denied":
                return 403, {"value": {"messages": [{"default_message": "Permission denied"}]}}
            power_off()
            return 200, ""
        machines = [{"vm": "vm-1", "name": "vm 1", "power_state": choose("POWERED_ON", "SUSPENDED", "POWERED_OFF")}]
        if read("fault") == "namesake":
            machines.insert(0, {"vm": "vm-9", "name": "vm 1", "power_state": "POWERED_OFF"})
        names = parse_qs(urlsplit(self.path).query)["filter.names"]
        return 200, {"value": [each for each in machines if each["name"] in names]}

    def call_soap(self, method, call):
        def format_machine(key, name, uuid, state):
            connection = "disconnected" if read("fault") == "disconnected" else "connected"
            properties = {"name": name, "config.uuid": uuid, "summary.runtime.powerState": state,
                          "summary.runtime.connectionState": connection}
            text = "".join(f"<propSet><name>{k}</name><val>{v}</val></propSet>" for k, v in properties.items())
            return f'<objects><obj type="VirtualMachine">{key}</obj>{text}</objects>'

        if method == "RetrieveServiceContent":
            names = re.findall(r"(\w+):", TYPES["ServiceContent"])
            return "".join(f'<{name} type="{name[0].upper()}{name[1:]}">{name}</{name}>' for name in names)
        if method == "Login":
            count_session(1)
            return "" if call.findtext("{*}password") == PASSWORD else None
        if "vmware_soap_session=key" not in self.headers.get("Cookie", ""):
            return None
        if method == "Logout":
            count_session(-1)
        elif method == "RetrievePropertiesEx":
            first = "vm 1" if read("fault") == "namesake" else "other"
            return "<token>1</token>" + format_machine("vm-9", first, UUID[:-1] + "9", "poweredOff")
        elif method == "ContinueRetrievePropertiesEx":
            return format_machine("vm-1", "vm 1", UUID, choose("poweredOn", "suspended", "poweredOff"))
        elif method == "PowerOffVM_Task":
            if read("fault") == "denied" or call.findtext("{*}_this") != "vm-1":
                return None
            power_off()
        return "vm-1"

    def serve_sdk(self, path, body):
        if path.endswith(".wsdl"):
            return 200, format_wsdl()
        call = ElementTree.fromstring(body).find("{*}Body")[0]
        method = call.tag.rpartition("}")[2]
        result = self.call_soap(method, call)
        kind = ' type="VirtualMachine"' if METHODS[method][1] == "R" else ""
        text = f'<{method}Response xmlns="urn:vim25"><returnval{kind}>{result}</returnval></{method}Response>'
        if result is None:
            text = "<s:Fault><faultcode>ServerFaultCode</faultcode><faultstring>Permission denied</faultstring></s:Fault>"
        envelope = f'<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body>{text}</s:Body></s:Envelope>'
        return 500 if result is None else 200, envelope

    def serve_api2(self, path, body):
        path, form = path.removeprefix("/api2/json/"), parse_qs(body)
        status = choose("running", "stopped", "stopped")
        if path == "access/ticket" and form["password"] == [PASSWORD]:
            return 200, {"data": {"ticket": "key", "CSRFPreventionToken": "token"}}
        may_write = self.headers["CSRFPreventionToken"] == "token" and read("fault") != "denied"
        if "PVEAuthCookie=key" not in self.headers.get("Cookie", "") or (self.command != "GET" and not may_write):
            return 403, {"data": None}
        if path.endswith("/101/status/stop") and read("power") == "on":
            power_off()
        if self.command == "PUT" and form == {"delete": ["vmstate"]} and read("power") == "suspended":
            power_off()
        machine = {"vmid": 101, "name": "vm1", "node": "pve1", "status": status}
        stopped = {"lock": "migrate"} if read("fault") == "migrating" else {}
        answers = {
            "nodes": [{"node": "pve1"}], "nodes/pve1/qemu": [machine], "cluster/resources": [machine],
            "nodes/pve1/qemu/101/status/current": machine, "nodes/pve1/qemu/101/status/stop": "UPID",
            "nodes/pve1/qemu/101/config": choose({}, {"vmstate": "local:vm-101-state-suspend"}, stopped),
        }
        return 200 if path in answers else 500, {"data": answers.get(path)}

    # The instance i-1 is the machine, and i-c the controller. The fault "hibernation" enables that feature.
    def serve_ec2(self, _, body):
        form = {name: values[0] for name, values in parse_qs(body).items()}
        if form["Action"] == "StopInstances":
            power_off()
            return 200, "<StopInstancesResponse/>"
        can_hibernate = read("fault") == "hibernation"
        instances = [
            {"instance-id": "i-c", "state": "running"},
            {"instance-id": "i-1", "state": choose("running", "stopped", "stopped"),
             "hibernation-options.configured": str(can_hibernate).lower(),
             "state-reason-code": choose("", "Client.UserInitiatedHibernate", "Client.UserInitiatedShutdown")},
        ]
        name, value = form.get("Filter.1.Name", "instance-id"), form.get("Filter.1.Value.1") or form["InstanceId.1"]
        items = "".join(f"<item><instanceId>{each['instance-id']}</instanceId><instanceState><name>{each['state']}</name>"
                        "</instanceState></item>" for each in instances if each.get(name) == value)
        return 200, (f"<DescribeInstancesResponse><reservationSet><item><instancesSet>{items}</instancesSet></item>"
                     "</reservationSet></DescribeInstancesResponse>")

    # The metadata service, which fence_aws reaches with this server as its proxy.
    def serve_latest(self, *_):
        return 200, "i-c" if (WORK / "on-ec2").exists() else ""

    def handle_request(self):
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0)).decode()
        path = urlsplit(self.path).path
        status, answer = getattr(self, "serve_" + path.split("/")[1])(path, body)
        data = (answer if isinstance(answer, str) else json.dumps(answer)).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.send_header("Set-Cookie", "vmware_soap_session=key; Path=/")
        self.end_headers()
        is_cut_off = read("fault") == "cut-off" and "urllib" in self.headers.get("User-Agent", "") and "wsdl" not in path
        self.wfile.write(data[:-1] if is_cut_off else data)

    do_GET = do_POST = do_PUT = do_DELETE = handle_request


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(WORK / "tls.pem")
secure = http.server.ThreadingHTTPServer(("127.0.0.1", 8006), Handler)
secure.socket = tls.wrap_socket(secure.socket, server_side=True)
plain = http.server.ThreadingHTTPServer(("127.0.0.1", 8080), Handler)
threading.Thread(target=secure.serve_forever, daemon=True).start()
print("listening", flush=True)
plain.serve_forever()
