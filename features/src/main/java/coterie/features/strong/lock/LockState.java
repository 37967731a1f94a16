package coterie.features.strong.lock;

import coterie.cluster.api.Failure;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Content;
import java.time.Duration;

/**
 * The value of a lock's strong key.
 *
 * @param token the fencing token of the latest holder, or 0 in a {@link #PLACEHOLDER}
 * @param isHeld false once that holder has released the lock
 * @param attemptId the random id of the request that wrote this state, by which a request with an
 *     unknown outcome detects its success
 */
record LockState(long token, boolean isHeld, String owner, Duration ttl, long attemptId) {

    /** A lock's first state, which has issued no token yet. See {@link LockAttempt}. */
    static final LockState PLACEHOLDER = free(0);

    private static final String CONTENT_TYPE = "application/octet-stream";
    private static final int FORMAT = 1;

    static LockState free(long token) {
        return new LockState(token, false, "", Duration.ZERO, 0);
    }

    /** Returns the state after a renewal or release. */
    LockState updatedBy(long newAttemptId, boolean staysHeld) {
        return new LockState(token, staysHeld, owner, ttl, newAttemptId);
    }

    Content encode() {
        Output out = new Output();
        out.u8(FORMAT);
        out.u8(isHeld ? 1 : 0);
        out.varint(token);
        out.varint(ttl.toMillis());
        out.u64(attemptId);
        out.text(owner);
        return new Content(CONTENT_TYPE, out.toBytes());
    }

    static LockState decode(Content content) throws MalformedException {
        Input in = new Input(content.bytes());
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException("a lock in format " + format + ", not " + FORMAT);
        }
        boolean isHeld = in.u8() != 0;
        long token = in.varint();
        Duration ttl = Duration.ofMillis(in.varint());
        long attemptId = in.u64();
        return new LockState(token, isHeld, in.text(), ttl, attemptId);
    }

    /** The failure to return to a client if a lock cannot be decoded. */
    static Failure decodingFailure(MalformedException e) {
        return new Failure.NotReady("a lock that this node cannot read: " + e.getMessage());
    }
}
