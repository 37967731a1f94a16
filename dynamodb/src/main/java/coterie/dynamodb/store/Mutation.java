package coterie.dynamodb.store;

import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.Item;
import coterie.ring.Key;
import java.util.function.UnaryOperator;

/**
 * A request to change one item.
 *
 * @param function computes the new item from the old one, or throws an error for the client. An
 *     empty item means that the item does not exist. The function may run several times, and on
 *     another thread
 */
public record Mutation(Table table, Key key, Kind kind, UnaryOperator<Item> function) {
    /** How a mutation depends on the stored item. */
    public enum Kind {
        /** Neither the new item nor the response depends on the old item. */
        OVERWRITE,
        READ_AND_WRITE,
        /** A transaction's condition on an item that it does not change. */
        CHECK
    }

    /** The item before and after a mutation. */
    public record Result(Item before, Item after) {}
}
