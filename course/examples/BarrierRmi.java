import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.rmi.NotBoundException;
import java.rmi.Remote;
import java.rmi.RemoteException;
import java.rmi.registry.LocateRegistry;
import java.rmi.registry.Registry;
import java.rmi.server.RMIServerSocketFactory;
import java.rmi.server.UnicastRemoteObject;
import java.util.HashSet;
import java.util.Set;

interface Barrier extends Remote {
    void here(String node) throws RemoteException;
}

/** The barrier with RMI: each node has a registry on its port, with one remote object. */
public class BarrierRmi implements Barrier {
    static final String[] PEERS = System.getenv("PEERS").split(",");
    static final BarrierRmi SELF = new BarrierRmi();

    final Set<String> arrived = new HashSet<>();

    @Override
    public synchronized void here(String node) {
        if (arrived.add(node) && arrived.size() == PEERS.length) {
            System.out.println("{\"type\":\"leave\"}");
        }
    }

    static Barrier find(String peer) throws RemoteException, InterruptedException {
        String[] parts = peer.split("[=:]"); // the name, the host and the port
        Registry registry = LocateRegistry.getRegistry(parts[1], Integer.parseInt(parts[2]));
        while (true) {
            try {
                return (Barrier) registry.lookup("node");
            } catch (NotBoundException tooEarly) { // a registry listens before it has its object
                Thread.sleep(50);
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        System.setProperty("java.rmi.server.hostname", "127.0.0.1");
        // Without this factory, RMI would accept calls from every machine of the network.
        RMIServerSocketFactory loopback = port -> new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
        Remote stub = UnicastRemoteObject.exportObject(SELF, 0, null, loopback);
        int ownPort = Integer.parseInt(System.getenv("PORT"));
        LocateRegistry.createRegistry(ownPort, null, loopback).rebind("node", stub);

        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in));
        while (requests.readLine() != null) { // the only request is {"type": "arrive"}
            for (String peer : PEERS) {
                find(peer).here(System.getenv("NODE_ID"));
            }
        }
    }
}
