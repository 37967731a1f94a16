package coterie.console;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A static file of the web console, both uncompressed and compressed with gzip. It is loaded on
 * first use.
 *
 * @param digest a digest of the content
 */
@SuppressWarnings("ArrayRecordComponent") // records of this type are never compared
public record ConsoleFile(String contentType, byte[] uncompressed, byte[] gzipped, String digest) {

    public static final String INDEX_PAGE = "index.html";

    private static final Pattern NAME = Pattern.compile("[a-z-]{1,40}\\.([a-z]{1,4})");
    private static final Map<String, String> TYPES =
            Map.of(
                    "html", "text/html; charset=utf-8",
                    "css", "text/css; charset=utf-8",
                    "js", "text/javascript; charset=utf-8",
                    "json", "application/json",
                    "svg", "image/svg+xml");
    private static final Map<String, ConsoleFile> CACHE = new ConcurrentHashMap<>();

    /** Returns the file with this name, or null if there is none. */
    public static @Nullable ConsoleFile named(String name) {
        Matcher matcher = NAME.matcher(name);
        String type = matcher.matches() ? TYPES.get(matcher.group(1)) : null;
        return type == null ? null : CACHE.computeIfAbsent(name, _ -> read(name, type));
    }

    private static @Nullable ConsoleFile read(String name, String type) {
        try (InputStream in = ConsoleFile.class.getResourceAsStream(name)) {
            if (in == null) {
                return null;
            }
            byte[] uncompressed = in.readAllBytes();
            ByteArrayOutputStream gzipped = new ByteArrayOutputStream();
            try (OutputStream out = new GZIPOutputStream(gzipped)) {
                out.write(uncompressed);
            }
            return new ConsoleFile(
                    type,
                    uncompressed,
                    gzipped.toByteArray(),
                    UUID.nameUUIDFromBytes(uncompressed).toString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
