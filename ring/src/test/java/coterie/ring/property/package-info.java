/**
 * Property-based testing: {@link coterie.ring.property.Property#forAll} draws a fixed number of
 * examples from a {@link coterie.ring.property.Gen} and checks each. Every run uses the same
 * examples. A failure reports the example's seed and how to rerun it.
 */
@NullMarked
package coterie.ring.property;

import org.jspecify.annotations.NullMarked;
