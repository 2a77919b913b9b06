/* The entry point of the `usher` binary. lua/console/main.lua chooses the subcommand. */
#include <openssl/crypto.h>
#include <signal.h>

#include "base/own_files.h"
#include "console/console.h"
#include "console/terminal/terminal_io.h"
#include "usher_commit.h"

int main(int argc, char **argv)
{
    /* Writing to a closed connection must fail with EPIPE instead of killing the process. */
    (void)signal(SIGPIPE, SIG_IGN);
    /* Other threads may still use OpenSSL at the exit, for example if a node's stop times out. */
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
    own_name_restore();
    own_glibc_load();
    output_open();
    return output_finish(console_main(argc > 0 ? argv + 1 : argv, USHER_COMMIT));
}
