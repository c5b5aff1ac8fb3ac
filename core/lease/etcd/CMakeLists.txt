# Calls of the key-value store as etcd takes them, and its answers; core/world/live sends them.
add_library(baton_etcd STATIC call.c answer.c value.c report.c)
target_link_libraries(baton_etcd PUBLIC baton_lease baton_fsm PRIVATE baton_text_json)

baton_test(test_etcd SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_etcd.c
           ${PROJECT_SOURCE_DIR}/tests/unit/etcd_script.c LIBS baton_etcd baton_protocol)
