# What a listener with TLS needs, whoever listens at it.
add_library(baton_tls STATIC tls.c)
target_link_libraries(baton_tls PUBLIC PkgConfig::TLS)
