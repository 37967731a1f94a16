package coterie.ring;

import org.jspecify.annotations.Nullable;

/**
 * The destination of a request for a key: a primary, or a fallback together with the primary that
 * it replaces.
 *
 * @param node the node to contact
 * @param fallbackFor the unreachable primary that the node replaces, or null if the node is a
 *     primary
 */
public record Target(NodeId node, @Nullable NodeId fallbackFor) {

    /** A primary. */
    public static Target primary(NodeId node) {
        return new Target(node, null);
    }

    /** Whether the node is a primary of the key. */
    public boolean isPrimary() {
        return fallbackFor == null;
    }

    /** The primary whose part the node takes: itself, or the one for which it stands in. */
    public NodeId intendedPrimary() {
        return fallbackFor == null ? node : fallbackFor;
    }

    /** {@code n1}, or {@code n4(for n2)}. */
    @Override
    public String toString() {
        return fallbackFor == null ? node.value() : node + "(for " + fallbackFor + ")";
    }
}
