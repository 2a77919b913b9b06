# The test programs, the specs, the simulator, the benchmarks and the fuzzers. CMakeLists.txt includes this file, so
# paths are relative to the repository, and the programs are built beside usher.

enable_testing()

# Sets `out` to the labels in the first line of `source` (docs/internals/testing.md), and those in ARGN.
function(read_labels out source)
  file(STRINGS ${source} line LIMIT_COUNT 1)
  set(declared "")
  if(line MATCHES "^(--|/[*]) Labels: ([^*]*)")
    separate_arguments(declared UNIX_COMMAND "${CMAKE_MATCH_2}")
  endif()
  foreach(label ${declared})
    if(NOT label MATCHES "^(slow|sanitized|whole|live|build|tools|first)$")
      message(FATAL_ERROR "${source}:1: unknown label ${label}; use slow, sanitized, whole, live, build, tools or first")
    endif()
  endforeach()
  set(${out} ${declared} ${ARGN} PARENT_SCOPE)
endfunction()

# Sets `out` to the label that says when CI runs a spec with the labels in ARGN: quick in `./dev test`, rest in
# `./dev slow`, or none.
function(stage_of out)
  if("live" IN_LIST ARGN OR "build" IN_LIST ARGN)
    set(${out} "" PARENT_SCOPE)
  elseif("slow" IN_LIST ARGN)
    set(${out} rest PARENT_SCOPE)
  else()
    set(${out} quick PARENT_SCOPE)
  endif()
endfunction()

function(label_test name)
  set_property(TEST ${name} PROPERTY LABELS ${ARGN})
  if("first" IN_LIST ARGN)
    set_property(TEST ${name} PROPERTY COST 100)
  endif()
endfunction()

# What the tests with the label quick need.
add_custom_target(quick_tests DEPENDS usher usher-core usher_house usher_core_house lua_interpreter usher_faults)

# Unit tests. Each tests/unit/MODULE/test_*.c links that module and the other sources in its folder.
if(CMOCKA_FOUND)
  add_library(test_cases OBJECT tests/lib/case_filter.c)
  target_link_libraries(test_cases PRIVATE PkgConfig::CMOCKA)
  file(GLOB sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/lib/*.c
       ${PROJECT_SOURCE_DIR}/tests/sim/env_sim*.c)
  list(FILTER sources EXCLUDE REGEX case_filter)
  add_library(test_support STATIC ${sources})
  target_include_directories(test_support PUBLIC tests src)
  target_link_libraries(test_support PUBLIC PkgConfig::CMOCKA PRIVATE usher_lua)

  add_custom_target(tests) # Builds all unit test programs.
  file(GLOB folders CONFIGURE_DEPENDS LIST_DIRECTORIES true ${PROJECT_SOURCE_DIR}/tests/unit/*)
  foreach(folder ${folders})
    cmake_path(GET folder FILENAME module)
    file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.c)
    set(tests ${sources})
    list(FILTER tests INCLUDE REGEX "/test_[^/]*$")
    list(REMOVE_ITEM sources ${tests})
    set(link test_cases test_support usher_${module})
    set(assembly usher_for_tests)
    if(module STREQUAL shop)
      set(assembly usher_whole)
    elseif(module MATCHES "^(base|store|raftio|cluster)$") # They run no Lua.
      set(assembly "")
    endif()
    if(sources)
      add_library(test_${module}_support STATIC ${sources})
      target_link_libraries(test_${module}_support PUBLIC ${link})
      list(PREPEND link test_${module}_support)
    endif()
    foreach(source ${tests})
      cmake_path(GET source STEM name)
      add_executable(${name} ${source})
      target_link_libraries(${name} PRIVATE ${link} ${assembly})
      add_dependencies(tests ${name})
      add_test(NAME ${name} COMMAND ${name} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
      set_tests_properties(${name} PROPERTIES TIMEOUT 300 PROCESSORS 2)
      read_labels(labels ${source} unit ${module} c)
      if(NOT "slow" IN_LIST labels) # `./dev slow` runs all of them with sanitizers.
        list(APPEND labels quick)
        add_dependencies(quick_tests ${name})
      endif()
      label_test(${name} ${labels})
    endforeach()
  endforeach()
  export_lua(test_json) # It loads lua-cjson for a comparison.
endif()

# For specs that compile a file of src.
set(folders ${LUA_FOLDER} ${RAFT_INCLUDE_DIR})
list(JOIN folders "' -I'" folders)
file(CONFIGURE OUTPUT header_options CONTENT "-I'${folders}'\n")

# Specs preload this library into the real program, so it must not be instrumented.
add_library(usher_faults MODULE ${PROJECT_SOURCE_DIR}/tests/shim/faults.c)
target_compile_options(usher_faults PRIVATE -fno-sanitize=all)
target_link_options(usher_faults PRIVATE -fno-sanitize=all)
target_link_libraries(usher_faults PRIVATE ${CMAKE_DL_LIBS})
add_executable(hostile_peer ${PROJECT_SOURCE_DIR}/tests/shim/hostile_peer.c)
target_link_libraries(hostile_peer PRIVATE usher_raftio)
add_executable(judge_history tests/shim/judge_history.c tests/sim/sim_linear.c)
target_include_directories(judge_history PRIVATE tests)
target_link_libraries(judge_history PRIVATE usher_base)
# Specs load this module into lua5.4, so it must not be instrumented either.
add_library(loop_disk MODULE ${PROJECT_SOURCE_DIR}/tests/shim/loop_disk.c)
set_target_properties(loop_disk PROPERTIES PREFIX "")
target_include_directories(loop_disk SYSTEM PRIVATE ${LUA_FOLDER})
target_compile_options(loop_disk PRIVATE -fno-sanitize=all)
target_link_options(loop_disk PRIVATE -fno-sanitize=all)

# ---- Specs: busted runs each file as a test of its own --------------------------
file(GLOB_RECURSE specs CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
     ${PROJECT_SOURCE_DIR}/spec/*_spec.lua ${PROJECT_SOURCE_DIR}/lua/*_spec.lua)
list(FILTER specs EXCLUDE REGEX "/templates/")
string(REGEX MATCH address has_asan "${USHER_SANITIZE}")
foreach(spec ${specs})
  string(REPLACE "_spec.lua" "" name ${spec})
  add_test(NAME ${name} COMMAND lua_interpreter tests/run_specs.lua -o TAP ${spec}
           WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  read_labels(labels ${spec})
  if(name MATCHES "^spec/(shop/)?(unit|policy)/|^lua/")
    list(APPEND labels unit)
  endif()
  # The first need the Git history. The others are shipped, so they have no line of labels.
  if(name MATCHES "^(spec/released|lua/plugins)/")
    list(APPEND labels slow)
  endif()
  stage_of(stage ${labels})
  set_tests_properties(${name} PROPERTIES TIMEOUT 1500 ENVIRONMENT
                       "USHER=$<TARGET_FILE:usher>;USHER_CORE=$<TARGET_FILE:usher-core>;USHER_ASAN=${has_asan}")
  # A core spec is a second test, core/NAME, on usher-core. CI runs one of the two, or both if that costs next to nothing.
  if(name MATCHES "^(spec/(unit|policy|functional)|lua/policy)/" AND NOT USHER_SANITIZE)
    add_test(NAME core/${name} COMMAND lua_interpreter tests/run_specs.lua -o TAP ${spec}
             WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(core/${name} PROPERTIES TIMEOUT 1500 ENVIRONMENT
      "USHER_PART=core;USHER=$<TARGET_FILE:usher-core>;USHER_HOUSE=$<TARGET_FILE:usher_core_house>")
    if("unit" IN_LIST labels AND stage STREQUAL "quick")
      label_test(core/${name} ${labels} core rest)
    elseif("whole" IN_LIST labels)
      label_test(core/${name} ${labels} core)
    else()
      label_test(core/${name} ${labels} core ${stage})
      set(stage "")
    endif()
  endif()
  label_test(${name} ${labels} ${stage})
endforeach()
# The programs and libraries that specs use.
add_custom_target(spec_programs DEPENDS usher usher-core lua_interpreter usher_faults hostile_peer loop_disk
                                        usher-embed-example bench_purchase judge_history)
if(CMOCKA_FOUND) # A spec compares this program's verdicts with llhttp's.
  add_dependencies(spec_programs test_http_reader)
endif()
if(USHER_SANITIZE) # The module has no sanitizers, so `dev` takes the one of the quick build.
  set_target_properties(usher_house PROPERTIES EXCLUDE_FROM_ALL ON)
else()
  add_dependencies(spec_programs usher_house)
  add_custom_target(all_for_ctest ALL)
  add_dependencies(all_for_ctest spec_programs usher_core_house)
endif()

file(GLOB sim_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/sim/*.c)
if(EXISTS ${PROJECT_SOURCE_DIR}/tests/sim/usher_sim.c)
  add_executable(usher-sim ${sim_sources})
  target_include_directories(usher-sim PRIVATE ${PROJECT_SOURCE_DIR}/tests)
  target_link_libraries(usher-sim PRIVATE usher_service usher_for_tests)
  # Intercept frames between the transport and the cluster (tests/sim/sim_frames.c).
  target_link_options(usher-sim PRIVATE -Wl,--wrap=transport_new,--wrap=transport_close,--wrap=transport_send)
endif()

file(GLOB bench_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/bench/bench_*.c)
foreach(source ${bench_sources})
  cmake_path(GET source STEM name)
  add_executable(${name} ${source})
  if(name STREQUAL bench_raft_uv) # It compares with libraft's own disk and network code.
    target_link_libraries(${name} PRIVATE usher_base raft_uv)
  else()
    target_link_libraries(${name} PRIVATE usher_console usher_whole)
  endif()
endforeach()

if(USHER_COVERAGE)
  include(tests/coverage/coverage.cmake)
endif()

# The fuzzers. Without libFuzzer, they are linked with a driver that mutates their seeds blindly.
if(USHER_SANITIZE MATCHES address)
  file(GLOB fuzz_support CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/sim/env_sim*.c)
  file(GLOB fuzz_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/fuzz/fuzz_*)
  add_library(fuzz_environment STATIC EXCLUDE_FROM_ALL ${fuzz_support})
  target_include_directories(fuzz_environment PUBLIC tests src)
  target_link_libraries(fuzz_environment PRIVATE usher_base)
  add_library(fuzz_driver OBJECT EXCLUDE_FROM_ALL tests/fuzz/options.c)
  set(uncounted "")
  if(USHER_FUZZ)
    # Do not instrument the simulated environment. It is not under test and would take most of the time.
    set(uncounted -fno-sanitize=fuzzer-no-link)
    target_compile_options(fuzz_environment PRIVATE ${uncounted})
    target_compile_options(fuzz_driver PRIVATE ${uncounted})
    target_link_options(fuzz_driver INTERFACE -fsanitize=fuzzer)
    # Clang does not define this. Without it, the store's slabs would hide overruns from ASan.
    target_compile_definitions(usher_store PRIVATE __SANITIZE_ADDRESS__=1)
  else()
    target_sources(fuzz_driver PRIVATE tests/fuzz/blind_driver.c)
    target_include_directories(fuzz_driver PRIVATE tests src)
  endif()
  add_custom_target(fuzzers)
  foreach(source ${fuzz_sources})
    cmake_path(GET source STEM name)
    if(source MATCHES "[.]lua$")
      add_executable(${name} EXCLUDE_FROM_ALL tests/fuzz/lua_target.c)
      target_compile_definitions(${name} PRIVATE LUA_TARGET="tests/fuzz/${name}.lua")
      target_compile_options(${name} PRIVATE ${uncounted})
    else()
      add_executable(${name} EXCLUDE_FROM_ALL ${source})
    endif()
    target_link_libraries(${name} PRIVATE fuzz_driver fuzz_environment usher_whole)
    add_dependencies(fuzzers ${name})
  endforeach()
endif()
