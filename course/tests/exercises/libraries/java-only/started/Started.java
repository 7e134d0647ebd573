package started;

import ordem.Node;

/** Reads the clock in a static initializer. */
public class Started extends Node {
    static final long AT = System.currentTimeMillis();

    @Override
    public void onRequest(Body body) {
        output(body("started", "at", AT));
    }
}
