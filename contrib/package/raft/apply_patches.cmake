# Copies the sources of libraft from SOURCE to COPY, and applies the patches beside this file with the program PATCH.
file(REMOVE_RECURSE ${COPY}/src)
file(GLOB files ${SOURCE}/src/*.[ch])
file(COPY ${files} DESTINATION ${COPY}/src)
file(GLOB patches ${CMAKE_CURRENT_LIST_DIR}/*.patch)
foreach(patch ${patches})
  execute_process(COMMAND ${PATCH} --quiet --force --fuzz=0 --no-backup-if-mismatch -p1 -i ${patch}
                  WORKING_DIRECTORY ${COPY} RESULT_VARIABLE failure)
  if(failure)
    message(FATAL_ERROR "${patch} does not apply")
  endif()
endforeach()
# A copy has the time of its original, which may be older than an object that was compiled from a patched file.
file(GLOB copies ${COPY}/src/*)
file(TOUCH ${copies})
