/* POST /propose: parses the request of a client, and passes it on as a write or as a read. */
#include "paxos/proposer/proposer_process.h"

/* Reads ?wait=decided or ?stale=true. Any other value is an error. */
static int read_query(struct process_request *request, const char *name, const char *allowed, bool *is_set)
{
    struct text value = process_query(request, name);

    *is_set = value.bytes != nullptr;
    if (*is_set && !text_is(value, allowed)) {
        return error_set(&request->error, ERROR_FIELD_VALUE, "%s is \"%.*s\": it must be %s, or be omitted",
                         name, text_precision(value, 40), value.bytes, allowed);
    }
    return 0;
}

int clients_post_propose(struct process_request *request)
{
    struct proposer_process *proposer = request->owner;
    bool waits;
    bool is_stale;

    if (command_json_read(&proposer->reader, request->body, &request->error) != 0 ||
        read_query(request, "wait", "decided", &waits) != 0 ||
        read_query(request, "stale", "true", &is_stale) != 0) {
        return request->error.code;
    }
    if (!command_is_write(proposer->reader.operation.type) && (waits || is_stale)) {
        client_reads_take(proposer, request, is_stale);
    } else {
        client_writes_take(proposer, request, waits ? HTTP_OK : HTTP_ACCEPTED);
    }
    return 0;
}
