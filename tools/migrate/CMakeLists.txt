layer(migrate baton_cli)
add_executable(baton-migrate ../baton/cli/main.c)
target_link_libraries(baton-migrate PRIVATE baton_migrate)
install(TARGETS baton-migrate RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
