# Paths in the files of a service, rewritten. Pure.
add_library(baton_rewrite STATIC rewrite.c head.c prefix.c drive.c xml.c xml_text.c json.c failover_config.c charset.c
                                 fold.c sha256.c)
target_link_libraries(baton_rewrite PUBLIC baton_base PRIVATE PkgConfig::CRYPTO)

foreach(test test_rewrite test_rewrite_bad)
  baton_test(${test} SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/${test}.c ${PROJECT_SOURCE_DIR}/tests/unit/rewrite_try.c
             LIBS baton_rewrite PkgConfig::XML)
endforeach()
baton_test(test_failover_config LIBS baton_rewrite)
