/** Commands that administer a cluster: ring changes, compaction and access tokens. */
@NullMarked
package coterie.cli.admin;

import org.jspecify.annotations.NullMarked;
