layer(engine baton_base PkgConfig::LUA)
