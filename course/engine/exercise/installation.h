/* Tells the user how to install a program that the lab needs. */
#ifndef ORDEM_ENGINE_INSTALLATION_H
#define ORDEM_ENGINE_INSTALLATION_H

#include "common/base/error.h"
#include "course/engine/system/platform.h"

/* Appends advice to the error's sentence. `command` is one of PLATFORM_INSTALL_…. `error` may be nullptr. */
void installation_advise(struct error *error, const char *command);

#endif
