import java.text.SimpleDateFormat;
import java.util.Date;
import java.util.concurrent.TimeUnit;
import ordem.Node;

enum Tipo { ELEICAO, OK, COORDENADOR }

class Mensagem {
    private final Tipo tipo;
    private final int origem;
    private final Date enviadaEm = new Date();

    Mensagem(int origem, Tipo tipo) {
        this.origem = origem;
        this.tipo = tipo;
    }

    Tipo getTipo() { return tipo; }

    int getOrigem() { return origem; }

    @Override
    public String toString() {
        return new SimpleDateFormat("HH:mm:ss").format(enviadaEm) + " " + tipo + " de " + origem;
    }
}

/** The bully algorithm, with a date in each message. It follows a late announcement of a lower node. */
public class Valentao extends Node {
    private final int pid = nodes.indexOf(id);
    private boolean emEleicao;

    @Override
    public void onStart() {
        if (restarted) iniciarEleicao();
    }

    @Override
    public void onRequest(Body body) {
        iniciarEleicao();
    }

    private void iniciarEleicao() {
        if (emEleicao) return;
        emEleicao = true;
        for (int i = pid + 1; i < nodes.size(); i++) enviar(i, Tipo.ELEICAO);
        setTimer("semResposta", 300);
    }

    @Override
    public void onMessage(String sender, Body body) {
        Mensagem m = body.get("msg", Mensagem.class);
        System.out.printf("P%d recebeu %s%n", pid, m);
        switch (m.getTipo()) {
            case ELEICAO:
                enviar(m.getOrigem(), Tipo.OK);
                iniciarEleicao();
                break;
            case OK:
                if (emEleicao) {
                    cancelTimer("semResposta");
                    setTimer("semCoordenador", TimeUnit.SECONDS.toMillis(2));
                }
                break;
            default:
                if (m.getOrigem() < pid) iniciarEleicao();
                else seguir(sender);
        }
    }

    @Override
    public void onTimer(String name) {
        if (name.equals("semCoordenador")) {
            emEleicao = false;
            iniciarEleicao();
            return;
        }
        seguir(id);
        for (int i = 0; i < nodes.size(); i++) {
            if (i != pid) enviar(i, Tipo.COORDENADOR);
        }
    }

    private void seguir(String lider) {
        emEleicao = false;
        cancelTimer("semResposta");
        cancelTimer("semCoordenador");
        output(body("leader", "id", lider));
    }

    private void enviar(int para, Tipo tipo) {
        send(nodes.get(para), body("msg", "msg", new Mensagem(pid, tipo)));
    }
}
