/* Reads the members of a JSON object, which may be nullptr. */
#ifndef ORDEM_JSON_MEMBERS_H
#define ORDEM_JSON_MEMBERS_H

#include "common/json/document.h"

/* nullptr if the member is missing, or is no string. */
static inline const char *string_in(const cJSON *object, const char *name)
{
    return cJSON_GetStringValue(cJSON_GetObjectItem(object, name));
}

/* 0 if the member is missing, or is no number. */
static inline uint64_t number_in(const cJSON *object, const char *name)
{
    const cJSON *number = cJSON_GetObjectItem(object, name);

    return cJSON_IsNumber(number) ? (uint64_t)number->valueint : 0;
}

#endif
