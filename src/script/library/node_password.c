/* Computes slow password hashes on a background thread. Only one runs at a time in the process, so
 * that a flood of logins does not take the threads that disk I/O needs. */
#include "script/library/node_password.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <zxcvbn.h>

#include "base/pbkdf2.h"
#include "script/tasks/task.h"

#define SALT_BYTES_MAX  64
#define ITERATIONS_MAX  10000000
/* Only this much of a password is rated, so that the estimate does not delay the event loop. */
#define RATED_BYTES_MAX 48
#define WORDS_MAX       32

struct hash_job {
    struct env_job job;
    struct await *await;
    char password[PASSWORD_BYTES_MAX];
    unsigned char salt[SALT_BYTES_MAX], hash[SHA256_BYTES];
    size_t password_len, salt_len;
    unsigned iterations;
    bool ok;
};

static atomic_flag is_hashing = ATOMIC_FLAG_INIT;

static void compute(struct env_job *job)
{
    struct hash_job *j = job->arg;
    j->ok = pbkdf2(span_make(j->password, j->password_len), j->salt, j->salt_len, j->iterations,
                   j->hash);
}

static void on_computed(struct env_job *job)
{
    struct hash_job *j = job->arg;
    struct await *a = j->await;
    char hex[2 * SHA256_BYTES];
    atomic_flag_clear(&is_hashing);
    hash_put_hex(j->hash, sizeof j->hash, hex);
    buf_printf(&a->json, "\"%.*s\"", (int)sizeof hex, hex);
    a->code = j->ok && !a->json.failed ? 0 : ERR_NOMEM;
    explicit_bzero(j, sizeof *j);
    mem_free(j);
    await_ready(a);
}

int node_hash_password(lua_State *L)
{
    struct env *env = script_vm(L)->scripts->env;
    size_t password_len, salt_len;
    const char *password = luaL_checklstring(L, 1, &password_len);
    const char *salt = luaL_checklstring(L, 2, &salt_len);
    lua_Integer iterations = luaL_checkinteger(L, 3);
    luaL_argcheck(L, password_len <= PASSWORD_BYTES_MAX, 1, "is too long");
    luaL_argcheck(L, salt_len <= SALT_BYTES_MAX, 2, "is too long");
    luaL_argcheck(L, iterations >= 1 && iterations <= ITERATIONS_MAX, 3, "is out of range");
    struct await *a = await_begin(L);
    if (atomic_flag_test_and_set(&is_hashing)) {
        a->code = ERR_BUSY;
        return await_error(L, a);
    }
    struct hash_job *j = mem_must_alloc(sizeof *j);
    *j = (struct hash_job){ .job = { .run = compute, .done = on_computed, .arg = j },
                            .await = a,
                            .password_len = password_len,
                            .salt_len = salt_len,
                            .iterations = (unsigned)iterations };
    memcpy(j->password, password, password_len);
    memcpy(j->salt, salt, salt_len);
    env->ops->job(env, &j->job);
    return await_yield(L, a, await_resume_json);
}

double password_bits(const char *password, const char **words)
{
    char rated[RATED_BYTES_MAX + 1];
    (void)snprintf(rated, sizeof rated, "%.*s", RATED_BYTES_MAX, password);
    double bits = ZxcvbnMatch(rated, words, NULL);
    explicit_bzero(rated, sizeof rated);
    return bits;
}

int node_password_bits(lua_State *L)
{
    const char *password = luaL_checkstring(L, 1), *words[WORDS_MAX + 1] = { NULL };
    luaL_checktype(L, 2, LUA_TTABLE);
    luaL_checkstack(L, WORDS_MAX + 1, NULL);
    for (int i = 0; i < WORDS_MAX && lua_rawgeti(L, 2, i + 1) == LUA_TSTRING; i++) {
        words[i] = lua_tostring(L, -1);
    }
    lua_pushnumber(L, password_bits(password, words));
    return 1;
}
