#include "parte5-chat/secrets/tokens.h"

#include "common/base/uuid.h"
#include "common/base/words.h"
#include "common/json/json.h"
#include "common/system/directory.h"
#include "common/system/file.h"

#include <errno.h>
#include <fcntl.h>
#include <jwt.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

struct claims {
    char user[NAME_MAX_LENGTH + 1];
    long issued_s, expires_s;
};

/* Returns false if `name` is nullptr or not a valid name. */
static bool set_user(struct claims *claims, const char *name)
{
    if (name == nullptr || name_check(text_of(name), "user", nullptr) != 0) {
        return false;
    }
    snprintf(claims->user, sizeof claims->user, "%s", name);
    return true;
}

/* libjwt 3 replaced the whole API, so sign and verify exist twice. sign returns a token that the caller
 * frees, or nullptr. verify checks the signature and reads `user` and `exp`. */
#if defined(JWT_VERSION_MAJOR) && JWT_VERSION_MAJOR >= 3

/* ---- libjwt 3 ---- */

/* This version accepts keys only as JSON Web Keys (RFC 7517). */
static jwk_set_t *import_key(const struct token_key *key)
{
    char base64[2 * TOKEN_KEY_MAX];
    char json[sizeof base64 + 32];

    sodium_bin2base64(base64, sizeof base64, key->bytes, (size_t)key->length,
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    snprintf(json, sizeof json, "{\"kty\":\"oct\",\"k\":\"%s\"}", base64);
    jwk_set_t *keys = jwks_create(json);
    sodium_memzero(base64, sizeof base64);
    sodium_memzero(json, sizeof json);
    return keys;
}

static char *sign(const struct token_key *key, const struct claims *claims)
{
    jwt_value_t user = {.type = JWT_VALUE_STR, .name = "user", .str_val = claims->user};
    jwt_value_t issued = {.type = JWT_VALUE_INT, .name = "iat", .int_val = claims->issued_s};
    jwt_value_t expires = {.type = JWT_VALUE_INT, .name = "exp", .int_val = claims->expires_s};
    jwk_set_t *keys = import_key(key);
    jwt_builder_t *builder = jwt_builder_new();
    bool ready = keys != nullptr && builder != nullptr && jwt_builder_enable_iat(builder, 0) >= 0 &&
                 jwt_builder_setkey(builder, JWT_ALG_HS256, jwks_item_get(keys, 0)) == 0 &&
                 jwt_builder_claim_set(builder, &user) == 0 && jwt_builder_claim_set(builder, &issued) == 0 &&
                 jwt_builder_claim_set(builder, &expires) == 0;
    char *token = ready ? jwt_builder_generate(builder) : nullptr;

    jwt_builder_free(builder);
    jwks_free(keys);
    return token;
}

/* libjwt calls this before it checks the signature. Any result but 0 rejects the token. */
static int read_claims(jwt_t *jwt, jwt_config_t *config)
{
    struct claims *claims = config->ctx;
    jwt_value_t user = {.type = JWT_VALUE_STR, .name = "user"};
    jwt_value_t expires = {.type = JWT_VALUE_INT, .name = "exp"};
    bool valid = jwt_get_alg(jwt) == JWT_ALG_HS256 && jwt_claim_get(jwt, &user) == 0 &&
                 jwt_claim_get(jwt, &expires) == 0 && set_user(claims, user.str_val);

    claims->expires_s = (long)expires.int_val;
    return valid ? 0 : 1;
}

static bool verify(const struct token_key *key, const char *token, struct claims *claims)
{
    jwk_set_t *keys = import_key(key);
    jwt_checker_t *checker = jwt_checker_new();
    bool valid = keys != nullptr && checker != nullptr &&
                 jwt_checker_setkey(checker, JWT_ALG_HS256, jwks_item_get(keys, 0)) == 0 &&
                 jwt_checker_time_leeway(checker, JWT_CLAIM_EXP, -1) == 0 && /* token_check compares `exp` */
                 jwt_checker_setcb(checker, read_claims, claims) == 0 &&
                 jwt_checker_verify(checker, token) == 0;

    jwt_checker_free(checker);
    jwks_free(keys);
    return valid;
}

#else

/* ---- libjwt 1 and 2 ---- */

static char *sign(const struct token_key *key, const struct claims *claims)
{
    jwt_t *jwt = nullptr;
    bool ready = jwt_new(&jwt) == 0 && jwt_set_alg(jwt, JWT_ALG_HS256, key->bytes, key->length) == 0 &&
                 jwt_add_grant(jwt, "user", claims->user) == 0 &&
                 jwt_add_grant_int(jwt, "iat", claims->issued_s) == 0 &&
                 jwt_add_grant_int(jwt, "exp", claims->expires_s) == 0;
    char *token = ready ? jwt_encode_str(jwt) : nullptr;

    jwt_free(jwt);
    return token;
}

/* These versions use the algorithm that the token names, even `none`, and would read the secret as an RSA
 * key. So the header is checked first, and without libjwt, because version 2 decodes no signed token without
 * a key. */
static bool names_hs256(struct text token)
{
    struct text base64 = text_take(&token, '.');
    unsigned char json[CHAT_TOKEN_MAX];
    size_t length;
    struct json_object header = {};
    bool read = sodium_base642bin(json, sizeof json, base64.bytes, base64.length, "=", &length, nullptr,
                                  sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0 &&
                json_object_read(&header, (struct text){(const char *)json, length}, nullptr) == 0;
    const struct json_member *algorithm = read ? json_object_get(&header, "alg") : nullptr;
    bool named = algorithm != nullptr && algorithm->kind == JSON_STRING && text_is(algorithm->text, "HS256");

    json_object_free(&header);
    return named;
}

static bool verify(const struct token_key *key, const char *token, struct claims *claims)
{
    jwt_t *jwt = nullptr;
    bool valid = names_hs256(text_of(token)) && jwt_decode(&jwt, token, key->bytes, key->length) == 0 &&
                 jwt_get_alg(jwt) == JWT_ALG_HS256 && set_user(claims, jwt_get_grant(jwt, "user"));

    if (valid) {
        errno = 0;
        claims->expires_s = jwt_get_grant_int(jwt, "exp");
        valid = errno == 0;
    }
    jwt_free(jwt);
    return valid;
}

#endif

/* ---- tokens ---- */

int token_make(const struct token_key *key, struct text user, int64_t now_s, int64_t lifetime_s,
               struct token *token, struct error *error)
{
    struct claims claims = {.issued_s = (long)now_s, .expires_s = (long)(now_s + lifetime_s)};

    text_copy(claims.user, sizeof claims.user, user);
    char *encoded = sign(key, &claims);
    if (encoded == nullptr) {
        return error_set(error, ERROR_PROCESS, "libjwt cannot sign a token");
    }
    snprintf(token->text, sizeof token->text, "%s", encoded);
    sodium_memzero(encoded, strlen(encoded));
    free(encoded);
    return 0;
}

bool token_check(const struct token_key *key, struct text token, int64_t now_s,
                 char user[NAME_MAX_LENGTH + 1])
{
    struct token copy;
    struct claims claims = {};

    if (token.length == 0 || token.length > CHAT_TOKEN_MAX ||
        memchr(token.bytes, '\0', token.length) != nullptr) {
        return false;
    }
    text_copy(copy.text, sizeof copy.text, token);
    bool valid = verify(key, copy.text, &claims) && now_s < claims.expires_s;
    if (valid) {
        memcpy(user, claims.user, sizeof claims.user);
    }
    sodium_memzero(&copy, sizeof copy);
    return valid;
}

/* ---- the secret ---- */

#define FILE_KEY_LENGTH 32
#define FILE_LENGTH     (2 * FILE_KEY_LENGTH + 1) /* the key in hexadecimal digits, and a line break */

int token_key_from_text(struct token_key *key, struct text secret, struct error *error)
{
    if (secret.length < TOKEN_KEY_MIN || secret.length > TOKEN_KEY_MAX) {
        return error_set(error, ERROR_CONFIG, "JWT_SECRET has %zu bytes, but must have %d to %d",
                         secret.length, TOKEN_KEY_MIN, TOKEN_KEY_MAX);
    }
    memcpy(key->bytes, secret.bytes, secret.length);
    key->length = (int)secret.length;
    return 0;
}

static int refuse(const char *path, const char *why, struct error *error)
{
    return error_set_because(error, ERROR_FILE, why, "%.240s cannot be used", path);
}

static int refuse_errno(const char *path, int reason, struct error *error)
{
    return error_set_errno(error, ERROR_FILE, reason, "%.240s cannot be used", path);
}

/* Writes a random key to a temporary file and links that to `path`. Readers never see a partial file, and the
 * first of several writers wins. Returns 0 or an errno. */
static int make_file(const char *folder, const char *path)
{
    const char *fresh = PATH_OF("%s.%s", path, uuid_new().text);
    unsigned char bytes[FILE_KEY_LENGTH];
    char digits[FILE_LENGTH];

    randombytes_buf(bytes, sizeof bytes);
    sodium_bin2hex(digits, sizeof digits, bytes, sizeof bytes);
    digits[FILE_LENGTH - 1] = '\n';
    int reason = file_replace(fresh, (struct text){digits, FILE_LENGTH}, 0600);
    sodium_memzero(bytes, sizeof bytes);
    sodium_memzero(digits, sizeof digits);
    if (reason == 0 && link(fresh, path) != 0 && errno != EEXIST) {
        reason = errno;
    }
    unlink(fresh);
    if (reason != 0) {
        return reason;
    }
    return directory_flush(folder);
}

static int read_key(int descriptor, const char *path, struct token_key *key, struct error *error)
{
    char digits[FILE_LENGTH + 1];
    struct stat status;

    if (fstat(descriptor, &status) != 0) {
        return refuse_errno(path, errno, error);
    }
    if (!S_ISREG(status.st_mode)) {
        return refuse(path, N_("not a file"), error);
    }
    if ((status.st_mode & 077) != 0) {
        return refuse(path,
                      N_("other users can read or write it: run chmod 600; if chmod has no "
                         "effect there, set JWT_SECRET"),
                      error);
    }
    /* Without an end pointer, sodium_hex2bin fails unless all characters are digits. */
    bool valid =
        read(descriptor, digits, sizeof digits) == FILE_LENGTH && digits[FILE_LENGTH - 1] == '\n' &&
        sodium_hex2bin(key->bytes, FILE_KEY_LENGTH, digits, FILE_LENGTH - 1, nullptr, nullptr, nullptr) == 0;
    key->length = FILE_KEY_LENGTH;
    sodium_memzero(digits, sizeof digits);
    if (!valid) {
        return refuse(path, N_("it must contain one line of 64 hexadecimal digits"), error);
    }
    return 0;
}

int token_key_from_folder(struct token_key *key, const char *folder, struct error *error)
{
    char path[PATH_MAX];

    /* make_file appends a dot and a UUID to the path. */
    if (snprintf(path, sizeof path, "%s/jwt_secret", folder) > (int)sizeof path - UUID_LENGTH - 2) {
        return refuse_errno(folder, ENAMETOOLONG, error);
    }
    if (access(path, F_OK) != 0 && errno == ENOENT) {
        int reason = make_file(folder, path);
        if (reason != 0) {
            return refuse_errno(path, reason, error);
        }
    }
    int descriptor = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (descriptor < 0) {
        return refuse_errno(path, errno, error);
    }
    int code = read_key(descriptor, path, key, error);
    close(descriptor);
    return code;
}
