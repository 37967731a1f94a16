package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Locale;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Changes to a bucket's properties, for {@link Coterie#updateProperties}. They are immutable, and
 * the node validates them.
 *
 * <pre>{@code
 * coterie.updateProperties("sessions", PropertyChanges.NONE.ttl(Duration.ofHours(1)).overwrite(true));
 * }</pre>
 */
public final class PropertyChanges {

    /** Changes nothing. */
    public static final PropertyChanges NONE =
            new PropertyChanges(DocumentCodec.JSON.createObjectNode());

    private final ObjectNode fields;

    private PropertyChanges(ObjectNode fields) {
        this.fields = fields;
    }

    /** Sets the fields of a JSON object, such as the result of {@link Coterie#properties}. */
    public static PropertyChanges of(JsonNode properties) {
        if (!(properties instanceof ObjectNode object)) {
            throw new IllegalArgumentException(
                    "the properties are " + properties + ", but must be a JSON object");
        }
        return new PropertyChanges(object.deepCopy());
    }

    /** Sets the number of replicas of each key, from 1 to 9. */
    public PropertyChanges n(int replicas) {
        return with("n", replicas);
    }

    /** Sets how many replicas must respond to a read, from 1 to n. */
    public PropertyChanges r(int replicas) {
        return with("r", replicas);
    }

    /** Sets how many replicas must respond to a read. */
    public PropertyChanges r(Replicas replicas) {
        return with("r", replicas.name().toLowerCase(Locale.ROOT));
    }

    /** Sets how many replicas must store a write, from 1 to n. */
    public PropertyChanges w(int replicas) {
        return with("w", replicas);
    }

    /** Sets how many replicas must store a write. */
    public PropertyChanges w(Replicas replicas) {
        return with("w", replicas.name().toLowerCase(Locale.ROOT));
    }

    /** Makes {@link Options#strict} the default. */
    public PropertyChanges strict() {
        return with("quorum", "strict");
    }

    /** Makes {@link Options#local} the default. */
    public PropertyChanges local() {
        return with("quorum", "local");
    }

    /** Makes {@link Options#sloppy} the default. */
    public PropertyChanges sloppy() {
        return with("quorum", "sloppy");
    }

    /** Sets whether the latest of concurrent values wins, or all are kept as siblings. */
    public PropertyChanges lastWriteWins(boolean isOn) {
        return with("conflict", isOn ? "last-write-wins" : "siblings");
    }

    /** Sets whether a write without a context replaces what a read would return. */
    public PropertyChanges overwrite(boolean isOn) {
        return with("overwrite", isOn);
    }

    /** Sets the default time to live, from 1 s to 36,500 days. */
    public PropertyChanges ttl(Duration time) {
        return with("ttl", time.toMillis() + "ms");
    }

    /** Removes the default time to live. */
    public PropertyChanges withoutTtl() {
        return with("ttl", "none");
    }

    /** Turns on the change feed, with a retention from 1 hour to 90 days. */
    public PropertyChanges changeFeed(Duration retention) {
        return with("changes", retention.toMillis() + "ms");
    }

    /** Turns off the change feed. */
    public PropertyChanges withoutChangeFeed() {
        return with("changes", "none");
    }

    private PropertyChanges with(String name, Object value) {
        return new PropertyChanges(fields.deepCopy().putPOJO(name, value));
    }

    byte[] toJson() {
        return fields.toString().getBytes(UTF_8);
    }

    @Override
    public String toString() {
        return fields.toString();
    }
}
