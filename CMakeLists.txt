cmake_minimum_required(VERSION 3.25)
project(baton VERSION 0.1.0 LANGUAGES C DESCRIPTION "Failover controller: one service, exactly one server")

include(GNUInstallDirs)

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
# Assertions stay on in release builds. -O3 takes a tenth longer to compile, and makes nothing quicker.
string(REPLACE "-DNDEBUG" "" CMAKE_C_FLAGS_RELEASE "${CMAKE_C_FLAGS_RELEASE}")
string(REPLACE "-O3" "-O2" CMAKE_C_FLAGS_RELEASE "${CMAKE_C_FLAGS_RELEASE}")
string(REPLACE "-DNDEBUG" "" CMAKE_C_FLAGS_RELWITHDEBINFO "${CMAKE_C_FLAGS_RELWITHDEBINFO}")

option(BATON_SANITIZE "build with AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(BATON_COVERAGE "count what is run, also by what is killed, for llvm-cov; needs clang" OFF)
option(BATON_FUZZ "build tests/fuzz with libFuzzer, all else for it; needs clang and BATON_SANITIZE" OFF)

add_compile_definitions(_GNU_SOURCE)
add_compile_options(-Wall -Wextra -Wshadow -Wpointer-arith -Wstrict-prototypes -Wmissing-prototypes
                    -Wvla -Wwrite-strings -Wundef -Wformat=2 -fno-common)
# Texts are cut on purpose: every buffer for people has a named size.
if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-format-truncation)
endif()
# Warnings are errors for the compilers of Debian 12 and for gcc of Debian 13. Others may warn, and build all the same.
if(NOT DEFINED CMAKE_COMPILE_WARNING_AS_ERROR AND "${CMAKE_C_COMPILER_ID} ${CMAKE_C_COMPILER_VERSION}" MATCHES "^(GNU 1[24]|Clang 14)\\.")
  set(CMAKE_COMPILE_WARNING_AS_ERROR ON)
endif()
if(BATON_SANITIZE)
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
  if(BATON_FUZZ)
    add_compile_options(-fsanitize=fuzzer-no-link)
  endif()
elseif(CMAKE_BUILD_TYPE STREQUAL "Release")
  add_compile_options(-fstack-protector-strong -D_FORTIFY_SOURCE=2 -fPIE)
  add_link_options(-pie -Wl,-z,relro -Wl,-z,now)
endif()
if(BATON_COVERAGE)
  # Processes of one program count in one file at once.
  add_compile_options(-fprofile-instr-generate -fcoverage-mapping -fprofile-update=atomic
                      "SHELL:-mllvm -runtime-counter-relocation")
  add_link_options(-fprofile-instr-generate)
  # By this and not by its environment, which no child of batond gets, a program knows where to count.
  file(WRITE ${PROJECT_BINARY_DIR}/counts.c
       "const char __llvm_profile_filename[] = \"${PROJECT_BINARY_DIR}/counts/%m%c.profraw\";\n")
  add_library(counts OBJECT ${PROJECT_BINARY_DIR}/counts.c)
  link_libraries($<TARGET_OBJECTS:counts>)
endif()
include_directories(core)

find_package(PkgConfig REQUIRED)
pkg_check_modules(LUA REQUIRED IMPORTED_TARGET lua5.4)
pkg_check_modules(XML REQUIRED IMPORTED_TARGET libxml-2.0)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(EVENT REQUIRED IMPORTED_TARGET libevent_core libevent_extra libevent_pthreads)
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
pkg_check_modules(TLS REQUIRED IMPORTED_TARGET libevent_openssl libssl libcrypto)
pkg_check_modules(GSSAPI REQUIRED IMPORTED_TARGET krb5-gssapi krb5)
# CMake 3.25 reads their "-isystem" in one way at first and in another ever after, and would build all again.
list(REMOVE_ITEM GSSAPI_CFLAGS -isystem)
list(TRANSFORM GSSAPI_CFLAGS REPLACE "^-I" "")
list(FILTER GSSAPI_CFLAGS INCLUDE REGEX "^/")
set_target_properties(PkgConfig::GSSAPI PROPERTIES INTERFACE_COMPILE_OPTIONS ""
                      INTERFACE_INCLUDE_DIRECTORIES "${GSSAPI_CFLAGS}")
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)
pkg_check_modules(NETLINK REQUIRED IMPORTED_TARGET libnl-3.0 libnl-route-3.0)
pkg_check_modules(SMARTCOLS REQUIRED IMPORTED_TARGET smartcols)
pkg_check_modules(CAPNG REQUIRED IMPORTED_TARGET libcap-ng)
pkg_check_modules(SECCOMP REQUIRED IMPORTED_TARGET libseccomp)
find_package(Threads REQUIRED)

# Tests are built by their names, or all by the target "unit"; a build of all leaves them out, and asks
# for nothing that only they need.
enable_testing()
pkg_check_modules(CHECK IMPORTED_TARGET check)
add_library(check_library STATIC EXCLUDE_FROM_ALL tests/unit/unit.c)
target_link_libraries(check_library PUBLIC $<TARGET_NAME_IF_EXISTS:PkgConfig::CHECK>)
add_custom_target(unit)

# declare_test(name COMMAND…): sets `ctest_name` to the name under which ctest knows it. In a build with
# sanitizers that is another one, since a run of all tests has both.
function(declare_test name)
  set(environment CK_DEFAULT_TIMEOUT=300)
  if(BATON_SANITIZE)
    set(name sanitize/${name})
    # Shorter traces, and less that waits to be freed: tests that allocate much take a fifth less time.
    # What is ended from outside, or drops its rights, can't look for leaks.
    list(APPEND environment CK_TIMEOUT_MULTIPLIER=8 CK_EXCLUDE_TAGS=wide UBSAN_OPTIONS=print_stacktrace=1
         ASAN_OPTIONS=malloc_context_size=8:quarantine_size_mb=8:detect_leaks=0)
  endif()
  add_test(NAME ${name} COMMAND ${ARGN})
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 ENVIRONMENT "${environment}")
  if(BATON_SANITIZE)
    set_tests_properties(${name} PROPERTIES LABELS all)
  endif()
  set(ctest_name ${name} PARENT_SCOPE)
endfunction()

# unit_test(name ARGUMENT…): a program that is run as a test of its own. A run of all tests has it with
# sanitizers only, but for those in `also_released`, which do less with them: what is tagged "wide" is
# left out, and of what is tried by chance one in ONE_IN.
set(also_released test_daemon test_explore test_explore_command test_guardian test_idle test_policy_match
    test_rewrite_bad)
function(unit_test name)
  declare_test(${name} ${name} ${ARGN})
  if(BATON_SANITIZE)
    set_property(TEST ${ctest_name} APPEND PROPERTY ENVIRONMENT
                 ASAN_OPTIONS=malloc_context_size=8:quarantine_size_mb=8:detect_leaks=1)
  elseif(NOT name IN_LIST also_released)
    set_tests_properties(${ctest_name} PROPERTIES LABELS sanitized)
  endif()
  set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)
  add_dependencies(unit ${name})
  set(ctest_name ${ctest_name} PARENT_SCOPE)
endfunction()

# baton_test(name SOURCES … LIBS … WRAP …): one Check program, tests/unit/<name>.c by default, which
# has functions of its own in the place of those named last.
function(baton_test name)
  cmake_parse_arguments(T "" "" "SOURCES;LIBS;WRAP" ${ARGN})
  if(NOT T_SOURCES)
    set(T_SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/${name}.c)
  endif()
  add_executable(${name} ${T_SOURCES})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR}/tests/unit)
  target_compile_definitions(${name} PRIVATE SOURCE_DIR="${PROJECT_SOURCE_DIR}"
                             ONE_IN=$<IF:$<BOOL:${BATON_SANITIZE}>,8,1>)
  target_link_libraries(${name} PRIVATE ${T_LIBS} check_library)
  # The test itself is compiled in half the time; what it tests is as released.
  target_compile_options(${name} PRIVATE -O0 -U_FORTIFY_SOURCE)
  foreach(function ${T_WRAP})
    target_link_options(${name} PRIVATE -Wl,--wrap=${function})
  endforeach()
  unit_test(${name})
  set(ctest_name ${ctest_name} PARENT_SCOPE)
endfunction()

# What may see what: base ← fsm ← group ← policy ← controller ← the rest. The first five
# link nothing but libc and Lua, so an I/O library in them does not even link.
foreach(part base rights fsm group lease lease/protocol lease/etcd lease/guardian wsman rewrite policy controller tls world pool process runner world/sim world/shadow world/live scenario explore journal config
             control daemon)
  add_subdirectory(core/${part})
endforeach()
add_subdirectory(tools/baton)
add_subdirectory(tools/man)
add_subdirectory(tools/completion)
add_subdirectory(tools/systemd)
add_subdirectory(tools/monitoring)
add_subdirectory(policies)
add_subdirectory(tests/lab EXCLUDE_FROM_ALL)
add_subdirectory(tests/live EXCLUDE_FROM_ALL)
add_subdirectory(tests/windows EXCLUDE_FROM_ALL)
add_subdirectory(tests/fuzz EXCLUDE_FROM_ALL)
add_subdirectory(tests/bench EXCLUDE_FROM_ALL)
add_subdirectory(tests)
