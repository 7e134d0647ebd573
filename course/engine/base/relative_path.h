#ifndef ORDEM_ENGINE_RELATIVE_PATH_H
#define ORDEM_ENGINE_RELATIVE_PATH_H

/* The path from an absolute folder to an absolute path, as a symbol's string. Returns `to` if the two are on
 * different drives or servers of Windows. */
const char *relative_path(const char *from, const char *to);

#endif
