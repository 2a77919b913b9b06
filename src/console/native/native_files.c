/* Files and folders, beyond what Lua's `io` and `os` offer. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/embed.h"
#include "base/text_decode.h"
#include "console/native/native.h"
#include "policy/engine/bundles/bundle_files.h"

static int file_kind(lua_State *L)
{
    struct stat s;
    if (stat(luaL_checkstring(L, 1), &s) != 0) {
        return luaL_fileresult(L, false, NULL);
    }
    lua_pushstring(L, S_ISDIR(s.st_mode) ? "folder" : "file");
    return 1;
}

static int is_stream(lua_State *L)
{
    struct stat s;
    const bool exists = stat(luaL_checkstring(L, 1), &s) == 0;
    lua_pushboolean(L, exists && !S_ISREG(s.st_mode) && !S_ISDIR(s.st_mode));
    return 1;
}

static int list_folder(lua_State *L)
{
    DIR *folder = opendir(luaL_checkstring(L, 1));
    lua_newtable(L);
    if (folder == NULL) {
        return 1;
    }
    lua_Integer count = 0;
    for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        struct stat info;
        bool is_folder =
            fstatat(dirfd(folder), entry->d_name, &info, 0) == 0 && S_ISDIR(info.st_mode);
        lua_pushfstring(L, "%s%s", entry->d_name, is_folder ? "/" : "");
        lua_rawseti(L, -2, ++count);
    }
    (void)closedir(folder);
    return 1;
}

static int change_folder(lua_State *L)
{
    return luaL_fileresult(L, chdir(luaL_checkstring(L, 1)) == 0, NULL);
}

static int make_folder(lua_State *L)
{
    mode_t mode = (mode_t)luaL_optinteger(L, 2, 0777);
    return luaL_fileresult(L, mkdir(luaL_checkstring(L, 1), mode) == 0, NULL);
}

static int make_temporary_folder(lua_State *L)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%sXXXXXX", luaL_checkstring(L, 1));
    if (mkdtemp(path) == NULL) {
        return luaL_fileresult(L, false, path);
    }
    lua_pushstring(L, path);
    return 1;
}

static int can_write_in(lua_State *L)
{
    return luaL_fileresult(L, access(luaL_checkstring(L, 1), W_OK | X_OK) == 0, NULL);
}

static int absolute_path(lua_State *L)
{
    char path[PATH_MAX];
    lua_pushstring(L, realpath(luaL_checkstring(L, 1), path));
    return 1;
}

static int read_link(lua_State *L)
{
    char target[PATH_MAX];
    ssize_t len = readlink(luaL_checkstring(L, 1), target, sizeof target);
    lua_pushlstring(L, target, len > 0 ? (size_t)len : 0);
    return 1;
}

static int open_output(lua_State *L)
{
    int flags = O_WRONLY | O_CREAT | O_CLOEXEC | (lua_toboolean(L, 2) ? O_EXCL : 0);
    return native_push_file(L, open(luaL_checkstring(L, 1), flags, 0666));
}

static int open_private(lua_State *L)
{
    int fd =
        open(luaL_checkstring(L, 1), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd >= 0) {
        (void)fchmod(fd, 0600);
    }
    return native_push_file(L, fd);
}

static int open_locked(lua_State *L)
{
    struct stat opened, named;
    const char *path = luaL_checkstring(L, 1);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    /* The lock's previous holder may have renamed or removed the file since it was opened. */
    if (fd >= 0 &&
        ((flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) || fstat(fd, &opened) != 0 ||
         stat(path, &named) != 0 || opened.st_ino != named.st_ino)) {
        (void)close(fd);
        lua_pushboolean(L, false);
        return 1;
    }
    return native_push_file(L, fd);
}

static int sync_file(lua_State *L)
{
    const luaL_Stream *stream = luaL_checkudata(L, 1, LUA_FILEHANDLE);
    return luaL_fileresult(L, fsync(fileno(stream->f)) == 0, NULL);
}

static int link_or_rename(lua_State *L)
{
    const char *from = luaL_checkstring(L, 1), *to = luaL_checkstring(L, 2);
    int rc = link(from, to);
    if (rc != 0 && (errno == EPERM || errno == EOPNOTSUPP || errno == ENOSYS)) {
        rc = renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE);
    }
    return luaL_fileresult(L, rc == 0, NULL);
}

static int modified_ns(lua_State *L)
{
    struct stat s;
    bool exists = stat(luaL_checkstring(L, 1), &s) == 0;
    lua_pushnumber(L, exists ? (double)s.st_mtim.tv_sec * 1e9 + (double)s.st_mtim.tv_nsec : 0);
    return 1;
}

static int backdate(lua_State *L)
{
    static const struct timespec epoch[2] = { { 0, 0 }, { 0, 0 } };
    return luaL_fileresult(L, utimensat(AT_FDCWD, luaL_checkstring(L, 1), epoch, 0) == 0, NULL);
}

static int error_name(lua_State *L)
{
    lua_pushstring(L, strerrorname_np((int)luaL_checkinteger(L, 1)));
    return 1;
}

static int truncate_file(lua_State *L)
{
    const luaL_Stream *stream = luaL_checkudata(L, 1, LUA_FILEHANDLE);
    int rc = ftruncate(fileno(stream->f), (off_t)luaL_checkinteger(L, 2));
    /* A device such as /dev/null gives EINVAL. */
    return luaL_fileresult(L, rc == 0 || errno == EINVAL, NULL);
}

/* ---- Text ---- */

static bool names_file(const char *arg) { return arg[0] == '@' && arg[1] != 0 && arg[1] != '@'; }

/* Returns true if the bytes are a binary spreadsheet file. Files in .xls format and encrypted
 * workbooks count too, so that the seating plan reader can explain why it does not support them. */
static bool is_workbook(struct span bytes)
{
    if (bytes.len < 4) {
        return false;
    }
    /* .xlsx and .ods files are ZIP archives ("PK"). An .xls or encrypted file has the OLE
     * signature. */
    if (memcmp(bytes.data, "PK\x03\x04", 4) != 0) {
        return memcmp(bytes.data, "\xd0\xcf\x11\xe0", 4) == 0;
    }
    /* Look for a file name that is typical of an .xlsx or .ods archive. */
    return memmem(bytes.data, bytes.len, "xl/", 3) != NULL ||
           memmem(bytes.data, bytes.len, "content.xml", 11) != NULL;
}

/* Returns true if the bytes start like a PNG, JPEG or WebP file. */
static bool is_picture(struct span bytes)
{
    return bytes.len >= 12 &&
           (memcmp(bytes.data, "\x89PNG", 4) == 0 || memcmp(bytes.data, "\xff\xd8\xff", 3) == 0 ||
            (memcmp(bytes.data, "RIFF", 4) == 0 && memcmp(bytes.data + 8, "WEBP", 4) == 0));
}

/* Reads a file like text_read(), but converts a spreadsheet (.xlsx, .ods) to a base64 `data:` URL.
 * If `legacy` is TEXT_REFUSE_LEGACY, text_read() would reject a picture as invalid UTF-8, so that
 * is converted too. `add-chart` and `--picture` accept such URLs. */
static int read_file(FILE *in, const char *name, enum text_legacy legacy, struct buf *out,
                     struct error *e)
{
    int code = text_read(in, name, legacy, out, e);
    if (code != 0 || !(is_workbook(buf_span(out)) ||
                       (legacy == TEXT_REFUSE_LEGACY && is_picture(buf_span(out))))) {
        return code;
    }
    struct buf url = BUF_INIT;
    buf_put_str(&url, "data:application/octet-stream;base64,");
    base64_put(&url, buf_span(out));
    buf_free(out);
    *out = url;
    return url.failed ? error_set(e, ERR_NOMEM, "out of memory") : 0;
}

/* Appends the value of a command-line argument to `out`. `@FILE` stands for the file's text, and
 * `@@x` stands for "@x". Any other argument is copied unchanged. `legacy` specifies how to handle a
 * file whose text is not UTF-8. If FILE does not exist on disk, the built-in file with the same
 * path is used. */
static int put_argument(const char *arg, enum text_legacy legacy, struct buf *out, struct error *e)
{
    if (!names_file(arg)) {
        /* A leading "@@" stands for a literal "@". */
        buf_put_str(out, arg[0] == '@' && arg[1] == '@' ? arg + 1 : arg);
        return 0;
    }
    FILE *in = fopen(arg + 1, "re");
    bool found = in != NULL;
    const struct embed_file *built_in = !found && errno == ENOENT ? embed_find_path(arg + 1) : NULL;
    if (built_in != NULL) {
        buf_put(out, built_in->text, built_in->len);
        return 0;
    }
    int code = read_file(in, arg + 1, legacy, out, e);
    if (!found) {
        error_hint(e, "an argument that starts with @ names a file; write @@ for a literal @");
    }
    return code;
}

static enum text_legacy legacy_at(lua_State *L, int index)
{
    return lua_toboolean(L, index) ? TEXT_KEEP_LEGACY : TEXT_REFUSE_LEGACY;
}

static int read_text(lua_State *L)
{
    struct buf text = BUF_INIT;
    struct error e;
    const char *path = luaL_checkstring(L, 1);
    FILE *in = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    return native_result(L, read_file(in, path, legacy_at(L, 2), &text, &e), &text, &e);
}

static int read_argument(lua_State *L)
{
    struct buf text = BUF_INIT;
    struct error e;
    int code = put_argument(luaL_checkstring(L, 1), legacy_at(L, 2), &text, &e);
    return native_result(L, code, &text, &e);
}

static int read_built_in(lua_State *L)
{
    const struct embed_file *file = embed_find_path(luaL_checkstring(L, 1));
    lua_pushstring(L, file != NULL ? file->text : NULL);
    return 1;
}

static int decode_text(lua_State *L)
{
    struct buf text = BUF_INIT;
    struct error e;
    struct span bytes = native_span(L, 1);
    const char *name = luaL_checkstring(L, 2);
    buf_put(&text, bytes.data, bytes.len);
    return native_result(L, text_decode(&text, name, TEXT_REFUSE_LEGACY, &e), &text, &e);
}

/* ---- Bundles ---- */

static int read_policy(lua_State *L)
{
    struct buf bundle = BUF_INIT;
    struct error e;
    return native_result(L, policy_files_read(luaL_checkstring(L, 1), &bundle, &e), &bundle, &e);
}

static int read_plugin(lua_State *L)
{
    struct buf bundle = BUF_INIT;
    struct error e;
    return native_result(L, plugin_files_read(luaL_checkstring(L, 1), &bundle, &e), &bundle, &e);
}

static int read_script_modules(lua_State *L)
{
    struct buf bundle = BUF_INIT;
    struct error e;
    int code = script_modules_read(luaL_checkstring(L, 1), native_span(L, 2), &bundle, &e);
    return native_result(L, code, &bundle, &e);
}

const luaL_Reg native_file_functions[] = {
    { "file_kind", file_kind },
    { "is_stream", is_stream },
    { "list_folder", list_folder },
    { "change_folder", change_folder },
    { "make_folder", make_folder },
    { "make_temporary_folder", make_temporary_folder },
    { "can_write_in", can_write_in },
    { "absolute_path", absolute_path },
    { "read_link", read_link },
    { "open_output", open_output },
    { "truncate", truncate_file },
    { "read_text", read_text },
    { "read_argument", read_argument },
    { "read_built_in", read_built_in },
    { "decode_text", decode_text },
    { "read_policy", read_policy },
    { "read_plugin", read_plugin },
    { "read_script_modules", read_script_modules },
    { "open_private", open_private },
    { "open_locked", open_locked },
    { "sync", sync_file },
    { "link_or_rename", link_or_rename },
    { "modified_ns", modified_ns },
    { "backdate", backdate },
    { "error_name", error_name },
    { NULL, NULL },
};
