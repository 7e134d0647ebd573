# The files of common/ that each program is made of: part of the Makefile. README.md in this folder explains them.
# A program compiles no others, so it needs only their libraries (tools/setup).

# What every member does: settings, log, store, event loop, prompt, and the bad network.
member_modules := buffer clock config error event faults file group_folder json json_scan kv_store log log_limit \
	log_short log_sink memory message path program random text uuid words words_locale \
	loop/runtime net/faults/fault_watch net/faults/stalls term/line_fifo term/prompt

# A node whose order.c decides when it applies a command. A student's rule may use the files of the second line.
node_modules := $(member_modules) actions command recent net/faults/fault_link \
	hold_back invariant stamp

# Such a node behind RabbitMQ, with clients over gRPC.
replica_modules := $(node_modules) loop/alarm loop/closing net/amqp/* net/grpc/* net/target net/tcp replica/* \
	stray_input term/command_prompt term/line_queue

parte1_modules := $(node_modules) net/multicast
parte2_modules := $(replica_modules)
parte3_modules := $(replica_modules)
parte4_modules := $(replica_modules) database directory loop/journal
parte5_modules := $(member_modules) clock_parse directory directory_flush invariant recent loop/closing net/target \
	net/zmq/* sentence stray_input term/line_queue
paxos_modules := $(member_modules) clock_parse command database directory directory_flush document invariant \
	loop/alarm loop/closing loop/journal net/http/* net/target net/tcp sentence stray_input term/command_prompt \
	term/line_queue

# The lab of a part's image (lab/lab.mk).
group_modules := $(member_modules) arguments clock_parse command directory document pipe program_image \
	subprocess wrap loop/closing term/progress

# A part of your own, such as parte6-name, gets all files until it has a list.
all_modules := * loop/* net/* net/*/* replica/* term/*
modules_of = $(wildcard $(patsubst %,common/%.c,$(or $($(1)_modules),$(all_modules))))
