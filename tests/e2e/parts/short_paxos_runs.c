/* Runs three copies of paxos/short/short.c on a simulated network that loses, repeats and reorders messages,
 * and kills one node. test_short_paxos.py compiles the copies, whose main functions it calls main1 to main3.
 *
 *     short_paxos_runs FIRST_SEED LAST_SEED
 *
 * This file takes the place of node.c and paxos_wire.c. It prints the first seed that fails, and why. */
#include "common/short/paxos_wire.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define ROUGH_STEPS  400
#define CALM_TURNS   100
#define COMMANDS_MAX 12
#define FLIGHTS_MAX  100000

int main1(int argc, char **argv);
int main2(int argc, char **argv);
int main3(int argc, char **argv);

static struct node {
    message_handler *receive;
    command_handler *submit;
    void (*on_timer)(void);
    bool is_dead;
    int delivered;
    int own_undelivered;
} nodes[NODES + 1];
static int current; /* the node whose code runs */

static struct flight {
    int to;
    struct message message;
} flights[FLIGHTS_MAX];
static int flight_count;

static cJSON *order[COMMANDS_MAX + 2]; /* by number: what the first node delivered */
static int chosen_count, typed_count;
static unsigned seed, random_state;

static void require(bool condition, const char *failure)
{
    if (!condition) {
        fprintf(stderr, "seed %u: %s\n", seed, failure);
        _exit(1);
    }
}

static int draw(int limit)
{
    return rand_r(&random_state) % limit;
}

/* ---- what common/short/command.c calls ---- */

void die(const char *what, const char *why)
{
    fprintf(stderr, "seed %u: %s: %s\n", seed, what, why);
    _exit(1);
}

void *allocate(size_t size)
{
    void *memory = malloc(size);

    require(memory != nullptr, "out of memory");
    return memory;
}

/* ---- what paxos/short/short.c calls ---- */

void node_start(int, char **, const char *const roles[])
{
    (void)roles;
}

int node_run(void)
{
    return 0;
}

int node_number(void)
{
    return current;
}

int network_lag_ms(void)
{
    return 0;
}

void keyboard_open(command_handler *handler)
{
    nodes[current].submit = handler;
}

void paxos_join(message_handler *handler)
{
    nodes[current].receive = handler;
}

void timer_set(int, void (*function)(void))
{
    nodes[current].on_timer = function;
}

void paxos_send(struct message message)
{
    message.from = current;
    message.command = cJSON_Duplicate(message.command, true);
    for (int to = 1; to <= NODES; to++) {
        require(flight_count < FLIGHTS_MAX, "the nodes flood the network");
        flights[flight_count++] = (struct flight){to, message};
    }
}

bool node_report_send(const cJSON *)
{
    nodes[current].own_undelivered++;
    return false;
}

void node_deliver(cJSON *command)
{
    int seq = command_seq(command);

    require(seq == ++nodes[current].delivered, "a node skips a number");
    if (seq > chosen_count) {
        for (int earlier = 1; earlier < seq; earlier++) {
            require(!command_is_same(command, order[earlier]), "one command has two numbers");
        }
        order[++chosen_count] = cJSON_Duplicate(command, true);
    }
    require(command_is_same(command, order[seq]), "two commands have one number");
    if (command_string(command, "sender_id")[0] == '0' + current) {
        nodes[current].own_undelivered--;
    }
}

/* ---- the steps of a run ---- */

static bool switch_to(int node)
{
    current = node;
    return !nodes[node].is_dead;
}

static void type_set(int node)
{
    const char sender[] = {(char)('0' + node), '\0'};

    if (switch_to(node)) {
        typed_count++;
        nodes[node].submit(command_new(sender, "x", "1"));
    }
}

static void fire_timer(int node)
{
    void (*function)(void) = nodes[node].on_timer;

    if (switch_to(node) && function != nullptr) {
        nodes[node].on_timer = nullptr;
        function();
    }
}

static void move_any_message(bool is_rough)
{
    int index = draw(flight_count);
    struct flight flight = flights[index];
    bool is_lost = is_rough && draw(100) < 20;
    bool is_repeated = is_rough && draw(100) < 5;

    if (!is_repeated) {
        flights[index] = flights[--flight_count];
    }
    if (!is_lost && switch_to(flight.to)) {
        nodes[flight.to].receive(flight.message);
    }
}

static void run_rough(void)
{
    int kill_step = draw(2 * ROUGH_STEPS); /* in half of the runs, all nodes survive */

    for (int step = 0; step < ROUGH_STEPS; step++) {
        int node = 1 + draw(NODES);
        int choice = draw(100);

        if (step == kill_step) {
            nodes[node].is_dead = true;
        } else if (choice < 8 && typed_count < COMMANDS_MAX) {
            type_set(node);
        } else if (choice >= 95 || flight_count == 0) {
            fire_timer(node);
        } else {
            move_any_message(true);
        }
    }
}

/* Nothing is lost, and a timer fires only when no message is on its way. */
static void run_calm(void)
{
    for (int turn = 0; turn < CALM_TURNS; turn++) {
        fire_timer(1 + turn % NODES);
        while (flight_count > 0) {
            move_any_message(false);
        }
    }
}

static void run(void)
{
    int (*const mains[])(int, char **) = {nullptr, main1, main2, main3};

    random_state = seed;
    for (current = 1; current <= NODES; current++) {
        mains[current](0, nullptr);
    }
    run_rough();
    run_calm();
    type_set(nodes[1].is_dead ? 2 : 1); /* a node that has missed a number notices that now */
    run_calm();

    for (int node = 1; node <= NODES; node++) {
        require(nodes[node].is_dead || nodes[node].own_undelivered == 0, "a command never gets a number");
        require(nodes[node].is_dead || nodes[node].delivered == chosen_count, "a node stays behind");
    }
}

int main(int argc, char **argv)
{
    if (argc != 3) {
        return 2;
    }
    for (seed = strtoul(argv[1], nullptr, 10); seed <= strtoul(argv[2], nullptr, 10); seed++) {
        int status;

        if (fork() == 0) { /* so each run begins with the nodes' variables at zero */
            run();
            _exit(0);
        }
        require(wait(&status) > 0 && WIFEXITED(status), "a node has crashed");
        if (WEXITSTATUS(status) != 0) {
            return 1;
        }
    }
    return 0;
}
