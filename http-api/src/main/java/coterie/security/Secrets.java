package coterie.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.text.Encodings;
import coterie.text.InvisibleCharacters;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;

/** Secrets read from a file, one per line. They are never printed. */
public record Secrets(List<String> lines) {

    public static final Secrets NONE = new Secrets(List.of());

    /**
     * Short secrets are rejected, because an eavesdropper on a handshake can guess them offline.
     */
    public static final int MIN_LENGTH = 24;

    private static final int MAX_BYTES = 4_096;

    /** Reads UTF-8 or UTF-16. Ignores empty lines, and invisible characters around a line. */
    public static Secrets read(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            List<String> lines =
                    Encodings.decode(bytes, UTF_8)
                            .replace("\uFEFF", "")
                            .lines()
                            .map(InvisibleCharacters::strip)
                            .filter(line -> !line.isEmpty())
                            .toList();
            if (bytes.length > MAX_BYTES
                    || lines.isEmpty()
                    || !lines.stream()
                            .allMatch(line -> line.matches("[!-~]{" + MIN_LENGTH + ",}"))) {
                throw new IOException(
                        "it must contain lines of "
                                + MIN_LENGTH
                                + " or more ASCII characters without spaces, "
                                + MAX_BYTES
                                + " bytes at most"
                                + InvisibleCharacters.describe(", but", String.join("", lines))
                                        .orElse(""));
            }
            return new Secrets(lines);
        }
    }

    /** Compares in constant time, to prevent timing attacks. */
    public boolean contains(String text) {
        boolean matches = false;
        for (String line : lines) {
            matches |= MessageDigest.isEqual(text.getBytes(UTF_8), line.getBytes(UTF_8));
        }
        return matches;
    }

    public boolean isEmpty() {
        return lines.isEmpty();
    }

    @Override
    public String toString() {
        return lines.size() + " secrets";
    }
}
