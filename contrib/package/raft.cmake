# Builds libraft with the patches in raft/ (docs/internals/raft.md) as the library usher_raft. Its own build would need
# Autotools. Sets RAFT_FOLDER to the unchanged source, and RAFT_INCLUDE_DIR.
set(RAFT_RELEASE 0.22.1)
if(DEFINED USHER_SYSTEM_RAFT)
  message(STATUS "USHER_SYSTEM_RAFT has no effect: Usher always builds its own libraft, because a cluster can lose "
                 "writes without its patches")
endif()

set(RAFT_FOLDER ${USHER_DOWNLOADS}/raft-${RAFT_RELEASE})
file(LOCK ${RAFT_FOLDER}.lock) # Another preset may be unpacking it.
# The two archives have the same files, but are packed differently.
unpack_source(${RAFT_FOLDER} USHER_RAFT_SOURCE
  FROM debian:r/raft/raft_${RAFT_RELEASE}.orig.tar.gz
       https://github.com/cowsql/raft/archive/refs/tags/v${RAFT_RELEASE}.tar.gz
  SHA256 7e45b6f24f3671c9bfd5b146814493f87cb2e560712bd469c1f5969a4b94291a
         385f91a0b542ebe8b81c8f8500310dcd575fd028ea0cd2ede8807fa920dcf604)
file(LOCK ${RAFT_FOLDER}.lock RELEASE)

# The sources include the headers by relative paths. No patch changes a public header.
set(copy ${PROJECT_BINARY_DIR}/raft)
set(RAFT_INCLUDE_DIR ${copy}/include)
set(enable_v0 yes)
file(COPY ${RAFT_FOLDER}/include DESTINATION ${copy} FILES_MATCHING PATTERN *.h)
configure_file(${RAFT_FOLDER}/include/raft.h.in ${RAFT_INCLUDE_DIR}/raft.h @ONLY)
# The folder of another library may have the header of the system's libraft.
include_directories(BEFORE SYSTEM ${RAFT_INCLUDE_DIR})

file(GLOB files RELATIVE ${RAFT_FOLDER} ${RAFT_FOLDER}/src/*.[ch])
list(TRANSFORM files PREPEND ${copy}/)
file(GLOB RAFT_PATCHES CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/raft/*.patch)
file(CONFIGURE OUTPUT ${copy}/patches CONTENT "${RAFT_PATCHES}") # It changes when a patch is removed.
set(script ${CMAKE_CURRENT_LIST_DIR}/raft/apply_patches.cmake)
add_custom_command(OUTPUT ${files} DEPENDS ${RAFT_PATCHES} ${copy}/patches ${script}
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${RAFT_FOLDER} -DCOPY=${copy} -DPATCH=${PATCH} -P ${script}
  COMMENT "Patching libraft" VERBATIM)

# The assertions stay on. The package has the archive, so it must hold machine code.
function(raft_library name)
  add_library(${name} STATIC ${ARGN})
  set_target_properties(${name} PROPERTIES POSITION_INDEPENDENT_CODE ON C_VISIBILITY_PRESET hidden C_EXTENSIONS ON
                        INTERPROCEDURAL_OPTIMIZATION OFF)
  target_compile_options(${name} PRIVATE -O2 -w -UNDEBUG -ffile-prefix-map=${PROJECT_BINARY_DIR}/=)
  target_compile_definitions(${name} PRIVATE V0_ENABLED HAVE_LINUX_AIO_ABI_H)
endfunction()
list(FILTER files EXCLUDE REGEX "(/fixture[.]c|[.]h)$")
set(io_files ${files})
list(FILTER files EXCLUDE REGEX "/(uv[a-z_]*|syscall|compress)[.]c$")
list(REMOVE_ITEM io_files ${files})
raft_library(usher_raft ${files})

# The library's own disk and network code, which only a benchmark uses.
raft_library(raft_uv EXCLUDE_FROM_ALL ${io_files})
target_link_libraries(raft_uv PUBLIC usher_raft PkgConfig::UV)
