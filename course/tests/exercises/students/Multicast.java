import java.util.*;
import java.util.concurrent.atomic.AtomicInteger;

/** Lamport's total order, with acknowledgements by UUID. It needs channels that keep their order. */
public class Multicast extends Node {
    static class Pacote implements Comparable<Pacote> {
        String uuid = UUID.randomUUID().toString();
        int relogio;
        String autor;
        String texto;

        Pacote(String autor, int relogio, String texto) {
            this.autor = autor;
            this.relogio = relogio;
            this.texto = texto;
        }

        public int compareTo(Pacote outro) {
            return relogio != outro.relogio ? relogio - outro.relogio : autor.compareTo(outro.autor);
        }
    }

    static final AtomicInteger relogio = new AtomicInteger();
    static final PriorityQueue<Pacote> fila = new PriorityQueue<>();
    static final Map<String, Set<String>> acks = new HashMap<>();

    public void onRequest(Body body) {
        Pacote pacote = new Pacote(id, relogio.incrementAndGet(), body.text("value"));
        for (String no : nodes) send(no, body("MSG", "pacote", pacote));
    }

    public void onMessage(String sender, Body body) {
        try {
            if (body.type().equals("MSG")) {
                Pacote pacote = (Pacote) body.get("pacote");
                relogio.set(Math.max(relogio.get(), pacote.relogio) + 1);
                fila.add(pacote);
                for (String no : nodes) send(no, body("ACK", "uuid", pacote.uuid));
            } else {
                acks.computeIfAbsent(body.text("uuid"), chave -> new HashSet<>()).add(sender);
            }
            while (!fila.isEmpty() && acks.getOrDefault(fila.peek().uuid, Set.of()).size() == nodes.size()) {
                output(body("deliver", "value", fila.poll().texto));
            }
        } catch (Exception e) {
            e.printStackTrace();
        }
    }
}
