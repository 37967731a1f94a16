package coterie.dynamodb.expression;

import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.ListValue;
import coterie.dynamodb.value.MapValue;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The syntax tree of a condition, a filter, a key condition, or a value in an update. */
public sealed interface Expression {
    /** The document paths that occur in this tree. */
    Stream<DocumentPath> paths();

    /** A value from the request. */
    record Literal(AttributeValue value) implements Expression {
        @Override
        public Stream<DocumentPath> paths() {
            return Stream.empty();
        }
    }

    /** An operator or function with its operands. */
    record Call(Operator operator, List<Expression> operands) implements Expression {
        Call(Operator operator, Expression... operands) {
            this(operator, List.of(operands));
        }

        @Override
        public Stream<DocumentPath> paths() {
            Stream.Builder<DocumentPath> paths = Stream.builder();
            addPaths(paths);
            return paths.build();
        }

        /** Recurses directly, because nested streams would take ten stack frames for each level. */
        private void addPaths(Consumer<DocumentPath> paths) {
            for (Expression operand : operands) {
                if (operand instanceof Call call) {
                    call.addPaths(paths);
                } else {
                    operand.paths().forEach(paths);
                }
            }
        }
    }

    /** An attribute, or a value nested in it. */
    record DocumentPath(List<Step> steps) implements Expression {
        static DocumentPath of(String attribute) {
            return new DocumentPath(List.of(Step.ofName(attribute)));
        }

        public String attribute() {
            return steps.getFirst().name();
        }

        public boolean isNested() {
            return steps.size() > 1;
        }

        @Override
        public Stream<DocumentPath> paths() {
            return Stream.of(this);
        }

        @Override
        public String toString() {
            return steps.toString();
        }
    }

    /** Selects a list's element by its index or, if that is negative, a map's entry by its name. */
    record Step(String name, int index) implements Comparable<Step> {
        static Step ofName(String name) {
            return new Step(name, -1);
        }

        boolean isIndex() {
            return index >= 0;
        }

        @Nullable AttributeValue select(@Nullable AttributeValue parent) {
            if (isIndex()) {
                return parent instanceof ListValue list && index < list.elements().size()
                        ? list.elements().get(index)
                        : null;
            }
            return parent instanceof MapValue map ? map.item().get(name) : null;
        }

        @Override
        public int compareTo(Step other) {
            return index == other.index
                    ? name.compareTo(other.name)
                    : Integer.compare(index, other.index);
        }

        @Override
        public String toString() {
            return isIndex() ? "[" + index + "]" : name;
        }
    }
}
