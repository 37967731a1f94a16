/** Allocates ports for the tests of every module. */
@NullMarked
package coterie.ring.ports;

import org.jspecify.annotations.NullMarked;
