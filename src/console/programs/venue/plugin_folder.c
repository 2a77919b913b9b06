/* Implements `usher plugin new`, and runs a plugin's specs for `plugin test` and `plugin install`.
 *
 * Both copy built-in files to a folder: `new` copies the template or a shipped plugin, and `test`
 * copies a shipped plugin to a temporary folder. If a copy fails, the new folder is removed. */
#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/embed.h"
#include "base/limits.h"
#include "base/mem.h"
#include "command/command.h"
#include "console/programs/venue/venue_programs.h"
#include "policy/plugins/plugin_store.h"

#define TEMPLATE_FOLDER "templates/plugin/"
#define TEMPLATE_NAME   "my-plugin" /* In the template, this stands for the plugin's name. */
#define OPEN_FOLDERS    8           /* The number of descriptors that nftw() may use. */

/* ---- Copying built-in files ---- */

static int remove_entry(const char *path, const struct stat *s, int kind, struct FTW *position)
{
    (void)s, (void)kind, (void)position;
    return remove(path);
}

/* Removes a folder that this process has created, with everything in it. */
static void remove_folder(const char *path)
{
    (void)nftw(path, remove_entry, OPEN_FOLDERS, FTW_DEPTH | FTW_PHYS);
}

/* Creates the folders that lead to the file `path`, starting after its first `from` bytes. */
static void make_parents(char *path, size_t from)
{
    for (char *slash = strchr(path + from, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = 0;
        (void)mkdir(path, 0777); /* If this fails, opening the file reports the error. */
        *slash = '/';
    }
}

/* Writes a built-in file to `path`, which must not exist. If `name` is not NULL, each TEMPLATE_NAME
 * in the text is replaced by it. Returns false on failure. */
static bool write_file(const char *path, const struct embed_file *file, const char *name)
{
    FILE *out = fopen(path, "wxe");
    if (out == NULL) {
        return false;
    }
    const char *at = file->text, *found;
    while (name != NULL && (found = strstr(at, TEMPLATE_NAME)) != NULL) {
        (void)fprintf(out, "%.*s%s", (int)(found - at), at, name);
        at = found + strlen(TEMPLATE_NAME);
    }
    (void)fwrite(at, 1, (size_t)(file->text + file->len - at), out);
    bool written = ferror(out) == 0;
    return fclose(out) == 0 && written;
}

/* Copies the built-in files whose names start with `prefix` into an existing folder. If `name` is
 * not NULL, it is substituted for TEMPLATE_NAME in their text. */
static int copy_built_in(const char *prefix, const char *folder, const char *name, struct error *e)
{
    char path[PATH_MAX];
    for (const struct embed_file *f = embed_files; f->name != NULL; f++) {
        if (strncmp(f->name, prefix, strlen(prefix)) != 0) {
            continue;
        }
        /* Only Lua files lose their extension when they are compiled in. */
        const char *file = f->name + strlen(prefix), *extension = strchr(file, '.') ? "" : ".lua";
        if ((size_t)snprintf(path, sizeof path, "%s/%s%s", folder, file, extension) >= PATH_MAX) {
            return error_set(e, ERR_BADARG, "the folder's path is too long");
        }
        make_parents(path, strlen(folder) + 1);
        if (!write_file(path, f, name)) {
            return error_set(e, ERR_IO, "cannot write %s: %s", path, strerror(errno));
        }
    }
    return 0;
}

/* Copies a shipped plugin, given as NAME or usher:NAME, into an existing folder. */
static int copy_shipped(const char *word, const char *folder, struct error *e)
{
    char prefix[ID_BYTES_MAX];
    size_t n = strlen(COMMAND_QUALIFIER);
    const char *name = strncmp(word, COMMAND_QUALIFIER, n) == 0 ? word + n : word;
    if (!plugin_shipped(span_of(name), NULL)) {
        return error_set(e, ERR_NOTFOUND, "no plugin named '%.64s' is shipped with Usher", name);
    }
    (void)snprintf(prefix, sizeof prefix, "plugins/%s/", name);
    return copy_built_in(prefix, folder, NULL, e);
}

/* ---- Creating a plugin ---- */

/* Copies the last part of a folder's path to `name`. Returns false if a plugin cannot have that
 * name; lua/engine/plugin.lua has the same rule. */
static bool name_from_folder(const char *folder, char name[PLUGIN_NAME_BYTES_MAX + 1])
{
    size_t end = strlen(folder);
    while (end > 0 && folder[end - 1] == '/') {
        end--;
    }
    const char *slash = memrchr(folder, '/', end), *start = slash != NULL ? slash + 1 : folder;
    size_t len = (size_t)(folder + end - start);
    (void)snprintf(name, PLUGIN_NAME_BYTES_MAX + 1, "%.*s", (int)len, start);
    return name[0] >= 'a' && name[0] <= 'z' &&
           strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-") == len &&
           strcmp(name, "policy") != 0 && strcmp(name, "usher") != 0;
}

int plugin_create(const char *folder, const char *shipped, struct error *e)
{
    char name[PLUGIN_NAME_BYTES_MAX + 1] = "";
    if (shipped == NULL && !name_from_folder(folder, name)) {
        error_set(e, ERR_BADARG, "the name of the folder %s is not a valid name for a plugin",
                  folder);
        error_hint(e,
                   "use up to %d lowercase letters, digits, '-' and '_', starting with a letter; "
                   "'policy' and 'usher' are reserved",
                   PLUGIN_NAME_BYTES_MAX);
        return ERR_BADARG;
    }
    if (mkdir(folder, 0777) != 0) {
        return error_set(e, ERR_BADARG, "cannot create the folder %s: %s", folder, strerror(errno));
    }
    int rc = shipped != NULL ? copy_shipped(shipped, folder, e)
                             : copy_built_in(TEMPLATE_FOLDER, folder, name, e);
    if (rc != 0) {
        remove_folder(folder);
    }
    return rc;
}

/* ---- Running specs ---- */

int plugin_run_specs(const char *folder, int argc, char **argv, bool to_stderr)
{
    if (count_specs(folder) == 0) {
        (void)fputs("the plugin loads, but it has no specs\n", stderr);
        return EXIT_DONE;
    }
    char program[] = "usher", policy[] = "policy", test[] = "test";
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
    int rc = copy_shipped(word, folder, e);
    if (rc == 0) {
        *status = plugin_run_specs(folder, argc, argv, false);
    }
    remove_folder(folder);
    return rc;
}
