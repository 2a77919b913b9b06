#ifndef USHER_SCRIPT_NODE_PASSWORD_H
#define USHER_SCRIPT_NODE_PASSWORD_H

#include <lua.h>

/* Implements node.hash_password(password, salt, iterations), which returns the PBKDF2-HMAC-SHA256
 * in hexadecimal. It returns nil, message, "BUSY" while another hash is being computed. */
int node_hash_password(lua_State *L);

/* Estimates how hard a password is to guess, as the base-2 logarithm of the number of guesses. The
 * guesser knows common passwords, names and keyboard patterns, and `words`, which is NULL or a list
 * that ends with NULL. */
double password_bits(const char *password, const char **words);

/* Implements node.password_bits(password, words). */
int node_password_bits(lua_State *L);

#endif
