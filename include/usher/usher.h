/* The API for embedding an Usher node in another program. The node is a full member of its cluster.
 * Hooks become C callbacks, and commands become function calls.
 *
 *     char why[USHER_ERROR_BYTES];
 *     struct usher_options o = { .profile = "default", .id = 0 };
 *     struct usher_node *node = usher_new(&o, why, sizeof why);
 *     usher_on(node, "commit", on_commit, NULL);
 *     if (node == NULL || usher_start(node, why, sizeof why) != 0) { puts(why); ... }
 *     const char *book[] = { "book", "1", "ann", "A1" };
 *     usher_call(node, 4, book, on_response, NULL);
 *     ...
 *     usher_stop(node);
 *
 * A program may run any number of nodes. The library needs no global initialization. All strings
 * are UTF-8. The entry `on` in docs/reference/script-api.md lists the hooks and their JSON, and
 * docs/reference/responses.md describes the JSON of responses.
 *
 * With USHER_THREAD (the default), the node runs on its own thread and calls all callbacks there.
 * Keep callbacks short, and pass long work to another thread. usher_call() and usher_stop() may be
 * called from any thread, but a callback may call only usher_call().
 *
 * With USHER_CALLER, the node has no thread. The program calls usher_turn() whenever usher_fd() is
 * readable or usher_timeout_ms() has elapsed, and callbacks run inside that call. Such a program
 * must ignore SIGPIPE. */
#ifndef USHER_USHER_H
#define USHER_USHER_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A buffer of this size holds any error in the form "CODE message; hint". */
#define USHER_ERROR_BYTES 768

struct usher_node;

enum usher_mode { USHER_THREAD = 0, USHER_CALLER = 1 };

/* Options for usher_new(). Set unused fields to zero. Strings are copied. */
struct usher_options {
    /* Path of config.lua. If NULL, ./config.lua is tried, then the installed one. */
    const char *file;
    const char *profile; /* Profile name, or NULL for "default". */
    const char *data;    /* Data directory, or NULL for the one that `usher node` would use. */
    int id;              /* Zero-based position of this node in the profile's list of nodes. */
    /* If 1, the node creates a new cluster as soon as a majority of the listed nodes is up, like
     * `usher node --found`. */
    int found;
    enum usher_mode mode;
};

/* The version of this header. usher_version() returns the version of the library. */
#define USHER_VERSION "0.10.0"
const char *usher_version(void);

/* Creates a node and reads its configuration, without opening its port or data directory. On
 * failure, returns NULL and writes the reason to `error`. */
struct usher_node *usher_new(const struct usher_options *options, char *error, size_t error_size);

/* The callback for any hook of scripts, such as `commit` or `leader`. `json` is the payload: `size`
 * bytes and a NUL, valid only during the call.
 *
 * The hook `commit` is called once for each commit. It is not called for commits that were made
 * before this node started. A program that must not miss a change should therefore store the last
 * log index that it has seen, and read the current state at startup. */
typedef void (*usher_hook)(void *arg, const char *hook, const char *json, size_t size);
/* Registers a callback for a hook. Call it before usher_start(). A hook may have any number of
 * callbacks, which run in the order of registration. Returns 0 on success. Returns -1 if the hook
 * does not exist, `node` is NULL or the node has been started. */
int usher_on(struct usher_node *node, const char *hook, usher_hook callback, void *arg);

/* Binds the address, opens the data directory, restores the state and starts serving clients and
 * peers. It blocks while the state is restored. Returns 0 on success. On failure, it writes the
 * reason to `error`, frees the node and returns -1. */
int usher_start(struct usher_node *node, char *error, size_t error_size);

/* Waits until the cluster serves requests through this node. In a new cluster, this requires the
 * other nodes to be running. Returns 0 once it does, or -1 if timeout_ms elapses or the node stops
 * first. Do not call it from a callback. */
int usher_ready(struct usher_node *node, int timeout_ms);

/* The callback for a command's response. If `ok` is 1, `text` is JSON. If `ok` is 0, `text` is
 * "CODE message; hint". The text is NUL-terminated and valid only during the call. */
typedef void (*usher_answer)(void *arg, int ok, const char *text, size_t size);
/* Runs any command (see `usher help`) with admin access. `words` contains the command name and its
 * arguments. The request is forwarded to the leader if necessary.
 *
 * Returns 0 if the call was accepted. The callback then runs exactly once, never from inside
 * usher_call(), and at the latest when the node stops. Returns -1, without a callback, if the node
 * is not running.
 *
 * To retry safely after the error UNKNOWN, add "--request" and an ID as two more arguments.
 *
 * A command that reads data sees the changes of every call that had already received its response
 * when the command was submitted. */
int usher_call(struct usher_node *node, size_t count, const char *const *words,
               usher_answer callback, void *arg);

/* For USHER_CALLER only. usher_fd() returns a descriptor that becomes readable when there is work.
 * usher_timeout_ms() returns the longest time to wait on that descriptor, or -1 for no limit. */
int usher_fd(struct usher_node *node);
int usher_timeout_ms(struct usher_node *node);
/* Does all work that is ready, without blocking. Returns 1 while the node runs, and 0 once it has
 * stopped. usher_stop() must still be called to free the node. */
int usher_turn(struct usher_node *node);

/* Returns whether the node is running. A node can also stop on its own, for example after a disk
 * error; usher_error() then gives the reason. */
int usher_running(struct usher_node *node);
/* Returns the error that stopped the node, or "" if there was none. Call it once the node is no
 * longer running. The string is valid until usher_stop(). */
const char *usher_error(struct usher_node *node);

/* Transfers leadership, finishes the requests in progress, and closes and frees the node. It blocks
 * for up to about 5 seconds. Do not call it from a callback. `node` may be NULL or a node that was
 * never started.
 *
 * If the shutdown times out, for example on a stalled disk, background work may still use the node.
 * Its memory, its descriptors and the lock on its data directory then stay held until the process
 * exits, so no node can start on that directory before then. */
void usher_stop(struct usher_node *node);

#ifdef __cplusplus
}
#endif

#endif
