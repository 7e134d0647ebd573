/* Runs one node of a solution for real: with sockets, timers and a disk.
 *
 *     cc -o ordem-real real/ordem_real.c ordem_json.c
 *     cc -o solution -I . PATH/raft.c ordem*.c -lm
 *     export BIND_HOST=0.0.0.0  # without it, only this computer can connect
 *     NODE_ID=node1 PEERS=node1=10.0.0.1:7001,node2=10.0.0.2:7001 ./ordem-real ./solution
 *
 * The node listens on one TCP port, and opens one connection to each peer. A message is one line of JSON:
 * {"from":"node1","body":{"type":"hello"}}. Nothing is authenticated or encrypted.
 *
 * One loop waits with poll() for all sockets, the keyboard and the next timer. The library replaces socket()
 * and the clocks in a solution, so the solution is a child process: it reads an event, and answers with a
 * list of actions. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "../ordem_inside.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { MOST_NODES = 16, MOST_READERS = 48, MOST_NAMES = 64 /* of timers, and of saved values */ };
enum { PATIENCE_MS = 4000 /* for a peer that neither answers nor refuses */, RETRY_MS = 200 };
enum { READ_SIZE = 1 << 16, LONGEST_LINE = 16 << 20 };

/* The connection to one peer. A message for a peer that is down is lost, as in the simulation. */
static struct link {
    char *peer, *host, *port;
    int socket; /* -1 between two attempts */
    bool is_connected;
    double attempt_ms;   /* when the attempt fails, or when the next one begins */
    char *unsent;        /* these lines wait for the next attempt to connect */
    const char *problem; /* "" while connected; NULL before the first attempt */
    char *last_shown[2]; /* the last message from and to this peer */
} links[MOST_NODES];
static int link_count;

/* The keyboard is the first reader. The others are connections from peers. */
static struct reader {
    int descriptor; /* -1 if it is unused */
    char *bytes;    /* a line that has no end yet */
    size_t length;
} readers[MOST_READERS];

/* Timers and saved values. Names and values are JSON. */
static struct entry {
    char *name; /* NULL if it is unused */
    char *value;
    double due_ms;
} timers[MOST_NAMES], saved[MOST_NAMES];

static const char *node_id, *data_folder;
static bool in_lab, has_prompt, has_started, is_restart;
static double clock_offset_ms, clock_rate = 1;
static FILE *events, *answers; /* the pipes to and from the solution */

/* ---- Texts ---- */

static const char *setting(const char *name, const char *otherwise)
{
    const char *value = getenv(name);
    return value && *value ? value : otherwise;
}

/* Appends to a text from malloc, which may be NULL. */
__attribute__((format(printf, 2, 3))) static char *append(char *text, const char *format, ...)
{
    char *more, *whole;
    va_list arguments;
    va_start(arguments, format);
    if (vasprintf(&more, format, arguments) < 0 || asprintf(&whole, "%s%s", text ? text : "", more) < 0) {
        abort();
    }
    va_end(arguments);
    free(text);
    free(more);
    return whole;
}

/* A terminal would obey the control characters in a peer's message. U+0080 to U+009F are C2 80 to C2 9F. */
static void print_escaping_controls(const char *text)
{
    for (const unsigned char *c = (const unsigned char *)text; *c != '\0'; c++) {
        if (c[0] == 0xC2 && c[1] >= 0x80 && c[1] < 0xA0) {
            printf("\\u%04x", *++c);
        } else if ((*c < ' ' && *c != '\t' && *c != '\n') || *c == 0x7F) {
            printf("\\u%04x", *c);
        } else {
            putchar(*c);
        }
    }
}

__attribute__((format(printf, 1, 0))) static void show_list(const char *format, va_list arguments)
{
    if (has_prompt) {
        printf("\r%*s\r", (int)strlen(node_id) + 2, "");
    }
    char *line;
    if (in_lab) {
        vprintf(format, arguments);
    } else if (vasprintf(&line, format, arguments) >= 0) {
        print_escaping_controls(line);
        free(line);
    }
    printf(has_prompt ? "\n%s> " : "\n", node_id);
    fflush(stdout);
}

__attribute__((format(printf, 1, 2))) static void show(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    show_list(format, arguments);
    va_end(arguments);
}

__attribute__((format_arg(1))) static const char *words(const char *english, const char *portuguese)
{
    const char *language =
        setting("LANGUAGE", setting("LC_ALL", setting("LC_MESSAGES", setting("LANG", ""))));
    return strncmp(language, "pt", 2) == 0 ? portuguese : english;
}

/* Ends the node with a message. ordem_json.c needs this function and the next one. */
void ordem_fail(const char *english, const char *portuguese, ...)
{
    va_list arguments;
    va_start(arguments, portuguese);
    show_list(words(english, portuguese), arguments);
    va_end(arguments);
    exit(EXIT_FAILURE);
}

void *ordem_allocate(size_t size)
{
    return malloc(size);
}

#define SPAN(span) (span).length, (span).start /* for "%.*s" */

static bool span_is(struct ordem_span span, const char *text)
{
    return span.start && (size_t)span.length == strlen(text) && memcmp(span.start, text, span.length) == 0;
}

/* The link that a JSON string names, or NULL. */
static struct link *find_link(struct ordem_span name)
{
    for (int i = 0; name.length > 2 && i < link_count; i++) {
        if (span_is((struct ordem_span){name.start + 1, name.length - 2}, links[i].peer)) {
            return &links[i];
        }
    }
    return NULL;
}

/* Adds the entry if it is new. */
static struct entry *find_entry(struct entry *entries, struct ordem_span name)
{
    struct entry *unused = NULL;
    for (struct entry *entry = entries; entry < entries + MOST_NAMES; entry++) {
        if (entry->name && span_is(name, entry->name)) {
            return entry;
        }
        unused = unused || entry->name ? unused : entry;
    }
    if (!unused) {
        ordem_fail("more than %d timers or saved keys", "mais de %d temporizadores ou chaves", MOST_NAMES);
    }
    unused->name = append(NULL, "%.*s", SPAN(name));
    return unused;
}

static double read_clock_ms(clockid_t clock)
{
    struct timespec time;
    clock_gettime(clock, &time);
    return (double)time.tv_sec * 1000 + (double)time.tv_nsec / 1e6;
}

/* ---- Sending ---- */

static void disconnect(struct link *link)
{
    close(link->socket);
    link->socket = -1;
    link->is_connected = false;
    link->attempt_ms = read_clock_ms(CLOCK_MONOTONIC) + RETRY_MS;
}

static void report(struct link *link, int error)
{
    const char *problem = words("no answer. Check the address, and the firewall of that machine",
                                "sem resposta. Confira o endereço e o firewall daquela máquina");
    if (error == ECONNREFUSED) {
        problem = words("no node listens there yet", "ainda não há um nó escutando lá");
    } else if (error == ENOENT) {
        problem = words("this host name is unknown", "esse nome de máquina é desconhecido");
    }
    if (problem != link->problem) {
        show("%s (%s:%s): %s", link->peer, link->host, link->port, problem);
    }
    link->problem = problem;
    free(link->unsent);
    link->unsent = NULL;
    disconnect(link);
}

/* connect() returns at once. When the attempt has ended, poll() reports the socket as writable. */
static void begin_attempt(struct link *link)
{
    struct addrinfo wanted = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, *found;
    if (getaddrinfo(link->host, link->port, &wanted, &found) != 0) {
        report(link, ENOENT);
        return;
    }
    link->socket = socket(AF_INET, SOCK_STREAM, 0);
    link->attempt_ms = read_clock_ms(CLOCK_MONOTONIC) + PATIENCE_MS;
    fcntl(link->socket, F_SETFL, O_NONBLOCK);
    if (connect(link->socket, found->ai_addr, found->ai_addrlen) != 0 && errno != EINPROGRESS) {
        report(link, errno);
    }
    freeaddrinfo(found);
}

static void send_line(struct link *link, const char *line)
{
    if (!link->is_connected) {
        link->unsent = append(link->unsent, "%s", line);
    } else if (write(link->socket, line, strlen(line)) != (ssize_t)strlen(line)) {
        disconnect(link);
    }
}

static void finish_attempt(struct link *link)
{
    int error = 0, on = 1;
    getsockopt(link->socket, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
    if (error != 0) {
        report(link, error);
        return;
    }
    struct timeval patience = {.tv_sec = PATIENCE_MS / 1000};
    fcntl(link->socket, F_SETFL, 0);
    setsockopt(link->socket, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    setsockopt(link->socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on); /* do not collect short messages */
    link->is_connected = true;
    link->problem = "";
    show(words("%s: connected", "%s: conectado"), link->peer);
    send_line(link, link->unsent ? link->unsent : "");
    free(link->unsent);
    link->unsent = NULL;
}

static void serve_link(struct link *link, bool is_ready)
{
    bool is_due = !link->is_connected && read_clock_ms(CLOCK_MONOTONIC) >= link->attempt_ms;
    if (is_ready && link->is_connected) {
        disconnect(link); /* the peer never writes here, so it is gone */
    } else if (is_ready) {
        finish_attempt(link);
    } else if (is_due && link->socket >= 0) {
        report(link, ETIMEDOUT);
    } else if (is_due) {
        begin_attempt(link);
    }
}

/* ---- The disk ---- */

static char *saved_as_json(void)
{
    char *json = append(NULL, "{");
    for (int i = 0; i < MOST_NAMES && saved[i].name; i++) {
        json = append(json, "%s%s:%s", i > 0 ? "," : "", saved[i].name, saved[i].value);
    }
    return append(json, "}");
}

/* Does nothing in the lab, which deletes the folder after the run. Returns false if the flush fails. */
static bool flush_to_disk(const char *path)
{
    if (in_lab) {
        return true;
    }
    int descriptor = open(path, O_RDONLY);
    if (descriptor < 0) {
        return false;
    }
    bool is_flushed = fsync(descriptor) == 0;
    close(descriptor);
    return is_flushed;
}

/* All saved values are in one file. A rename replaces the file, so kill -9 leaves the old or the new one. To
 * survive a power failure too, the new file is flushed before the rename, and the folder after it. */
static void write_disk(void)
{
    static char *written;
    char *json = saved_as_json();
    if (written && strcmp(json, written) == 0) {
        free(json);
        return; /* a flush is slow, and many solutions save at each heartbeat */
    }
    FILE *file = fopen("disk.json.new", "w");
    bool is_written = file && fputs(json, file) >= 0 && fclose(file) == 0;
    if (!is_written || !flush_to_disk("disk.json.new") || rename("disk.json.new", "disk.json") != 0) {
        ordem_fail("the disk in %s fails: %s", "o disco em %s falhou: %s", data_folder, strerror(errno));
    }
    (void)flush_to_disk("."); /* some file systems cannot flush a folder */
    free(written);
    written = json;
}

static void store(struct ordem_span key, struct ordem_span value)
{
    struct entry *entry = find_entry(saved, key);
    free(entry->value);
    entry->value = append(NULL, "%.*s", SPAN(value));
}

static void open_disk(void)
{
    mkdir(data_folder, 0777);
    if (chdir(data_folder) != 0) {
        ordem_fail("the disk in %s fails: %s", "o disco em %s falhou: %s", data_folder, strerror(errno));
    }
    FILE *file = fopen("disk.json", "r");
    char *json = NULL;
    is_restart = file != NULL;
    if (file && getline(&json, &(size_t){0}, file) > 0) {
        const char *cursor = json;
        for (struct ordem_span key; (key = ordem_next_item(&cursor)).start;) {
            store(key, ordem_next_item(&cursor));
        }
        show(words("restarting with the disk in %s", "reiniciando com o disco em %s"), data_folder);
    }
    free(json);
    if (file) {
        fclose(file);
    }
}

/* ---- The node ---- */

/* Leaves out a message that equals the one before it, or heartbeats would fill the screen. */
static void show_message(struct link *link, bool is_sent, struct ordem_span body)
{
    char **last = &link->last_shown[is_sent];
    if (!in_lab && !(*last && span_is(body, *last))) {
        free(*last);
        *last = append(NULL, "%.*s", SPAN(body));
        show("  %s %s %s", is_sent ? "->" : "<-", link->peer, *last);
    }
}

static void forget_timer(struct entry *timer)
{
    free(timer->name);
    timer->name = NULL;
}

static void perform(const char *action, double began_ms)
{
    struct ordem_span kind = ordem_next_item(&action);
    struct ordem_span first = ordem_next_item(&action);
    struct ordem_span second = ordem_next_item(&action);
    struct ordem_span third = ordem_next_item(&action);

    if (span_is(kind, "\"send\"")) {
        char *line = append(NULL, "{\"from\":\"%s\",\"body\":%.*s}\n", node_id, SPAN(second));
        send_line(find_link(first), line);
        show_message(find_link(first), true, second);
        free(line);
    } else if (span_is(kind, "\"output\"")) {
        show("%.*s", SPAN(first));
    } else if (span_is(kind, "\"save\"")) {
        store(first, second);
        write_disk();
    } else if (span_is(kind, "\"timer\"")) {
        double ms = atof(second.start) + drand48() * (atof(third.start) - atof(second.start));
        find_entry(timers, first)->due_ms = began_ms + ms / clock_rate;
    } else if (span_is(kind, "\"cancel\"")) {
        forget_timer(find_entry(timers, first));
    } else if (span_is(kind, "\"print\"")) {
        show("| %.*s", first.length - 2, first.start + 1);
    } else if (span_is(kind, "\"forbidden\"")) {
        ordem_fail("%.*s: a node must not use: %.*s", "%.*s: um nó não pode usar: %.*s", SPAN(second),
                   SPAN(first));
    } else if (span_is(kind, "\"error\"")) {
        bool is_translated = third.start && *words("", "pt");
        ordem_fail("%.*s: %.*s", "%.*s: %.*s", SPAN(second), SPAN(is_translated ? third : first));
    }
}

/* Frees the event, which lacks its last members. The actions of the answer take effect in their order. */
static void step(char *event)
{
    double began_ms = read_clock_ms(CLOCK_MONOTONIC);
    long long now = (long long)(read_clock_ms(CLOCK_REALTIME) * clock_rate + clock_offset_ms);
    char *actions = NULL;

    event = append(event, ",\"node\":\"%s\",\"now\":%lld,\"seed\":%ld}", node_id, now, lrand48());
    fprintf(events, "%s\n", event);
    fflush(events);
    ssize_t length = getline(&actions, &(size_t){0}, answers);
    if (length <= 0) {
        ordem_fail("the solution has ended", "a solução terminou");
    }
    if (in_lab) {
        show("step [%s,%.*s]", event, (int)length - 1, actions);
    }
    const char *cursor = actions;
    for (struct ordem_span action; (action = ordem_next_item(&cursor)).start;) {
        perform(action.start, began_ms);
    }
    free(actions);
    free(event);
}

static void start(void)
{
    char *disk = saved_as_json();
    char *event = append(NULL, "{\"event\":\"start\",\"restarted\":%s,\"given\":%s,\"disk\":%s,\"nodes\":",
                         is_restart ? "true" : "false", setting("GIVEN", "{}"), disk);
    for (int i = 0; i < link_count; i++) {
        event = append(event, "%c\"node%d\"", i == 0 ? '[' : ',', i + 1);
    }
    if (!in_lab) {
        show("%s", words("started. Type a request: TYPE NAME=VALUE ...",
                         "iniciado. Digite um pedido: TIPO NOME=VALOR ..."));
    }
    has_started = true;
    free(disk);
    write_disk();
    step(append(event, "]"));
}

/* ---- Receiving ---- */

/* Returns false if the line is no message of a node. */
static bool take_message(const char *line)
{
    struct link *link = find_link(ordem_member(line, "from"));
    struct ordem_span body = ordem_member(line, "body");
    if (!link || !body.start || !ordem_member(body.start, "type").start) {
        return false;
    }
    show_message(link, false, body);
    step(append(NULL, "{\"event\":\"message\",\"sender\":\"%s\",\"body\":%.*s", link->peer, SPAN(body)));
    return true;
}

/* Turns the short form into JSON: transfer to=node2 amount=5. A wrong field gives invalid JSON. */
static char *expand_request(char *line)
{
    char *json = append(NULL, "{\"type\":\"%s\"", strtok(line, " \t\r"));
    for (char *name; (name = strtok(NULL, " \t\r"));) {
        int length = (int)strcspn(name, "=");
        const char *value = name[length] ? name + length + 1 : "\"";
        bool is_number = *value && strspn(value, "-0123456789") == strlen(value);
        bool is_word = !strcmp(value, "true") || !strcmp(value, "false") || !strcmp(value, "null");
        json = append(json, is_number || is_word ? ",\"%.*s\":%s" : ",\"%.*s\":\"%s\"", length, name, value);
    }
    return append(json, "}");
}

static bool take_request(char *line)
{
    line += strspn(line, " \t\r");
    if (!has_started) {
        start();
    }
    if (!*line) {
        return true;
    }
    char *json = *line == '{' ? append(NULL, "%s", line) : expand_request(line);
    char *list = append(NULL, "[%s]", json);
    struct ordem_span body = ordem_next_item(&(const char *){list}); /* it checks the JSON */
    if (body.start && ordem_member(body.start, "type").start) {
        step(append(NULL, "{\"event\":\"request\",\"body\":%.*s", SPAN(body)));
    } else {
        show("%s", words("write a request as in: append value=a", "escreva um pedido como: append value=a"));
    }
    free(json);
    free(list);
    return true;
}

/* TCP carries bytes, not messages. The end of a line marks the end of a message. */
static void read_lines(struct reader *reader)
{
    char *line = reader->bytes = realloc(reader->bytes, reader->length + READ_SIZE);
    ssize_t got = read(reader->descriptor, reader->bytes + reader->length, READ_SIZE);
    bool is_well = got > 0 && reader->length < LONGEST_LINE;

    reader->length += is_well ? (size_t)got : 0;
    for (char *end; is_well && (end = memchr(line, '\n', reader->length)); line = end + 1) {
        *end = '\0';
        reader->length -= end + 1 - line;
        is_well = reader == readers ? take_request(line) : take_message(line);
    }
    memmove(reader->bytes, line, reader->length);
    if (!is_well && reader == readers && in_lab) {
        exit(EXIT_SUCCESS);
    }
    if (!is_well) {
        close(reader->descriptor);
        *reader = (struct reader){-1, reader->bytes, 0};
    }
}

static void accept_connection(int server)
{
    int connection = accept(server, NULL, NULL);
    for (struct reader *reader = readers + 1; reader < readers + MOST_READERS; reader++) {
        if (reader->descriptor < 0) {
            reader->descriptor = connection;
            return;
        }
    }
    close(connection);
}

static const char *as_address(const char *host)
{
    return strcmp(host, "localhost") == 0 ? "127.0.0.1" : host;
}

/* Returns the address to listen on. `own_host` is this node's address in PEERS. */
static struct in_addr choose_host(const char *own_host)
{
    const char *host = as_address(setting("BIND_HOST", "localhost"));
    struct in_addr address = {htonl(INADDR_LOOPBACK)};

    if (in_lab) {
        return address;
    }
    bool is_reached = strcmp(host, "0.0.0.0") == 0 || strcmp(host, as_address(own_host)) == 0;
    if (!is_reached || inet_pton(AF_INET, host, &address) != 1) {
        ordem_fail("this node has the address %s, but would listen only on %s: set BIND_HOST=0.0.0.0",
                   "este nó tem o endereço %s, mas só escutaria em %s: defina BIND_HOST=0.0.0.0", own_host,
                   host);
    }
    return address;
}

static int listen_on(struct in_addr host, const char *port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(port)), .sin_addr = host};
    int server = socket(AF_INET, SOCK_STREAM, 0), on = 1;

    setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on); /* a restarted node gets its port at once */
    if (bind(server, (struct sockaddr *)&address, sizeof address) != 0 || listen(server, SOMAXCONN) != 0) {
        ordem_fail("cannot listen on port %s: %s. Is this node running already?",
                   "não é possível escutar na porta %s: %s. Este nó já está em execução?", port,
                   strerror(errno));
    }
    show(words("%s listens on port %s, as process %d", "%s escuta na porta %s, como processo %d"), node_id,
         port, (int)getpid());
    return server;
}

/* ---- The loop ---- */

/* A new node waits for all peers. A restarted one tries each once, because the others may be down. */
static void start_if_ready(void)
{
    bool are_connected = true, are_tried = true;
    for (int i = 0; i < link_count; i++) {
        are_connected &= links[i].is_connected;
        are_tried &= links[i].problem != NULL;
    }
    if (in_lab && are_connected) {
        show("ready");
    } else if (!in_lab && (are_connected || (is_restart && are_tried))) {
        start();
    }
}

/* NULL if no timer is pending. */
static struct entry *next_timer(void)
{
    struct entry *next = NULL;
    for (struct entry *timer = timers; timer < timers + MOST_NAMES; timer++) {
        if (timer->name && (!next || timer->due_ms < next->due_ms)) {
            next = timer;
        }
    }
    return next;
}

static void serve_once(int server)
{
    struct pollfd waits[1 + MOST_READERS + MOST_NODES] = {{server, POLLIN, 0}};
    struct pollfd *for_readers = waits + 1, *for_links = for_readers + MOST_READERS;
    struct entry *timer = next_timer();
    double left_ms = timer ? timer->due_ms - read_clock_ms(CLOCK_MONOTONIC) : RETRY_MS;

    for (int i = 0; i < MOST_READERS; i++) { /* until the start, messages wait in their sockets */
        for_readers[i] = (struct pollfd){i == 0 || has_started ? readers[i].descriptor : -1, POLLIN, 0};
    }
    for (int i = 0; i < link_count; i++) {
        for_links[i] = (struct pollfd){links[i].socket, links[i].is_connected ? POLLIN : POLLOUT, 0};
    }
    poll(waits, 1 + MOST_READERS + link_count,
         left_ms <= 0         ? 0
         : left_ms < RETRY_MS ? (int)left_ms + 1
                              : RETRY_MS);
    if (waits[0].revents) {
        accept_connection(server);
    }
    for (int i = 0; i < link_count; i++) {
        serve_link(&links[i], for_links[i].revents != 0);
    }
    for (int i = 0; i < MOST_READERS; i++) {
        if (for_readers[i].revents) {
            read_lines(&readers[i]);
        }
    }
    if ((timer = next_timer()) && timer->due_ms <= read_clock_ms(CLOCK_MONOTONIC)) {
        char *event = append(NULL, "{\"event\":\"timer\",\"name\":%s", timer->name);
        forget_timer(timer);
        step(event);
    }
}

/* Returns this node's link, or NULL if PEERS is wrong. */
static const struct link *read_peers(void)
{
    const struct link *own = NULL;
    char *rest = append(NULL, "%s", setting("PEERS", ""));
    for (char *peer; (peer = strsep(&rest, ",")); link_count++) {
        struct link *link = &links[link_count];
        if (link_count == MOST_NODES) {
            return NULL;
        }
        link->peer = strsep(&peer, "=");
        link->host = strsep(&peer, ":");
        link->port = peer;
        if (!link->port) {
            return NULL;
        }
        link->socket = -1;
        own = strcmp(link->peer, node_id) == 0 ? link : own;
    }
    return own;
}

static void start_solution(char **command)
{
    int to_child[2], from_child[2];
    if (pipe(to_child) != 0 || pipe(from_child) != 0) {
        abort();
    }
    if (fork() == 0) {
        dup2(to_child[0], STDIN_FILENO);
        dup2(from_child[1], STDOUT_FILENO);
        close(to_child[1]); /* the child ends with its input, also after a kill -9 of this process */
        execvp(command[0], command);
        perror(command[0]);
        _exit(EXIT_FAILURE);
    }
    close(to_child[0]);
    close(from_child[1]);
    events = fdopen(to_child[1], "w");
    answers = fdopen(from_child[0], "r");
}

int main(int argc, char **argv)
{
    node_id = setting("NODE_ID", "");
    data_folder = setting("DATA_DIR", append(NULL, "%s.data", node_id));
    has_prompt = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);

    /* `lab run` sets this variable to the offset and the rate of the node's clock. The node then prints
     * steps. */
    in_lab = sscanf(setting("ORDEM_LAB", ""), "%lf %lf", &clock_offset_ms, &clock_rate) == 2;
    const struct link *own = read_peers();
    if (argc < 2 || !own) {
        ordem_fail("usage: %s", "uso: %s",
                   "NODE_ID=node1 PEERS=node1=HOST:PORT,node2=HOST:PORT ordem-real PROGRAM");
    }
    signal(SIGPIPE, SIG_IGN); /* a write to a dead peer returns an error instead */
    srand48((long)read_clock_ms(CLOCK_REALTIME) * getpid());
    start_solution(argv + 1);
    int server = listen_on(choose_host(own->host), setting("PORT", own->port));
    open_disk();
    for (int i = 1; i < MOST_READERS; i++) {
        readers[i].descriptor = -1;
    }
    if (!in_lab && !is_restart) {
        show("%s",
             words("waiting for all nodes; Enter starts now", "esperando todos os nós; Enter começa agora"));
    }
    for (int i = 0; i < link_count; i++) {
        begin_attempt(&links[i]);
    }
    for (;;) {
        serve_once(server);
        if (!has_started) {
            start_if_ready();
        }
    }
}
