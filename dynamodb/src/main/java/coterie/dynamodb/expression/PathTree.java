package coterie.dynamodb.expression;

import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.expression.Expression.DocumentPath;
import coterie.dynamodb.expression.Expression.Step;
import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Item;
import coterie.dynamodb.value.ListValue;
import coterie.dynamodb.value.MapValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Document paths that do not overlap, arranged so that one pass over an item projects or replaces
 * their values.
 */
public final class PathTree {
    private final SortedMap<Step, PathTree> children = new TreeMap<>();

    /** The paths that lead through this node, or the one that ends here. */
    private final List<DocumentPath> paths = new ArrayList<>(1);

    /** Computes the new value at a path. Null represents a missing value. */
    interface Replacement {
        @Nullable AttributeValue newValueAt(DocumentPath path, @Nullable AttributeValue old);
    }

    /** A tree of paths that are known to be compatible. */
    static PathTree of(Collection<DocumentPath> paths) {
        PathTree tree = new PathTree();
        paths.forEach(tree::add);
        return tree;
    }

    /** Adds the path, or returns why it is incompatible with an earlier one. */
    @Nullable String add(DocumentPath path) {
        PathTree node = this;
        for (Step step : path.steps()) {
            if (node.children.isEmpty() && !node.paths.isEmpty()) {
                return node.incompatibilityMessage("overlap", path);
            }
            if (!node.children.isEmpty() && node.isList() != step.isIndex()) {
                return node.incompatibilityMessage("conflict", path);
            }
            node.paths.add(path);
            node = node.children.computeIfAbsent(step, _ -> new PathTree());
        }
        node.paths.add(path);
        return node.paths.size() > 1 ? node.incompatibilityMessage("overlap", path) : null;
    }

    private String incompatibilityMessage(String verb, DocumentPath other) {
        return DynamoException.formatMessage(
                "Two document paths {} with each other; must remove or rewrite one of"
                        + " these paths; path one: {}, path two: {}",
                verb,
                paths.getFirst(),
                other);
    }

    private boolean isList() {
        return children.firstKey().isIndex();
    }

    public List<DocumentPath> paths() {
        return paths;
    }

    /** The parts of the item that the paths select. */
    public Item project(Item item) {
        SortedMap<String, AttributeValue> projected = new TreeMap<>();
        children.forEach((step, child) ->
                projected.compute(step.name(), (name, _) -> child.projectValue(item.get(name))));
        return Item.of(projected);
    }

    private @Nullable AttributeValue projectValue(@Nullable AttributeValue value) {
        if (children.isEmpty()) {
            return value;
        }
        if (!isList()) {
            Item projected = value instanceof MapValue map ? project(map.item()) : Item.EMPTY;
            return projected.isEmpty() ? null : new MapValue(projected);
        }
        List<AttributeValue> projected = new ArrayList<>();
        children.forEach((step, child) -> {
            AttributeValue element = child.projectValue(step.select(value));
            if (element != null) {
                projected.add(element);
            }
        });
        return projected.isEmpty() ? null : ListValue.of(projected);
    }

    Item replace(Item item, Replacement replacement) {
        SortedMap<String, AttributeValue> attributes = new TreeMap<>(item.attributes());
        children.forEach((step, child) ->
                attributes.compute(step.name(), (_, old) -> child.replaceValue(old, replacement)));
        return Item.of(attributes);
    }

    /**
     * List indexes refer to the old list. Values with indexes beyond its end are appended in index
     * order.
     */
    private @Nullable AttributeValue replaceValue(
            @Nullable AttributeValue old, Replacement replacement) {
        if (children.isEmpty()) {
            return replacement.newValueAt(paths.getFirst(), old);
        }
        if (!isList() && old instanceof MapValue map) {
            return new MapValue(replace(map.item(), replacement));
        }
        if (!isList() || !(old instanceof ListValue list)) {
            throw validation(
                    "The document path provided in the update expression is invalid for update");
        }
        List<AttributeValue> elements = new ArrayList<>();
        int size = list.elements().size();
        int copied = 0;
        for (Map.Entry<Step, PathTree> child : children.entrySet()) {
            int index = Math.min(child.getKey().index(), size);
            elements.addAll(list.elements().subList(copied, index));
            copied = Math.min(index + 1, size);
            AttributeValue element =
                    child.getValue().replaceValue(child.getKey().select(list), replacement);
            if (element != null) {
                elements.add(element);
            }
        }
        elements.addAll(list.elements().subList(copied, size));
        return ListValue.of(elements);
    }
}
