"""ctypes bindings for core/engine/group/decision/situation.c. $SITUATION is the path of its library."""
import ctypes
import os

C = ctypes.CDLL(os.environ["SITUATION"])
SERVERS_MAX = 16
NAMES = ["", "owner", "next", "other", "hidden", "in the way", "to stop", "unproven", "to repair", "this node"]   # in the order of enum decision_server


def fields(words, kind):
    return [(word, kind) for word in words.split()]


class Server(ctypes.Structure):
    _fields_ = (fields("seen serves in_grace unhealthy out silent backs_off maintenance lacks", ctypes.c_bool) + fields("fails", ctypes.c_int) +
                fields("stopped stop_backs_off newcomer starting upkeep lease_free lease_unused drilled forbidden", ctypes.c_bool) +
                fields("rank", ctypes.c_int))


class Situation(ctypes.Structure):
    _fields_ = (fields("n_servers", ctypes.c_int) + [("server", Server * SERVERS_MAX)] + fields("owner", ctypes.c_int) +
                fields("elsewhere recorded busy", ctypes.c_bool) + fields("busy_server", ctypes.c_int) + fields("unsure paused leaves", ctypes.c_bool) +
                fields("target worked stuck", ctypes.c_int) + fields("may_fence repair needs_approval", ctypes.c_bool) +
                fields("home", ctypes.c_int))


class Facts(ctypes.Structure):
    _fields_ = [("set", ctypes.c_uint), ("server", ctypes.c_int * len(NAMES))]


FACTS = Facts()


def facts_of(situation):
    """(set of facts, the server of each name)"""
    C.situation_find_decision(ctypes.byref(situation), ctypes.byref(FACTS))
    return FACTS.set, dict(zip(NAMES, FACTS.server))
