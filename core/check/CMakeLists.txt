layer(check baton_api baton_sim)
embed(simulation.c BATON_SIMULATED_EDIT simulated_edit.lua)
embed(report/report_html.c BATON_REPORT_CSS report/report.css)
