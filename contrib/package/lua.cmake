# Builds Lua from its source as the library usher_lua, because the Lua of Debian 12 has bugs that
# crash a node. Sets LUA_SOURCES and LUA_FOLDER.
set(USHER_LUA_SOURCE "$ENV{USHER_LUA_SOURCE}" CACHE PATH
    "The source archive or folder of Lua 5.4. By default it is downloaded.")

function(download_lua archive)
  download(${archive} problems
    FROM debian:l/lua5.4/lua5.4_5.4.9.orig.tar.gz https://www.lua.org/ftp/lua-5.4.9.tar.gz
    SHA256 2335b6c582a52654f94612bf10d2f4672805d05329aa6568b1d8cd9e5c6fb8e6)
  debian_mirror(mirror)
  if(NOT problems)
    file(REMOVE ${archive}.fallback)
  elseif(APT_HELPER AND mirror)
    execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/substitute_lua.sh ${archive} ${mirror})
  endif()
  if(NOT EXISTS ${archive})
    message(FATAL_ERROR "Cannot download Lua:\n${problems}Get one of these, and set USHER_LUA_SOURCE to its path.")
  endif()
endfunction()

set(LUA_FOLDER ${USHER_LUA_SOURCE})
if(NOT LUA_FOLDER) # The cache has the empty value of an earlier run.
  set(LUA_FOLDER $ENV{USHER_LUA_SOURCE})
endif()
if(NOT LUA_FOLDER)
  set(LUA_FOLDER ${USHER_DOWNLOADS}/lua.tar.gz)
  if(NOT EXISTS ${LUA_FOLDER} OR EXISTS ${LUA_FOLDER}.fallback)
    download_lua(${LUA_FOLDER})
  endif()
endif()
if(NOT IS_DIRECTORY ${LUA_FOLDER})
  file(SHA256 ${LUA_FOLDER} hash)
  string(SUBSTRING ${hash} 0 8 hash)
  file(ARCHIVE_EXTRACT INPUT ${LUA_FOLDER} DESTINATION ${PROJECT_BINARY_DIR}/lua-${hash})
  file(GLOB LUA_FOLDER ${PROJECT_BINARY_DIR}/lua-${hash}/*)
endif()
if(EXISTS ${LUA_FOLDER}/src/lua.h)
  set(LUA_FOLDER ${LUA_FOLDER}/src)
endif()

if(EXISTS ${LUA_FOLDER}/lua.h)
  file(STRINGS ${LUA_FOLDER}/lua.h lines REGEX "^#define LUA_VERSION_(MAJOR|MINOR|RELEASE)[ \t]")
  string(REGEX MATCHALL "[0-9]+" LUA_VERSION "${lines}")
  list(JOIN LUA_VERSION . LUA_VERSION)
endif()
if(NOT LUA_VERSION MATCHES "^5[.]4[.]" OR LUA_VERSION VERSION_LESS 5.4.7)
  message(FATAL_ERROR "${LUA_FOLDER} is not the source of Lua 5.4.7 or a later 5.4: "
                      "set USHER_LUA_SOURCE to the archive or folder of Lua 5.4.9")
endif()

if(LUA_VERSION VERSION_LESS 5.4.9)
  set(LUA_IS_FAULTY ON)
  message(WARNING "Lua ${LUA_VERSION} has bugs that can crash a node: build with 5.4.9 before you sell")
endif()

# Replaces `original` in the variable `text`, which holds Lua's source file `name`.
function(edit_lua name original replacement)
  string(FIND "${text}" "${original}" at)
  if(at EQUAL -1)
    message(FATAL_ERROR "${LUA_FOLDER}/${name} does not contain ${original}")
  endif()
  string(REPLACE "${original}" "${replacement}" text "${text}")
  set(text "${text}" PARENT_SCOPE)
endfunction()

if(USHER_COVERAGE)
  include(${PROJECT_SOURCE_DIR}/tests/coverage/lua_probe.cmake)
endif()
include(${CMAKE_CURRENT_LIST_DIR}/lua_strings.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/lua_count_hook.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/lua_string_table.cmake)

file(GLOB LUA_SOURCES ${LUA_FOLDER}/l*.c)
list(FILTER LUA_SOURCES EXCLUDE REGEX "/(lua|luac|ltests)[.]c$")
# Scripts may rely on Debian's options: the functions of Lua 5.3, and the folders in which `usher
# policy test` finds busted.
set(lua_path "")
foreach(folder /usr/local/share/lua/5.4 /usr/local/lib/lua/5.4 /usr/share/lua/5.4 .)
  string(APPEND lua_path "${folder}/?.lua;${folder}/?/init.lua;")
endforeach()
set(system_libraries /usr/lib64)
if(CMAKE_LIBRARY_ARCHITECTURE)
  set(system_libraries /usr/lib/${CMAKE_LIBRARY_ARCHITECTURE})
endif()
set(lua_cpath "/usr/local/lib/lua/5.4/?.so;${system_libraries}/lua/5.4/?.so")
string(APPEND lua_cpath ";/usr/lib/lua/5.4/?.so;/usr/local/lib/lua/5.4/loadall.so;./?.so")
string(REGEX REPLACE ";$" "" lua_path "${lua_path}")
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/lua_options.h CONTENT [[
#define LUA_USE_LINUX
#define LUA_COMPAT_5_3
/* The cache of strings that C code passes must hold all the field names of a request. */
#define STRCACHE_N 251
#define STRCACHE_M 2
#define LUA_PATH_DEFAULT "${lua_path}"
#define LUA_CPATH_DEFAULT "${lua_cpath}"
]])
# Lua is optimized and without sanitizers in every build, because limits on CPU time apply to it.
set_source_files_properties(${LUA_SOURCES} ${LUA_COUNTING} ${LUA_STRING_TABLE} ${LUA_FOLDER}/lua.c
  PROPERTIES COMPILE_OPTIONS
  "-include;${PROJECT_BINARY_DIR}/lua_options.h;-O2;-w;-fno-sanitize=all;-fstack-protector-strong")
set_property(SOURCE ${LUA_COUNTING} APPEND PROPERTY COMPILE_OPTIONS
             -include${CMAKE_CURRENT_LIST_DIR}/lua_count_hook.h)
set(unedited ${LUA_SOURCES})
list(FILTER unedited EXCLUDE REGEX "/(lvm|ldo|lstring)[.]c$")
add_library(usher_lua STATIC ${unedited} ${LUA_COUNTING} ${LUA_STRING_TABLE})
target_include_directories(usher_lua SYSTEM PUBLIC ${LUA_FOLDER})
target_link_libraries(usher_lua PUBLIC m ${CMAKE_DL_LIBS})

# The build compiles the built-in files with this interpreter. It cannot link usher_lua, whose
# profile-guided optimization needs those files first.
list(TRANSFORM LUA_SOURCES REPLACE "(.+)" "#include \"\\1\"" OUTPUT_VARIABLE includes)
list(JOIN includes "\n" includes)
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/lua_for_build.c CONTENT [[
#include "lua_options.h"
#define LUA_CORE
#define LUA_LIB
#define lvm_c
#define ltable_c
${includes}
#include "${LUA_FOLDER}/lua.c"
]])
add_executable(lua_for_build EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/lua_for_build.c)
set_target_properties(lua_for_build PROPERTIES COMPILE_OPTIONS "-O1;-g0;-w" LINK_OPTIONS ""
                      INTERPROCEDURAL_OPTIMIZATION OFF)
target_link_libraries(lua_for_build PRIVATE m ${CMAKE_DL_LIBS})

# Lua C modules, which busted needs, get the Lua API from the program that loads them. The program
# must therefore contain and export all of it.
function(export_lua program)
  target_link_libraries(${program} PRIVATE usher_lua)
  target_link_options(${program} PRIVATE
    -Wl,--whole-archive,$<TARGET_FILE:usher_lua>,--no-whole-archive
    -Wl,--export-dynamic-symbol=lua_* -Wl,--export-dynamic-symbol=luaL_*
    -Wl,--export-dynamic-symbol=luaopen_*)
endfunction()
