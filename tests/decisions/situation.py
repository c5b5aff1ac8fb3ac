"""ctypes bindings for core/engine/group/tables/situation.c, with the types read from the C source.
$SITUATION is the path of its library."""
import ctypes
import os
import pathlib
import re

C = ctypes.CDLL(os.environ["SITUATION"])
GROUP = pathlib.Path(__file__).resolve().parents[2] / "core/engine/group"
SOURCE = re.sub(r"/\*.*?\*/", "", "".join((GROUP / name).read_text() for name in (
    "../../base/site.h", "rules.h", "tables/decision.h", "tables/decision.c", "tables/situation.h")), flags=re.S)
TYPES = {"bool": ctypes.c_bool, "int": ctypes.c_int, "unsigned": ctypes.c_uint}


def find(pattern):
    return re.search(pattern, SOURCE, re.S).group(1)


def read_number(word):
    return int(word) if word.isdigit() else read_number(find(r"#define %s +(\w+)" % word))


def read_struct(name):
    """Returns the ctypes class of a C struct. Assigning to a member that the struct lacks is an error."""
    members = []
    for kind, declarators in re.findall(r"(?:struct )?(\w+) ([^;]+);", find(r"struct %s \{(.*?)\}" % name)):
        kind = TYPES.get(kind) or read_struct(kind)
        for member, length in re.findall(r"(\w+)(?:\[(\w+)\])?", declarators):
            members.append((member, kind * read_number(length) if length else kind))
    return type(name, (ctypes.Structure,), {"_fields_": members, "__slots__": ()})


NAMES = [find(r'\[%s\] = "(.*?)"' % name) for name in re.findall(r"DECISION_\w+", find(r"enum decision_server \{(.*?)\}"))]
Situation = read_struct("situation")
FACTS = read_struct("situation_facts")()


def facts_of(situation):
    """(set of facts, the server of each name)"""
    C.situation_find_decision(ctypes.byref(situation), ctypes.byref(FACTS))
    return FACTS.set, dict(zip(NAMES, FACTS.server))
