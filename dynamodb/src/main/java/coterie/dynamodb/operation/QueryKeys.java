package coterie.dynamodb.operation;

import static coterie.dynamodb.value.DynamoException.invalidParameter;
import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.expression.Expressions;
import coterie.dynamodb.expression.KeyCondition;
import coterie.dynamodb.expression.Operator;
import coterie.dynamodb.store.PageRequest;
import coterie.dynamodb.store.SortKeyRange;
import coterie.dynamodb.table.KeyAttribute;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Item;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** The keys that a query selects. */
@SuppressWarnings("ArrayRecordComponent") // never compared
record QueryKeys(byte[] partitionKey, SortKeyRange sortKeys) {
    /** Checks the key conditions, the start key and the filter against the schema. */
    static QueryKeys of(PageRequest request, Expressions expressions, boolean hasLegacyFilter) {
        List<KeyAttribute> keys = request.keyAttributes();
        QueryKeys selected = select(keys, expressions.keyConditions());
        Item start = request.exclusiveStartKey();
        if (start != null && !selected.sortKeys.contains(StorageKeys.sortKey(keys, start))) {
            throw validation("The provided starting key does not match the range key predicate");
        }
        if (start != null
                && !Arrays.equals(selected.partitionKey, StorageKeys.partitionKey(keys, start))) {
            throw validation(
                    "The provided starting key is outside query boundaries based on provided conditions");
        }
        for (KeyAttribute key : keys) {
            if (expressions.conditionPaths().stream()
                    .anyMatch(path -> path.attribute().equals(key.name()))) {
                throw validation(
                        "{} can only contain non-primary key attributes: Primary key attribute: {}",
                        hasLegacyFilter ? "QueryFilter" : "Filter Expression",
                        key.name());
            }
        }
        return selected;
    }

    /** The conditions must cover the partition key, and the sort key from left to right. */
    private static QueryKeys select(List<KeyAttribute> keys, Map<String, KeyCondition> conditions) {
        if (conditions.size() > keys.size()) {
            throw conditions.size() > 2 && keys.size() <= 2
                    ? KeyCondition.conditionCountError()
                    : unsupported();
        }
        List<byte[]> partitionKey =
                keys.stream()
                        .filter(KeyAttribute::isPartitionKey)
                        .map(key -> validatedCondition(key, conditions).firstValueBytes())
                        .toList();
        List<KeyCondition> sortConditions = new ArrayList<>();
        for (int i = partitionKey.size(); i < conditions.size(); i++) {
            sortConditions.add(validatedCondition(keys.get(i), conditions));
            if (i < conditions.size() - 1 && sortConditions.getLast().operator() != Operator.EQ) {
                throw validation(
                        "Query key condition not supported: {} needs an equality condition,"
                                + " because a later key attribute has a condition",
                        keys.get(i).name());
            }
        }
        return new QueryKeys(
                StorageKeys.join(partitionKey),
                SortKeyRange.of(sortConditions, keys.size() - partitionKey.size()));
    }

    private static KeyCondition validatedCondition(
            KeyAttribute key, Map<String, KeyCondition> conditions) {
        KeyCondition condition = conditions.get(key.name());
        if (condition == null) {
            throw validation("Query condition missed key schema element: {}", key.name());
        }
        if (!condition.isIndexable()) {
            throw validation("Attempted conditional constraint is not an indexable operation");
        }
        if (condition.values().stream().anyMatch(value -> value.type() != key.type())) {
            throw invalidParameter("Condition parameter type does not match schema type");
        }
        if (key.isPartitionKey() && condition.operator() != Operator.EQ) {
            throw unsupported();
        }
        condition.values().forEach(key::check);
        return condition;
    }

    private static DynamoException unsupported() {
        return validation("Query key condition not supported");
    }
}
