package coterie.ycsb;

import coterie.client.Coterie;
import coterie.client.Options;
import coterie.client.Replicas;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/** The {@code coterie.*} properties. A bad one causes an {@link IllegalArgumentException}. */
final class Settings {

    private static final String PREFIX = "coterie.";
    private static final List<String> NAMES =
            List.of("urls", "n", "r", "w", "quorum", "strong", "token", "ca");
    private static final int MIN_CONNECTIONS = 64;

    private final Properties properties;

    Settings(Properties properties) {
        this.properties = properties;
        for (String name : properties.stringPropertyNames()) {
            if (name.startsWith(PREFIX) && !NAMES.contains(name.substring(PREFIX.length()))) {
                throw new IllegalArgumentException(
                        name + " is unknown: " + PREFIX + " must be followed by one of " + NAMES);
            }
        }
    }

    boolean isStrong() {
        return "true".equals(get("strong", "true|false", "true or false"));
    }

    Options options() {
        for (String name : List.of("n", "r", "w", "quorum")) {
            if (isStrong() && get(name) != null) {
                throw new IllegalArgumentException(
                        PREFIX
                                + name
                                + " does not apply to strong keys, which always use a majority");
            }
        }
        Options options = Options.DEFAULT.failOnPartial();
        String n = get("n", "[1-9]", "from 1 to 9");
        if (n != null) {
            options = options.n(Integer.parseInt(n));
        }
        String max = n == null ? "9" : n;
        String pattern = "[1-" + max + "]|one|quorum|all";
        String expected = "from 1 to " + max + ", one, quorum or all";
        String r = get("r", pattern, expected);
        if (r != null) {
            options = r.length() == 1 ? options.r(Integer.parseInt(r)) : options.r(replicas(r));
        }
        String w = get("w", pattern, expected);
        if (w != null) {
            options = w.length() == 1 ? options.w(Integer.parseInt(w)) : options.w(replicas(w));
        }
        String quorum = get("quorum", "sloppy|strict|local", "sloppy, strict or local");
        if (quorum == null) {
            return options;
        }
        return switch (quorum) {
            case "strict" -> options.strict();
            case "local" -> options.local();
            default -> options.sloppy();
        };
    }

    private static Replicas replicas(String name) {
        return Replicas.valueOf(name.toUpperCase(Locale.ROOT));
    }

    Coterie newClient() {
        String urls = get("urls");
        if (urls == null) {
            throw new IllegalArgumentException(
                    "coterie.urls is required: the nodes' URLs, separated by commas");
        }
        // With fewer connections than threads, YCSB would measure the client's queue.
        int threads = Integer.parseInt(properties.getProperty("threadcount", "1"));
        Coterie.Builder builder =
                Coterie.builder(urls.split("\\s*,\\s*"))
                        .maxConnections(Math.max(threads, MIN_CONNECTIONS));
        String token = get("token");
        String ca = get("ca");
        String current = "token";
        try {
            if (token != null) {
                builder.token(token);
            }
            current = "ca";
            if (ca != null) {
                builder.trust(Path.of(ca));
            }
            current = "urls";
            return builder.build();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(PREFIX + current + ": " + e.getMessage(), e);
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    "coterie.ca is '" + ca + "', but must be a readable PEM file of certificates",
                    e);
        }
    }

    private @Nullable String get(String name, String pattern, String expected) {
        String value = get(name);
        if (value != null && !value.matches(pattern)) {
            throw new IllegalArgumentException(
                    PREFIX + name + " is '" + value + "', but must be " + expected);
        }
        return value;
    }

    private @Nullable String get(String name) {
        String value = properties.getProperty(PREFIX + name);
        return value == null ? null : value.strip();
    }
}
