#ifndef ORDEM_WINDOWS_LAST_ERROR_H
#define ORDEM_WINDOWS_LAST_ERROR_H

/* The errno that is closest to GetLastError(). */
int last_error_as_errno(void);

#endif
