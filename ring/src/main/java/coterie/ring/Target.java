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

    public static Target primary(NodeId node) {
        return new Target(node, null);
    }

    public boolean isPrimary() {
        return fallbackFor == null;
    }

    /** Returns the node itself if it is a primary, and otherwise the primary that it replaces. */
    public NodeId intendedPrimary() {
        return fallbackFor == null ? node : fallbackFor;
    }

    /** {@code n1}, or {@code n4(for n2)}. */
    @Override
    public String toString() {
        return fallbackFor == null ? node.value() : node + "(for " + fallbackFor + ")";
    }
}
