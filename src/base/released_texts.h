/* Nodes and consoles older than version 0.3.0 search error and progress messages for these strings.
 * Do not reword them.
 *
 * Those versions have no structured fields for this information, and they share a cluster with the
 * current version during an upgrade. No program parses any other message, so other messages may
 * change. The exceptions are the hints `free nearby: ...` and `possible: ...`, whose format is
 * public (see command/answer_facts.h). */
#ifndef USHER_BASE_RELEASED_TEXTS_H
#define USHER_BASE_RELEASED_TEXTS_H

/* The start of the error message for a reused request ID. A follower before version 0.3.0 needs
 * this exact text to return HTTP 422 instead of 409, so the leader sends it in a field that only
 * such followers show. A current follower looks for the text only in the response of an old leader,
 * which has no structured details (command/answer_facts.h). */
#define RELEASED_ID_REUSED "this request id was used before with other arguments"

/* The texts below appear in the messages for every client, because a node does not know a client's
 * version. Only older versions search for them. */

/* A console before version 0.3.0 recognizes an unknown command by this text in a NOTFOUND error. It
 * then adds a hint about running shell programs. */
#define RELEASED_NO_COMMAND "there is no command"

/* In versions before 0.3.0, `usher policy deploy` searches NOPERM errors for this text. It replaces
 * whatever precedes the text with its own wording. */
#define RELEASED_NEEDS_ACCESS "` needs access "

/* If the leader's progress message starts with this text, the `add-node` command of versions before
 * 0.3.0 advises the operator to start the new node. */
#define RELEASED_NO_ANSWER "no answer"

#endif
