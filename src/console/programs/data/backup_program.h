/* The subcommands that work with backups and data directories on this machine: backup, restore,
 * recover and `node --rebuild`. */
#ifndef USHER_CONSOLE_BACKUP_PROGRAM_H
#define USHER_CONSOLE_BACKUP_PROGRAM_H

#include <signal.h>

#include "base/buf.h"
#include "base/error.h"
#include "console/client/client.h"

/* Returns true if the arguments are a `backup FILE` command that the client runs itself. */
bool backup_is_local(size_t argc, const struct span *argv);
/* Downloads a backup, verifies it and stores it durably as FILE. If the connection is lost, it
 * starts again with another node. It appends a description of the backup to `json`, and a sentence
 * for the user to `note`. `interrupts` is the Ctrl-C counter, or NULL. */
int backup_download(struct client *c, size_t argc, const struct span *argv,
                    const volatile sig_atomic_t *interrupts, struct buf *json, struct buf *note,
                    struct error *e);

/* Runs a console line with backup_download() and stores the result in *code. Returns false if the
 * line is not `backup FILE`. */
bool backup_line(struct client *c, struct span line, const volatile sig_atomic_t *interrupts,
                 struct buf *json, struct buf *note, int *code, struct error *e);

/* Runs `usher restore FILE`, which turns `dir` into the data directory of the first node of a new
 * cluster. Returns the exit status. */
int restore_main(const char *format, const char *file, const char *dir, const char *address);

struct recover_options {
    const char *const *dirs;     /* NULL-terminated data directories; the first is recovered. */
    const char *user, *password; /* Credentials for querying the other members. */
    bool yes;
};
/* Runs `usher recover DATADIR [OTHER...]` and returns the exit status. */
int recover_main(const struct recover_options *options);

#endif
