package coterie.dynamodb.operation;

import static coterie.dynamodb.value.DynamoException.validation;
import static java.util.Objects.requireNonNull;

import coterie.dynamodb.expression.Expressions;
import coterie.dynamodb.expression.Update;
import coterie.dynamodb.request.Parameters;
import coterie.dynamodb.store.Mutation;
import coterie.dynamodb.table.ItemRules;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.ErrorType;
import coterie.dynamodb.value.Item;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The write of one item, alone or in a batch or transaction.
 *
 * @param attributes the item of a put, or else the key
 */
record WriteAction(
        Kind kind,
        String tableName,
        Item attributes,
        Expressions expressions,
        String returnValues,
        boolean returnsItemOnFailure) {
    enum Kind {
        PUT,
        UPDATE,
        DELETE,
        CHECK
    }

    static WriteAction parse(Kind kind, String tableName, JsonNode request) {
        Expressions.RequestKind requestKind =
                kind == Kind.UPDATE
                        ? Expressions.RequestKind.UPDATE
                        : Expressions.RequestKind.WRITE;
        Expressions.checkParameterCombination(request, requestKind);
        Item attributes = Parameters.item(request.get(kind == Kind.PUT ? "Item" : "Key"));
        String returnValues = request.path("ReturnValues").asString("NONE");
        if (kind != Kind.UPDATE
                && !returnValues.equals("NONE")
                && !returnValues.equals("ALL_OLD")) {
            throw validation("ReturnValues can only be ALL_OLD or NONE");
        }
        if (kind == Kind.PUT && attributes.sizeBytes() > Item.MAX_BYTES) {
            throw validation("Item size has exceeded the maximum allowed size");
        }
        return new WriteAction(
                kind,
                tableName,
                attributes,
                Expressions.parse(request, requestKind),
                returnValues,
                request.path("ReturnValuesOnConditionCheckFailure").asString().equals("ALL_OLD"));
    }

    private boolean dependsOnOldItem() {
        return kind == Kind.UPDATE
                || expressions.condition() != null
                || !returnValues.equals("NONE");
    }

    /** Checks the action against its table. */
    Mutation toMutation(Table table, CapacityUsage usage) {
        if (kind == Kind.PUT) {
            ItemRules.checkItem(table, attributes);
        } else {
            ItemRules.checkKey(table, attributes);
        }
        if (kind == Kind.UPDATE) {
            ItemRules.checkUpdate(table, update());
        }
        Mutation.Kind mutationKind =
                dependsOnOldItem() || usage.wantsCapacity()
                        ? Mutation.Kind.READ_AND_WRITE
                        : Mutation.Kind.OVERWRITE;
        return new Mutation(
                table,
                table.storageKey(attributes),
                kind == Kind.CHECK ? Mutation.Kind.CHECK : mutationKind,
                old -> apply(table, old));
    }

    private Update update() {
        return requireNonNull(expressions.update());
    }

    private Item apply(Table table, Item old) {
        if (!expressions.matches(old)) {
            throw new DynamoException(
                    ErrorType.CONDITIONAL_CHECK_FAILED,
                    "The conditional request failed",
                    returnsItemOnFailure && !old.isEmpty() ? Map.of("Item", old) : Map.of());
        }
        return switch (kind) {
            case PUT -> attributes;
            case DELETE -> Item.EMPTY;
            case CHECK -> old;
            case UPDATE -> {
                Item updated = update().apply(old, attributes);
                ItemRules.checkUpdatedIndexKeys(table, old, updated);
                yield updated;
            }
        };
    }

    ObjectNode response(Mutation.Result change) {
        Item returned =
                switch (returnValues) {
                    case "ALL_OLD" -> change.before();
                    case "ALL_NEW" -> change.after();
                    case "UPDATED_OLD" -> update().targets().project(change.before());
                    case "UPDATED_NEW" -> update().writtenValues(change.after());
                    default -> Item.EMPTY;
                };
        return returned.isEmpty()
                ? DynamoJson.object()
                : DynamoJson.object().putPOJO("Attributes", returned);
    }
}
