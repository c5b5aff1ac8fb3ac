# What the daemon and the guardian say to each other, and how both remove an address.
add_library(baton_guardian_protocol STATIC protocol.c address.c)

# The guardian links nothing but libc, and libseccomp for its start.
add_library(baton_guardian OBJECT main.c loop.c restart.c guarded.c run.c watchdog.c say.c
            ${PROJECT_SOURCE_DIR}/core/base/date.c)
add_executable(baton-guardian $<TARGET_OBJECTS:baton_guardian>)
target_link_libraries(baton-guardian PRIVATE baton_guardian_protocol baton_filter baton_given baton_journald)
install(TARGETS baton-guardian RUNTIME DESTINATION ${CMAKE_INSTALL_SBINDIR})

baton_test(test_guardian LIBS baton_guardian_protocol)
# The same guardian, ended by its first allocation after the start. A sanitizer allocates itself.
add_executable(guardian_strict EXCLUDE_FROM_ALL $<TARGET_OBJECTS:baton_guardian>
               ${PROJECT_SOURCE_DIR}/tests/unit/guardian_strict.c)
target_link_libraries(guardian_strict PRIVATE baton_guardian_protocol baton_filter baton_given baton_journald)
target_compile_definitions(test_guardian PRIVATE GUARDIAN_PATH="$<TARGET_FILE:baton-guardian>")
add_dependencies(test_guardian baton-guardian)
if(NOT BATON_SANITIZE)
  target_compile_definitions(test_guardian PRIVATE GUARDIAN_STRICT_PATH="$<TARGET_FILE:guardian_strict>")
  add_dependencies(test_guardian guardian_strict)
endif()
