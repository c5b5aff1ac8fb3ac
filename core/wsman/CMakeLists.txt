# What is asked of a Windows host and what its answers mean; core/world/live sends it.
add_library(baton_wsman STATIC ask.c answer.c words.c sealed.c clixml.c)
target_link_libraries(baton_wsman PUBLIC baton_base PRIVATE PkgConfig::XML)

baton_test(test_wsman LIBS baton_wsman PkgConfig::XML)
