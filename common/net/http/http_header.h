/* The headers of an HTTP message, kept as text with one line "name:value\n" for each. */
#ifndef ORDEM_HTTP_HEADER_H
#define ORDEM_HTTP_HEADER_H

#include "common/base/text.h"

#include <llhttp.h>

/* Callbacks for the end of a name and the end of a value. `parser->data` is the struct buffer that collects
 * the headers. */
int http_header_end_name(llhttp_t *parser);
int http_header_end_value(llhttp_t *parser);

/* The trimmed value of the first header of that name, in any letter case. Its bytes are nullptr if there is
 * none. */
struct text http_header_get(struct text headers, const char *name);

/* True for a cross-site request, unless the user follows a link. Any web page can make a visitor's browser
 * send requests to a private address. Browsers mark these with Sec-Fetch-Site (W3C Fetch Metadata; only to
 * localhost and over TLS) or Origin (RFC 6454). Other clients send neither header and are trusted. */
bool http_is_cross_site(struct text headers, struct text method);

/* True if a browser has sent the request: every browser's User-Agent begins with "Mozilla/", and a page that
 * writes also sends Origin. */
bool http_is_from_browser(struct text headers);

#endif
