#include "unit/policy/commands.h"

void assert_ends(struct play *p, const struct span *words, size_t n, const char *end)
{
    struct call call = { 0 };
    struct policy_response a = { 0 };
    struct policy_user user = { .access = ACCESS_ADMIN };
    assert_int_equal(call_parse(p->registry, n, words, &call, NULL), 0);
    play_evaluate(p, &call, false, &user, &a);
    assert_int_equal(a.code, 0);
    buf_put_u8(&a.json, 0);
    const char *at = strstr((char *)a.json.data, ",{\"more\":true,\"next\":\"");
    assert_non_null(at);
    assert_string_equal(at, end);
    policy_response_free(&a);
    call_free(&call);
}
