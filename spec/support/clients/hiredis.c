/* Uses hiredis: see ../clients.lua for what each scenario prints. Replies are
 * never freed. */
#include <hiredis/hiredis.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Returns the string value of the first JSON member with this name. */
static char *member(const redisReply *reply, const char *name)
{
    const char *at = strstr(reply->str, name) + strlen(name) + strlen("\":\"");
    return strndup(at, strcspn(at, "\""));
}

static redisReply *next_reply(redisContext *c)
{
    void *reply = NULL;
    return redisGetReply(c, &reply) == REDIS_OK ? reply : NULL;
}

static void talk(redisContext *c, const char *row)
{
    redisReply *reply = redisCommand(c, "PING");
    printf("connect %s\n", reply->str);
    printf("hold %s\n", member(redisCommand(c, "HOLD 1 c %s1", row), "status"));
    reply = redisCommand(c, "HOLD 1 other %s1", row);
    printf("conflict %s\n", strtok(reply->str, " "));
    redisAppendCommand(c, "HOLD 1 c %s2", row);
    redisAppendCommand(c, "HOLD 1 c %s3", row);
    printf("pipeline %s", member(next_reply(c), "status"));
    printf(" %s\n", member(next_reply(c), "status"));
    redisCommand(c, "MULTI");
    redisCommand(c, "HOLD 1 c %s4", row);
    redisCommand(c, "HOLD 1 c %s5", row);
    reply = redisCommand(c, "EXEC");
    printf("transaction %s %s\n", member(reply->element[0], "status"),
           member(reply->element[1], "status"));
}

static void again(redisContext *c, const char *name)
{
    for (int i = 0; i < 8; usleep(250000)) {
        redisReply *reply = redisCommand(c, "BEST 1 %s 1 --request %s-%d", name, name, i);
        if (reply == NULL) {
            redisReconnect(c);
        } else {
            puts(member(reply, "status"));
            i++;
        }
    }
}

int main(int argc, char **argv)
{
    if (argc < 4) {
        return 2;
    }
    setlinebuf(stdout);
    signal(SIGPIPE, SIG_IGN);
    redisContext *c = redisConnect("localhost", atoi(argv[3]));
    if (strcmp(argv[1], "talk") == 0) {
        talk(c, argv[2]);
    } else if (strcmp(argv[1], "subscribe") == 0) {
        redisCommand(c, "SUBSCRIBE event:1");
        puts("subscribed");
        puts(member(next_reply(c)->element[2], "seat"));
    } else {
        again(c, argv[2]);
    }
    return 0;
}
