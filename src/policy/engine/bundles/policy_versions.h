/* The `tx` methods that read and deploy the policy versions stored in the cluster. */
#ifndef USHER_POLICY_POLICY_VERSIONS_H
#define USHER_POLICY_POLICY_VERSIONS_H

#include <lauxlib.h>

extern const luaL_Reg policy_version_methods[]; /* Terminated by a NULL name. */

#endif
