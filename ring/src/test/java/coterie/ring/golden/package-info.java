/**
 * Golden-file testing: compares a test's text output with a reviewed file of the expected output.
 */
@NullMarked
package coterie.ring.golden;

import org.jspecify.annotations.NullMarked;
