# Writes the copy of Lua's lstring.c that lua_string_table.h explains. Sets LUA_STRING_TABLE to its path.
block(PROPAGATE LUA_STRING_TABLE)
  file(READ ${LUA_FOLDER}/lstring.c text)
  edit_lua(lstring.c "#include \"lstring.h\""
           "#include \"lstring.h\"\n#include \"lgc.h\"\n#include \"lua_string_table.h\"")
  edit_lua(lstring.c "unsigned int h = seed ^ cast_uint(l);\n  for (; l > 0; l--)\n    h ^= ((h<<5) + (h>>2) + cast_byte(str[l - 1]));"
           "unsigned int h = hash_of_string(str, l, seed);")
  edit_lua(lstring.c "TString **newvect;" "TString **newvect;\n  if (nsize < osize && !prepare_shrinking(tb)) return;")
  edit_lua(lstring.c "if (nsize > osize)" "if (nsize > osize && !grow_lazily(newvect, osize, nsize))")
  edit_lua(lstring.c "&tb->hash[lmod(h, tb->size)]" "bucket_of(tb, h)")
  edit_lua(lstring.c "TString **p = &tb->hash[lmod(ts->hash, tb->size)];"
           "if (is_freeing_all(G(L))) { tb->nuse--; return; }\n  TString **p = bucket_holding(tb, ts->hash);")
  set(folder ${PROJECT_BINARY_DIR}/lua_string_table)
  set(LUA_STRING_TABLE ${folder}/lstring.c)
  file(WRITE ${folder}/new "${text}")
  file(COPY_FILE ${folder}/new ${LUA_STRING_TABLE} ONLY_IF_DIFFERENT)
  set_source_files_properties(${LUA_STRING_TABLE} PROPERTIES
                              INCLUDE_DIRECTORIES "${CMAKE_CURRENT_LIST_DIR};${XXHASH_INCLUDE_DIRS}")
endblock()
