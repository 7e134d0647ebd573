package suzuki.modelo;

import java.io.Serializable;
import java.util.LinkedList;
import java.util.Queue;

public class Token implements Serializable {
    private static final long serialVersionUID = 1L;

    private final int[] ln;
    private final Queue<Integer> fila = new LinkedList<>();

    public Token(int n) {
        ln = new int[n];
    }

    public int[] getLn() { return ln; }

    public Queue<Integer> getFila() { return fila; }
}
