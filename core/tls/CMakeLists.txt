# What a listener with TLS needs, whoever listens at it; and certificates in files.
add_library(baton_tls STATIC tls.c certificate.c)
target_link_libraries(baton_tls PUBLIC PkgConfig::TLS PRIVATE baton_base baton_trust)
