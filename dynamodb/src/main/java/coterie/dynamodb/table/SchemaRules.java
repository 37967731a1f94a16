package coterie.dynamodb.table;

import static coterie.dynamodb.value.DynamoException.invalidParameter;
import static coterie.dynamodb.value.DynamoException.validation;

import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * Validates the keys and indexes of a table. It accepts both requests and table descriptions, which
 * use the same JSON fields.
 */
final class SchemaRules {
    static final int MAX_GLOBAL_INDEXES = 20;
    private static final int MAX_LOCAL_INDEXES = 5;
    private static final int MAX_KEY_ATTRIBUTES = 4;
    private static final int MAX_PROJECTED_ATTRIBUTES = 100;

    private SchemaRules() {}

    static void check(JsonNode table) {
        List<String> definedAttributes = attributeNames(table.path("AttributeDefinitions"));
        List<String> keys = attributeNames(table.path("KeySchema"));
        if (keys.size() > definedAttributes.size()) {
            throw validation("Invalid KeySchema: Some index key attribute have no definition");
        }
        checkKeys(table, definedAttributes, false);
        if (new HashSet<>(definedAttributes).size() < definedAttributes.size()) {
            throw validation("Cannot have two attributes with the same name");
        }
        if (!table.has(Table.LOCAL_INDEXES)
                && !table.has(Table.GLOBAL_INDEXES)
                && keys.size() != definedAttributes.size()) {
            throw invalidParameter(
                    "Number of attributes in KeySchema does not exactly match number of"
                            + " attributes defined in AttributeDefinitions");
        }
        checkIndexes(table, keys, definedAttributes);
        Set<String> used = keyAttributes(table);
        if (used.size() < definedAttributes.size()) {
            throw invalidParameter(
                    "Some AttributeDefinitions are not used. AttributeDefinitions: {}, keys used: {}",
                    definedAttributes,
                    used);
        }
    }

    private static void checkIndexes(
            JsonNode table, List<String> keys, List<String> definedAttributes) {
        if (table.path(Table.LOCAL_INDEXES).size() > MAX_LOCAL_INDEXES) {
            throw invalidParameter(
                    "Number of LocalSecondaryIndexes exceeds per-table limit of {}",
                    MAX_LOCAL_INDEXES);
        }
        if (table.path(Table.GLOBAL_INDEXES).size() > MAX_GLOBAL_INDEXES) {
            throw invalidParameter(
                    "GlobalSecondaryIndex count exceeds the per-table limit of {}",
                    MAX_GLOBAL_INDEXES);
        }
        if (!table.path(Table.LOCAL_INDEXES).isEmpty() && keys.size() < 2) {
            throw invalidParameter(
                    "Table KeySchema does not have a range key, which is required when"
                            + " specifying a LocalSecondaryIndex");
        }
        Set<String> indexNames = new HashSet<>();
        int projectedAttributeCount = 0;
        for (String indexListField : List.of(Table.LOCAL_INDEXES, Table.GLOBAL_INDEXES)) {
            if (table.has(indexListField) && table.get(indexListField).isEmpty()) {
                throw invalidParameter("List of {} is empty", indexListField);
            }
            for (JsonNode index : table.path(indexListField)) {
                String name = index.path("IndexName").asString();
                checkKeys(index, definedAttributes, indexListField.equals(Table.GLOBAL_INDEXES));
                if (indexListField.equals(Table.LOCAL_INDEXES)) {
                    checkLocalKeys(name, attributeNames(index.path("KeySchema")), keys);
                }
                checkProjection(index.path("Projection"));
                if (!indexNames.add(name)) {
                    throw invalidParameter("Duplicate index name: {}", name);
                }
                projectedAttributeCount += index.at("/Projection/NonKeyAttributes").size();
            }
        }
        if (projectedAttributeCount > MAX_PROJECTED_ATTRIBUTES) {
            throw invalidParameter(
                    "Number of projected attributes in all indexes exceeds limit of {},"
                            + " number of projected attributes: {}",
                    MAX_PROJECTED_ATTRIBUTES,
                    projectedAttributeCount);
        }
    }

    private static void checkKeys(
            JsonNode tableOrIndex, List<String> definedAttributes, boolean isGlobalIndex) {
        List<String> keys = attributeNames(tableOrIndex.path("KeySchema"));
        List<String> kinds = tableOrIndex.path("KeySchema").findValuesAsString("KeyType");
        if (!definedAttributes.containsAll(keys)) {
            throw invalidParameter(
                    "Some index key attributes are not defined in AttributeDefinitions."
                            + " Keys: {}, AttributeDefinitions: {}",
                    keys,
                    definedAttributes);
        }
        if (new HashSet<>(keys).size() < keys.size()) {
            throw validation(
                    "Both the Hash Key and the Range Key element in the KeySchema have the same name");
        }
        if (!kinds.getFirst().equals("HASH")) {
            throw validation(
                    "Invalid KeySchema: The first KeySchemaElement is not a HASH key type");
        }
        if (isGlobalIndex) {
            checkGlobalKeys(tableOrIndex.path("IndexName").asString(), kinds);
        } else if (keys.size() == 2 && !kinds.getLast().equals("RANGE")) {
            throw validation(
                    "Invalid KeySchema: The second KeySchemaElement is not a RANGE key type");
        }
    }

    private static void checkGlobalKeys(String index, List<String> kinds) {
        if (kinds.subList(0, kinds.lastIndexOf("HASH")).contains("RANGE")) {
            throw validation(
                    "Invalid KeySchema: All HASH keys must precede the RANGE keys. Index: {}",
                    index);
        }
        for (String kind : List.of("HASH", "RANGE")) {
            if (Collections.frequency(kinds, kind) > MAX_KEY_ATTRIBUTES) {
                throw validation(
                        "Invalid KeySchema: An index can have at most {} {} keys. Index: {}",
                        MAX_KEY_ATTRIBUTES,
                        kind,
                        index);
            }
        }
    }

    private static void checkLocalKeys(String index, List<String> keys, List<String> tableKeys) {
        if (keys.size() < 2) {
            throw invalidParameter(
                    "Index KeySchema does not have a range key for index: {}", index);
        }
        if (!keys.getFirst().equals(tableKeys.getFirst())) {
            throw invalidParameter(
                    "Index KeySchema does not have the same leading hash key as table"
                            + " KeySchema for index: {}. index hash key: {}, table hash key: {}",
                    index,
                    keys.getFirst(),
                    tableKeys.getFirst());
        }
    }

    private static void checkProjection(JsonNode projection) {
        String type = projection.path("ProjectionType").asString();
        if (type.isEmpty()) {
            throw invalidParameter("Unknown ProjectionType: null");
        }
        boolean includes = type.equals("INCLUDE");
        if (includes != projection.has("NonKeyAttributes")) {
            throw invalidParameter(
                    "ProjectionType is {}, but NonKeyAttributes is {}",
                    type,
                    includes ? "not specified" : "specified");
        }
    }

    /** The attributes that are keys of the table or of an index. */
    static Set<String> keyAttributes(JsonNode table) {
        Set<String> used = new LinkedHashSet<>(attributeNames(table.path("KeySchema")));
        used.addAll(attributeNames(table.path(Table.LOCAL_INDEXES)));
        used.addAll(attributeNames(table.path(Table.GLOBAL_INDEXES)));
        return used;
    }

    private static List<String> attributeNames(JsonNode list) {
        return list.findValuesAsString("AttributeName");
    }
}
