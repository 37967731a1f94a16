package coterie.dynamodb.table;

import static coterie.dynamodb.value.DynamoException.invalidParameter;
import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.expression.Expression.DocumentPath;
import coterie.dynamodb.expression.Update;
import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.Item;
import coterie.dynamodb.value.Scalar;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/** Checks keys, items and document paths against a table's schema. */
public final class ItemRules {
    private ItemRules() {}

    public static void checkKey(Table table, Item key) {
        if (key.attributes().size() != table.keyAttributes().size()) {
            throw KeyAttribute.schemaMismatch();
        }
        table.keyAttributes().forEach(attribute -> attribute.check(key.get(attribute.name())));
    }

    public static void checkItem(Table table, Item item) {
        for (KeyAttribute key : table.keyAttributes()) {
            AttributeValue value = item.get(key.name());
            if (value == null) {
                throw invalidParameter("Missing the key {} in the item", key.name());
            }
            if (value.type() != key.type()) {
                throw invalidParameter(
                        "Type mismatch for key {} expected: {} actual: {}",
                        key.name(),
                        key.type(),
                        value.type());
            }
            key.check(value);
        }
        forIndexKeys(table, (key, index) -> key.checkIndexKeyValue(item.get(key.name()), index));
    }

    /**
     * Rejects empty key values. In a transaction they cause a validation error, whereas other
     * schema violations cause a cancellation.
     */
    public static void checkKeysNotEmpty(Table table, Item item) {
        Predicate<KeyAttribute> isEmpty =
                key -> new Scalar(key.type(), new byte[0]).equals(item.get(key.name()));
        table.keyAttributes().stream()
                .filter(isEmpty)
                .forEach(key -> key.check(item.get(key.name())));
        forIndexKeys(
                table,
                (key, index) -> {
                    if (isEmpty.test(key)) {
                        key.checkIndexKeyValue(item.get(key.name()), index);
                    }
                });
    }

    /** Runs the checks of an update that do not need the stored item. */
    public static void checkUpdate(Table table, Update update) {
        List<DocumentPath> paths = update.targets().paths();
        for (KeyAttribute key : table.keyAttributes()) {
            if (paths.stream().anyMatch(path -> path.attribute().equals(key.name()))) {
                throw invalidParameter(
                        "Cannot update attribute {}. This attribute is part of the key",
                        key.name());
            }
        }
        forIndexKeys(table, (key, index) -> key.checkIndexType(update.newType(key.name()), index));
        checkPaths(table, paths);
    }

    public static void checkUpdatedIndexKeys(Table table, Item old, Item updated) {
        forIndexKeys(
                table,
                (key, _) -> key.checkUpdatedIndexKey(old.get(key.name()), updated.get(key.name())));
    }

    /** Rejects paths that lead into a key attribute. */
    public static void checkPaths(Table table, List<DocumentPath> paths) {
        table.keyAttributes().forEach(key -> checkScalar(key, "Key", paths));
        forIndexKeys(table, (key, _) -> checkScalar(key, "IndexKey", paths));
    }

    private static void checkScalar(KeyAttribute key, String kind, List<DocumentPath> paths) {
        for (DocumentPath path : paths) {
            if (path.isNested() && path.attribute().equals(key.name())) {
                throw validation(
                        "Key attributes must be scalars; list random access '[]' and map lookup"
                                + " '.' are not allowed: {}: {}",
                        kind,
                        key.name());
            }
        }
    }

    private static void forIndexKeys(Table table, BiConsumer<KeyAttribute, String> check) {
        table.indexes()
                .forEach(index ->
                        index.keyAttributes().forEach(key -> check.accept(key, index.name())));
    }
}
