/**
 * The last step of a migration, which needs running shards: {@link
 * coterie.node.migration.HintDrain} makes the buckets of an older cluster strict.
 */
@NullMarked
package coterie.node.migration;

import org.jspecify.annotations.NullMarked;
