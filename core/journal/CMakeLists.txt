add_library(baton_journal STATIC journal.c worker.c reader.c search.c store.c write.c recall.c history.c directory.c)
target_link_libraries(baton_journal PUBLIC baton_group baton_text_json
                      PRIVATE baton_trust PkgConfig::SQLITE PkgConfig::EVENT Threads::Threads)
baton_test(test_journal SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_journal.c
           ${PROJECT_SOURCE_DIR}/tests/unit/journal_bench.c
           LIBS baton_journal PkgConfig::EVENT PkgConfig::SQLITE)
baton_test(test_history SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_history.c
           ${PROJECT_SOURCE_DIR}/tests/unit/journal_bench.c
           LIBS baton_journal PkgConfig::EVENT)
baton_test(test_journal_crash SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_journal_crash.c
           ${PROJECT_SOURCE_DIR}/tests/unit/journal_bench.c
           LIBS baton_journal PkgConfig::EVENT)
