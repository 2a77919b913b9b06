/* Reads passwords for --user and `usher config password`. A password is never a command-line
 * argument, because arguments appear in the shell history and the process list. On a terminal, it
 * is read with echo disabled. */
#include "console/programs/node/node_programs.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/text_decode.h"
#include "script/library/node_password.h"

#define LINE_BYTES (PASSWORD_BYTES_MAX + 2)

/* Reads one line and strips its line ending. Returns ERR_BADARG if the line is missing, empty or
 * too long. `what` names the input in error messages, such as "the terminal". */
static int read_line(FILE *in, const char *what, char line[LINE_BYTES], struct error *e)
{
    if (fgets(line, LINE_BYTES, in) == NULL) {
        return error_set(e, ERR_BADARG, "%s did not provide a password", what);
    }
    size_t n = strlen(line);
    if (n + 1 == LINE_BYTES && line[n - 1] != '\n') {
        return error_set(e, ERR_BADARG, "%s: the password is longer than %d bytes", what,
                         PASSWORD_BYTES_MAX);
    }
    while (n > 0 && (line[n - 1] == '\n' || line[n - 1] == '\r')) {
        line[--n] = 0;
    }
    return n > 0 ? 0 : error_set(e, ERR_BADARG, "%s: the password is empty", what);
}

/* Reads a password from the terminal with echo disabled. */
static int prompt_password(const char *prompt, char line[LINE_BYTES], struct error *e)
{
    FILE *terminal = fopen("/dev/tty", "r+e");
    struct termios original, hidden;
    if (terminal == NULL) {
        (void)error_set(e, ERR_BADARG,
                        "a password is required, but there is no terminal to prompt for it");
        error_hint(e,
                   "set $USHER_PASSWORD, or set $USHER_PASSWORD_FILE to a file that contains it");
        return ERR_BADARG;
    }
    int fd = fileno(terminal);
    bool can_hide = tcgetattr(fd, &original) == 0;
    if (can_hide) {
        hidden = original;
        /* Disable signals too, so that Ctrl-C cannot leave echo off. */
        hidden.c_lflag &= ~(tcflag_t)(ECHO | ISIG);
        (void)tcsetattr(fd, TCSAFLUSH, &hidden);
    }
    (void)dprintf(fd, "%s", prompt);
    int code = read_line(terminal, "the terminal", line, e);
    if (can_hide) {
        (void)tcsetattr(fd, TCSAFLUSH, &original);
    }
    (void)dprintf(fd, "\n");
    (void)fclose(terminal);
    if (code == 0 && strchr(line, 3) != NULL) { /* Byte 3 is Ctrl-C. */
        code = error_set(e, ERR_CANCELED, "interrupted");
    }
    return code;
}

/* Reads a password from the first line of a file, ignoring a byte order mark. */
static int read_password_file(const char *path, char line[LINE_BYTES], struct error *e)
{
    FILE *in = fopen(path, "re");
    if (in == NULL) {
        (void)error_set(e, ERR_BADARG, "cannot read the password file %s", path);
        error_hint(e, "check $USHER_PASSWORD_FILE");
        return ERR_BADARG;
    }
    int code = read_line(in, path, line, e);
    struct span text = code == 0 ? text_without_mark(span_of(line)) : SPAN_EMPTY;
    if (code == 0) {
        /* Move the password and its terminating NUL over the byte order mark, if there is one. */
        memmove(line, text.data, text.len + 1);
    }
    (void)fclose(in);
    return code;
}

int password_get(const char *user, char **out, struct error *e)
{
    char line[LINE_BYTES], prompt[ID_BYTES_MAX + 32];
    const char *given = getenv("USHER_PASSWORD"), *path = getenv("USHER_PASSWORD_FILE");
    int code = 0;
    *out = NULL;
    /* Without --user, ignore the password variables, which may be meant for another program. */
    if (user == NULL) {
        return 0;
    }
    if (given != NULL && given[0] != 0) {
        *out = mem_must_strndup(given, strlen(given));
        return 0;
    }
    if (path != NULL && path[0] != 0) {
        code = read_password_file(path, line, e);
    } else {
        (void)snprintf(prompt, sizeof prompt, "password for %.*s: ", ID_BYTES_MAX, user);
        code = prompt_password(prompt, line, e);
    }
    if (code == 0) {
        *out = mem_must_strndup(line, strlen(line));
    }
    OPENSSL_cleanse(line, sizeof line);
    return code;
}

void password_free(char *password)
{
    if (password != NULL) {
        OPENSSL_cleanse(password, strlen(password));
        mem_free(password);
    }
}

/* Reads a new password: twice from a terminal, or once from piped standard input. */
static int read_new_password(char line[LINE_BYTES], struct error *e)
{
    char again[LINE_BYTES];
    if (isatty(STDIN_FILENO) != 1) {
        return read_line(stdin, "standard input", line, e);
    }
    int code = prompt_password("new password: ", line, e);
    if (code == 0) {
        code = prompt_password("repeat the password: ", again, e);
    }
    if (code == 0 && strcmp(line, again) != 0) {
        code = error_set(e, ERR_BADARG, "the passwords do not match");
    }
    OPENSSL_cleanse(again, sizeof again);
    return code;
}

int password_hash_new(char hash[ACCESS_HASH_BYTES], double *bits, struct error *e)
{
    char line[LINE_BYTES];
    int code = read_new_password(line, e);
    if (code == 0) {
        *bits = password_bits(line, NULL);
        code = access_hash(span_of(line), ACCESS_ITERATIONS, hash, e);
    }
    OPENSSL_cleanse(line, sizeof line);
    return code;
}
