package coterie.storage.codec;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Actor;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.CompressedBlock;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.MapPatch;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Encodes and decodes causal contexts, values and siblings, in version 1.
 *
 * <p>Each actor of a context is written once, in a table that everything else refers to. Counters
 * are written as offsets from the actor's first counter. The encoding is canonical: equal objects
 * have equal bytes unless a value is compressed, and other encodings are rejected. The enclosing
 * record or message carries the format version.
 */
public final class VersionCodec {

    private static final int MIN_ACTOR_BYTES = Long.BYTES + 1;
    private static final int MIN_DOT_BYTES = 2;
    private static final int MIN_SIBLING_BYTES = MIN_DOT_BYTES + Long.BYTES + 1;
    public static final int TOMBSTONE = 0;
    private static final int CONTENT = 1;
    private static final int EXPIRING_CONTENT = 2;
    private static final int EXPIRED = 3;
    private static final int COMPRESSED = 4;
    private static final int EXPIRING_COMPRESSED = 5;

    /** Precedes the revision and the value of a touched sibling. */
    private static final int TOUCHED = 6;

    /** Precedes a sibling's tag, which comes before a touch's revision. */
    private static final int TAGGED = 7;

    private VersionCodec() {}

    /** Writes a context. */
    public static void encode(Output out, CausalContext context) {
        encode(out, context, actorsOf(context));
    }

    private static void encode(Output out, CausalContext context, Actor[] actors) {
        out.varint(actors.length);
        for (Actor actor : actors) {
            out.u64(actor.incarnation());
            out.varint(actor.firstCounter());
        }
        encodeDots(out, context.vector(), actors);
        encodeDots(out, context.singleDots(), actors);
    }

    /** The sorted actors of a context. */
    private static Actor[] actorsOf(CausalContext context) {
        List<Dot> vector = context.vector();
        Actor[] actors = new Actor[vector.size() + context.singleDots().size()];
        for (int i = 0; i < actors.length; i++) {
            actors[i] =
                    (i < vector.size()
                                    ? vector.get(i)
                                    : context.singleDots().get(i - vector.size()))
                            .actor();
        }
        if (actors.length == vector.size()) {
            return actors;
        }
        Arrays.sort(actors);
        int distinct = 1;
        for (Actor actor : actors) {
            if (!actor.equals(actors[distinct - 1])) {
                actors[distinct++] = actor;
            }
        }
        return Arrays.copyOf(actors, distinct);
    }

    private static void encodeDots(Output out, List<Dot> dots, Actor[] actors) {
        out.varint(dots.size());
        for (int i = 0; i < dots.size(); i++) {
            encodeDot(out, dots.get(i), actors);
        }
    }

    private static void encodeDot(Output out, Dot dot, Actor[] actors) {
        out.varint(Arrays.binarySearch(actors, dot.actor()));
        out.varint(dot.counter() - dot.actor().firstCounter());
    }

    /** Reads a context. */
    public static CausalContext decodeContext(Input in) throws MalformedException {
        return decodeContext(in, decodeActors(in));
    }

    private static CausalContext decodeContext(Input in, Actor[] actors) throws MalformedException {
        List<Dot> vector = decodeDots(in, actors);
        List<Dot> individualDots = decodeDots(in, actors);
        CausalContext context = CausalContext.of(vector, individualDots);
        boolean isCanonical =
                context.vector().equals(vector) && context.singleDots().equals(individualDots);
        if (!isCanonical || !Arrays.equals(actorsOf(context), actors)) {
            throw new MalformedException("a context is not in its canonical form");
        }
        return context;
    }

    private static Actor[] decodeActors(Input in) throws MalformedException {
        int count = in.count(MIN_ACTOR_BYTES);
        Actor[] actors = new Actor[count];
        for (int i = 0; i < count; i++) {
            long incarnation = in.u64();
            long firstCounter = in.varint();
            if (firstCounter < 1) {
                throw new MalformedException(
                        "an actor's first counter must be positive, but is " + firstCounter);
            }
            Actor actor = new Actor(incarnation, firstCounter);
            if (i > 0 && actors[i - 1].compareTo(actor) >= 0) {
                throw new MalformedException("the actors are not in order");
            }
            actors[i] = actor;
        }
        return actors;
    }

    private static List<Dot> decodeDots(Input in, Actor[] actors) throws MalformedException {
        int count = in.count(MIN_DOT_BYTES);
        if (count == 0) {
            return List.of();
        }
        Dot[] dots = new Dot[count];
        for (int i = 0; i < count; i++) {
            dots[i] = decodeDot(in, actors);
        }
        // An immutable list is not copied again.
        return List.of(dots);
    }

    private static Dot decodeDot(Input in, Actor[] actors) throws MalformedException {
        long index = in.varint();
        long counterOffset = in.varint();
        if (index < 0 || index >= actors.length) {
            throw new MalformedException(
                    "actor index "
                            + Long.toUnsignedString(index)
                            + " is out of range for table size "
                            + actors.length);
        }
        Actor actor = actors[(int) index];
        if (counterOffset < 0 || counterOffset > Long.MAX_VALUE - actor.firstCounter()) {
            throw new MalformedException("a dot's counter exceeds 63 bits");
        }
        return new Dot(actor, actor.firstCounter() + counterOffset);
    }

    /** Writes a value. */
    public static void encode(Output out, Value value) {
        out.u8(kindOf(value));
        if (value.hasExpiry()) {
            out.u64(value.expiresAtMillis());
        }
        if (value instanceof Content content) {
            out.text(content.contentType());
            out.varint(content.stored().length);
            out.bytes(content.stored());
        }
    }

    private static int kindOf(Value value) {
        return switch (value) {
            case Tombstone _ -> value.hasExpiry() ? EXPIRED : TOMBSTONE;
            case Content content when content.isCompressed() ->
                    value.hasExpiry() ? EXPIRING_COMPRESSED : COMPRESSED;
            case Content _ -> value.hasExpiry() ? EXPIRING_CONTENT : CONTENT;
        };
    }

    /** Reads a value. Its bytes are a copy. */
    public static Value decodeValue(Input in) throws MalformedException {
        return decodeValue(in.u8(), in);
    }

    private static Value decodeValue(int kind, Input in) throws MalformedException {
        return switch (kind) {
            case TOMBSTONE -> Tombstone.TOMBSTONE;
            case EXPIRED -> new Tombstone(decodeExpiry(in));
            case CONTENT, EXPIRING_CONTENT -> {
                long expiresAtMillis = kind == CONTENT ? Value.NEVER : decodeExpiry(in);
                String contentType = in.text();
                int length = in.count(1);
                yield length == 0 && contentType.isEmpty()
                        ? SiblingsDelta.PLACEHOLDER.expiringAt(expiresAtMillis)
                        : new Content(contentType, in.bytes(length), expiresAtMillis);
            }
            case COMPRESSED -> decodeCompressed(in, Value.NEVER);
            case EXPIRING_COMPRESSED -> decodeCompressed(in, decodeExpiry(in));
            default -> throw new MalformedException("value has unknown kind " + kind);
        };
    }

    /** Reads the start of a value, and returns how many bytes its compression saves. */
    public static long savedBytes(Input in) throws MalformedException {
        int kind = in.u8();
        if (kind != COMPRESSED && kind != EXPIRING_COMPRESSED) {
            return 0;
        }
        in.skip(kind == COMPRESSED ? 0 : Long.BYTES);
        in.skip(in.count(1));
        long blockBytes = in.count(1);
        in.skip(CompressedBlock.LENGTH_OFFSET);
        return Math.max(0, in.u32() - blockBytes);
    }

    private static Content decodeCompressed(Input in, long expiresAtMillis)
            throws MalformedException {
        Content content = new Content(in.text(), in.bytes(in.count(1)), true, expiresAtMillis);
        if (content.isMapEntry()) {
            throw new MalformedException("a map entry is compressed");
        }
        CompressedBlock.verify(content.stored());
        return content;
    }

    private static long decodeExpiry(Input in) throws MalformedException {
        long millis = in.u64();
        if (millis < 0 || millis > Value.MAX_EXPIRY_MILLIS) {
            throw new MalformedException("expiry time is out of range: " + millis + " ms");
        }
        return millis;
    }

    /** Writes siblings with their context. */
    public static void encode(Output out, Siblings siblings) {
        Actor[] actors = actorsOf(siblings.context());
        encode(out, siblings.context(), actors);
        out.varint(siblings.values().size());
        for (int i = 0; i < siblings.values().size(); i++) {
            Sibling sibling = siblings.values().get(i);
            encodeDot(out, sibling.dot(), actors);
            out.u64(sibling.writtenAtMillis());
            if (sibling.tag() != null) {
                out.u8(TAGGED);
                encode(out, sibling.tag());
            }
            if (sibling.isTouched()) {
                out.u8(TOUCHED);
                out.varint(sibling.touchRevision());
            }
            encode(out, sibling.value());
        }
    }

    /** Reads siblings with their context. */
    public static Siblings decodeSiblings(Input in) throws MalformedException {
        Actor[] actors = decodeActors(in);
        CausalContext context = decodeContext(in, actors);
        int count = in.count(MIN_SIBLING_BYTES);
        Sibling[] values = new Sibling[count];
        for (int i = 0; i < count; i++) {
            Dot dot = decodeDot(in, actors);
            if (i > 0 && values[i - 1].dot().compareTo(dot) >= 0) {
                throw new MalformedException("the siblings are not in order");
            }
            values[i] = decodeSibling(dot, in);
        }
        try {
            return Siblings.of(context, List.of(values));
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static Sibling decodeSibling(Dot dot, Input in) throws MalformedException {
        long writtenAtMillis = in.u64();
        int kind = in.u8();
        Attempt tag = null;
        if (kind == TAGGED) {
            tag = decodeAttempt(in);
            kind = in.u8();
        }
        if (kind != TOUCHED) {
            return new Sibling(dot, writtenAtMillis, decodeValue(kind, in), 0, tag);
        }
        long revision = in.varint();
        if (revision < 1) {
            throw new MalformedException("a touch's revision must be positive, but is " + revision);
        }
        return new Sibling(dot, writtenAtMillis, decodeValue(in), revision, tag);
    }

    /** Writes an attempt. */
    public static void encode(Output out, Attempt attempt) {
        out.u64(attempt.id());
        out.varint(attempt.number());
    }

    /** Reads an attempt. */
    public static Attempt decodeAttempt(Input in) throws MalformedException {
        long id = in.u64();
        long number = in.varint();
        if (number < 1 || number > Integer.MAX_VALUE) {
            throw new MalformedException("an attempt's number is out of range: " + number);
        }
        return new Attempt(id, (int) number);
    }

    /** Writes which siblings of a delta are omitted. */
    public static void encodeOmitted(Output out, SiblingsDelta delta) {
        byte[] bits = delta.omitted().toByteArray();
        out.varint(bits.length);
        out.bytes(bits);
    }

    /** Reads which siblings of a delta are omitted. */
    public static BitSet decodeOmitted(Input in) throws MalformedException {
        return BitSet.valueOf(in.bytes(in.count(1)));
    }

    /** Writes a patch. */
    public static void encode(Output out, MapPatch patch) {
        Actor[] actors = actorsOf(patch.baseContext());
        encode(out, patch.baseContext(), actors);
        encodeDots(out, patch.removed(), actors);
        encode(out, patch.added());
    }

    /** Reads a patch. */
    public static MapPatch decodePatch(Input in) throws MalformedException {
        Actor[] actors = decodeActors(in);
        CausalContext baseContext = decodeContext(in, actors);
        List<Dot> removed = decodeDots(in, actors);
        for (int i = 0; i < removed.size(); i++) {
            if (!baseContext.covers(removed.get(i))
                    || (i > 0 && removed.get(i - 1).compareTo(removed.get(i)) >= 0)) {
                throw new MalformedException(
                        "a patch removes dots that are unknown or not in order");
            }
        }
        return new MapPatch(baseContext, removed, decodeSiblings(in));
    }
}
