/* common/net/http/http_header: which requests a browser sends for another site's page. */
#include "common/net/http/http_header.h"
#include "tests/unit/unit.h"

#include <stdio.h>

struct request {
    const char *method, *headers; /* "name: value" lines */
    bool is_cross_site;
};

static void cross_site_requests_are_recognised(void **)
{
    static const struct request requests[] = {
        {"POST", "Host: localhost:8001\n", false}, /* curl */
        {"POST", "Host: localhost:8001\nOrigin: http://localhost:8001\n", false},
        {"POST", "ORIGIN: https://lab.example\nHost: lab.example\n", false},
        {"POST", "Host: localhost:8001\nOrigin: http://localhost:3000\n", true},
        {"POST", "Host: localhost:8001\nOrigin: http://evil.example\n", true},
        {"POST", "Host: localhost:8001\nOrigin: null\n", true},
        {"GET", "Host: localhost:8001\nOrigin: http://evil.example\n", true},
        {"GET", "Host: localhost:8001\nSec-Fetch-Site: none\nSec-Fetch-Mode: navigate\n", false},
        {"GET", "Host: localhost:8001\nSec-Fetch-Site: cross-site\nSec-Fetch-Mode: navigate\n", false},
        {"GET", "Host: localhost:8001\nSec-Fetch-Site: cross-site\nSec-Fetch-Mode: no-cors\n", true},
        {"POST", "Host: localhost:8001\nSec-Fetch-Site: cross-site\nSec-Fetch-Mode: navigate\n", true},
        {"POST", "Host: localhost:8001\nSec-Fetch-Site: same-site\nSec-Fetch-Mode: cors\n", true},
        {"POST", "Host: proxy\nOrigin: http://localhost:8501\nSec-Fetch-Site: same-origin\n", false},
    };

    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        if (http_is_cross_site(text_of(requests[i].headers), text_of(requests[i].method)) !=
            requests[i].is_cross_site) {
            fail_msg("%s %s", requests[i].method, requests[i].headers);
        }
    }
}

static void a_long_origin_is_compared_to_its_end(void **)
{
    char headers[600];

    snprintf(headers, sizeof headers, "Host:%0224d\nOrigin:http://%0224d\n", 1, 2);
    assert_true(http_is_cross_site(text_of(headers), text_of("POST")));
    snprintf(headers, sizeof headers, "Origin:http://%0224d\n", 1);
    assert_true(http_is_cross_site(text_of(headers), text_of("POST")));
}

UNIT_MAIN(cmocka_unit_test(cross_site_requests_are_recognised),
          cmocka_unit_test(a_long_origin_is_compared_to_its_end))
