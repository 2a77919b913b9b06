/* A fixture and an assertion that the tests of transaction commands share. */
#ifndef USHER_TESTS_COMMANDS_H
#define USHER_TESTS_COMMANDS_H

#include "lib/play.h"

/* Creates events 1 and 2 on one chart, which has two rows of five seats (row B is gold) and an
 * area. */
#define VENUE                                                                                      \
    { "add-chart hall {'rows':[{'row':'A','seats':5},{'row':'B','seats':5,'category':'gold'}],"    \
      "'areas':[{'name':'FLOOR','capacity':10,'category':'standing'}]}",                           \
      "{'chart':'hall','seats':10,'rows':2,'areas':1,"                                             \
      "'categories':['default','gold','standing'],'index':1}" },                                   \
        { "add-event 1 hall", "{'event':'1','status':'open','index':2}" },                         \
    {                                                                                              \
        "add-event 2 hall", "{'event':'2','counts':{'free':10,'held':0,'booked':0,'blocked':0}}"   \
    }

/* Runs a list command, and asserts that its truncated response ends with the text `end`. */
void assert_ends(struct play *p, const struct span *words, size_t n, const char *end);

#endif
