/* The output is a Unix socket. With SO_PASSCRED, each read returns the bytes of one writer, and its pid. */
#include "lab/show/play/shared_output.h"

#include "lab/judge/logs/screen_line.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#define READ_MAX 65536 /* bytes in one call, so that a flood cannot block the prompt */

enum { LAB_END, MEMBERS_END };

int shared_output_open(struct shared_output *output, struct group *group, struct error *error)
{
    const int yes = 1;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, output->ends) != 0 ||
        setsockopt(output->ends[LAB_END], SOL_SOCKET, SO_PASSCRED, &yes, sizeof yes) != 0) {
        return error_set_errno(error, ERROR_FILE, errno, "%s", "socketpair");
    }
    for (size_t i = 0; i < group->count; i++) {
        group->members[i].answers = output->ends[MEMBERS_END];
    }
    return 0;
}

static const char *find_writer(const struct group *group, struct msghdr *message)
{
    const struct cmsghdr *header = CMSG_FIRSTHDR(message);
    struct ucred writer = {};

    if (header != nullptr) {
        memcpy(&writer, CMSG_DATA(header), sizeof writer);
    }
    for (size_t i = 0; i < group->count; i++) {
        if (group->members[i].child.process.pid == writer.pid) {
            return group->members[i].name;
        }
    }
    return "";
}

const char *shared_output_read(struct shared_output *output, const struct group *group)
{
    char bytes[8192];
    _Alignas(struct cmsghdr) char credentials[CMSG_SPACE(sizeof(struct ucred))];
    struct iovec piece = {bytes, sizeof bytes};

    buffer_clear(&output->lines);
    while (output->ends[LAB_END] != 0 && output->lines.length < READ_MAX) {
        struct msghdr message = {.msg_iov = &piece,
                                 .msg_iovlen = 1,
                                 .msg_control = credentials,
                                 .msg_controllen = sizeof credentials};
        ssize_t length = recvmsg(output->ends[LAB_END], &message, MSG_DONTWAIT);
        if (length <= 0) {
            break;
        }
        const char *writer = find_writer(group, &message);
        for (struct text rest = {bytes, (size_t)length}; rest.length > 0;) {
            struct text line = text_take(&rest, '\n');
            if (output->filter.takes != nullptr &&
                output->filter.takes(output->filter.context, writer, line)) {
                continue;
            }
            if (screen_line_find(line).bytes != line.bytes) { /* a log line names its node itself */
                buffer_add_format(&output->lines, "%-9s ", writer);
            }
            buffer_add_format(&output->lines, "%.*s\n", (int)line.length, line.bytes);
        }
    }
    return buffer_string(&output->lines);
}

void shared_output_close(struct shared_output *output)
{
    if (output->ends[LAB_END] != 0) {
        close(output->ends[LAB_END]);
        close(output->ends[MEMBERS_END]);
    }
    buffer_free(&output->lines);
}
