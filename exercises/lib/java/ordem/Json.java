package ordem;

import java.util.ArrayList;
import java.util.List;

/** Reads JSON. The JDK has no such class, and a solution must need nothing but the JDK. */
final class Json {
    private final String text;
    private int at;

    private Json(String text) {
        this.text = text;
    }

    /** Reads valid JSON as Bodies, Lists, Strings, Booleans, null, and Integers, Longs or Doubles. */
    static Object read(String text) {
        return new Json(text).value();
    }

    private Object value() {
        char first = skipSeparators();
        if (first == '"') {
            return string();
        }
        if (first == '{') {
            Node.Body body = new Node.Body();
            for (at++; skipSeparators() != '}'; ) {
                body.put(string(), value());
            }
            at++;
            return body;
        }
        if (first == '[') {
            List<Object> list = new ArrayList<>();
            for (at++; skipSeparators() != ']'; ) {
                list.add(value());
            }
            at++;
            return list;
        }
        return word();
    }

    /** Returns the next character that is not a space, a comma or a colon. */
    private char skipSeparators() {
        char c = text.charAt(at);
        while (c <= ' ' || c == ',' || c == ':') {
            c = text.charAt(++at);
        }
        return c;
    }

    private String string() {
        int start = ++at;
        StringBuilder unescaped = null; // most strings have no escape
        for (char c; (c = text.charAt(at++)) != '"'; ) {
            if (c == '\\') {
                unescaped = unescaped == null ? new StringBuilder() : unescaped;
                unescaped.append(text, start, at - 1).append(escape());
                start = at;
            }
        }
        String rest = text.substring(start, at - 1);
        return unescaped == null ? rest : unescaped.append(rest).toString();
    }

    private char escape() {
        char c = text.charAt(at++);
        if (c == 'u') {
            at += 4;
            return (char) Integer.parseInt(text, at - 4, at, 16);
        }
        int known = "bfnrt".indexOf(c);
        return known < 0 ? c : "\b\f\n\r\t".charAt(known);
    }

    private Object word() {
        int start = at;
        boolean isWhole = true;
        while (at < text.length() && ",]} ".indexOf(text.charAt(at)) < 0) {
            char c = text.charAt(at++);
            isWhole &= c == '-' || (c >= '0' && c <= '9');
        }
        char first = text.charAt(start);
        if (first == 'n') {
            return null;
        }
        if (first == 't' || first == 'f') {
            return first == 't';
        }
        if (isWhole) {
            try {
                long number = Long.parseLong(text, start, at, 10);
                return number == (int) number ? (Object) (int) number : (Object) number;
            } catch (NumberFormatException tooLarge) {
                // It is read as a double.
            }
        }
        return Double.valueOf(text.substring(start, at));
    }
}
