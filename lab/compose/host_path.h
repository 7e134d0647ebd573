/* A path that a user types on the host, for a command that runs in a container. */
#ifndef ORDEM_HOST_PATH_H
#define ORDEM_HOST_PATH_H

/* True in one of Ordem's images, if the path leads out of the mounted clone and the container lacks it. */
bool host_path_is_hidden(const char *path);

#endif
