import java.util.*;

/** Ricart and Agrawala with the time of day in place of a logical clock. */
public class RicartRelogio extends Node {
    enum Estado { RELEASED, WANTED, HELD }

    Estado estado = Estado.RELEASED;
    long meuTimestamp;
    int respostas;
    List<String> adiados = new ArrayList<>();

    public void onRequest(Body b) {
        if (b.type().equals("acquire")) {
            estado = Estado.WANTED;
            meuTimestamp = System.currentTimeMillis();
            respostas = 0;
            for (String p : others) send(p, body("pedido", "ts", meuTimestamp));
        } else {
            estado = Estado.RELEASED;
            for (String p : adiados) send(p, body("ok"));
            adiados.clear();
        }
    }

    public void onMessage(String de, Body b) {
        if (b.type().equals("ok")) {
            if (++respostas == others.size()) {
                estado = Estado.HELD;
                output(body("enter"));
            }
            return;
        }
        long ts = (Long) b.get("ts");
        boolean tenhoPrioridade = meuTimestamp < ts || (meuTimestamp == ts && id.compareTo(de) < 0);
        if (estado == Estado.HELD || (estado == Estado.WANTED && tenhoPrioridade)) adiados.add(de);
        else send(de, body("ok"));
    }
}
