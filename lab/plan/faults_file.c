#include "lab/plan/faults_file.h"

#include "common/json/document.h"
#include "common/system/file.h"

#include <errno.h>
#include <unistd.h>

static void add_if_given(cJSON *settings, const char *name, const char *value)
{
    if (value != NULL) {
        cJSON_AddStringToObject(settings, name, value);
    }
}

int faults_file_write(const struct faults_file *faults, const char *path, struct error *error)
{
    cJSON *settings = cJSON_CreateObject();
    struct buffer json = {0};

    add_if_given(settings, "NET_HOLD", faults->hold);
    add_if_given(settings, "NET_NEXT", faults->next);
    add_if_given(settings, "NET_PARTITION", faults->partition);
    if (faults->is_calm) {
        cJSON_AddNumberToObject(settings, "NET_DELAY_MS", 0);
        cJSON_AddNumberToObject(settings, "NET_DUPLICATE", 0);
        cJSON_AddNumberToObject(settings, "NET_REORDER", 0);
    }
    if (faults->is_calm || faults->loss > 0) {
        cJSON_AddNumberToObject(settings, "NET_LOSS", faults->loss);
    }
    if (faults->seed != 0) {
        cJSON_AddNumberToObject(settings, "NET_SEED", faults->seed);
    }
    document_write(&json, settings);
    int reason = file_replace(path, buffer_text(&json), 0644);
    buffer_free(&json);
    if (reason != 0) {
        return error_set_errno(error, ERROR_FILE, reason, "%.200s", path);
    }
    return 0;
}

int faults_file_remove(const char *path, struct error *error)
{
    if (unlink(path) != 0 && errno != ENOENT) {
        return error_set_errno(error, ERROR_FILE, errno, "%.200s", path);
    }
    return 0;
}
