layer(check baton_api baton_sim)
embed(simulation.c BATON_SIMULATED_EDIT simulated_edit.lua)
