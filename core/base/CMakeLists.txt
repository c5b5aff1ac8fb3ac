layer(base PkgConfig::JANSSON)
