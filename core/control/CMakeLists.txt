add_library(baton_control STATIC control.c command.c look.c act.c control_json.c control_wait.c control_peers.c
                                 control_drill.c control_token.c control_alert.c alert_read.c machine.c when.c tokens.c
                                 metrics.c metrics_page.c metrics_process.c metrics_text.c
                                 health.c shown.c verdict.c verdict_risk.c verdict_text.c
                                 api/api.c api/socket.c api/certificate.c api/visit.c api/login.c api/route.c api/call.c api/keys.c api/events.c
                                 api/monitor.c)
target_compile_definitions(baton_control PRIVATE BATON_VERSION="${PROJECT_VERSION}"
                           BATON_OPENAPI="${CMAKE_CURRENT_SOURCE_DIR}/api/openapi.json")
# The API's description is in the program; it is installed too, for those who write clients.
set_source_files_properties(api/api.c PROPERTIES OBJECT_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/api/openapi.json)
install(FILES api/openapi.json DESTINATION ${CMAKE_INSTALL_DATADIR}/baton)
target_link_libraries(baton_control PUBLIC baton_group baton_controller baton_pool PkgConfig::EVENT baton_text_json baton_json_file
                      PRIVATE baton_page baton_tls PkgConfig::TLS)
# The socket and the API over simulated groups, for tests here and elsewhere.
add_library(sim_daemon OBJECT EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/tests/unit/sim_daemon.c
            ${PROJECT_SOURCE_DIR}/tests/unit/mail_policy.c)
target_compile_definitions(sim_daemon PRIVATE SOURCE_DIR="${PROJECT_SOURCE_DIR}")
target_link_libraries(sim_daemon PUBLIC baton_control baton_scenario)
baton_test(test_alert_read LIBS baton_control)
baton_test(test_when LIBS baton_control)
baton_test(test_control SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_control.c LIBS sim_daemon WRAP pool_whose pool_self pool_look)
baton_test(test_api SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_api.c LIBS sim_daemon PkgConfig::TLS)
baton_test(test_metrics LIBS baton_control)
add_subdirectory(page)
