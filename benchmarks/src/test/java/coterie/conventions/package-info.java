/**
 * Tests that enforce the project's conventions in every module. {@link
 * coterie.conventions.TidyTest} checks the sources, and {@link coterie.conventions.ModulesTest} and
 * {@link coterie.conventions.PurityTest} check the compiled classes.
 *
 * <p>They are in this module because it is built after all the modules whose classes they check.
 */
@NullMarked
package coterie.conventions;

import org.jspecify.annotations.NullMarked;
