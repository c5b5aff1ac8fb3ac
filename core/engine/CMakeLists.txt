layer(engine baton_base PkgConfig::LUA)
# Compiled in, so that an error in the Lua directory can be explained too.
embed(policy/lint/hint.c BATON_HINT_RULES policy/lint/hint.lua)
