package ordem;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import ordem.Node.Body;

/**
 * Runs one node of a solution for real: with sockets, timers and a disk.
 *
 * <pre>
 * javac -d library ordem/[A-Z]*.java
 * javac -d classes -cp library Raft.java
 * export BIND_HOST=0.0.0.0  # without it, only this computer can connect
 * NODE_ID=node1 PEERS=node1=10.0.0.1:7001,node2=10.0.0.2:7001 java -cp library ordem.Real classes Raft.java
 * </pre>
 *
 * <p>The node listens on one TCP port, and opens one connection to each peer. A message is one line of JSON:
 * {"from":"node1","body":{"type":"hello"}}. Nothing is authenticated or encrypted.
 *
 * <p>Several threads wait for input: from each connection, and from the keyboard. They all put it into one
 * queue. Only the main thread takes events from that queue and calls the solution, so it needs no locks.
 */
public final class Real {
    // For a peer that neither answers nor refuses. Windows reports a refusal only after 2 s.
    private static final int PATIENCE_MS = 4000;
    private static final int RETRY_MS = 200;

    // On Windows, a virus scanner holds a new file for a moment.
    private static final int RENAME_ATTEMPTS = 20;
    private static final int RENAME_PAUSE_MS = 50;

    // `lab run` sets this variable to the offset and the rate of the clock. The node then prints each step.
    private static final boolean IN_LAB = System.getenv("ORDEM_LAB") != null;
    private static final String[] CLOCK = setting("ORDEM_LAB", "0 1").split(" ");
    private static final double CLOCK_OFFSET_MS = Double.parseDouble(CLOCK[0]);
    private static final double CLOCK_RATE = Double.parseDouble(CLOCK[1]);

    private static final String NODE_ID = setting("NODE_ID", "");
    private static final String PROMPT = !IN_LAB && System.console() != null ? NODE_ID + "> " : "";
    private static final String LANGUAGE =
            setting("LANGUAGE", setting("LC_ALL", setting("LC_MESSAGES", setting("LANG", ""))));
    private static final PrintStream screen =
            new PrintStream(new FileOutputStream(FileDescriptor.out), true, UTF_8);

    private final Map<String, Link> links = // node9 comes before node10
            new TreeMap<>(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()));
    private final BlockingQueue<Body> inbox = new LinkedBlockingQueue<>();
    private final CountDownLatch mayStart = new CountDownLatch(1);
    private final Map<String, Long> timers = new HashMap<>(); // when each one fires, as System.nanoTime
    private final Map<String, String> lastShown = new HashMap<>(); // for each peer and direction
    private final Random random = new Random();
    private Solution solution;
    private Disk disk;

    private Real() {}

    private static String setting(String name, String otherwise) {
        String value = System.getenv(name);
        return value == null || value.isEmpty() ? otherwise : value;
    }

    /** A terminal would obey the control characters in a peer's message. */
    private static String escapeControls(String text) {
        return Pattern.compile("[\\p{Cc}&&[^\t\n]]")
                .matcher(text)
                .replaceAll(found -> String.format("\\\\u%04x", (int) found.group().charAt(0)));
    }

    private static void show(String text) {
        String line = IN_LAB ? text : escapeControls(text);
        String erased = PROMPT.isEmpty() ? "" : "\r" + " ".repeat(PROMPT.length()) + "\r";
        screen.print(erased + line + "\n" + PROMPT);
    }

    private static void say(String english, String portuguese) {
        show(LANGUAGE.startsWith("pt") ? portuguese : english);
    }

    private static void giveUp(String english, String portuguese) {
        say(english, portuguese);
        System.exit(1);
    }

    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    private static void inBackground(Work work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (IOException | InterruptedException error) {
                giveUp(error.toString(), error.toString());
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private static Body object(Object... namesAndValues) {
        Body object = new Body();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            object.put((String) namesAndValues[i], namesAndValues[i + 1]);
        }
        return object;
    }

    /** Writes again what {@link Json} has read. */
    private static String json(Object value) {
        StringJoiner parts =
                value instanceof Body ? new StringJoiner(",", "{", "}") : new StringJoiner(",", "[", "]");
        if (value instanceof Body body) {
            for (String name : body.keySet()) {
                parts.add(Encoder.plain(name) + ":" + json(body.asRead(name)));
            }
        } else if (value instanceof List<?> list) {
            for (Object item : list) {
                parts.add(json(item));
            }
        } else {
            return Encoder.plain(value);
        }
        return parts.toString();
    }

    // ---- Sending ----

    /** The connection to one peer. A message for a peer that is down is lost, as in the simulation. */
    private static final class Link {
        final String peer;
        final String host;
        final int port;
        final StringBuilder unsent = new StringBuilder(); // these lines wait for the next attempt to connect
        volatile Socket connection;
        volatile boolean isWriting;
        volatile String problem; // "" while connected; null before the first attempt

        Link(String peer, String host, int port) {
            this.peer = peer;
            this.host = host;
            this.port = port;
        }

        synchronized void send(String line) {
            if (connection == null) {
                unsent.append(line);
                return;
            }
            isWriting = true;
            try {
                connection.getOutputStream().write(line.getBytes(UTF_8));
            } catch (IOException gone) {
                connection = null;
            }
            isWriting = false;
        }

        void keepConnected() throws InterruptedException {
            while (true) {
                try (Socket socket = new Socket()) {
                    socket.connect(new InetSocketAddress(host, port), PATIENCE_MS);
                    use(socket);
                } catch (ConnectException refused) {
                    report("no node listens there yet", "ainda não há um nó escutando lá");
                } catch (UnknownHostException unknown) {
                    report("this host name is unknown", "esse nome de máquina é desconhecido");
                } catch (IOException silence) {
                    report("no answer. Check the address, and the firewall of that machine",
                            "sem resposta. Confira o endereço e o firewall daquela máquina");
                }
                synchronized (this) {
                    connection = null;
                }
                Thread.sleep(RETRY_MS);
            }
        }

        /** Returns when the connection has ended. */
        void use(Socket socket) throws IOException {
            socket.setTcpNoDelay(true); // do not collect short messages
            socket.setSoTimeout(PATIENCE_MS);
            synchronized (this) {
                socket.getOutputStream().write(unsent.toString().getBytes(UTF_8));
                unsent.setLength(0);
                connection = socket;
                problem = "";
            }
            say(peer + ": connected", peer + ": conectado");
            // The peer never writes here, so a read returns only when it is gone. A peer that has vanished
            // without a word fills the socket's buffer instead, and then blocks `send`.
            for (int blocked = 0; blocked < 2 && connection != null; blocked = isWriting ? blocked + 1 : 0) {
                try {
                    socket.getInputStream().read();
                    return;
                } catch (SocketTimeoutException stillThere) {
                    // Look at `send`, and wait again.
                } catch (IOException reset) {
                    return;
                }
            }
        }

        synchronized void report(String english, String portuguese) {
            unsent.setLength(0);
            if (!english.equals(problem)) {
                String where = peer + " (" + host + ":" + port + "): ";
                say(where + english, where + portuguese);
            }
            problem = english;
        }
    }

    // ---- Receiving ----

    /** Returns the address to listen on. `ownHost` is this node's address in PEERS. */
    private static String chooseHost(String ownHost) {
        if (IN_LAB) {
            return "127.0.0.1";
        }
        String host = setting("BIND_HOST", "localhost").replace("localhost", "127.0.0.1");
        if (!host.equals("0.0.0.0") && !host.equals(ownHost.replace("localhost", "127.0.0.1"))) {
            giveUp("this node has the address " + ownHost + ", but would listen only on " + host
                            + ": set BIND_HOST=0.0.0.0",
                    "este nó tem o endereço " + ownHost + ", mas só escutaria em " + host
                            + ": defina BIND_HOST=0.0.0.0");
        }
        return host;
    }

    private void listen(String host, int port) throws IOException {
        ServerSocket server = new ServerSocket();
        try {
            server.bind(new InetSocketAddress(host, port));
        } catch (IOException error) {
            String why = port + ": " + error.getMessage();
            giveUp("cannot listen on port " + why + ". Is this node running already?",
                    "não é possível escutar na porta " + why + ". Este nó já está em execução?");
        }
        inBackground(() -> {
            while (true) {
                Socket connection = server.accept();
                inBackground(() -> readMessages(connection));
            }
        });
    }

    /** TCP carries bytes, not messages. The end of a line marks the end of a message. */
    private void readMessages(Socket connection) {
        try (connection) {
            BufferedReader lines =
                    new BufferedReader(new InputStreamReader(connection.getInputStream(), UTF_8));
            for (String line; (line = lines.readLine()) != null; ) {
                Body message = (Body) Json.read(line);
                Body body = (Body) message.asRead("body");
                if (!links.containsKey(message.asRead("from")) || !(body.asRead("type") instanceof String)) {
                    return;
                }
                inbox.add(object("event", "message", "sender", message.asRead("from"), "body", body));
            }
        } catch (IOException | RuntimeException | StackOverflowError error) {
            // The peer died, or this is no node.
        }
    }

    private void readRequests() throws IOException {
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line; (line = lines.readLine()) != null; ) {
            mayStart.countDown();
            try {
                if (!line.isBlank()) {
                    inbox.add(object("event", "request", "body", parseRequest(line.strip())));
                } else if (!PROMPT.isEmpty()) {
                    show("");
                }
            } catch (RuntimeException wrong) {
                say("write a request as in: append value=a", "escreva um pedido como: append value=a");
            }
        }
        if (IN_LAB) {
            System.exit(0);
        }
    }

    /** Reads JSON, or the short form: transfer to=node2 amount=5 */
    private static Body parseRequest(String line) {
        if (line.startsWith("{")) {
            Body request = (Body) Json.read(line);
            Objects.requireNonNull(request.asRead("type"));
            return request;
        }
        String[] words = line.split("\\s+");
        Body request = object("type", words[0]);
        for (int i = 1; i < words.length; i++) {
            String[] field = words[i].split("=", 2);
            boolean isJson = field[1].matches("-?\\d+|true|false|null");
            request.put(field[0], isJson ? Json.read(field[1]) : field[1]);
        }
        return request;
    }

    // ---- The disk ----

    /**
     * All saved values, in one file. A rename replaces the file, so kill -9 leaves the old or the new one. To
     * survive a power failure too, `write` flushes the new file before the rename, and the folder after it.
     * It skips that in the lab, which deletes the folder after the run.
     */
    private static final class Disk {
        final Path path;
        final boolean hasExisted;
        final Body values;
        String written = "";

        Disk(String folder) throws IOException {
            path = Files.createDirectories(Path.of(folder)).resolve("disk.json");
            hasExisted = Files.exists(path);
            values = hasExisted ? (Body) Json.read(Files.readString(path)) : new Body();
        }

        void write() throws IOException, InterruptedException {
            String text = json(values);
            if (text.equals(written)) { // a flush is slow, and many solutions save at each heartbeat
                return;
            }
            Path next = Files.writeString(path.resolveSibling("disk.json.new"), text);
            flush(next, StandardOpenOption.WRITE);
            rename(next);
            try {
                flush(path.getParent(), StandardOpenOption.READ);
            } catch (IOException unsupported) {
                // Windows and some file systems cannot flush a folder.
            }
            written = text;
        }

        static void flush(Path file, StandardOpenOption access) throws IOException {
            if (!IN_LAB) {
                try (FileChannel channel = FileChannel.open(file, access)) {
                    channel.force(true);
                }
            }
        }

        void rename(Path next) throws IOException, InterruptedException {
            for (int attempt = 1; ; attempt++) {
                try {
                    Files.move(next, path, StandardCopyOption.ATOMIC_MOVE);
                    return;
                } catch (FileSystemException refused) {
                    if (attempt == RENAME_ATTEMPTS) {
                        throw refused;
                    }
                    Thread.sleep(RENAME_PAUSE_MS);
                }
            }
        }
    }

    // ---- The node ----

    private void run(Body given) throws IOException, InterruptedException {
        disk.write();
        List<String> nodes = new ArrayList<>(links.keySet());
        step(object("event", "start", "nodes", nodes, "restarted", disk.hasExisted, "given", given,
                "disk", disk.values));
        while (true) {
            if (timers.isEmpty()) {
                step(inbox.take());
                continue;
            }
            String name = Collections.min(timers.entrySet(), Map.Entry.comparingByValue()).getKey();
            Body event = inbox.poll(timers.get(name) - System.nanoTime(), TimeUnit.NANOSECONDS);
            if (event == null) {
                timers.remove(name);
                event = object("event", "timer", "name", name);
            }
            step(event);
        }
    }

    /** The solution's handler returns a list of actions. They take effect in their order. */
    private void step(Body event) throws IOException, InterruptedException {
        long began = System.nanoTime();
        long now = (long) (System.currentTimeMillis() * CLOCK_RATE + CLOCK_OFFSET_MS);
        event.putAll(object("node", NODE_ID, "now", now, "seed", random.nextLong() >>> 16));
        if (event.asRead("event").equals("message")) {
            showMessage("<- " + event.asRead("sender"), event.asRead("body"));
        }
        String received = json(event);
        String actions = react((Body) Json.read(received)).strip();
        if (IN_LAB) {
            show("step [" + received + "," + actions + "]");
        }
        for (Object action : (List<?>) Json.read(actions)) {
            perform((List<?>) action, began);
        }
    }

    private String react(Body event) {
        Throwable failure = null;
        Step.begin(event);
        try {
            switch (event.text("event")) {
                case "start" -> solution.newNode(solution.new Loader()).onStart();
                case "message" -> Step.node.onMessage(event.text("sender"), event.body("body"));
                case "timer" -> Step.node.onTimer(event.text("name"));
                default -> Step.node.onRequest(event.body("body"));
            }
        } catch (Throwable error) {
            failure = Host.cause(error);
        }
        failure = Step.refusal() != null ? Step.refusal() : failure;
        return Step.answer(failure != null ? Host.explain(failure) : null);
    }

    private void perform(List<?> action, long began) throws IOException, InterruptedException {
        Object first = action.size() > 1 ? action.get(1) : null;
        Object second = action.size() > 2 ? action.get(2) : null;
        switch ((String) action.get(0)) {
            case "send" -> {
                links.get(first).send(json(object("from", NODE_ID, "body", second)) + "\n");
                showMessage("-> " + first, second);
            }
            case "output" -> show(json(first));
            case "save" -> {
                disk.values.put((String) first, second);
                disk.write();
            }
            case "timer" -> {
                double least = ((Number) second).doubleValue();
                double ms = least + random.nextDouble() * (((Number) action.get(3)).doubleValue() - least);
                timers.put((String) first, began + (long) (ms / CLOCK_RATE * 1e6));
            }
            case "cancel" -> timers.remove(first);
            case "forbidden" -> giveUp(second + ": a node must not use: " + first,
                    second + ": um nó não pode usar: " + first);
            case "error" -> giveUp(second + ": " + first,
                    second + ": " + (action.size() > 3 ? action.get(3) : first));
            default -> { } // a mark for the simulation
        }
    }

    /** Leaves out a message that equals the one before it, or heartbeats would fill the screen. */
    private void showMessage(String direction, Object body) {
        String text = IN_LAB ? null : Encoder.plain(body);
        if (text != null && !text.equals(lastShown.put(direction, text))) {
            show("  " + direction + " " + text);
        }
    }

    private void readPeers() {
        for (String peer : setting("PEERS", "").split(",")) {
            String[] parts = peer.strip().split("[=:]");
            links.put(parts[0], new Link(parts[0], parts[1], Integer.parseInt(parts[2])));
        }
    }

    /** A new node waits for all peers. A restarted one tries each once, because the others may be down. */
    private void waitForPeers() throws InterruptedException {
        if (!IN_LAB && !disk.hasExisted) {
            say("waiting for all nodes; Enter starts now", "esperando todos os nós; Enter começa agora");
        }
        while (!mayStart.await(10, TimeUnit.MILLISECONDS)) {
            boolean areConnected = true;
            boolean areTried = true;
            for (Link link : links.values()) {
                areConnected &= link.connection != null;
                areTried &= link.problem != null;
            }
            if (areConnected || (disk.hasExisted && areTried && !IN_LAB)) {
                break;
            }
        }
        if (IN_LAB) {
            show("ready");
            mayStart.await();
        } else {
            say("started. Type a request: TYPE NAME=VALUE ...",
                    "iniciado. Digite um pedido: TIPO NOME=VALOR ...");
        }
    }

    private void serve(String[] arguments) throws IOException, InterruptedException {
        Body given = null;
        int port = 0;
        try {
            readPeers();
            port = Integer.parseInt(setting("PORT", "" + links.get(NODE_ID).port));
            given = (Body) Json.read(setting("GIVEN", "{}"));
            solution = new Solution(new File(arguments[0]), new File(arguments[1]));
        } catch (RuntimeException wrong) {
            String usage = "NODE_ID=node1 PEERS=node1=HOST:PORT,node2=HOST:PORT java ordem.Real CLASSES FILE";
            giveUp("usage: " + usage, "uso: " + usage);
        }
        listen(chooseHost(links.get(NODE_ID).host), port);
        long process = ProcessHandle.current().pid();
        say(NODE_ID + " listens on port " + port + ", as process " + process,
                NODE_ID + " escuta na porta " + port + ", como processo " + process);
        String folder = setting("DATA_DIR", NODE_ID + ".data");
        try {
            disk = new Disk(folder);
            if (disk.hasExisted) {
                say("restarting with the disk in " + folder, "reiniciando com o disco em " + folder);
            }
            links.values().forEach(link -> inBackground(link::keepConnected));
            inBackground(this::readRequests);
            waitForPeers();
            run(given);
        } catch (IOException | IndexOutOfBoundsException | ClassCastException error) {
            giveUp("the disk in " + folder + " fails: " + error,
                    "o disco em " + folder + " falhou: " + error);
        }
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        System.setOut(System.err); // a print of the solution is no output
        new Real().serve(arguments);
    }
}
