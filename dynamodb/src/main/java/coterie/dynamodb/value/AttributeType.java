package coterie.dynamodb.value;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The types of attribute values, named as in requests. */
public enum AttributeType {
    S(1),
    N(2),
    B(3),
    BOOL(4),
    NULL(5),
    SS(6),
    NS(7),
    BS(8),
    L(9),
    M(10);

    static final List<AttributeType> ALL = List.of(values());

    /** Identifies the type in stored items. */
    final int tag;

    AttributeType(int tag) {
        this.tag = tag;
    }

    public static @Nullable AttributeType named(String name) {
        for (AttributeType type : ALL) {
            if (type.name().equals(name)) {
                return type;
            }
        }
        return null;
    }

    /** Whether values of this type have an order, and so can be keys. */
    public boolean isOrdered() {
        return this == S || this == N || this == B;
    }

    public boolean isSet() {
        return this == SS || this == NS || this == BS;
    }

    /** The type of a set's elements. */
    public AttributeType elementType() {
        return this == SS ? S : this == NS ? N : B;
    }
}
