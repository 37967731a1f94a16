package coterie.dynamodb.expression;

import static coterie.dynamodb.value.DynamoException.validation;
import static java.util.Objects.requireNonNull;

import coterie.dynamodb.expression.Expression.DocumentPath;
import coterie.dynamodb.expression.Expression.Literal;
import coterie.dynamodb.value.AttributeType;
import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.Item;
import coterie.dynamodb.value.ListValue;
import coterie.dynamodb.value.Scalar;
import coterie.dynamodb.value.SetValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The changes of an {@code UpdateItem} request. All operands refer to the item before the update.
 *
 * @param isLegacy whether it came from {@code AttributeUpdates}
 */
public record Update(Map<DocumentPath, Action> actions, PathTree targets, boolean isLegacy) {
    /** The sections of an update expression. */
    public enum Kind {
        SET,
        REMOVE,
        ADD,
        DELETE
    }

    /** The change at one path. */
    public record Action(Kind kind, Expression operand) {
        static final Action REMOVAL = new Action(Kind.REMOVE, new Literal(Scalar.NULL));
    }

    /** The type that the attribute will have, if the request alone determines it. */
    public @Nullable AttributeType newType(String attribute) {
        Action action = actions.get(DocumentPath.of(attribute));
        return action == null || action.kind() == Kind.REMOVE
                ? null
                : OperandRules.typeOf(action.operand());
    }

    /** Returns the updated item. If the old one is absent, the update starts from the key. */
    public Item apply(Item old, Item key) {
        Evaluator evaluator = new Evaluator(old.isEmpty() ? key : old);
        Map<DocumentPath, AttributeValue> operands = new HashMap<>();
        long assignedBytes = 0;
        for (Map.Entry<DocumentPath, Action> action : actions.entrySet()) {
            AttributeValue operand = evaluator.evaluateRequired(action.getValue().operand());
            operands.put(action.getKey(), operand);
            assignedBytes += action.getValue().kind() == Kind.SET ? operand.sizeBytes() : 0;
            Evaluator.checkItemSize(assignedBytes);
        }
        Item updated =
                targets.replace(
                        evaluator.item(),
                        (path, value) ->
                                applyAction(
                                        requireNonNull(actions.get(path)).kind(),
                                        value,
                                        requireNonNull(operands.get(path))));
        Evaluator.checkItemSize(updated.sizeBytes());
        if (updated.depth() > AttributeValue.MAX_DEPTH) {
            throw validation("Nesting Levels have exceeded supported limits");
        }
        return old.isEmpty() && !createsItem() ? old : updated;
    }

    /** An update that only removes creates no item, but its paths must still be valid. */
    private boolean createsItem() {
        return actions.isEmpty()
                || actions.values().stream()
                        .anyMatch(action -> action.kind() == Kind.SET || action.kind() == Kind.ADD);
    }

    /** The values that the update has written, for {@code UPDATED_NEW}. */
    public Item writtenValues(Item updated) {
        List<DocumentPath> writtenPaths = new ArrayList<>(actions.keySet());
        writtenPaths.removeIf(path -> Action.REMOVAL.equals(actions.get(path)));
        return PathTree.of(writtenPaths).project(updated);
    }

    private @Nullable AttributeValue applyAction(
            Kind kind, @Nullable AttributeValue old, AttributeValue operand) {
        return switch (kind) {
            case SET -> operand;
            case REMOVE -> null;
            case ADD -> old == null ? operand : combine(kind, old, operand);
            case DELETE -> old == null ? null : combine(kind, old, operand);
        };
    }

    private @Nullable AttributeValue combine(
            Kind kind, AttributeValue old, AttributeValue operand) {
        if (old.type() != operand.type()) {
            throw isLegacy
                    ? validation("Type mismatch for attribute to update")
                    : Evaluator.wrongType();
        }
        if (old instanceof Scalar number) {
            return Scalar.number(number.decimal().add(((Scalar) operand).decimal()).toString());
        }
        if (old instanceof ListValue list) {
            return Evaluator.append(list, (ListValue) operand);
        }
        TreeSet<Scalar> elements = new TreeSet<>(((SetValue) old).elements());
        ((SetValue) operand)
                .elements()
                .forEach(kind == Kind.ADD ? elements::add : elements::remove);
        return elements.isEmpty() ? null : new SetValue(old.type(), elements);
    }
}
