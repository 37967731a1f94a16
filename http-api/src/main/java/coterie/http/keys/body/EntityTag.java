package coterie.http.keys.body;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import coterie.ring.Key;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.DotList;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.Arrays;
import java.util.List;

/**
 * Computes strong entity tags. Tags are equal on all nodes for equal siblings, context and
 * representation, and differ otherwise.
 *
 * <p>A dot identifies one write permanently, so it suffices to hash the dots of the siblings and of
 * the context. They are mixed into two 64-bit lanes with the finalizer of SplitMix64 (Steele et
 * al., "Fast Splittable Pseudorandom Number Generators", OOPSLA 2014).
 */
public final class EntityTag {

    private static final byte[] HEX = "0123456789abcdef".getBytes(ISO_8859_1);

    private long highLane = 0x9E3779B97F4A7C15L;
    private long lowLane = 0xC2B2AE3D27D4EB4FL;

    private EntityTag() {}

    public static String of(Key key, Siblings siblings, boolean objectDocument) {
        EntityTag tag = new EntityTag();
        tag.add(objectDocument ? 1 : 0);
        tag.add(key.fullKeyHash());
        CausalContext context = siblings.context();
        tag.add(context.vector());
        tag.add(context.singleDots());
        List<Sibling> values = siblings.values();
        tag.add(values.size());
        for (int i = 0; i < values.size(); i++) {
            tag.add(values.get(i).dot());
            // Also hashes a map's content: folding its counters concurrently with a delete can
            // change the map without a new dot.
            if (values.get(i).value() instanceof Content content
                    && content.contentType().equals(MapDocument.CONTENT_TYPE)) {
                tag.add(Arrays.hashCode(content.bytes()));
            }
        }
        return tag.text();
    }

    private void add(DotList dots) {
        add(dots.size());
        for (int i = 0; i < dots.size(); i++) {
            add(dots.incarnation(i));
            add(dots.firstCounter(i));
            add(dots.counter(i));
        }
    }

    private void add(Dot dot) {
        add(dot.actor().incarnation());
        add(dot.actor().firstCounter());
        add(dot.counter());
    }

    private void add(long value) {
        highLane = mix(highLane ^ value);
        lowLane = mix(lowLane + value);
    }

    private static long mix(long z) {
        long a = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
        long b = (a ^ (a >>> 27)) * 0x94D049BB133111EBL;
        return b ^ (b >>> 31);
    }

    private String text() {
        byte[] chars = new byte[34];
        chars[0] = '"';
        for (int i = 0; i < 16; i++) {
            chars[1 + i] = HEX[(int) (highLane >>> (60 - 4 * i)) & 0xF];
            chars[17 + i] = HEX[(int) (lowLane >>> (60 - 4 * i)) & 0xF];
        }
        chars[33] = '"';
        return new String(chars, ISO_8859_1);
    }
}
