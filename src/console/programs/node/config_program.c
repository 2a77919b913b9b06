/* Implements `usher config` and `usher tls ca`, which work from config.lua without contacting a
 * node. `config` validates or shows a profile as a node would read it, or hashes a password. */
#include <string.h>

#include "console/programs/node/node_programs.h"
#include "console/programs/program.h"
#include "console/terminal/render.h"
#include "net/tls/authority.h"
#include "node/profile.h"
#include "script/config.h"

int config_program(const struct program_options *o)
{
    const char *verb = o->argc > 0 ? o->argv[0] : "";
    bool show = strcmp(verb, "show") == 0;
    if (strcmp(verb, "password") == 0 && o->argc == 1) {
        return password_main();
    }
    if ((!show && strcmp(verb, "check") != 0) || o->argc > 2) {
        return usage_error(
            "config", "config takes `check` or `show` and at most one profile, or `password`", "");
    }
    struct error e;
    struct config config;
    if (config_load(o->file, o->argc == 2 ? o->argv[1] : o->profile, &config, &e) != 0) {
        render_error(&e, SPAN_EMPTY);
        return EXIT_FAILED;
    }
    if (show) {
        struct render *render;
        if (render_new(o->format, stdout, &render, &e) != 0) {
            config_free(&config);
            return program_fail(&e);
        }
        render_print(render, buf_span(&config.json), SPAN_EMPTY);
        render_free(render);
    } else if (profile_check(&config, &e) != 0) {
        config_free(&config);
        render_error(&e, SPAN_EMPTY);
        return EXIT_FAILED;
    } else {
        (void)printf("%s is valid: profile %s has %zu node%s\n", config.file, config.profile,
                     config.nodes_count, config.nodes_count == 1 ? "" : "s");
    }
    config_free(&config);
    return EXIT_DONE;
}

/* Prints the certificate of the cluster's own CA, which clients need in order to trust the nodes.
 * While the cluster secret is being rotated, it prints one certificate for each secret. */
static int print_authority(const struct config *config, struct error *e)
{
    struct buf text = BUF_INIT;
    /* The cluster has its own CA only if TLS is on and no certificate file is configured. */
    if (!config->tls.on || config->tls.certificate != NULL) {
        (void)error_set(e, ERR_NOTFOUND,
                        "%s: %s.tls is not \"auto\", so the cluster has no CA of its own",
                        config->file, config->profile);
        error_hint(e, "give clients the certificate of the CA that signed your certificate");
        return ERR_NOTFOUND;
    }
    int code = authority_check_secret(config_secret(config, 0), e);
    for (size_t i = 0; code == 0 && config->secrets[i] != NULL; i++) {
        struct authority *a;
        code = authority_new(config_secret(config, i), &a, e);
        code = code != 0 ? code : authority_print(a, &text, e);
        authority_free(a);
    }
    if (code == 0) {
        (void)fwrite(text.data, 1, text.len, stdout);
    }
    buf_free(&text);
    return code;
}

int tls_program(const struct program_options *o)
{
    /* argv[0] is "ca", and the optional argv[1] names the profile. */
    if (o->argc > 2) {
        return usage_error("tls", "tls takes `ca` and at most one profile", "");
    }
    struct error e;
    struct config config;
    error_clear(&e);
    if (config_load(o->file, o->argc == 2 ? o->argv[1] : o->profile, &config, &e) != 0) {
        render_error(&e, SPAN_EMPTY);
        return EXIT_FAILED;
    }
    int code = print_authority(&config, &e);
    config_free(&config);
    return code == 0 ? EXIT_DONE : program_fail(&e);
}
