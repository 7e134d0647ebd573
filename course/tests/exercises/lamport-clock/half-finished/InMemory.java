import ordem.Node;

/** Has Lamport's rules, but keeps its counter only in memory. */
public class InMemory extends Node {
    private long counter;

    @Override
    public void onRequest(Body request) {
        counter++;
        if (request.type().equals("work")) {
            output(body("worked", "time", counter));
            return;
        }
        output(body("sent", "value", request.text("value"), "time", counter));
        send(request.text("to"), body("value", "value", request.text("value"), "stamp", counter));
    }

    @Override
    public void onMessage(String sender, Body message) {
        counter = Math.max(counter, message.number("stamp")) + 1;
        output(body("received", "value", message.text("value"), "time", counter));
    }
}
