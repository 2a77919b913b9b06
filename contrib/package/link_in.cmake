# Links libraries statically into `usher` and the test programs. A library stays shared if its
# archive is not installed.
function(link_in target library)
  find_library(USHER_ARCHIVE_${library} lib${library}.a)
  if(USHER_ARCHIVE_${library})
    set_property(TARGET ${target} PROPERTY INTERFACE_LINK_LIBRARIES
                 ${USHER_ARCHIVE_${library}})
  else()
    message(STATUS "no lib${library}.a: ${library} stays a shared library")
  endif()
endfunction()

link_in(PkgConfig::HIREDIS hiredis)
link_in(PkgConfig::URING uring)
link_in(PkgConfig::UTF8PROC utf8proc)
find_library(USHER_ARCHIVE_aio libaio.a)
if(USHER_ARCHIVE_aio)
  set(AIO ${USHER_ARCHIVE_aio})
endif()
