# Builds Usher. Each module is a static library that links only the modules below it.
cmake_minimum_required(VERSION 4.4)
project(usher VERSION 0.10.0 LANGUAGES C)

# The arm64 cross compiler (GCC 12) and clang 14 lack C23's new keywords, so the source avoids those.
# The installed headers stay valid C11 for the programs that include them.
set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

# Plain `cmake` gives an optimized program, without the release's training and long links.
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Debug, RelWithDebInfo or Release" FORCE)
  set(USHER_PIC ON CACHE BOOL "")
endif()

option(USHER_SHOP "Build the shop too. Without it, there is only the core, which needs fewer packages" ON)
option(USHER_WERROR "Treat warnings as errors (CI)" OFF)
option(USHER_FUZZ "Build the libFuzzer targets (needs clang)" OFF)
option(USHER_COVERAGE "Count the lines of C and Lua that run (needs clang)" OFF)
option(USHER_PIC "Compile once, for the program and for the shared objects" OFF)
set(USHER_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined or thread")
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT USHER_SANITIZE AND PROJECT_IS_TOP_LEVEL)
  set(USHER_RELEASE ON)
else()
  set(USHER_RELEASE OFF)
endif()

find_program(CCACHE ccache)
if(CCACHE AND NOT DEFINED CMAKE_C_COMPILER_LAUNCHER)
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
endif()

include(contrib/package/toolchain.cmake)

find_package(Threads REQUIRED)
include(contrib/package/needs.cmake)
need_module(UV libuv libuv1-dev libuv-devel)
if(PROJECT_IS_TOP_LEVEL)
  need_module(HIREDIS hiredis libhiredis-dev hiredis-devel)
  need_module(SQLITE sqlite3 libsqlite3-dev sqlite-devel)
endif()
need_module(CRYPTO libcrypto>=3 libssl-dev openssl-devel)
need_module(SSL libssl>=3 libssl-dev openssl-devel)
need_module(CURL libcurl>=7.85 libcurl4-openssl-dev libcurl-devel)
need_module(ZLIB zlib zlib1g-dev zlib-devel)
need_module(EXPAT expat libexpat1-dev expat-devel)
need_module(IDN2 libidn2 libidn2-dev libidn2-devel)
need_module(UTF8PROC libutf8proc libutf8proc-dev utf8proc-devel)
need_module(XXHASH libxxhash libxxhash-dev xxhash-devel)
need_module(URING liburing>=2.2 liburing-dev liburing-devel)
need_library(ZXCVBN zxcvbn zxcvbn.h libzxcvbn-dev zxcvbn-c-devel)
need_library(AIO aio libaio.h libaio-dev libaio-devel)
need_program(PATCH patch patch patch)
if(USHER_SHOP)
  include(src/shop/needs.cmake)
endif()
check_needs()
pkg_check_modules(CMOCKA IMPORTED_TARGET cmocka)

include(contrib/package/download.cmake)

# Libraries whose file names differ between distributions are linked statically, so that one binary
# runs on all of them.
option(USHER_LINK_IN "Link hiredis, libaio and liburing into the program" ${USHER_RELEASE})
if(USHER_LINK_IN)
  include(contrib/package/link_in.cmake)
endif()

add_compile_definitions(_GNU_SOURCE USHER_VERSION="${PROJECT_VERSION}")
add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wvla -Wmissing-prototypes)
if(NOT USHER_RELEASE) # Frame pointers speed up the sanitizers' stack traces, but cost instructions in each call.
  add_compile_options(-fno-omit-frame-pointer)
endif()
if(CMAKE_C_COMPILER_ID STREQUAL "Clang")
  # Clang's -Wconversion also warns about every enum that is converted to int.
  add_compile_options(-Wno-sign-conversion)
endif()
if(USHER_PIC)
  set(CMAKE_POSITION_INDEPENDENT_CODE ON)
  add_compile_options(-fno-semantic-interposition -ffunction-sections -fdata-sections)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Debug")
  add_compile_definitions(USHER_CHECKS=1)
endif()
if(USHER_WERROR)
  add_compile_options(-Werror)
endif()
if(USHER_SANITIZE)
  add_compile_options(-fsanitize=${USHER_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${USHER_SANITIZE})
endif()
if(USHER_FUZZ)
  # Instrument every module, so that the fuzzer gets coverage from the code under test.
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(NOT USHER_SANITIZE)
  # Debian's hardening. The sanitizers check more, and cannot see into fortified calls.
  include(contrib/package/hardening.cmake)
endif()
if(USHER_RELEASE)
  # The binary must not depend on the folder of the checkout. GCC identifies a static function in a
  # profile by the path of its file as the command line has it, so the paths must be relative.
  file(RELATIVE_PATH to_source ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
  list(PREPEND CMAKE_C_COMPILER_LAUNCHER
       ${PROJECT_SOURCE_DIR}/contrib/package/relative_paths.sh ${PROJECT_SOURCE_DIR}/ ${to_source})
  add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/= -ffile-prefix-map=${to_source}=
                      -gno-record-gcc-switches)
  add_link_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/= -gno-record-gcc-switches)
  set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
  set(CMAKE_C_COMPILE_OPTIONS_IPO -flto=auto -fno-fat-lto-objects)
  # A booking is limited by instruction cache misses and calls into Lua hundreds of times. Avoiding
  # the PLT stubs saves 5% of the misses.
  add_compile_options(-fno-plt)
  # Aligning functions to cache lines saves another 8% of the misses.
  add_compile_options(-falign-functions=64)
  # `best` and seat maps loop over all seats of an event, so vectorize loops of any length.
  add_compile_options($<$<C_COMPILER_ID:GNU>:-fvect-cost-model=dynamic>)
  # `rep movs` and `rep stos` start slowly, and a booking copies only short pieces.
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    add_compile_options($<$<C_COMPILER_ID:GNU>:-mstringop-strategy=libcall>)
  endif()
endif()

include(contrib/package/raft.cmake)
include(contrib/package/lua.cmake)
include(contrib/package/cjson.cmake)
if(USHER_SANITIZE MATCHES thread)
  # ThreadSanitizer does not notice _longjmp(), so its copy of the stack would grow with each yield.
  target_compile_definitions(usher_lua PRIVATE _longjmp=longjmp)
endif()

# ---- Lua files, compiled in -------------------------------------------------
# `kind` is the first argument of embed.lua. `part` is "core" for the core's Lua files alone, or else "all".
function(embed_files kind part output)
  set(generator ${PROJECT_SOURCE_DIR}/src/base/embed.lua)
  add_custom_command(
    OUTPUT ${output}
    BYPRODUCTS ${output}.bin
    COMMAND ${CMAKE_COMMAND} -E env USHER_PART=${part} ${CMAKE_CROSSCOMPILING_EMULATOR}
            $<TARGET_FILE:lua_for_build> ${generator} ${kind} ${output} ${PROJECT_SOURCE_DIR} ${ARGN}
    DEPENDS lua_for_build ${generator} ${ARGN}
    COMMENT "Embedding the files of ${output}"
    VERBATIM)
  # Link-time optimization could separate the assembly from its users.
  set_source_files_properties(${output} PROPERTIES COMPILE_OPTIONS -fno-lto)
endfunction()

# The modules refer to a table of Lua files and to a description of the program (src/base/program.h). Each of those is
# one object. An assembly is a target that adds such OBJECTS, and the libraries in LINK, to whatever links it.
function(usher_object name source)
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${source})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR}/src)
endfunction()
function(usher_assembly name)
  cmake_parse_arguments(A "" "" "OBJECTS;LINK" ${ARGN})
  list(TRANSFORM A_OBJECTS REPLACE "(.+)" "$<TARGET_OBJECTS:\\1>" OUTPUT_VARIABLE objects)
  add_library(${name} INTERFACE)
  target_link_libraries(${name} INTERFACE ${objects} ${A_OBJECTS} ${A_LINK})
  target_include_directories(${name} INTERFACE ${PROJECT_SOURCE_DIR}/include)
endfunction()

# The translations, and the code that reads them.
file(GLOB USHER_CATALOGUES CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/languages/* ${PROJECT_SOURCE_DIR}/lua/base/languages/*)
file(GLOB_RECURSE USHER_LUA CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/lua/*)
file(GLOB_RECURSE english CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/*.js)
list(FILTER english INCLUDE REGEX "/words/")
embed_files(lua all ${PROJECT_BINARY_DIR}/all_files.c ${USHER_LUA} ${USHER_CATALOGUES} ${english})
usher_object(usher_all_files ${PROJECT_BINARY_DIR}/all_files.c)
file(GLOB_RECURSE not_core ${PROJECT_SOURCE_DIR}/lua/shop/* ${PROJECT_SOURCE_DIR}/lua/plugins/*)
list(REMOVE_ITEM USHER_LUA ${not_core})
embed_files(lua core ${PROJECT_BINARY_DIR}/core_files.c ${USHER_LUA} ${USHER_CATALOGUES})
usher_object(usher_core_files ${PROJECT_BINARY_DIR}/core_files.c)
usher_object(usher_core_alone src/program/core_alone.c)
# For tests and benchmarks of single modules, which may run any command but need none of the shop's C.
usher_assembly(usher_for_tests OBJECTS usher_all_files usher_core_alone)

# ---- Modules, lowest first (docs/internals/contributing.md) ----
function(usher_module name)
  cmake_parse_arguments(M "" "" "LINK;EXTRA" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/${name}/*.c)
  list(APPEND sources ${M_EXTRA})
  if(NOT sources)
    add_library(usher_${name} INTERFACE)
    target_include_directories(usher_${name} INTERFACE ${PROJECT_SOURCE_DIR}/src)
    target_link_libraries(usher_${name} INTERFACE ${M_LINK})
    return()
  endif()
  add_library(usher_${name} STATIC ${sources})
  target_include_directories(usher_${name} PUBLIC ${PROJECT_SOURCE_DIR}/src
                             PRIVATE ${PROJECT_SOURCE_DIR}/include)
  target_link_libraries(usher_${name} PUBLIC ${M_LINK})
endfunction()

usher_module(base LINK PkgConfig::XXHASH PkgConfig::CRYPTO Threads::Threads)
usher_module(store LINK usher_base)
usher_module(sandbox LINK usher_base usher_lua PkgConfig::ZLIB PkgConfig::EXPAT PkgConfig::IDN2
             PkgConfig::UTF8PROC m)
usher_module(command LINK usher_sandbox)
usher_module(policy LINK usher_store usher_command usher_cjson PkgConfig::CRYPTO)
usher_module(raftio LINK usher_base PkgConfig::UV PkgConfig::CRYPTO PkgConfig::URING ${AIO})
# A new node first fills a log segment with zeros, and the specs create hundreds of nodes.
set(USHER_SEGMENT_MIB "" CACHE STRING "A smaller log segment, for tests")
if(USHER_SEGMENT_MIB)
  set_source_files_properties(src/raftio/journal/opening/journal_open.c PROPERTIES
                              COMPILE_DEFINITIONS USHER_SEGMENT_MIB=${USHER_SEGMENT_MIB})
endif()
usher_module(cluster LINK usher_raftio usher_store usher_raft)
usher_module(script LINK usher_cluster usher_policy PkgConfig::CURL ${ZXCVBN} ${CMAKE_DL_LIBS} m)
usher_module(service LINK usher_script)
usher_module(net LINK usher_service PkgConfig::UV PkgConfig::SSL PkgConfig::CURL PkgConfig::ZLIB)
usher_module(node LINK usher_net)

usher_assembly(usher_core OBJECTS usher_core_files usher_core_alone LINK usher_node)
add_library(usher::core ALIAS usher_core)
if(USHER_SHOP)
  include(src/shop/shop.cmake)
  usher_object(usher_with_shop src/program/with_shop.c)
  usher_assembly(usher_whole OBJECTS usher_all_files usher_with_shop LINK usher_shop usher_node)
endif()

# A project that uses add_subdirectory() or FetchContent gets only the libraries.
if(NOT PROJECT_IS_TOP_LEVEL)
  if(USHER_SHOP)
    add_library(usher INTERFACE)
    target_link_libraries(usher INTERFACE usher_whole)
    add_library(usher::usher ALIAS usher)
  endif()
  return()
endif()

usher_module(console LINK usher_node PkgConfig::HIREDIS PkgConfig::SQLITE)

if(USHER_RELEASE AND CMAKE_C_COMPILER_ID STREQUAL "GNU" AND NOT CMAKE_CROSSCOMPILING)
  include(contrib/package/profile.cmake)
endif()

add_custom_target(usher_commit BYPRODUCTS ${PROJECT_BINARY_DIR}/made/usher_commit.h
  COMMAND ${CMAKE_COMMAND} -DOUT=${PROJECT_BINARY_DIR}/made/usher_commit.h
          -DROOT=${PROJECT_SOURCE_DIR} -P ${PROJECT_SOURCE_DIR}/src/base/commit.cmake VERBATIM)
# With relative paths, Ninja does not recognize this header in the compiler's list of dependencies.
set_source_files_properties(src/main.c PROPERTIES OBJECT_DEPENDS ${PROJECT_BINARY_DIR}/made/usher_commit.h)
function(add_program name assembly)
  add_executable(${name} ${ARGN} src/main.c)
  target_link_libraries(${name} PRIVATE usher_console ${assembly})
  export_lua(${name})
  set_target_properties(${name} PROPERTIES INSTALL_RPATH_USE_LINK_PATH ON) # For libraries in a user's own prefix.
  add_dependencies(${name} usher_commit)
  target_include_directories(${name} PRIVATE ${PROJECT_BINARY_DIR}/made)
endfunction()

# Sets `out` to the code of the libraries in ARGN for a shared object, without the files that match
# `excluded`: their objects if those are position-independent, and otherwise their sources.
function(code_for_shared_object out excluded)
  set(code)
  foreach(library ${ARGN})
    get_target_property(files ${library} SOURCES)
    list(FILTER files EXCLUDE REGEX ${excluded})
    if(USHER_PIC)
      set(files "$<FILTER:$<TARGET_OBJECTS:${library}>,EXCLUDE,${excluded}>")
    endif()
    list(APPEND code ${files})
  endforeach()
  set(${out} ${code} PARENT_SCOPE)
endfunction()

# The C part of usher.test, as a Lua module for plain busted (lua/usher/house/core.lua). It has no
# sanitizers, so that any lua5.4 can load it. It has the script host but no cluster, so the linker
# must drop the code that specs cannot reach.
file(CONFIGURE OUTPUT usher_house.map CONTENT "{ global: luaopen_usher_house; local: *; };\n")
function(add_house target)
  code_for_shared_object(code "src/script/(config|jobs/|library/(node_|log_view|feed|console_))|src/shop/http/|/page_[a-z]+[.]c"
                         usher_base usher_store usher_sandbox usher_command usher_policy usher_script ${ARGN})
  add_library(${target} MODULE ${code} tests/shim/no_node.c)
  set_target_properties(${target} PROPERTIES OUTPUT_NAME usher_house PREFIX "" POSITION_INDEPENDENT_CODE ON
                        INTERPROCEDURAL_OPTIMIZATION OFF C_VISIBILITY_PRESET hidden)
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/src)
  target_compile_options(${target} PRIVATE -O2 -fno-sanitize=all -ffunction-sections -fdata-sections)
  target_link_options(${target} PRIVATE -fno-sanitize=all -Wl,--gc-sections
                      -Wl,--version-script=${PROJECT_BINARY_DIR}/usher_house.map)
  target_include_directories(${target} SYSTEM PRIVATE ${LUA_FOLDER})
  target_link_libraries(${target} PRIVATE PkgConfig::CRYPTO PkgConfig::XXHASH PkgConfig::ZLIB
                        PkgConfig::EXPAT PkgConfig::IDN2 ${UTF8PROC_LINK_LIBRARIES} PkgConfig::CURL Threads::Threads m)
  add_dependencies(${target} lua_interpreter)
  if(CMAKE_GENERATOR MATCHES Makefiles) # Make would generate their sources for two targets at once.
    add_dependencies(${target} ${ARGN})
  endif()
endfunction()
# Specs run on this interpreter, so that the policies in them run on the Lua that Usher contains.
add_executable(lua_interpreter EXCLUDE_FROM_ALL ${LUA_FOLDER}/lua.c)
set_target_properties(lua_interpreter PROPERTIES OUTPUT_NAME lua)
target_link_options(lua_interpreter PRIVATE -fno-sanitize=all)
export_lua(lua_interpreter)

add_program(usher-core usher_core EXCLUDE_FROM_ALL)
add_house(usher_core_house usher_core_files usher_core_alone)
set_target_properties(usher_core_house PROPERTIES LIBRARY_OUTPUT_DIRECTORY core EXCLUDE_FROM_ALL ON)
if(NOT USHER_SHOP) # The rest is the whole program, its package and its tests.
  set_target_properties(usher-core PROPERTIES EXCLUDE_FROM_ALL OFF)
  install(TARGETS usher-core)
  return()
endif()

add_program(usher usher_whole)
add_house(usher_house usher_all_files usher_with_shop usher_shop)
target_link_libraries(usher_house PRIVATE ${QRENCODE_LINK_LIBRARIES})

# ---- Embedding: include/usher/usher.h ------------------------------------------
add_executable(usher-embed-example tests/embed/example.c)
target_link_libraries(usher-embed-example PRIVATE usher_whole)

# libusher.a combines all modules and Lua into one object that exports only the usher_* symbols, so
# that no internal name can clash with the embedding program. `cmake --install` builds it.
set(USHER_MODULES lua base store sandbox command policy raftio cluster script service net node shop)
list(TRANSFORM USHER_MODULES PREPEND usher_)
list(TRANSFORM USHER_MODULES REPLACE "(.+)" "$<TARGET_FILE:\\1>" OUTPUT_VARIABLE USHER_ARCHIVES)
set(assembled $<TARGET_OBJECTS:usher_all_files> $<TARGET_OBJECTS:usher_with_shop>)
if(CMAKE_INTERPROCEDURAL_OPTIMIZATION)
  # Emit machine code, so that any compiler can link it.
  set(USHER_MERGE -O2 -flto=auto -flinker-output=nolto-rel -ffile-prefix-map=${PROJECT_SOURCE_DIR}/=
                  ${USHER_PROFILE_LINK_OPTIONS})
endif()
add_custom_command(
  OUTPUT libusher.a
  COMMAND ${CMAKE_C_COMPILER} -r -nostdlib -o usher_all.o ${assembled}
          ${USHER_MERGE} -Wl,--whole-archive ${USHER_ARCHIVES} ${CJSON_ARCHIVE} -Wl,--no-whole-archive
  COMMAND ${CMAKE_OBJCOPY} --wildcard "--keep-global-symbol=usher_*" usher_all.o
  COMMAND ${CMAKE_COMMAND} -E rm -f libusher.a
  COMMAND ${CMAKE_AR} rcs libusher.a usher_all.o
  DEPENDS ${USHER_MODULES} usher_all_files usher_with_shop ${assembled}
  COMMAND_EXPAND_LISTS VERBATIM)
add_custom_target(usher_library DEPENDS libusher.a)
include(GNUInstallDirs)

# The shared library is built only on request. Before installing, run `cmake --build build/release
# --target usher_shared`.
code_for_shared_object(shared_code "^$" ${USHER_MODULES} usher_all_files usher_with_shop)
add_library(usher_shared SHARED EXCLUDE_FROM_ALL ${shared_code})
set_target_properties(usher_shared PROPERTIES OUTPUT_NAME usher VERSION ${PROJECT_VERSION} LINKER_LANGUAGE C
                      SOVERSION ${PROJECT_VERSION_MAJOR} INTERPROCEDURAL_OPTIMIZATION OFF)
target_include_directories(usher_shared PRIVATE src include)
# The shared lua-cjson needs the Lua API.
file(CONFIGURE OUTPUT usher.map CONTENT "{ global: usher_*; lua_*; luaL_*; luaopen_*; local: *; };\n")
target_link_options(usher_shared PRIVATE -Wl,--no-undefined
                    -Wl,--version-script=${PROJECT_BINARY_DIR}/usher.map)
# Link shared libraries here. The archives of link_in.cmake are not position-independent.
target_include_directories(usher_shared SYSTEM PRIVATE ${LUA_FOLDER})
target_compile_options(usher_shared PRIVATE -idirafter${CJSON_FOLDER})
target_link_libraries(usher_shared PRIVATE $CACHE{AIO} usher_raft ${CMAKE_DL_LIBS}
                      ${CJSON_SHARED} ${QRENCODE_LINK_LIBRARIES} PkgConfig::UV
                      PkgConfig::SSL PkgConfig::CURL ${URING_LINK_LIBRARIES} ${ZXCVBN}
                      PkgConfig::EXPAT PkgConfig::IDN2 ${UTF8PROC_LINK_LIBRARIES}
                      PkgConfig::ZLIB PkgConfig::CRYPTO PkgConfig::XXHASH Threads::Threads m)
install(TARGETS usher_shared LIBRARY OPTIONAL)

install(FILES $<TARGET_FILE:usher_raft> RENAME libusher-raft.a DESTINATION ${CMAKE_INSTALL_LIBDIR})
file(CONFIGURE OUTPUT usher.pc @ONLY CONTENT [[
prefix=${pcfiledir}/../..
Name: usher
Description: Seat reservation node, to be embedded
Version: @PROJECT_VERSION@
Requires: libuv, libssl, libcrypto, libcurl, libqrencode, zlib, expat, libidn2, libutf8proc, libxxhash, liburing
Libs: -L${prefix}/@CMAKE_INSTALL_LIBDIR@ -lusher -lusher-raft -laio -lzxcvbn -lm -pthread
Cflags: -I${prefix}/@CMAKE_INSTALL_INCLUDEDIR@
]])
install(CODE "execute_process(COMMAND \"${CMAKE_COMMAND}\" --build \"${PROJECT_BINARY_DIR}\"
                              --target usher usher_library COMMAND_ERROR_IS_FATAL ANY)")
install(TARGETS usher)
install(FILES include/usher/usher.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/usher)
install(FILES ${PROJECT_BINARY_DIR}/libusher.a DESTINATION ${CMAKE_INSTALL_LIBDIR})
install(FILES ${PROJECT_BINARY_DIR}/usher.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
include(CMakePackageConfigHelpers)
write_basic_package_version_file(usher-config-version.cmake COMPATIBILITY AnyNewerVersion)
install(FILES contrib/package/usher-config.cmake ${PROJECT_BINARY_DIR}/usher-config-version.cmake
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/usher)

include(contrib/package/package.cmake)

include(tests/tests.cmake)
