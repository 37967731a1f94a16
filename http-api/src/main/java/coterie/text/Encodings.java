package coterie.text;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** Recognizes the files that Windows PowerShell writes. */
public final class Encodings {
    private Encodings() {}

    /** Detects UTF-16 by its byte order mark, or by the zero byte of an initial ASCII character. */
    public static Charset detect(byte[] start, Charset otherwise) {
        if (start.length < 2) {
            return otherwise;
        }
        int first = ((start[0] & 0xff) << 8) | (start[1] & 0xff);
        if (first == 0xfffe || (start[0] != 0 && start[1] == 0)) {
            return StandardCharsets.UTF_16LE;
        }
        return first == 0xfeff || (start[0] == 0 && start[1] != 0)
                ? StandardCharsets.UTF_16BE
                : otherwise;
    }

    /** Keeps a byte order mark. */
    public static String decode(byte[] bytes, Charset otherwise) {
        return new String(bytes, detect(bytes, otherwise));
    }
}
