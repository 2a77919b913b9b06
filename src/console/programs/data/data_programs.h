/* The subcommands that work with backups and data directories on this machine: backup, restore,
 * recover and `node --rebuild`. */
#ifndef USHER_CONSOLE_DATA_PROGRAMS_H
#define USHER_CONSOLE_DATA_PROGRAMS_H

#include <signal.h>

#include "base/buf.h"
#include "base/error.h"
#include "console/client/client.h"

/* ---- Backup, restore and recovery ---- */

/* Returns true if the arguments are a `backup FILE` command that the client runs itself. With the
 * option --request, the command is instead sent to the node like any other command, and the node
 * saves FILE on its own disk. */
bool backup_is_local(size_t argc, const struct span *argv);
/* Runs the command `backup FILE` that is given in `argv`: downloads a backup, verifies it and
 * stores it durably as FILE. If the connection is lost, the download starts again from another
 * node. Appends a description of the backup to `json`, and a sentence for the user to `note`.
 * `interrupts` is the Ctrl-C counter, or NULL. */
int backup_download(struct client *c, size_t argc, const struct span *argv,
                    const volatile sig_atomic_t *interrupts, struct buf *json, struct buf *note,
                    struct error *e);

/* If the console line is `backup FILE`, runs backup_download(), stores its result in *code and
 * returns true. Returns false for any other line. */
bool backup_line(struct client *c, struct span line, const volatile sig_atomic_t *interrupts,
                 struct buf *json, struct buf *note, int *code, struct error *e);

struct restore_options {
    const char *format, *dir, *address;
    const char *file;        /* The backup, or NULL to use one from the archive. */
    const char *until;       /* The value of --until, or NULL to restore only `file`. */
    const char *archive;     /* The archive's directory. It is required if `until` is set. */
    const char *const *keys; /* NULL-terminated decryption keys, from the setting `backup_key`. */
    const char *cluster;     /* The value of --cluster, or NULL. */
    const char *find;        /* The words of --find, or NULL to restore. `until` is then set. */
    bool closed, dry_run;
};
/* Runs `usher restore`, which creates a data directory at options->dir from a backup. A node that
 * starts with that directory is the first member of a new cluster. Returns the exit status. */
int restore_main(const struct restore_options *options);

struct recover_options {
    /* A NULL-terminated list of data directories. The first is the one to recover. */
    const char *const *dirs;
    const char *user, *password; /* Credentials for querying the other members. */
    bool yes;
};
/* Runs `usher recover DATADIR [OTHER...]` and returns the exit status. */
int recover_main(const struct recover_options *options);

/* ---- Rebuilding a node from the others (rebuild.c) ---- */

struct rebuild_options {
    const char *dir, *address;
    /* A NULL-terminated list of the node addresses in the configuration. */
    const char *const *nodes;
    const char *user;    /* User name or NULL. The password is in $USHER_PASSWORD. */
    const char *program; /* The name of this program, used as argv[0] of child processes. */
    /* The configuration file (--file) and the profile in that file (--config). Either may be NULL.
     * Child processes use them to find the certificate authority to trust for TLS. */
    const char *file, *profile;
};

/* Renames the data directory so that the node starts empty, and prints the new name. Does nothing
 * if the directory is missing or holds no data. Returns ERR_CONFLICT if another process is using
 * the directory, or if the configuration lists no other node to copy the data from. */
int rebuild_prepare(const struct rebuild_options *o, struct error *e);
/* Starts a background thread that asks the other nodes to replace the old member at this address
 * with the new node. Call it once the node is listening. The result is printed on stderr. */
void rebuild_join(const struct rebuild_options *o);

#endif
