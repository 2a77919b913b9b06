/* Reads the files of a policy or a plugin from disk and serializes them as a bundle, sorted by
 * name.
 *
 * If the policy is a single file, the bundle includes only the modules that the file loads,
 * directly or indirectly, with `require "name"`. Unrelated files in the same folder, such as a
 * config.lua with passwords, must stay out. */
#include "policy/engine/bundles/bundle_files.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/embed.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/text_decode.h"
#include "policy/policy.h"

#define DEPTH_MAX 8 /* Limits folder nesting, because symbolic links can form cycles. */

struct bundle_file {
    char *name; /* Relative path, such as "seats/block.lua". */
    struct buf text;
};

struct files {
    const char *kind; /* "policy", "plugin" or "script". */
    const char *path; /* The folder or single file, as the user gave it. */
    const char *root; /* The folder that the names are relative to. */
    struct bundle_file *list;
    size_t count;
};

static void files_free(struct files *f)
{
    for (size_t i = 0; i < f->count; i++) {
        mem_free(f->list[i].name);
        buf_free(&f->list[i].text);
    }
    mem_free(f->list);
}

static bool has_file(const struct files *f, const char *name)
{
    for (size_t i = 0; i < f->count; i++) {
        if (strcmp(f->list[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool ends_with(const char *name, const char *suffix)
{
    size_t name_len = strlen(name), suffix_len = strlen(suffix);
    return name_len >= suffix_len && strcmp(name + name_len - suffix_len, suffix) == 0;
}

/* Appends a file's bytes to `out` unchanged. If the file exceeds the size limit of a bundle,
 * reading stops early without an error, and make_bundle() rejects the bundle later. */
static int read_bytes(const char *path, struct buf *out, struct error *e)
{
    char block[4096];
    FILE *in = fopen(path, "re");
    size_t n;
    while (in != NULL && out->len <= POLICY_BUNDLE_BYTES_MAX &&
           (n = fread(block, 1, sizeof block, in)) > 0) {
        buf_put(out, block, n);
    }
    bool failed = in == NULL || ferror(in) || out->failed;
    int rc = failed ? error_set(e, ERR_BADARG, "cannot read %s: %s", path, strerror(errno)) : 0;
    if (in != NULL) {
        (void)fclose(in);
    }
    return rc;
}

static int add_file(struct files *f, const char *path, const char *name, struct error *e)
{
    if (f->count == POLICY_FILES_MAX) {
        error_set(e, ERR_BADARG, "the %s %s has more than %d files", f->kind, f->path,
                  POLICY_FILES_MAX);
        error_hint(e, "put the %s in its own folder", f->kind);
        return ERR_BADARG;
    }
    f->list = mem_must_realloc(f->list, (f->count + 1) * sizeof *f->list);
    struct bundle_file *file = &f->list[f->count];
    file->name = mem_strndup(name, strlen(name));
    buf_init(&file->text);
    if (file->name == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    f->count++;
    /* Lua files are read as text, but may contain bytes that are not UTF-8 (TEXT_KEEP_LEGACY).
     * Other files are read byte for byte. */
    if (!ends_with(name, ".lua")) {
        return read_bytes(path, &file->text, e);
    }
    return text_read(fopen(path, "re"), path, TEXT_KEEP_LEGACY, &file->text, e);
}

/* ---- Reading a folder ------------------------------------------------------------------------ */

static int is_bundle_entry(const struct dirent *d)
{
    return d->d_name[0] != '.' && !ends_with(d->d_name, "_spec.lua");
}

/* Returns whether a file belongs in the bundle: a Lua file, or a file in a plugin's page/ folder.
 * Other files are left out because they might contain passwords. */
static bool is_bundled(const struct files *f, const char *name)
{
    return ends_with(name, ".lua") ||
           (strcmp(f->kind, "plugin") == 0 && strncmp(name, "page/", 5) == 0);
}

/* Adds the files under root/prefix, recursively. `prefix` is "" or ends with a slash, and `depth`
 * is its nesting level. Subfolders that are nested deeper than DEPTH_MAX, or whose names are too
 * long, are skipped. */
static int add_folder(struct files *f, const char *prefix, int depth, struct error *e)
{
    char folder[4096], path[4096], name[1024];
    struct dirent **list;
    struct stat s;
    (void)snprintf(folder, sizeof folder, "%s/%s", f->root, prefix);
    int n = scandir(folder, &list, is_bundle_entry, alphasort);
    if (n < 0) {
        return error_set(e, ERR_BADARG, "cannot read the %s folder %s: %s", f->kind, folder,
                         strerror(errno));
    }
    int code = 0;
    for (int i = 0; i < n; i++) {
        (void)snprintf(name, sizeof name, "%s%s", prefix, list[i]->d_name);
        int len = snprintf(path, sizeof path, "%s/%s", f->root, name);
        free(list[i]);
        /* After an error, the loop continues only to free the remaining entries. */
        if (code != 0 || len < 0 || (size_t)len >= sizeof path || stat(path, &s) != 0) {
            continue;
        }
        if (S_ISDIR(s.st_mode) && depth < DEPTH_MAX && strlen(name) + sizeof "/" < sizeof name) {
            char subfolder[1026];
            (void)snprintf(subfolder, sizeof subfolder, "%s/", name);
            code = add_folder(f, subfolder, depth + 1, e);
        } else if (S_ISREG(s.st_mode) && is_bundled(f, name)) {
            code = add_file(f, path, name, e);
        }
    }
    free(list);
    return code;
}

static int read_folder(struct files *f, struct error *e)
{
    int code = add_folder(f, "", 0, e);
    if (code == 0 && !has_file(f, "policy.lua")) {
        error_set(e, ERR_BADARG, "the policy folder %s has no policy.lua", f->root);
        error_hint(e,
                   "add a policy.lua that returns policy{ ... }; the other files are its modules");
        return ERR_BADARG;
    }
    return code;
}

/* ---- Reading a single file and its modules --------------------------------------------------- */

/* Parses the quoted module name that follows the word `require`, starting at `at`. Sets *name to
 * the start of the name and returns its length, or returns 0 if there is no name. */
static size_t required_name(const char *at, const char *end, const char **name)
{
    while (at < end && (isspace((unsigned char)*at) || *at == '(')) {
        at++;
    }
    if (at == end || (*at != '"' && *at != '\'')) {
        return 0;
    }
    char quote = *at++;
    *name = at;
    while (at < end && *at != quote && *at != '\n') {
        at++;
    }
    return at < end && *at == quote ? (size_t)(at - *name) : 0;
}

/* Adds the file of a required module to the list, if that file exists. A missing module is reported
 * later, when the policy loads, with the line that requires it. */
static int add_module(struct files *f, const char *module, size_t len, struct error *e)
{
    char name[256], path[4096];
    struct stat s;
    /* Skip invalid names, and the built-in modules, whose names start with "usher.". */
    if (module == NULL || len == 0 || len + sizeof "/init.lua" > sizeof name ||
        (len > strlen("usher.") && memcmp(module, "usher.", strlen("usher.")) == 0)) {
        return 0;
    }
    for (size_t i = 0; i < len; i++) {
        name[i] = module[i];
        if (module[i] == '.') {
            name[i] = '/';
        } else if (!isalnum((unsigned char)module[i]) && module[i] != '_' && module[i] != '-') {
            return 0;
        }
    }
    /* The module a.b is either a/b.lua or a/b/init.lua. */
    const char *const suffixes[] = { ".lua", "/init.lua", NULL };
    for (const char *const *suffix = suffixes; *suffix; suffix++) {
        memcpy(name + len, *suffix, strlen(*suffix) + 1);
        int n = snprintf(path, sizeof path, "%s/%s", f->root, name);
        if (n > 0 && (size_t)n < sizeof path && stat(path, &s) == 0 && S_ISREG(s.st_mode)) {
            return has_file(f, name) ? 0 : add_file(f, path, name, e);
        }
    }
    return 0;
}

static int add_required(struct files *f, struct span text, struct error *e)
{
    int code = 0;
    const char *at = text.data;
    const char *end = text.len > 0 ? at + text.len : at;
    while (code == 0 && at != NULL && at < end) {
        const char *name = NULL;
        at = memmem(at, (size_t)(end - at), "require", strlen("require"));
        if (at != NULL) {
            at += strlen("require");
            /* required_name() sets `name`, so it must run before the arguments of add_module() are
             * evaluated. */
            size_t len = required_name(at, end, &name);
            code = add_module(f, name, len, e);
        }
    }
    return code;
}

/* Reads one file as policy.lua, together with the modules that it requires directly or
 * indirectly. */
static int read_single_file(struct files *f, const char *path, struct error *e)
{
    int code = add_file(f, path, "policy.lua", e);
    /* The list grows during the loop, as modules require further modules. */
    for (size_t i = 0; code == 0 && i < f->count; i++) {
        code = add_required(f, buf_span(&f->list[i].text), e);
    }
    return code;
}

/* ---- Building the bundle --------------------------------------------------------------------- */

static int compare_names(const void *a, const void *b)
{
    return strcmp(((const struct bundle_file *)a)->name, ((const struct bundle_file *)b)->name);
}

/* Serializes the files as a bundle, sorted by name. Fails if it is too large. */
static int make_bundle(struct files *f, struct buf *bundle, struct error *e)
{
    qsort(f->list, f->count, sizeof *f->list, compare_names);
    policy_bundle_begin(bundle);
    for (size_t i = 0; i < f->count; i++) {
        const struct buf *text = &f->list[i].text;
        policy_bundle_add(bundle, span_of(f->list[i].name),
                          span_make(text->data != NULL ? (const char *)text->data : "", text->len));
    }
    if (bundle->failed) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    if (bundle->len > POLICY_BUNDLE_BYTES_MAX) {
        error_set(e, ERR_BADARG, "the %s %s has %zu bytes, but the limit is %d", f->kind, f->path,
                  bundle->len, POLICY_BUNDLE_BYTES_MAX);
        if (f->count > 1) {
            error_hint(e, "put the %s in its own folder", f->kind);
        }
        return ERR_BADARG;
    }
    return 0;
}

/* Reads a compiled-in example such as "lua/policy/cinema", so that examples work without the source
 * tree. Returns false if `path` names none. */
static bool read_compiled_in(const char *path, struct buf *bundle)
{
    char folder[256];
    size_t len = strlen(path), prefix_len = 0;
    len -= ends_with(path, "/policy.lua") ? strlen("/policy.lua") : 0;
    if (len >= sizeof folder) {
        return false;
    }
    memcpy(folder, path, len);
    folder[len] = 0;
    const struct embed_file *first = embed_find_folder(folder, &prefix_len);
    /* Accept only a subfolder of "policy/". `first` is the folder's first file, and the first
     * `prefix_len` bytes of its name are the folder's path. */
    if (first == NULL || strncmp(first->name, "policy/", strlen("policy/")) != 0 ||
        prefix_len <= strlen("policy/")) {
        return false;
    }
    policy_bundle_begin(bundle);
    for (const struct embed_file *f = first;
         f->name != NULL && strncmp(f->name, first->name, prefix_len) == 0; f++) {
        char name[256];
        (void)snprintf(name, sizeof name, "%s.lua", f->name + prefix_len);
        policy_bundle_add(bundle, span_of(name), span_make(f->text, f->len));
    }
    return !bundle->failed;
}

int policy_files_read(const char *path, struct buf *bundle, struct error *e)
{
    struct stat s;
    if (stat(path, &s) != 0) {
        if (errno == ENOENT && read_compiled_in(path, bundle)) {
            return 0;
        }
        error_set(e, ERR_BADARG, "cannot read the policy %s: %s", path, strerror(errno));
        error_hint(e, "a policy is a .lua file, or a folder with policy.lua in it");
        return ERR_BADARG;
    }
    const char *slash = strrchr(path, '/');
    char *folder = slash != NULL ? mem_strndup(path, (size_t)(slash - path)) : mem_strndup(".", 1);
    if (folder == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    struct files f = { .kind = "policy", .path = path, .root = S_ISDIR(s.st_mode) ? path : folder };
    int code = S_ISDIR(s.st_mode) ? read_folder(&f, e) : read_single_file(&f, path, e);
    if (code == 0) {
        code = make_bundle(&f, bundle, e);
    }
    files_free(&f);
    mem_free(folder);
    return code;
}

int script_modules_read(const char *path, struct span text, struct buf *bundle, struct error *e)
{
    const char *slash = strrchr(path, '/');
    char *folder = slash != NULL ? mem_strndup(path, (size_t)(slash - path)) : mem_strndup(".", 1);
    if (folder == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    struct files f = { .kind = "script", .path = path, .root = folder };
    int code = add_required(&f, text, e);
    /* The list grows during the loop, as modules require further modules. */
    for (size_t i = 0; code == 0 && i < f.count; i++) {
        code = add_required(&f, buf_span(&f.list[i].text), e);
    }
    if (code == 0 && f.count > 0) {
        code = make_bundle(&f, bundle, e);
    }
    files_free(&f);
    mem_free(folder);
    return code;
}

int plugin_files_read(const char *path, struct buf *bundle, struct error *e)
{
    struct files f = { .kind = "plugin", .path = path, .root = path };
    char main_file[4096];
    struct stat s;
    (void)snprintf(main_file, sizeof main_file, "%s/plugin.lua", path);
    if (stat(main_file, &s) != 0) {
        error_set(e, ERR_BADARG, "cannot read %s: %s", main_file, strerror(errno));
        error_hint(e, "a plugin is a folder with plugin.lua, or the name of a shipped plugin");
        return ERR_BADARG;
    }
    int code = add_folder(&f, "", 0, e);
    if (code == 0 && f.count == 0) {
        code = error_set(e, ERR_BADARG, "%s is not a file", main_file);
    } else if (code == 0) {
        code = make_bundle(&f, bundle, e);
    }
    files_free(&f);
    return code;
}
