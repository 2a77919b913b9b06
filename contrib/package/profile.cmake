# Profile-guided optimization. A booking runs more code than the instruction cache holds. With a profile, GCC inlines
# the common paths and places them together. Lua and all modules are first built with counters, and then trained.
set(profile ${PROJECT_BINARY_DIR}/profile)
set(modules lua base store sandbox command policy raftio cluster script service net node console)
if(USHER_SHOP)
  list(APPEND modules shop)
  usher_assembly(usher_for_training OBJECTS usher_all_files usher_with_shop)
else()
  usher_assembly(usher_for_training OBJECTS usher_core_files usher_core_alone)
endif()

# Each module has a twin with counters, which links the twins of the module's libraries. GCC adds the counters before
# any link-time optimization, so the twins can do without it, and without debug information.
add_library(usher_train_cjson INTERFACE)
target_link_libraries(usher_train_cjson INTERFACE ${CJSON_ARCHIVE})
target_compile_options(usher_train_cjson INTERFACE -idirafter${CJSON_FOLDER})
list(JOIN modules "|" twinned)
foreach(module ${modules})
  get_target_property(sources usher_${module} SOURCES)
  get_target_property(libraries usher_${module} LINK_LIBRARIES)
  list(TRANSFORM libraries REPLACE "^usher_(${twinned}|cjson)$" "usher_train_\\1")
  add_library(usher_train_${module} OBJECT EXCLUDE_FROM_ALL ${sources})
  set_target_properties(usher_train_${module} PROPERTIES INTERPROCEDURAL_OPTIMIZATION OFF)
  target_include_directories(usher_train_${module} PUBLIC src PRIVATE include)
  target_link_libraries(usher_train_${module} PUBLIC ${libraries})
  # GCC matches static functions to their profile by -dumpdir, or else by the object's path.
  set(options "SHELL:-dumpdir ${module}/" -fprofile-prefix-path=${PROJECT_BINARY_DIR})
  target_compile_options(usher_train_${module} PRIVATE -g0 -w -fprofile-generate=${profile} ${options})
  # Functions that the training does not run are optimized as usual. Threads share the counters, and can lose a count.
  target_compile_options(usher_${module} PRIVATE -fprofile-use=${profile} -fprofile-partial-training
                         -fprofile-correction ${options})
  # The limits of -O2 keep most hot calls from being inlined. These save a seventh of a purchase's instructions.
  target_compile_options(usher_${module} PRIVATE --param=max-inline-insns-auto=100 --param=max-inline-insns-single=200)
  add_dependencies(usher_${module} usher_profile)
endforeach()
target_include_directories(usher_train_lua SYSTEM PUBLIC ${LUA_FOLDER})

# GCC optimizes the least used of the trained code for size, by default 1% of all that has run. That would include
# steps that each purchase takes only once.
set(USHER_PROFILE_LINK_OPTIONS --param=hot-bb-count-ws-permille=999)
# Inlining and unrolling make copies of code that cannot be reached, and GCC would warn about those.
list(APPEND USHER_PROFILE_LINK_OPTIONS -Wno-stringop-overread -Wno-stringop-overflow)
add_link_options(${USHER_PROFILE_LINK_OPTIONS})

# The trained program names no commit, so that a commit alone does not repeat the training.
set(training ${PROJECT_BINARY_DIR}/training)
file(CONFIGURE OUTPUT ${training}/usher_commit.h CONTENT "#define USHER_COMMIT \"\"\n")
file(CONFIGURE OUTPUT ${training}/program.c CONTENT "#include \"main.c\"\n")
list(TRANSFORM modules PREPEND usher_train_ OUTPUT_VARIABLE twins)
function(add_training_program name source)
  add_executable(training_${name} EXCLUDE_FROM_ALL ${source})
  set_target_properties(training_${name} PROPERTIES OUTPUT_NAME ${name} RUNTIME_OUTPUT_DIRECTORY ${training})
  target_include_directories(training_${name} PRIVATE ${training})
  target_link_options(training_${name} PRIVATE -fprofile-generate)
  target_link_libraries(training_${name} PRIVATE usher_for_training ${twins})
endfunction()
add_training_program(usher ${training}/program.c)
add_training_program(bench_purchase tests/bench/bench_purchase.c)
add_training_program(bench_policy tests/bench/bench_policy.c)

# The first command writes a file of counts for each source file. Nodes need ports and time, which a machine may deny
# them, so the build goes on without their part.
set(script ${PROJECT_SOURCE_DIR}/tests/bench/train.sh)
set(first training_usher version)
if(USHER_SHOP)
  set(first training_bench_policy 1)
endif()
set(warning "WARNING: the training on real nodes failed, so this build is correct but slower. See ${profile}.log")
set(commands COMMAND ${first} > ${profile}.log
    COMMAND sh -c [[bash "$@" >>profile.log 2>&1 || echo "$0"]] ${warning} ${script} $<TARGET_FILE:training_usher>
            $<TARGET_FILE:training_bench_purchase> $<IF:$<BOOL:${USHER_SHOP}>,shop,core> 1000
    DEPENDS ${script} training_usher training_bench_purchase training_bench_policy)
# Each training gives other counts. To repeat a package, $USHER_PROFILE names the archive of its counts.
if(NOT "$ENV{USHER_PROFILE}" STREQUAL "")
  set(commands COMMAND ${CMAKE_COMMAND} -E tar xf $ENV{USHER_PROFILE} DEPENDS $ENV{USHER_PROFILE})
endif()
add_custom_command(
  OUTPUT ${profile}.done
  COMMAND ${CMAKE_COMMAND} -E rm -rf ${profile}
  ${commands}
  COMMAND ${CMAKE_COMMAND} -E touch ${profile}.done
  COMMENT "Making the profile for optimization"
  VERBATIM)
add_custom_target(usher_profile DEPENDS ${profile}.done)
