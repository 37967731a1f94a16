package coterie.features.strong.transaction;

import static java.nio.charset.StandardCharsets.US_ASCII;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.register.Count;
import coterie.cluster.register.Increment;
import coterie.cluster.register.RegisterCodec;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.RequestId;
import coterie.cluster.register.Version;
import coterie.features.strong.register.StrongCodec;
import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The status of a transaction id. It is the value of a strong key, so the decision outlives its
 * coordinator.
 *
 * <p>The encoding is: the digest as a u64; the attempt as a version; a u8 status (0 open, 1
 * aborted, 2 committed, 3 rejected, followed by the key and the outcome, 4 committed, followed by a
 * varint and that many keys with their counts); the keys with a varint count. A key is its bucket
 * as a string, a varint length, and its bytes.
 *
 * @param digest a hash of the request, to detect a different request with the same id
 * @param attempt the latest attempt, which is the only one that may commit
 * @param keys the keys that may still have that attempt's intent; a record without keys can be
 *     purged
 */
public record TransactionRecord(long digest, Version attempt, Status status, List<Key> keys) {

    static final String BUCKET = Key.INTERNAL_BUCKET_PREFIX + "transactions";

    private static final int OPEN = 0;
    private static final int ABORTED = 1;
    private static final int COMMITTED = 2;
    private static final int REJECTED = 3;
    private static final int COMMITTED_WITH_COUNTS = 4;

    /** The status of the attempt. */
    sealed interface Status {}

    /** The transaction has no outcome yet. */
    enum Undecided implements Status {
        OPEN,
        /** This attempt will never commit, but a later attempt may. */
        ABORTED
    }

    /** The transaction's final outcome. */
    record Decided(TransactionOutcome outcome) implements Status {}

    static Key keyOf(String id) {
        return Key.of(BUCKET, id.getBytes(US_ASCII));
    }

    /**
     * Excludes the fencing token, so that a lock's next holder can resend the request to learn its
     * outcome.
     */
    static long digestOf(TransactionRequest request) {
        Output out = new Output();
        for (TransactionRequest.Part part : request.parts()) {
            Value newValue = part.newValue();
            encode(out, part.key());
            StrongCodec.encode(out, part.condition());
            Increment increment = part.increment();
            if (increment != null) {
                out.u8(3);
                StrongCodec.encode(out, increment);
            }
            if (part.expiryAsSent().isEmpty()) {
                out.u8(newValue == null ? 0 : 1);
            } else {
                out.u8(2);
                out.text(part.expiryAsSent());
            }
            if (newValue != null) {
                // Neither the expiry time nor compression may change the digest.
                VersionCodec.encode(
                        out,
                        newValue instanceof Content content
                                ? new Content(content.contentType(), content.bytes())
                                : newValue);
            }
        }
        return RequestId.hash(request.id(), out.toBytes()).getLong();
    }

    /** Hashes the values on the calling thread, so that the coordinating shard need not. */
    public static TransactionRequest withDigest(TransactionRequest request) {
        return new TransactionRequest(
                request.id(),
                request.parts(),
                request.fencingToken(),
                request.timeoutNanos(),
                digestOf(request));
    }

    TransactionRecord withStatus(Status newStatus) {
        return new TransactionRecord(digest, attempt, newStatus, keys);
    }

    /** Returns the record to store once all intents have been removed. */
    TransactionRecord withoutKeys() {
        return new TransactionRecord(digest, attempt, status, List.of());
    }

    public boolean isOpen() {
        return status == Undecided.OPEN;
    }

    public boolean isCommitted() {
        return status instanceof Decided(TransactionOutcome.Committed _);
    }

    Content encode() {
        Output out = new Output();
        out.u64(digest);
        RegisterCodec.encode(out, attempt);
        switch (status) {
            case Undecided _ -> out.u8(isOpen() ? OPEN : ABORTED);
            case Decided(TransactionOutcome.Rejected rejected) -> {
                out.u8(REJECTED);
                encode(out, rejected.key());
                StrongCodec.encode(out, rejected.reason());
            }
            case Decided(TransactionOutcome.Committed(_, Map<Key, Count> counts))
                    when !counts.isEmpty() -> {
                out.u8(COMMITTED_WITH_COUNTS);
                out.varint(counts.size());
                counts.forEach((key, count) -> {
                    encode(out, key);
                    RegisterCodec.encode(out, count);
                });
            }
            case Decided _ -> out.u8(COMMITTED);
        }
        out.varint(keys.size());
        keys.forEach(key -> encode(out, key));
        return new Content(
                keys.isEmpty() ? RegisterState.PURGEABLE_CONTENT_TYPE : "", out.toBytes());
    }

    private static void encode(Output out, Key key) {
        out.text(key.bucket());
        out.varint(key.bytes().length);
        out.bytes(key.bytes());
    }

    public static TransactionRecord decode(Content content) {
        try {
            Input in = new Input(content.bytes());
            long digest = in.u64();
            Version attempt = RegisterCodec.decodeVersion(in);
            Status status = decodeStatus(in, attempt);
            List<Key> keys = new ArrayList<>();
            for (int remaining = in.count(1); remaining > 0; remaining--) {
                keys.add(decodeKey(in));
            }
            return new TransactionRecord(digest, attempt, status, keys);
        } catch (MalformedException | IllegalArgumentException e) {
            throw new IllegalStateException(
                    "transaction record has a valid checksum but cannot be decoded", e);
        }
    }

    private static Status decodeStatus(Input in, Version attempt) throws MalformedException {
        int kind = in.u8();
        return switch (kind) {
            case OPEN -> Undecided.OPEN;
            case ABORTED -> Undecided.ABORTED;
            case COMMITTED -> new Decided(new TransactionOutcome.Committed(attempt));
            case COMMITTED_WITH_COUNTS -> {
                Map<Key, Count> counts = new TreeMap<>();
                for (int remaining = in.count(1); remaining > 0; remaining--) {
                    counts.put(decodeKey(in), RegisterCodec.decodeCount(in));
                }
                yield new Decided(new TransactionOutcome.Committed(attempt, counts));
            }
            case REJECTED -> {
                Key key = decodeKey(in);
                if (StrongCodec.decodeOutcome(in) instanceof StrongOutcome.Rejection reason) {
                    yield new Decided(new TransactionOutcome.Rejected(key, reason));
                }
                throw new MalformedException("rejected transaction has no rejection reason");
            }
            default -> throw new MalformedException("unknown transaction status: " + kind);
        };
    }

    private static Key decodeKey(Input in) throws MalformedException {
        return Key.of(in.text(), in.bytes(in.count(1)));
    }
}
