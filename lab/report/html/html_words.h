/* The texts of the report page. Its scripts look them up by name, and fill in {0} and {1}. */
#ifndef ORDEM_HTML_WORDS_H
#define ORDEM_HTML_WORDS_H

#include "common/json/document.h"

/* Returns an object with all texts in the user's language. The caller owns it. */
cJSON *html_translate_words(void);

#endif
