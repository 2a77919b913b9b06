/* Runs a plugin's specs for `plugin test` and `plugin install`. A shipped plugin is first copied to
 * a temporary folder. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "console/programs/venue/venue_programs.h"

/* Runs a plugin's specs by starting `usher policy test FOLDER ARG...` as a child process, and
 * returns its exit status. A plugin without specs passes. If `to_stderr` is true, the child's
 * standard output goes to standard error. */
int plugin_run_specs(const char *folder, int argc, char **argv, bool to_stderr)
{
    if (count_specs(folder) == 0) {
        (void)fputs("the plugin loads, but it has no specs\n", stderr);
        return EXIT_DONE;
    }
    char program[] = "usher", policy[] = "policy", test[] = "test";
    /* The array holds four fixed words, the `argc` arguments and a final NULL. */
    char **words = mem_must_alloc(((size_t)argc + 5) * sizeof *words);
    words[0] = program;
    words[1] = policy;
    words[2] = test;
    words[3] = (char *)(uintptr_t)folder;
    for (int i = 0; i < argc; i++) {
        words[4 + i] = argv[i];
    }
    words[4 + argc] = NULL;
    int status = spawn_self(words, to_stderr);
    mem_free(words);
    return status;
}

/* Copies a plugin that is shipped with Usher to a temporary folder, runs its specs there, and
 * stores their exit status in *status. `word` is the plugin's name, written as NAME or
 * usher:NAME. */
int plugin_run_shipped_specs(const char *word, int argc, char **argv, int *status, struct error *e)
{
    char folder[PATH_MAX];
    const char *temporary = getenv("TMPDIR");
    (void)snprintf(folder, sizeof folder, "%s/usher-plugin-XXXXXX",
                   temporary != NULL && temporary[0] != 0 ? temporary : "/tmp");
    if (mkdtemp(folder) == NULL) {
        return error_set(e, ERR_IO, "cannot create the folder %s: %s", folder, strerror(errno));
    }
    int rc = plugin_copy_shipped(word, folder, e);
    if (rc == 0) {
        *status = plugin_run_specs(folder, argc, argv, /*to_stderr=*/false);
    }
    folder_remove(folder);
    return rc;
}
