# Also for those who read the files later, and not the configuration.
add_library(baton_trust STATIC trust.c owner.c)
target_link_libraries(baton_trust PRIVATE baton_base)
target_compile_definitions(baton_trust PRIVATE BATON_USER="baton")
add_library(baton_json_file STATIC json_file.c)
target_link_libraries(baton_json_file PUBLIC PkgConfig::JANSSON)
baton_test(test_trust LIBS baton_trust)

add_library(baton_config STATIC config.c read.c take.c api.c etcd.c peers.c controllers.c guardian.c check.c files.c failover.c winrm.c
                                parts.c schema.c xml.c value.c report.c)
target_link_libraries(baton_config PUBLIC baton_group PRIVATE baton_lease baton_trust PkgConfig::XML)
target_compile_definitions(baton_config PRIVATE BATON_DATA_DIR="${CMAKE_INSTALL_FULL_DATADIR}/baton"
                           BATON_SCHEMA="${CMAKE_CURRENT_SOURCE_DIR}/baton.rng")
# The schema is in the program; it is installed too, for editors.
set_source_files_properties(schema.c PROPERTIES OBJECT_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/baton.rng)
install(FILES baton.rng DESTINATION ${CMAKE_INSTALL_DATADIR}/baton)
install(FILES example.xml example-peers.xml DESTINATION ${CMAKE_INSTALL_DOCDIR})
foreach(name test_config test_config_parts test_config_peers)
  baton_test(${name} SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/${name}.c
             ${PROJECT_SOURCE_DIR}/tests/unit/config_fixture.c LIBS baton_config PkgConfig::XML)
endforeach()
