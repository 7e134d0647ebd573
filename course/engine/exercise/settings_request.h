/* Reads the requests in the lines `client` and `finally` of exercise.txt. */
#ifndef ORDEM_ENGINE_SETTINGS_REQUEST_H
#define ORDEM_ENGINE_SETTINGS_REQUEST_H

#include "course/engine/exercise/settings_reader.h"

/* TYPE NAME=VALUE… */
int settings_read_request(struct settings_reader *reader, struct text rest, struct request_form *form);

/* REQUEST, await OUTPUT, … */
int settings_read_script(struct settings_reader *reader, struct text rest, struct exercise_client *client);

#endif
