package coterie.dynamodb.operation;

import static java.util.Objects.requireNonNull;

import coterie.dynamodb.table.KeyAttribute;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.ErrorType;
import coterie.dynamodb.value.Item;
import coterie.dynamodb.value.Scalar;
import coterie.ring.Key;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What an authorized and valid request does with one item, or with one page. Storage keys contain
 * only a hash of the partition key, so only the request can name a busy one.
 *
 * @param key determines the replicas; null for a scan
 * @param partitionKey its value as text, which is built only if it is needed
 */
public record TableUse(
        String table,
        Kind kind,
        @Nullable Key key,
        Supplier<String> partitionKey,
        long writtenBytes) {
    public enum Kind {
        READ,
        WRITE,
        PAGE
    }

    /** Called on any thread. */
    @FunctionalInterface
    public interface Listener extends Consumer<TableUse> {
        /** An item that was reported earlier has failed, and its batch continues without it. */
        default void onUnprocessed(Key key, ErrorType error) {}
    }

    static TableUse of(Table table, Kind kind, Key key, Item item) {
        return new TableUse(
                table.name(),
                kind,
                key,
                () -> describe(table.keyAttributes(), item::get),
                kind == Kind.WRITE ? item.sizeBytes() : 0);
    }

    static String describe(
            List<KeyAttribute> keys, Function<String, @Nullable AttributeValue> valueOf) {
        return keys.stream()
                .filter(KeyAttribute::isPartitionKey)
                .map(key -> ((Scalar) requireNonNull(valueOf.apply(key.name()))).text())
                .collect(Collectors.joining(", "));
    }
}
