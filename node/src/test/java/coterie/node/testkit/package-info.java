/**
 * Whole nodes without threads or sockets, whose messages a test delivers one by one. Start with
 * {@code ScriptedCluster}.
 */
@NullMarked
package coterie.node.testkit;

import org.jspecify.annotations.NullMarked;
