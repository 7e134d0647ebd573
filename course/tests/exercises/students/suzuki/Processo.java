package suzuki;

import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.logging.Logger;
import ordem.Node;
import suzuki.modelo.Token;

/** Suzuki and Kasami: a token that is cast, static fields, and a log with the time of day. */
public class Processo extends Node {
    private static final Logger LOG = Logger.getLogger(Processo.class.getName());
    private static final DateTimeFormatter HORA = DateTimeFormatter.ofPattern("HH:mm:ss.SSS");

    private static int meuId;
    private static int[] rn;
    private static Token token;
    private static boolean emSecaoCritica = false;

    @Override
    public void onStart() {
        meuId = Integer.parseInt(id.replace("node", "")) - 1;
        rn = new int[nodes.size()];
        if (meuId == 0) {
            token = new Token(nodes.size());
        }
    }

    @Override
    public synchronized void onRequest(Body body) {
        if (body.type().equals("release")) {
            emSecaoCritica = false;
            token.getLn()[meuId] = rn[meuId];
            repassar();
        } else if (token != null) {
            entrar();
        } else {
            rn[meuId]++;
            others.forEach(outro -> send(outro, body("REQUEST", "de", meuId, "sn", rn[meuId])));
        }
    }

    @Override
    public synchronized void onMessage(String sender, Body body) {
        if (body.type().equals("TOKEN")) {
            token = (Token) body.get("token");
            entrar();
            return;
        }
        int de = (int) body.get("de");
        rn[de] = Math.max(rn[de], (int) body.get("sn"));
        if (token != null && !emSecaoCritica) {
            repassar();
        }
    }

    private void entrar() {
        emSecaoCritica = true;
        LOG.info("[" + LocalTime.now().format(HORA) + "] entrei na seção crítica");
        output(body("enter"));
    }

    private void repassar() {
        for (int j = 0; j < rn.length; j++) {
            if (j != meuId && rn[j] == token.getLn()[j] + 1 && !token.getFila().contains(j)) {
                token.getFila().add(j);
            }
        }
        Integer proximo = token.getFila().poll();
        if (proximo != null) {
            send(nodes.get(proximo), body("TOKEN", "token", token));
            token = null;
        }
    }
}
