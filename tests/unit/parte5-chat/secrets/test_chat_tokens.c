/* parte5-chat/secrets/tokens: valid tokens, and many invalid ones. */
#include "parte5-chat/secrets/tokens.h"

#include "common/memory.h"
#include "tests/unit/unit.h"

#include <jwt.h>
#include <sodium.h>
#include <stdlib.h>

#define SECRET     "0123456789abcdef0123456789abcdef"
#define NOW        INT64_C(1763689000)
#define LIFETIME_S 28800

static struct token_key key_of(const char *secret)
{
    struct token_key key;

    assert_int_equal(token_key_from_text(&key, text_of(secret), nullptr), 0);
    return key;
}

static struct token token_of(const char *user)
{
    struct token_key key = key_of(SECRET);
    struct token token;

    assert_int_equal(token_make(&key, text_of(user), NOW, LIFETIME_S, &token, nullptr), 0);
    return token;
}

static bool is_valid(const char *token, int64_t now_s)
{
    struct token_key key = key_of(SECRET);
    char user[NAME_MAX_LENGTH + 1];

    return token_check(&key, text_of(token), now_s, user);
}

/* Makes a token of any shape, with a valid signature. */
static char *signed_token(const char *head, const char *claims, const char *secret)
{
    char part[2][2000];
    char *token = memory_new(5000);
    unsigned char signature[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_state state;
    const int variant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;

    sodium_bin2base64(part[0], sizeof part[0], (const unsigned char *)head, strlen(head), variant);
    sodium_bin2base64(part[1], sizeof part[1], (const unsigned char *)claims, strlen(claims), variant);
    int length = snprintf(token, 5000, "%s.%s", part[0], part[1]);
    crypto_auth_hmacsha256_init(&state, (const unsigned char *)secret, strlen(secret));
    crypto_auth_hmacsha256_update(&state, (const unsigned char *)token, (unsigned long long)length);
    crypto_auth_hmacsha256_final(&state, signature);
    token[length++] = '.';
    sodium_bin2base64(token + length, 5000 - (size_t)length, signature, sizeof signature, variant);
    return token;
}

static bool is_valid_when_signed(const char *head, const char *claims)
{
    char *token = signed_token(head, claims, SECRET);
    bool good = is_valid(token, NOW);

    free(token);
    return good;
}

static void a_token_names_its_user(void **)
{
    static const char *const users[] = {"ana", "Jo\xc3\xa3o da Silva", "\"},{", "a", "\xe2\x98\x95"};
    struct token_key key = key_of(SECRET);

    for (size_t i = 0; i < COUNT_OF(users); i++) {
        struct token token = token_of(users[i]);
        char user[NAME_MAX_LENGTH + 1] = "";
        assert_true(token_check(&key, text_of(token.text), NOW, user));
        assert_string_equal(user, users[i]);
    }
}

static void a_token_expires(void **)
{
    struct token token = token_of("ana");

    assert_true(is_valid(token.text, NOW + LIFETIME_S - 1));
    assert_false(is_valid(token.text, NOW + LIFETIME_S));
    assert_false(is_valid(token.text, INT64_MAX));
}

static void an_altered_token_is_refused(void **)
{
    struct token token = token_of("ana");
    size_t length = strlen(token.text);

    for (size_t i = 0; i < length; i++) {
        struct token altered = token;
        altered.text[i] = altered.text[i] == 'A' ? 'B' : 'A';
        assert_false(is_valid(altered.text, NOW));
        altered = token;
        altered.text[i] = '\0'; /* cut */
        assert_false(is_valid(altered.text, NOW));
    }

    token.text[length] = 'A';
    token.text[length + 1] = '\0';
    assert_false(is_valid(token.text, NOW));
}

static void a_token_signed_with_another_secret_is_refused(void **)
{
    struct token_key other = key_of("another secret, of 32 characters");
    struct token token;

    assert_int_equal(token_make(&other, text_of("ana"), NOW, LIFETIME_S, &token, nullptr), 0);
    assert_false(is_valid(token.text, NOW));
}

static void only_hs256_is_accepted(void **)
{
    static const char claims[] = "{\"exp\":1763699000,\"user\":\"ana\"}";
    static const char *const heads[] = {"{\"alg\":\"none\"}",
                                        "{\"alg\":\"None\"}",
                                        "{\"alg\":\"hs256\"}",
                                        "{\"alg\":\"HS384\"}",
                                        "{\"alg\":\"HS512\"}",
                                        "{\"alg\":\"RS256\"}",
                                        "{\"alg\":\"ES256\"}",
                                        "{\"alg\":\"XY256\"}",
                                        "{\"alg\":7}",
                                        "{\"alg\":null}",
                                        "{\"alg\":[]}",
                                        "{\"alg\":\"\"}",
                                        "{\"typ\":\"JWT\"}",
                                        "{}",
                                        "[]",
                                        ""};

    /* The valid token, from which the others differ only in the head. */
    assert_true(is_valid_when_signed("{\"alg\":\"HS256\"}", claims));
    for (size_t i = 0; i < COUNT_OF(heads); i++) {
        char *token = signed_token(heads[i], claims, SECRET);
        assert_false(is_valid(token, NOW));
        strrchr(token, '.')[1] = '\0'; /* "none" normally has no signature */
        assert_false(is_valid(token, NOW));
        *strrchr(token, '.') = '\0';
        assert_false(is_valid(token, NOW));
        free(token);
    }
}

/* libjwt also supports RSA signatures. The check must not use the secret as an RSA key. */
static void the_secret_is_never_used_as_a_public_key(void **)
{
    static const char pem[] = "-----BEGIN PUBLIC KEY-----\n"
                              "MCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=\n"
                              "-----END PUBLIC KEY-----\n";
    struct token_key key = key_of(pem);
    char user[NAME_MAX_LENGTH + 1];
    char *token = signed_token("{\"alg\":\"RS256\"}", "{\"exp\":1763699000,\"user\":\"ana\"}", pem);

    assert_false(token_check(&key, text_of(token), NOW, user));
    free(token);
}

static void invalid_claims_are_refused(void **)
{
    static const char *const wrong[] = {
        "{\"user\":\"ana\"}",
        "{\"exp\":1763689000,\"user\":\"ana\"}",
        "{\"exp\":-1,\"user\":\"ana\"}",
        "{\"exp\":0,\"user\":\"ana\"}",
        "{\"exp\":\"1763699000\",\"user\":\"ana\"}",
        "{\"exp\":1763699000.5,\"user\":\"ana\"}",
        "{\"exp\":1e300,\"user\":\"ana\"}",
        "{\"exp\":99999999999999999999,\"user\":\"ana\"}",
        "{\"exp\":null,\"user\":\"ana\"}",
        "{\"exp\":true,\"user\":\"ana\"}",
        "{\"exp\":1763699000}",
        "{\"exp\":1763699000,\"user\":\"\"}",
        "{\"exp\":1763699000,\"user\":7}",
        "{\"exp\":1763699000,\"user\":null}",
        "{\"exp\":1763699000,\"user\":[\"ana\"]}",
        "{\"exp\":1763699000,\"user\":{\"ana\":1}}",
        "{\"exp\":1763699000,\"user\":\"a/b\"}",
        "{\"exp\":1763699000,\"user\":\"a\\u0000b\"}",
        "{\"exp\":1763699000,\"user\":\"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\"}",
        "{\"exp\":1763699000,\"user\":\"ana\"",
        "[]",
        "7",
        ""};

    assert_true(is_valid_when_signed("{\"alg\":\"HS256\"}", "{\"exp\":1763699000,\"user\":\"ana\"}"));
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        assert_false(is_valid_when_signed("{\"alg\":\"HS256\"}", wrong[i]));
    }
}

static void malformed_tokens_are_refused(void **)
{
    struct token_key key = key_of(SECRET);
    char user[NAME_MAX_LENGTH + 1];
    static const char *const wrong[] = {
        "", ".", "..", "...", "....", "x", "a.b.c", "====.====.====", "\x80.\xff.\xfe"};
    char *huge = memory_new(2 * CHAT_TOKEN_MAX);
    struct token token = token_of("ana");

    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        assert_false(is_valid(wrong[i], NOW));
    }

    for (size_t length = CHAT_TOKEN_MAX - 1; length <= 2 * CHAT_TOKEN_MAX; length += CHAT_TOKEN_MAX / 2) {
        memset(huge, 'A', length);
        assert_false(token_check(&key, (struct text){huge, length}, NOW, user));
        memset(huge, '.', length);
        assert_false(token_check(&key, (struct text){huge, length}, NOW, user));
    }

    token.text[3] = '\0'; /* a NUL inside the token */
    assert_false(token_check(&key, (struct text){token.text, 100}, NOW, user));
    free(huge);
}

UNIT_MAIN(cmocka_unit_test(a_token_names_its_user), cmocka_unit_test(a_token_expires),
          cmocka_unit_test(an_altered_token_is_refused),
          cmocka_unit_test(a_token_signed_with_another_secret_is_refused),
          cmocka_unit_test(only_hs256_is_accepted),
          cmocka_unit_test(the_secret_is_never_used_as_a_public_key),
          cmocka_unit_test(invalid_claims_are_refused), cmocka_unit_test(malformed_tokens_are_refused))
