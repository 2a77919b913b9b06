/* Where the program's own files are. The tarball's launcher (contrib/package/launcher.sh) starts it
 * through a dynamic loader, so that /proc/self/exe is that loader, and names them in variables. */
#ifndef USHER_BASE_OWN_FILES_H
#define USHER_BASE_OWN_FILES_H

/* Returns the path to execute for another process of this program. */
const char *own_command(void);
/* Returns the path of the file with the program's code. */
const char *own_binary(void);
/* Returns the file of trusted certificate authorities, or NULL if libcurl's default is right. */
const char *own_authorities(void);
/* Gives the process its usual name, if `ps` would show the loader's. */
void own_name_restore(void);
/* If the launcher has chosen the tarball's C library, loads its converters and its UTF-8 locale.
 * The programs that Usher starts use the system's library, so no variable may lead them to those
 * files. Call it before any thread starts. */
void own_glibc_load(void);

#endif
