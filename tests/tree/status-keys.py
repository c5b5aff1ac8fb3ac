#!/usr/bin/python3
"""The C code reads JSON by string keys, so a typo is silent. This holds each key, and each text that a member is
compared with, against openapi.json: its `enum`, or its `examples` where later versions may add values.

The name of a variable tells its schema: `node` is a Node. With any other name, the key may be that of any schema, or
one that the code writes into a document of its own, such as the saved topics.
"""
import collections
import json
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
API = json.loads((ROOT / "core/api/http/openapi.json").read_text())
SCHEMAS = API["components"]["schemas"]
SCHEMAS["Check"] = SCHEMAS["Readiness"]["properties"]["checks"]["items"]

READERS = r"core/(api|dry_run(?!/output)|policy_loader|programs|report/(status|message))/|tools/"
OTHER_FORMATS = r"core/api/alert_read"
TYPED_READERS = r"core/(api/(status|metrics)|report/(status|message/(failure|risk)))|tools/baton/(watch/(?!cluster)|operate|secure|try_out/(drill|hook_retry)|change|wizard/new\.c)"
VARIABLES = {
    "group": ["Group", "UnknownGroup"], "node": ["Node"], "owner": ["Node"], "target": ["Node"], "probe": ["Probe"],
    "resource": ["Resource"], "check": ["Check"], "problem": ["Problem"], "worst": ["Problem"], "trouble": ["Problem"],
    "move": ["CurrentMove"], "step": ["Step"], "blocked": ["Blocked"], "watcher": ["Probe"], "lease": ["Probe"],
}
# Keys and values of other documents that the code composes from variables, so that no call shows them.
COMPOSED = {
    "core/dry_run/reporter.c": {"phase=planned"},
    "core/dry_run/trial/policy_trial.c": {
        "is_mistake", "key=health", "key=remediation",  # written in Lua
        "failure=service dies", "failure=service hangs", "failure=server dies",
    },
    "core/programs/batond/accepted.c": {"sources"},
    "tools/baton/backup/archive.c": {"type=file", "type=directory", "type=link"},
    "tools/baton/try_out/validate.c": {"code=forbidden", "code=unauthorized"},
    "tools/baton/wizard/fence/new_power.c": {"plug"},
    "tools/baton/cli/client.c": {"code=unreachable"},
    "tools/baton/wizard/new_existing.c": {"device"},
    "tools/baton/operate/move.c": {"step", "event=move", "event=step"},
    "tools/baton/try_out/hooks.c": {"state=off"},
}

# The functions that read a member. "k" is a key of the first argument, "e" a key of an element, and "v" its value.
SIGNATURES = {
    "json_object_get": "k", "json_text_at": "k", "json_int_at": "k", "json_bool_at": "k", "json_duration_text": "k",
    "get_string": "k", "get_integer": "k", "member_is_true": "k", "member_equals": "kv",
    "has_text": "kv", "find_item": "kev", "json_find_item": "ev", "problem_join_names": "ev", "measure_column": "e",
}
WRITERS = r"json_pack|json_object_set\w*|set_\w+|add_value"
TOKEN = re.compile(r""" "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*' | /\*.*?\*/ | \w*\( | [),] """, re.X | re.S)


def collect_members(schema, members):
    """Adds each property in and below the schema to `members`, which maps a key to its listed values."""
    if isinstance(schema, dict):
        for key, member in schema.get("properties", {}).items():
            members[key].update(list_values(member))
        schema = list(schema.values())
    if isinstance(schema, list):
        for part in schema:
            collect_members(part, members)
    return members


def list_values(member):
    return {value for value in member.get("enum", []) + member.get("examples", []) if isinstance(value, str)}


def find_calls(text):
    """Yields the offset, name and arguments of each call, an inner one first."""
    open_calls = []
    for token in TOKEN.finditer(text):
        if token[0].endswith("("):
            open_calls.append((token.start(), token[0][:-1], [token.end()]))
        elif token[0] in ",)" and open_calls:
            open_calls[-1][2].append(token.end())
            if token[0] == ")":
                offset, name, cuts = open_calls.pop()
                yield offset, name, [text[begin:end - 1].strip() for begin, end in zip(cuts, cuts[1:])]


def parse_literal(argument):
    return argument[1:-1] if re.fullmatch(r'"[^"]+"', argument) else None


def find_reads(text):
    """Yields the offset, variable and key of each read, and the text that it is compared with, or None."""
    for offset, name, arguments in find_calls(text):
        if name in SIGNATURES:
            roles = dict(zip(SIGNATURES[name], map(parse_literal, arguments[1:])))
            if roles.get("e"):
                yield offset, "", roles["e"], roles.pop("v", None)
            if roles.get("k"):
                yield offset, arguments[0], roles["k"], roles.get("v")
        elif name == "topic_find_problem" and parse_literal(arguments[1]):
            yield offset, "problem", "code", parse_literal(arguments[1])
        elif name == "strcmp" and parse_literal(arguments[1]):
            for _, variable, key, _ in list(find_reads(resolve_variable(text, offset, arguments[0])))[-1:]:
                yield offset, variable, key, parse_literal(arguments[1])


def resolve_variable(text, offset, expression):
    """Returns the read that the same function has assigned to a variable, or else the expression."""
    function = text[text.rfind("\n{", 0, offset):offset]
    reads = re.findall(rf'\b{re.escape(expression)} =\s+((?:json_text_at|get_string)\(\w+, "\w+"\))', function)
    return reads[-1] if reads else expression


def judge_typed(variable, key, value):
    schemas = VARIABLES[variable]
    members = [SCHEMAS[name]["properties"][key] for name in schemas if key in SCHEMAS[name]["properties"]]
    if not members:
        return f'{schemas[0]} has no key "{key}"'
    values = set().union(*map(list_values, members))
    if value and value not in values:
        return f'{schemas[0]}.{key} has no value "{value}"; it has: {", ".join(sorted(values))}'
    return None


def judge_untyped(key, value):
    if key not in MEMBERS and key not in WRITTEN:
        return f'no schema has the key "{key}", and no code writes it'
    if value and value not in MEMBERS.get(key, ()) and (key, value) not in WRITTEN_PAIRS:
        return f'no schema has the value "{value}" for "{key}", and no code writes it'
    return None


SOURCES = {str(path.relative_to(ROOT)): path.read_text()
           for top in ("core", "tools") for path in sorted((ROOT / top).rglob("*.[ch]"))}
MEMBERS = collect_members(API, collections.defaultdict(set))
WRITES = [list(map(parse_literal, arguments)) for text in SOURCES.values() if "json_" in text
          for _, name, arguments in find_calls(text) if re.fullmatch(WRITERS, name)]
WRITTEN = {word for words in WRITES for word in words}
WRITTEN_PAIRS = {pair for words in WRITES for pair in zip(words, words[1:])}

passed = failed = 0
for file, source in SOURCES.items():
    if not re.match(READERS, file) or re.match(OTHER_FORMATS, file):
        continue
    for at, receiver, *read in find_reads(source):
        if "=".join(filter(None, read)) in COMPOSED.get(file, ()):
            continue
        is_typed = receiver in VARIABLES and re.match(TYPED_READERS, file)
        error = judge_typed(receiver, *read) if is_typed else judge_untyped(*read)
        if error:
            line = source.count("\n", 0, at) + 1
            print(f"{file}:{line}: {error}")
            failed += 1
        else:
            passed += 1

# tests/unit/report/test_problem_reach.c takes the kinds of problem from openapi.json.
for file, source in SOURCES.items():
    assignments = re.findall(r"\bcode = ([^,;]*)", source) if file.startswith("core/report/status/") else []
    for code in re.findall(r'(?:^|[?:] )"([a-z-]+)"', "\n".join(assignments), re.M):
        if code not in SCHEMAS["Problem"]["properties"]["code"]["examples"]:
            print(f'{file}: add the problem "{code}" to the examples of Problem.code in openapi.json')
            failed += 1
print(f"{passed} passed, {failed} failed")
sys.exit(failed > 0 or passed == 0)
