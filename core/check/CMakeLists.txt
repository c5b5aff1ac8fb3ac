layer(check baton_api baton_sim)
