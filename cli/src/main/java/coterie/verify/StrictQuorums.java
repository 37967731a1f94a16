package coterie.verify;

import coterie.client.Coterie;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The N, R and W of strict requests whose history is recorded. They need not overlap. */
public record StrictQuorums(int n, int r, int w) {

    private static final Pattern FORM = Pattern.compile("([1-9])/([1-9])/([1-9])");

    /** Parses {@code N/R/W}, or throws {@link IllegalArgumentException}. */
    public static StrictQuorums parse(String text) {
        Matcher parts = FORM.matcher(text);
        if (parts.matches()) {
            int n = Integer.parseInt(parts.group(1));
            int r = Integer.parseInt(parts.group(2));
            int w = Integer.parseInt(parts.group(3));
            if (r <= n && w <= n) {
                return new StrictQuorums(n, r, w);
            }
        }
        throw new IllegalArgumentException(
                "'" + text + "' is not N/R/W, with N from 1 to 9, and R and W from 1 to N");
    }

    /** Its name in a history, and in keys. */
    public String setting() {
        return "n" + n + "-r" + r + "-w" + w;
    }

    /** Returns a view of the client whose requests have these quorums. */
    public Coterie applyTo(Coterie client) {
        return client.with("Coterie-Quorum", "strict")
                .with("Coterie-N", Integer.toString(n))
                .with("Coterie-R", Integer.toString(r))
                .with("Coterie-W", Integer.toString(w));
    }
}
