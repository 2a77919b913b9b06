/* What the two files of the SQLite binding share. Everything here MAY_RAISE. */
#ifndef USHER_CONSOLE_NATIVE_SQLITE_H
#define USHER_CONSOLE_NATIVE_SQLITE_H

#include <sqlite3.h>

#include "console/native/native.h"

/* Raises the database's error as a Problem, unless `status` means success. */
void sqlite_check(lua_State *L, sqlite3 *db, int status);
/* These return the open object at stack index 1. */
sqlite3 *sqlite_check_database(lua_State *L);
sqlite3_stmt *sqlite_check_statement(lua_State *L);

/* The methods Database:writer and SqlStatement:checksum. */
int sqlite_new_writer(lua_State *L);
int sqlite_checksum(lua_State *L);

#endif
