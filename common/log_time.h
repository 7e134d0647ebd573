#include "common/clock.h"
#define log_time_read clock_parse_any
