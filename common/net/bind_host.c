#include "common/net/bind_host.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/log/group_folder.h"

#include <netdb.h>

/* Rewrites a numeric address in the form that getnameinfo gives it. Returns false for any other text. */
static bool normalise_address(struct bind_host *host)
{
    struct sockaddr_storage address;

    if (uv_ip4_addr(host->text, 0, (struct sockaddr_in *)&address) != 0 &&
        uv_ip6_addr(host->text, 0, (struct sockaddr_in6 *)&address) != 0) {
        return false;
    }
    return getnameinfo((const struct sockaddr *)&address, sizeof address, host->text, sizeof host->text,
                       nullptr, 0, NI_NUMERICHOST) == 0;
}

int bind_host_read(struct bind_host *host, struct error *error)
{
    const char *setting = config_text("BIND_HOST", BIND_LOOPBACK);
    struct text text = text_of(setting);

    if (text.bytes[0] == '[' && text.bytes[text.length - 1] == ']') {
        text = (struct text){text.bytes + 1, text.length - 2};
    }
    text_copy(host->text, sizeof host->text, text);
    if (!text_is_one_of(text, BIND_LOOPBACK " *") && !normalise_address(host)) {
        return error_set(error, ERROR_CONFIG,
                         "BIND_HOST is \"%.60s\": it must be 0.0.0.0 for all addresses, localhost, or an IP "
                         "address of this machine",
                         setting);
    }
    if (text_is_one_of(text_of(host->text), "* ::")) {
        *host = (struct bind_host){BIND_ALL};
    }
    return 0;
}

bool bind_host_is_loopback(const struct bind_host *host)
{
    struct text text = text_of(host->text);

    return text_is_one_of(text, BIND_LOOPBACK " ::1") || text_skip(&text, "127.");
}

/* True if a connection to this address reaches a process that listens on `host`, which is not BIND_ALL. */
static bool listens_on(const struct bind_host *host, const struct addrinfo *address)
{
    char name[sizeof host->text] = "";

    (void)getnameinfo(address->ai_addr, address->ai_addrlen, name, sizeof name, nullptr, 0, NI_NUMERICHOST);
    const char *reached = strcmp(name, "0.0.0.0") == 0 ? "127.0.0.1" : name; /* as Linux connects */
    if (strcmp(host->text, BIND_LOOPBACK) == 0) {
        return text_is_one_of(text_of(reached), "127.0.0.1 ::1 ::");
    }
    return strcmp(host->text, reached) == 0;
}

int bind_host_check_own(const struct target *own, const char *variable, struct error *error)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *addresses;
    struct bind_host host;
    bool listens = false;

    if (bind_host_read(&host, error) != 0) {
        return ERROR_CONFIG;
    }
    if (strcmp(host.text, BIND_ALL) == 0 || getaddrinfo(own->host, nullptr, &hints, &addresses) != 0) {
        return 0;
    }
    for (const struct addrinfo *each = addresses; each != nullptr; each = each->ai_next) {
        listens = listens || listens_on(&host, each);
    }
    freeaddrinfo(addresses);
    if (!listens) {
        return error_set(error, ERROR_CONFIG,
                         "%s gives this process the address %.100s, but it listens only on %s: set "
                         "BIND_HOST=0.0.0.0 to accept other machines",
                         variable, own->authority, host.text);
    }
    return 0;
}

bool bind_host_is_needed_at(const char *address)
{
    bool is_under_compose = config_text(GROUP_FOLDER_VARIABLE, nullptr) != nullptr;
    struct target target;

    return !is_under_compose && target_read(&target, address, nullptr) == 0 && !target_is_local(&target);
}

void bind_host_explain_refusal(struct error *error, const struct target *target, const char *why)
{
    if (strcmp(why, uv_strerror(UV_ECONNREFUSED)) == 0 && bind_host_is_needed_at(target->authority)) {
        error_because(error, N_("start that process with BIND_HOST=0.0.0.0"));
    }
}
