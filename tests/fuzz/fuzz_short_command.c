/* Treats any bytes as a short program treats a message. An accepted command must be accepted again after the
 * sequencer has numbered and forwarded it. */
#include "common/short/short.h"
#include "tests/fuzz/fuzz.h"

#include <locale.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cJSON *command = cJSON_ParseWithLength((const char *)data, size);

    setlocale(LC_CTYPE, "C.UTF-8");
    if (command_check(command) == nullptr) {
        assert(command_seq(command) >= 0 && command_seq(command) <= SEQ_MAX);
        command_set_number(command, "seq", 7);

        char *json = cJSON_PrintUnformatted(command);
        cJSON *again = cJSON_Parse(json);
        assert(command_check(again) == nullptr && command_seq(again) == 7);
        cJSON_Delete(again);
        free(json);
    }
    cJSON_Delete(command);
    return 0;
}
