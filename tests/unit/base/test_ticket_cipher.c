/* Tests the conversion between ticket identities and codes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/ticket_cipher.h"

static const uint8_t key[TICKET_KEY_BYTES] = {
    1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16
};

static struct ticket_id id_of(const char *order, int64_t serial)
{
    struct ticket_id id = { .serial = serial };
    memcpy(id.order, order, TICKET_ORDER_BYTES);
    return id;
}

static void assert_decrypts_to(struct span text, struct ticket_id expected)
{
    struct ticket_id id;
    assert_true(ticket_decrypt(key, text, &id));
    assert_memory_equal(id.order, expected.order, TICKET_ORDER_BYTES);
    assert_int_equal(id.serial, expected.serial);
}

/* The expected code comes from an independent implementation. Printed tickets depend on it. */
static void keeps_the_code_of_a_known_ticket(void **state)
{
    (void)state;
    struct ticket_id id = id_of("5Y31KG22REDAN", 2);
    char code[1][TICKET_CODE_BYTES];
    assert_true(ticket_encrypt(key, &id, 1, code));
    assert_memory_equal(code[0], "HF9F9-ZR5BX-Z3PSX-4VPZA", TICKET_CODE_BYTES);
    assert_decrypts_to(span_of(" hf9f9zr5bx z3psx-4vpza "), id);
}

static void decrypts_what_it_encrypts(void **state)
{
    (void)state;
    static const char digits[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    uint64_t seed = 1;
    for (int i = 0; i < 2000; i++) {
        struct ticket_id id;
        char code[1][TICKET_CODE_BYTES];
        for (int k = 0; k < TICKET_ORDER_BYTES; k++) {
            seed = seed * 6364136223846793005u + 1442695040888963407u;
            id.order[k] = digits[seed >> 59];
        }
        id.serial = i == 0 ? TICKET_SERIAL_MAX : (int64_t)(seed >> 20) & TICKET_SERIAL_MAX;
        assert_true(ticket_encrypt(key, &id, 1, code));
        assert_true(ticket_code_within(span_make(code[0], TICKET_CODE_BYTES)));
        assert_decrypts_to(span_make(code[0], TICKET_CODE_BYTES), id);
    }
}

static void rejects_text_that_is_not_a_code(void **state)
{
    (void)state;
    static const char *const texts[] = { "",
                                         "5Y31KG22REDAN",
                                         "AAAAA-AAAAA-AAAAA-AAAA",
                                         "AAAAA-AAAAA-AAAAA-AAAAAA",
                                         "AAAAA-AAAAA-AAAAA-AAAAU",
                                         "AAAAA-AAAAA-AAAAA-AAA\xc3\x84" };
    struct ticket_id id;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        assert_false(ticket_decrypt(key, span_of(texts[i]), &id));
    }
    assert_false(ticket_code_valid(span_make("AAAAAAAAAAAAAAAAAAA\0", 20)));
    assert_false(ticket_code_within(span_of("123e4567-e89b-12d3-a456-426614174000")));
    assert_true(ticket_code_within(span_of("{\"code\":\"AAAAA-AAAAA-AAAAA-AAAAA\"}")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keeps_the_code_of_a_known_ticket),
        cmocka_unit_test(decrypts_what_it_encrypts),
        cmocka_unit_test(rejects_text_that_is_not_a_code),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
