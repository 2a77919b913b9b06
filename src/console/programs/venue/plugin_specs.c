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
