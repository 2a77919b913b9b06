/* Texts that nodes and consoles before version 0.3.0 search for in our messages. Do not reword
 * them.
 *
 * Those versions have no fields for these facts, and they share a cluster with this one during an
 * upgrade. No other message is read by any program, so every other message may change. The hint
 * forms `free nearby: ...` and `possible: ...` are public (see command/answer_facts.h). */
#ifndef USHER_BASE_RELEASED_TEXTS_H
#define USHER_BASE_RELEASED_TEXTS_H

/* A follower older than 0.3.0 returns HTTP 422 instead of 409 if the leader's error message starts
 * with this text. The leader therefore puts the text in the part of a forwarded response that only
 * such followers show. A current follower searches for it only if the response has no structured
 * details (command/answer_facts.h). */
#define RELEASED_ID_REUSED "this request id was used before with other arguments"

/* A node cannot tell which version reads the following texts, so they are part of the messages that
 * every client gets. Current code never searches for them. */

/* A console older than 0.3.0 adds its hint about shell programs to a NOTFOUND message that contains
 * this text. */
#define RELEASED_NO_COMMAND "there is no command"

/* Before version 0.3.0, `usher policy deploy` searches a NOPERM message for this text, and replaces
 * everything before it. */
#define RELEASED_NEEDS_ACCESS "` needs access "

/* Before version 0.3.0, `add-node` advises the operator to start the new node if the leader's
 * progress message starts with this text. */
#define RELEASED_NO_ANSWER "no answer"

#endif
