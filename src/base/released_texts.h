/* Nodes and consoles older than version 0.3.0 search error and progress messages for these strings.
 * Do not reword them.
 *
 * Those versions can recognize the situations below only by the message text. They run in the same
 * cluster as the current version during an upgrade. No program parses any other message, so other
 * messages may change. The exceptions are the hints `free nearby: ...` and `possible: ...`, whose
 * format is public (see command/answer_facts.h). */
#ifndef USHER_BASE_RELEASED_TEXTS_H
#define USHER_BASE_RELEASED_TEXTS_H

/* The start of the error message for a reused request ID. A follower older than version 0.3.0
 * needs this exact text to choose the correct HTTP status, 422. The leader therefore includes the
 * text in its response to a forwarded request. Current followers do not show that field.
 *
 * A current follower searches for the text only if the leader is older than 0.3.0, because such a
 * leader sends no structured error details (command/answer_facts.h). */
#define RELEASED_ID_REUSED "this request id was used before with other arguments"

/* Only older clients search for the texts below. A node does not know which version a client runs,
 * so it sends these texts to every client. */

/* A console before version 0.3.0 recognizes an unknown command by this text in a NOTFOUND error. It
 * then adds a hint about running shell programs. */
#define RELEASED_NO_COMMAND "there is no command"

/* In versions before 0.3.0, `usher policy deploy` searches NOPERM errors for this text. The command
 * then rewrites the part of the message that comes before this text. */
#define RELEASED_NEEDS_ACCESS "` needs access "

/* If the leader's progress message starts with this text, the `add-node` command of versions before
 * 0.3.0 advises the operator to start the new node. */
#define RELEASED_NO_ANSWER "no answer"

#endif
