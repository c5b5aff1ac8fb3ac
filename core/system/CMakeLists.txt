layer(system baton_base PkgConfig::CAPNG PkgConfig::SECCOMP PkgConfig::EVENT PkgConfig::TLS)
target_compile_definitions(baton_system PRIVATE BATON_USER="baton")
