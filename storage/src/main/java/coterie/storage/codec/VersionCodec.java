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
import coterie.storage.version.DotList;
import coterie.storage.version.FinishedWrites;
import coterie.storage.version.MapPatch;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;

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

    /** Like {@link #TAGGED}, for a tag with a digest. */
    private static final int TAGGED_WITH_DIGEST = 8;

    /** Precedes a sibling's lineage, which comes after its tag. */
    private static final int WITH_LINEAGE = 9;

    private static final int OVERWRITES = Attempt.DIGEST_MASK + 1;

    /** Stands for the bytes of a value that is about to be replaced. */
    private static final byte[] SKIPPED = {};

    private static final int MIN_PRESIZED_BYTES = 256 << 10;

    private VersionCodec() {}

    /** Writes a context. */
    public static void encode(Output out, CausalContext context) {
        encode(out, context, context.greatestDots());
    }

    /**
     * @param actors one dot of each actor, in the order of the table
     */
    private static void encode(Output out, CausalContext context, DotList actors) {
        out.varint(actors.size());
        for (int i = 0; i < actors.size(); i++) {
            out.u64(actors.incarnation(i));
            out.varint(actors.firstCounter(i));
        }
        encodeDots(out, context.vector(), actors);
        encodeDots(out, context.singleDots(), actors);
    }

    private static void encodeDots(Output out, DotList dots, DotList actors) {
        out.varint(dots.size());
        for (int i = 0; i < dots.size(); i++) {
            out.varint(actors.ceilingIndex(dots.incarnation(i), dots.firstCounter(i), 0));
            out.varint(dots.counter(i) - dots.firstCounter(i));
        }
    }

    /** The context must cover the dot, so that its actor is in the table. */
    private static void encodeDot(Output out, Dot dot, DotList actors) {
        Actor actor = dot.actor();
        int index = actors.ceilingIndex(actor.incarnation(), actor.firstCounter(), 0);
        assert actors.hasActor(index, actor.incarnation(), actor.firstCounter()) : dot;
        out.varint(index);
        out.varint(dot.counter() - actor.firstCounter());
    }

    /** Reads a context. */
    public static CausalContext decodeContext(Input in) throws MalformedException {
        return decodeContext(in, decodeActors(in));
    }

    private static CausalContext decodeContext(Input in, long[] actors) throws MalformedException {
        CausalContext context =
                CausalContext.ofCanonical(decodeDots(in, actors), decodeDots(in, actors));
        if (context == null || 2 * context.greatestDots().size() != actors.length) {
            throw new MalformedException("a context is not in its canonical form");
        }
        return context;
    }

    /** Returns the table, with the incarnation and then the first counter of each actor. */
    private static long[] decodeActors(Input in) throws MalformedException {
        long[] actors = new long[2 * in.count(MIN_ACTOR_BYTES)];
        for (int i = 0; i < actors.length; i += 2) {
            long incarnation = in.u64();
            long firstCounter = in.varint();
            if (firstCounter < 1) {
                throw new MalformedException(
                        "an actor's first counter must be positive, but is " + firstCounter);
            }
            int order = i == 0 ? 1 : Long.compareUnsigned(incarnation, actors[i - 2]);
            if (order < 0 || (order == 0 && firstCounter <= actors[i - 1])) {
                throw new MalformedException("the actors are not in order");
            }
            actors[i] = incarnation;
            actors[i + 1] = firstCounter;
        }
        return actors;
    }

    private static DotList decodeDots(Input in, long[] actors) throws MalformedException {
        int count = in.count(MIN_DOT_BYTES);
        if (count == 0) {
            return DotList.EMPTY;
        }
        long[] words = new long[DotList.WORDS_PER_DOT * count];
        for (int next = 0; next < words.length; ) {
            int offset = decodeActorOffset(in, actors);
            words[next++] = actors[offset];
            words[next++] = actors[offset + 1];
            words[next++] = decodeCounter(in, actors[offset + 1]);
        }
        return new DotList(words);
    }

    private static int decodeActorOffset(Input in, long[] actors) throws MalformedException {
        long index = in.varint();
        if (index < 0 || index >= actors.length / 2) {
            throw new MalformedException(
                    "actor index "
                            + Long.toUnsignedString(index)
                            + " is out of range for table size "
                            + actors.length / 2);
        }
        return 2 * (int) index;
    }

    private static long decodeCounter(Input in, long firstCounter) throws MalformedException {
        long counterOffset = in.varint();
        if (counterOffset < 0 || counterOffset > Long.MAX_VALUE - firstCounter) {
            throw new MalformedException("a dot's counter exceeds 63 bits");
        }
        return firstCounter + counterOffset;
    }

    /** Writes a value. */
    @SuppressWarnings("ReferenceEquality") // a real value may be empty too
    public static void encode(Output out, Value value) {
        out.u8(kindOf(value));
        if (value.hasExpiry()) {
            out.u64(value.expiresAtMillis());
        }
        if (value instanceof Content content) {
            if (content.stored() == SKIPPED) {
                throw new IllegalStateException(
                        "an update has kept a value that it should replace");
            }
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
        return decodeValue(in.u8(), in, false);
    }

    private static Value decodeValue(int kind, Input in, boolean isReplaced)
            throws MalformedException {
        return switch (kind) {
            case TOMBSTONE -> Tombstone.TOMBSTONE;
            case EXPIRED -> new Tombstone(decodeExpiry(in));
            case CONTENT, EXPIRING_CONTENT, COMPRESSED, EXPIRING_COMPRESSED ->
                    decodeContent(kind, in, isReplaced);
            default -> throw new MalformedException("value has unknown kind " + kind);
        };
    }

    private static Content decodeContent(int kind, Input in, boolean isReplaced)
            throws MalformedException {
        long expiresAtMillis =
                kind == CONTENT || kind == COMPRESSED ? Value.NEVER : decodeExpiry(in);
        String contentType = in.text();
        int length = in.count(1);
        boolean isMapEntry = contentType.equals(Content.MAP_ENTRY_TYPE);
        // Skip the bytes of a value that the update replaces. A map entry is still read, because
        // the indexes and Merkle trees need its bytes to account for the old record.
        if (isReplaced && !isMapEntry) {
            in.skip(length);
            return new Content(contentType, SKIPPED, expiresAtMillis);
        }
        if (kind == CONTENT || kind == EXPIRING_CONTENT) {
            return length == 0 && contentType.isEmpty()
                    ? SiblingsDelta.PLACEHOLDER.expiringAt(expiresAtMillis)
                    : new Content(contentType, in.bytes(length), expiresAtMillis);
        }
        if (isMapEntry) {
            throw new MalformedException("a map entry is compressed");
        }
        byte[] block = in.bytes(length);
        CompressedBlock.verify(block);
        return new Content(contentType, block, true, expiresAtMillis);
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

    private static long decodeExpiry(Input in) throws MalformedException {
        long millis = in.u64();
        if (millis < 0 || millis > Value.MAX_EXPIRY_MILLIS) {
            throw new MalformedException("expiry time is out of range: " + millis + " ms");
        }
        return millis;
    }

    /**
     * Writes siblings with their context. Finished writes come first, after the bytes 0 and 1, with
     * which no context begins.
     */
    public static void encode(Output out, Siblings siblings) {
        if (siblings.sizeBytes() >= MIN_PRESIZED_BYTES) {
            out.ensureCapacity(
                    siblings.values().stream()
                            .mapToInt(sibling -> sibling.value().storedBytes())
                            .sum());
        }
        if (!siblings.finished().isEmpty()) {
            out.u16(1);
            siblings.finished().encode(out);
        }
        DotList actors = siblings.context().greatestDots();
        encode(out, siblings.context(), actors);
        out.varint(siblings.values().size());
        for (int i = 0; i < siblings.values().size(); i++) {
            Sibling sibling = siblings.values().get(i);
            encodeDot(out, sibling.dot(), actors);
            out.u64(sibling.writtenAtMillis());
            if (sibling.tag() != null) {
                out.u8(sibling.tag().hasDigest() ? TAGGED_WITH_DIGEST : TAGGED);
                encode(out, sibling.tag());
            }
            if (sibling.lineage() != 0) {
                out.u8(WITH_LINEAGE);
                out.u64(sibling.lineage());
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
        return decodeSiblings(in, _ -> false);
    }

    static Siblings decodeSiblings(Input in, Predicate<Dot> isReplaced) throws MalformedException {
        long[] actors = decodeActors(in);
        FinishedWrites finished = FinishedWrites.NONE;
        if (actors.length == 0) {
            int marker = in.u8();
            if (marker == 0 && in.u16() == 0) {
                return Siblings.NONE;
            }
            if (marker != 1) {
                throw new MalformedException("a context has dots, but no actors");
            }
            finished = FinishedWrites.decode(in);
            actors = decodeActors(in);
        }
        CausalContext context = decodeContext(in, actors);
        int count = in.count(MIN_SIBLING_BYTES);
        Sibling[] values = new Sibling[count];
        int previousOffset = -1;
        for (int i = 0; i < count; i++) {
            int offset = decodeActorOffset(in, actors);
            Actor actor =
                    offset == previousOffset
                            ? values[i - 1].dot().actor()
                            : new Actor(actors[offset], actors[offset + 1]);
            previousOffset = offset;
            Dot dot = new Dot(actor, decodeCounter(in, actor.firstCounter()));
            if (i > 0 && values[i - 1].dot().compareTo(dot) >= 0) {
                throw new MalformedException("the siblings are not in order");
            }
            values[i] = decodeSibling(dot, in, count == 1 && isReplaced.test(dot));
        }
        try {
            return Siblings.of(context, List.of(values)).withFinished(finished);
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static Sibling decodeSibling(Dot dot, Input in, boolean isReplaced)
            throws MalformedException {
        long writtenAtMillis = in.u64();
        int kind = in.u8();
        Attempt tag = null;
        if (kind == TAGGED || kind == TAGGED_WITH_DIGEST) {
            tag = decodeAttempt(in, kind == TAGGED_WITH_DIGEST);
            kind = in.u8();
        }
        long lineage = 0;
        if (kind == WITH_LINEAGE) {
            lineage = in.u64();
            kind = in.u8();
            if (lineage == 0) {
                throw new MalformedException("a lineage is 0");
            }
        }
        if (kind != TOUCHED) {
            return new Sibling(
                    dot, writtenAtMillis, decodeValue(kind, in, isReplaced), 0, tag, lineage);
        }
        long revision = in.varint();
        if (revision < 1) {
            throw new MalformedException("a touch's revision must be positive, but is " + revision);
        }
        return new Sibling(dot, writtenAtMillis, decodeValue(in), revision, tag, lineage);
    }

    /** Writes an attempt. The caller must record whether it has a digest. */
    public static void encode(Output out, Attempt attempt) {
        out.u64(attempt.id());
        out.varint(attempt.number());
        if (attempt.hasDigest()) {
            out.u32(attempt.digest() | (attempt.overwrites() ? OVERWRITES : 0));
        }
    }

    /** Reads an attempt. */
    public static Attempt decodeAttempt(Input in, boolean hasDigest) throws MalformedException {
        long id = in.u64();
        long number = in.varint();
        if (number < 1 || number > Integer.MAX_VALUE) {
            throw new MalformedException("an attempt's number is out of range: " + number);
        }
        int word = hasDigest ? in.u32() : 0;
        int digest = word & ~OVERWRITES;
        if (hasDigest && (digest < 1 || digest > Attempt.DIGEST_MASK)) {
            throw new MalformedException("an attempt's digest is out of range: " + digest);
        }
        return new Attempt(id, (int) number, digest, (word & OVERWRITES) != 0);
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
        DotList actors = patch.baseContext().greatestDots();
        encode(out, patch.baseContext(), actors);
        out.varint(patch.removed().size());
        patch.removed().forEach(dot -> encodeDot(out, dot, actors));
        encode(out, patch.added());
    }

    /** Reads a patch. */
    public static MapPatch decodePatch(Input in) throws MalformedException {
        long[] actors = decodeActors(in);
        CausalContext baseContext = decodeContext(in, actors);
        List<Dot> removed = List.copyOf(decodeDots(in, actors));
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
