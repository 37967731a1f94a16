/** Lets the tests of every module wait in real time, whatever the speed of the machine. */
@NullMarked
package coterie.ring.await;

import org.jspecify.annotations.NullMarked;
