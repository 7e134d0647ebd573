import java.math.BigDecimal;
import java.util.*;
import java.util.stream.Collectors;

/** Chandy and Lamport. Each message handles itself, and money is a BigDecimal. */
public class Agencia extends Node {
    abstract static class Evento {
        protected final String remetente;

        Evento(String remetente) {
            this.remetente = remetente;
        }

        abstract void tratar(Agencia agencia);
    }

    static class Deposito extends Evento {
        private final BigDecimal valor;

        Deposito(Agencia origem, int valor) {
            super(origem.id);
            this.valor = BigDecimal.valueOf(valor).setScale(2);
        }

        void tratar(Agencia agencia) {
            agencia.saldo = agencia.saldo.add(valor);
            if (agencia.gravando.contains(remetente)) agencia.emTransito.add(valor);
        }
    }

    static class Marcador extends Evento {
        Marcador(Agencia origem) {
            super(origem.id);
        }

        void tratar(Agencia agencia) {
            agencia.gravar();
            agencia.gravando.remove(remetente);
            if (agencia.gravando.isEmpty()) agencia.relatar();
        }
    }

    BigDecimal saldo = new BigDecimal("100.00");
    Optional<BigDecimal> gravado = Optional.empty();
    Set<String> gravando = new HashSet<>();
    Vector<BigDecimal> emTransito = new Vector<>();
    StringBuilder extrato = new StringBuilder();

    public void onRequest(Body pedido) {
        extrato.append(pedido.type()).append('\n');
        if (pedido.type().equals("snapshot")) {
            gravar();
            return;
        }
        saldo = saldo.subtract(BigDecimal.valueOf(pedido.number("amount")));
        send(pedido.text("to"), body("evento", "e", new Deposito(this, pedido.number("amount"))));
    }

    public void onMessage(String sender, Body body) {
        ((Evento) body.get("e")).tratar(this);
    }

    void gravar() {
        if (gravado.isPresent()) return;
        gravado = Optional.of(saldo);
        gravando = others.stream().collect(Collectors.toSet());
        for (String vizinho : others) send(vizinho, body("evento", "e", new Marcador(this)));
    }

    void relatar() {
        BigDecimal soma = emTransito.stream().reduce(BigDecimal.ZERO, BigDecimal::add);
        output(body("recorded", "balance", gravado.get().intValue(), "in_transit", soma.intValue()));
    }
}
