# Links libraries statically into `usher` and the test programs. A library stays shared if its
# archive is not installed.
function(link_in target library)
  find_library(USHER_ARCHIVE_${library} lib${library}.a)
  if(USHER_ARCHIVE_${library})
    set_property(TARGET ${target} PROPERTY INTERFACE_LINK_LIBRARIES
                 ${USHER_ARCHIVE_${library}} ${ARGN})
  else()
    message(STATUS "no lib${library}.a: ${library} stays a shared library")
  endif()
endfunction()

link_in(PkgConfig::RAFT raft)
link_in(PkgConfig::LUA lua5.4 m ${CMAKE_DL_LIBS})
if(USHER_ARCHIVE_lua5.4)
  link_in(PkgConfig::CJSON lua5.4-cjson ${USHER_ARCHIVE_lua5.4} m)
endif()
link_in(PkgConfig::HIREDIS hiredis)
link_in(PkgConfig::QRENCODE qrencode)
link_in(PkgConfig::URING uring)
link_in(PkgConfig::UTF8PROC utf8proc)
find_library(USHER_ARCHIVE_aio libaio.a)
if(USHER_ARCHIVE_aio)
  set(AIO ${USHER_ARCHIVE_aio})
endif()

# Lua C modules, which busted needs, get the Lua API from the program that loads them. The program
# must therefore contain and export all of it.
function(export_lua program)
  if(USHER_ARCHIVE_lua5.4)
    target_link_options(${program} PRIVATE
      -Wl,--whole-archive,${USHER_ARCHIVE_lua5.4},--no-whole-archive
      -Wl,--export-dynamic-symbol=lua_* -Wl,--export-dynamic-symbol=luaL_*
      -Wl,--export-dynamic-symbol=luaopen_*)
  endif()
endfunction()
