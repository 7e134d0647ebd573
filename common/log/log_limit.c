#include "common/log/log_limit.h"

bool log_limit_admit(struct log_limit *limit, uint64_t now_ms)
{
    /* No new window starts before the suppressed warnings are reported, so that their count comes first in
     * the log. */
    if (now_ms >= limit->window_end_ms && limit->suppressed == 0) {
        *limit = (struct log_limit){.window_end_ms = now_ms + LOG_LIMIT_WINDOW_MS};
    }
    if (limit->written < LOG_LIMIT_BURST) {
        limit->written++;
        return true;
    }
    limit->suppressed++;
    return false;
}

uint64_t log_limit_take_suppressed(struct log_limit *limit, uint64_t now_ms, bool at_once)
{
    if (limit->suppressed == 0 || (now_ms < limit->window_end_ms && !at_once)) {
        return 0;
    }
    uint64_t suppressed = limit->suppressed;
    /* The next window starts full: a continuing flood logs only one count in each window. */
    *limit = (struct log_limit){.window_end_ms = now_ms + LOG_LIMIT_WINDOW_MS, .written = LOG_LIMIT_BURST};
    return suppressed;
}
