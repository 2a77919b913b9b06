/* Fixtures for the tests of the policy VM: an event, and a policy with a single test command. */
#ifndef USHER_TESTS_UNIT_POLICY_FIXTURE_H
#define USHER_TESTS_UNIT_POLICY_FIXTURE_H

#include "lib/play.h"

/* A policy with one command `t` that runs `body`. `extra` is inserted into policy{...}. */
#define DO(extra, body)                                                                            \
    "policy local kept return policy { name = 'p', " extra " commands = { command { name = 't', "  \
    "kind = 'transaction', group = 'g', summary = 's', example = 't', args = { { 'event', "        \
    "'event' }, { 'seats', 'seat', many = true, optional = true } }, options = { { 'code', "       \
    "'string', many = true }, { 'mode', 'string' } }, run = function(tx, req) " body " end } } }"
#define VENUE                                                                                      \
    {                                                                                              \
        "add-event 1 "                                                                             \
        "{'rows':[{'name':'A','section':'s','seats':4,'category':'gold','aisles':[2]},"            \
        "{'name':'B','section':'t','seats':3}],'areas':[{'name':'FLOOR','capacity':20}]} "         \
        "--attributes {'zone':'Europe/Helsinki','n':1} --currency EUR",                            \
            "{}"                                                                                   \
    }

#endif
