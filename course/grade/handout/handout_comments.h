/* Translates the comments of a skeleton, line by line. course/page/ui/contents.js does the same in the page.
 */
#ifndef ORDEM_HANDOUT_COMMENTS_H
#define ORDEM_HANDOUT_COMMENTS_H

#include "course/engine/exercise/exercise.h"

/* Lines "English | Portuguese", in exercises/lib. An exercise may add its own, in its folder. */
#define COMMENTS_FILE "comments.txt"

/* Appends the skeleton with comments in Portuguese. A line without a translation stays as it is. */
void handout_translate_comments(struct buffer *out, const struct exercise *exercise, struct text skeleton);

#endif
