#include "base/own_files.h"

#include <iconv.h>
#include <limits.h>
#include <locale.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/prctl.h>

#define EXECUTABLE "/proc/self/exe"

/* The kernel reports the address of a loader only if it has started one for the program. */
static bool is_launched(void) { return getauxval(AT_BASE) == 0; }

/* Another copy of Usher may have inherited the variables, and must ignore them. */
static const char *from_launcher(const char *variable, const char *otherwise)
{
    const char *path = is_launched() ? getenv(variable) : NULL;
    return path != NULL ? path : otherwise;
}

const char *own_command(void) { return from_launcher("USHER_OWN_COMMAND", EXECUTABLE); }

const char *own_binary(void) { return from_launcher("USHER_OWN_BINARY", EXECUTABLE); }

const char *own_authorities(void) { return from_launcher("USHER_OWN_AUTHORITIES", NULL); }

void own_name_restore(void)
{
    if (is_launched()) {
        (void)prctl(PR_SET_NAME, "usher");
    }
}

static void load_converters(void)
{
    iconv_t converter = iconv_open("UTF-8", "UTF-16"); /* The first call reads the whole list. */
    if ((intptr_t)converter != -1) {
        (void)iconv_close(converter);
    }
}

static void load_locale(void) { (void)setlocale(LC_CTYPE, "C.UTF-8"); }

/* Runs `load` while `variable` names the folder glibc/name. */
static void load_from(const char *glibc, const char *name, const char *variable, void (*load)(void))
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", glibc, name);
    const char *value = getenv(variable);
    char *original = value != NULL ? strdup(value) : NULL;
    (void)setenv(variable, path, 1);
    load();
    (void)(original != NULL ? setenv(variable, original, 1) : unsetenv(variable));
    free(original);
}

void own_glibc_load(void)
{
    const char *glibc = from_launcher("USHER_OWN_GLIBC", NULL);
    if (glibc != NULL) {
        load_from(glibc, "gconv", "GCONV_PATH", load_converters);
        load_from(glibc, "locale", "LOCPATH", load_locale);
    }
}
