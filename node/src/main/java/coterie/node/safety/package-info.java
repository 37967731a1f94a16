/**
 * Decides whether the cluster's data is safe. {@link coterie.node.safety.ClusterSafety} finds the
 * problems in the members' reports. Their wording and encoding are unknown here.
 */
@NullMarked
package coterie.node.safety;

import org.jspecify.annotations.NullMarked;
