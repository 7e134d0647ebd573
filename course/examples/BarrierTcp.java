import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashSet;
import java.util.Set;

/** The barrier with TCP sockets: a node tells all nodes that its client is here, and counts their names. */
public class BarrierTcp {
    static final String[] PEERS = System.getenv("PEERS").split(",");

    static void receive(ServerSocket server) {
        Set<String> arrived = new HashSet<>();
        while (arrived.size() < PEERS.length) {
            try (Socket peer = server.accept()) {
                arrived.add(new BufferedReader(new InputStreamReader(peer.getInputStream())).readLine());
            } catch (IOException error) {
                throw new UncheckedIOException(error);
            }
        }
        System.out.println("{\"type\":\"leave\"}");
    }

    public static void main(String[] arguments) throws IOException {
        int port = Integer.parseInt(System.getenv("PORT"));
        ServerSocket server = new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
        new Thread(() -> receive(server)).start();

        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in));
        while (requests.readLine() != null) { // the only request is {"type": "arrive"}
            for (String peer : PEERS) {
                String[] parts = peer.split("[=:]"); // the name, the host and the port
                try (Socket socket = new Socket(parts[1], Integer.parseInt(parts[2]))) {
                    new PrintStream(socket.getOutputStream(), true).println(System.getenv("NODE_ID"));
                }
            }
        }
    }
}
