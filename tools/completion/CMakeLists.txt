# Shell completion, installed where each shell looks for it.
install(FILES baton.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME baton)
set(BATON_ZSH_DIR ${CMAKE_INSTALL_DATADIR}/zsh/site-functions CACHE STRING "where zsh's completion is installed")
install(FILES _baton DESTINATION ${BATON_ZSH_DIR})
