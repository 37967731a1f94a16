package coterie.storage.version;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The sibling that an update writes to set or remove a map's expiry. See {@link MapExpiry}.
 *
 * @param sibling the stored form, whose write time is the cluster time of the update
 * @param sinceMillis when the map's generation began
 * @param expiresAtMillis the expiry, or {@link Value#NEVER} if it was removed
 * @param origin the marker that set this expiry: this one, unless 0.5.0 only repeated it
 * @param scope what the coordinator had stored or read, including the update
 */
record ExpiryMarker(
        Sibling sibling, long sinceMillis, long expiresAtMillis, Dot origin, CausalContext scope) {

    static Content encode(long sinceMillis, long expiresAtMillis, Dot origin, CausalContext scope) {
        Output out = new Output();
        out.varint(0);
        out.u8(EntryLayout.EXPIRY_MARKER);
        out.text("");
        out.u64(sinceMillis);
        out.u64(expiresAtMillis);
        encodeDot(out, origin);
        scope.vector().forEach(dot -> encodeDot(out, dot));
        return new Content(Content.MAP_ENTRY_TYPE, out.toBytes());
    }

    private static void encodeDot(Output out, Dot dot) {
        out.u64(dot.actor().incarnation());
        out.varint(dot.actor().firstCounter());
        out.varint(dot.counter());
    }

    static ExpiryMarker decode(Sibling sibling) {
        try {
            Input in = new Input(((Content) sibling.value()).bytes());
            long revision = in.varint();
            in.skip(2);
            long sinceMillis = in.u64();
            long expiresAtMillis = in.u64();
            Dot origin = decodeDot(in);
            List<Dot> scope = new ArrayList<>();
            while (in.remaining() > 0) {
                scope.add(decodeDot(in));
            }
            return new ExpiryMarker(
                    sibling,
                    sinceMillis,
                    revision > 0 ? revision - 1 : expiresAtMillis,
                    origin,
                    CausalContext.of(scope, List.of()));
        } catch (MalformedException e) {
            throw new IllegalStateException("the expiry " + sibling.dot() + " is malformed", e);
        }
    }

    private static Dot decodeDot(Input in) throws MalformedException {
        return new Dot(new Actor(in.u64(), in.varint()), in.varint());
    }

    /** Whether some replica has recorded that the expiry has passed. */
    boolean isSealed() {
        return sibling.value().revision() > 0;
    }

    /**
     * Returns this marker sealed, which records that its expiry has passed. The revision is the
     * expiry plus 1, so that replicas choose the same seal in a merge, even if only one of them has
     * seen a marker that shortens the expiry.
     */
    Sibling sealed() {
        byte[] bytes = ((Content) sibling.value()).bytes();
        Output out = new Output();
        out.varint(expiresAtMillis + 1);
        out.bytes(Arrays.copyOfRange(bytes, 1, bytes.length));
        return sibling.withValue(new Content(Content.MAP_ENTRY_TYPE, out.toBytes()));
    }

    /**
     * When this marker's period ends. That is its expiry, or just after its write time if the
     * client set an expiry in the past.
     */
    long endMillis() {
        return Math.max(expiresAtMillis, sibling.writtenAtMillis() + 1);
    }

    /**
     * Returns this marker with the other's expiry, if the other marker was written to shorten it. A
     * map holds both markers if the other's coordinator had only read this one without storing it,
     * or if release 0.5.0 repeated an expiry concurrently.
     */
    ExpiryMarker shortenedBy(ExpiryMarker other) {
        return other.expiresAtMillis < expiresAtMillis
                        && sibling.writtenAtMillis() < other.endMillis()
                        && other.scope.covers(origin)
                        && !scope.covers(other.origin)
                ? new ExpiryMarker(sibling, sinceMillis, other.expiresAtMillis, other.origin, scope)
                : this;
    }
}
