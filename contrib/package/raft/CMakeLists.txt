# Builds the libraft in the folder SOURCE as a static library, for ../raft.cmake. Its own build would need Autotools.
cmake_minimum_required(VERSION 3.25)
project(raft VERSION ${RELEASE} LANGUAGES C)
set(CMAKE_C_FLAGS_RELEASE -O2) # Its assertions stay on (docs/internals/raft.md).
include(../hardening.cmake)

# The sources include the generated header by a relative path, so they are compiled from a copy.
file(COPY ${SOURCE}/src ${SOURCE}/include DESTINATION .)
set(enable_v0 yes)
configure_file(${SOURCE}/include/raft.h.in include/raft.h @ONLY)
file(GLOB sources ${PROJECT_BINARY_DIR}/src/*.c)
list(FILTER sources EXCLUDE REGEX "/fixture[.]c$")

add_library(raft STATIC ${sources})
set_target_properties(raft PROPERTIES C_STANDARD 11 POSITION_INDEPENDENT_CODE ON C_VISIBILITY_PRESET hidden)
target_include_directories(raft SYSTEM PRIVATE ${UV_HEADERS})
target_compile_options(raft PRIVATE -w -ffile-prefix-map=${PROJECT_BINARY_DIR}=raft)
target_compile_definitions(raft PRIVATE _GNU_SOURCE V0_ENABLED HAVE_LINUX_AIO_ABI_H)
# libaio has functions with these names, which report errors differently.
foreach(name io_setup io_destroy io_submit io_getevents)
  target_compile_definitions(raft PRIVATE ${name}=raft_sys_${name})
endforeach()

file(CONFIGURE OUTPUT raft.pc @ONLY CONTENT [[
prefix=${pcfiledir}/../..
Name: raft
Description: The Raft consensus protocol
Version: @PROJECT_VERSION@
Libs: -L${prefix}/lib -lraft
Cflags: -I${prefix}/include
]])
install(TARGETS raft DESTINATION lib)
install(DIRECTORY ${PROJECT_BINARY_DIR}/include DESTINATION . FILES_MATCHING PATTERN *.h)
install(FILES ${PROJECT_BINARY_DIR}/raft.pc DESTINATION lib/pkgconfig)
