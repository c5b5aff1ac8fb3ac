layer(sim baton_engine m)
# Compiled in, so that a scenario means the same wherever it is played.
embed(scenario/read.c BATON_SCENARIO_LANGUAGE scenario/language.lua)
