/** Tests of locks, in virtual time and on strong keys in memory. They know of no replicas. */
@NullMarked
package coterie.replication.lock;

import org.jspecify.annotations.NullMarked;
