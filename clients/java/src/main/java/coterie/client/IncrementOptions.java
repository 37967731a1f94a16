package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * The limits, expiry and id of an {@linkplain StrongBucket#increment(String, long,
 * IncrementOptions) increment}. Options are immutable.
 */
public final class IncrementOptions {

    /**
     * The limits of a {@code long}, the expiry of the bucket's view, and a new id for each call.
     */
    public static final IncrementOptions DEFAULT =
            new IncrementOptions(Long.MIN_VALUE, Long.MAX_VALUE, null, null);

    private final long minimum;
    private final long maximum;
    private final @Nullable WriteExpiry expiry;
    private final @Nullable String requestId;

    private IncrementOptions(
            long minimum, long maximum, @Nullable WriteExpiry expiry, @Nullable String requestId) {
        if (minimum > maximum) {
            throw new IllegalArgumentException(
                    "the minimum is "
                            + minimum
                            + ", but must not exceed the maximum of "
                            + maximum);
        }
        this.minimum = minimum;
        this.maximum = maximum;
        this.expiry = expiry;
        this.requestId = requestId;
    }

    /** Sets the lowest value that the increment may leave. */
    public IncrementOptions minimum(long value) {
        return new IncrementOptions(value, maximum, expiry, requestId);
    }

    /** Sets the highest value that the increment may leave. */
    public IncrementOptions maximum(long value) {
        return new IncrementOptions(minimum, value, expiry, requestId);
    }

    /** Sets the time to live of a key that the increment creates, from 1 s to 36,500 days. */
    public IncrementOptions ttlIfNew(Duration ttl) {
        return new IncrementOptions(minimum, maximum, WriteExpiry.after(ttl), requestId);
    }

    /**
     * Sets a unique id under which you may repeat the increment for 10 minutes, and get the first
     * result. The id is any text that is not empty.
     */
    public IncrementOptions once(String id) {
        return new IncrementOptions(minimum, maximum, expiry, OnceRecords.requestIdOf(id));
    }

    WriteExpiry expiryOr(WriteExpiry fallback) {
        return Objects.requireNonNullElse(expiry, fallback);
    }

    void rejectRequestId() {
        if (requestId != null) {
            throw new IllegalArgumentException(
                    "an increment in a transaction cannot have once; give the id to transact instead");
        }
    }

    /** Returns empty if the sum is outside the limits. */
    OptionalLong sum(long value, long amount) {
        try {
            long sum = Math.addExact(value, amount);
            return minimum <= sum && sum <= maximum ? OptionalLong.of(sum) : OptionalLong.empty();
        } catch (ArithmeticException _) {
            return OptionalLong.empty();
        }
    }

    Request addTo(Request request, long amount) {
        ObjectNode json = DocumentCodec.JSON.createObjectNode().put("increment", amount);
        if (minimum > Long.MIN_VALUE) {
            json.put("minimum", minimum);
        }
        if (maximum < Long.MAX_VALUE) {
            json.put("maximum", maximum);
        }
        return request.with(Request.ID_HEADER, requestId)
                .withBody("application/json", json.toString().getBytes(UTF_8));
    }
}
