import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.rmi.NotBoundException;
import java.rmi.Remote;
import java.rmi.RemoteException;
import java.rmi.registry.LocateRegistry;
import java.rmi.server.UnicastRemoteObject;
import java.util.concurrent.Semaphore;

/** A coordinator with Java RMI. Process 1 has the registry, and no process listens on its PORT. */
public class TravaCentral {
    public interface Trava extends Remote {
        void pedir() throws RemoteException;

        void liberar() throws RemoteException;
    }

    static final Trava COORDENADOR = new Trava() {
        final Semaphore livre = new Semaphore(1, true);

        public void pedir() {
            livre.acquireUninterruptibly();
        }

        public void liberar() {
            livre.release();
        }
    };

    public static void main(String[] args) throws Exception {
        System.setProperty("java.rmi.server.hostname", "127.0.0.1");
        int porta = Integer.parseInt(System.getenv("REGISTRY_PORT"));
        if (System.getenv("NODE_NUMBER").equals("1")) {
            Remote stub = UnicastRemoteObject.exportObject(COORDENADOR, 0);
            LocateRegistry.createRegistry(porta).bind("trava", stub);
        }
        Trava trava = null;
        while (trava == null) {
            try {
                trava = (Trava) LocateRegistry.getRegistry("127.0.0.1", porta).lookup("trava");
            } catch (RemoteException | NotBoundException cedo) {
                Thread.sleep(500);
            }
        }
        BufferedReader entrada = new BufferedReader(new InputStreamReader(System.in));
        for (String linha; (linha = entrada.readLine()) != null; ) {
            if (linha.contains("acquire")) {
                trava.pedir();
                System.out.println("{\"type\": \"enter\"}");
            } else {
                trava.liberar();
            }
        }
    }
}
