/** Tests of node processes under crashes, partitions and membership changes. */
@NullMarked
package coterie.cli.endtoend.cluster;

import org.jspecify.annotations.NullMarked;
