# The functions that page_files.cmake and page_bundles.cmake share.

# Sets `out` to the source of shared/currencies.js, which is made from the Lua table in `file`.
function(currencies_module file out)
  file(READ ${file} table)
  string(REGEX MATCHALL "[A-Z][A-Z][A-Z] = [0-9]," exponents "${table}")
  list(JOIN exponents " " exponents)
  string(REPLACE " =" ":" exponents "${exponents}")
  set(${out} "export const EXPONENTS = { ${exponents} };\n" PARENT_SCOPE)
endfunction()

# Sets `out` to the C definition of an array with the bytes in `hex` and a final zero, and
# `out_len` to the number of bytes in `hex`.
function(c_array name hex out out_len)
  string(LENGTH "${hex}" digits)
  math(EXPR len "${digits} / 2")
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes "${hex}")
  string(REGEX REPLACE "(................................................................................)" "\\1\n" bytes "${bytes}")
  set(${out} "const unsigned char ${name}[] = {\n${bytes}0x00\n};\n" PARENT_SCOPE)
  set(${out_len} ${len} PARENT_SCOPE)
endfunction()
