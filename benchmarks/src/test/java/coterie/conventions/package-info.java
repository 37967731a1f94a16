/**
 * The rules of the house as tests over every module: {@link coterie.conventions.TidyTest} reads the
 * sources, {@link coterie.conventions.ModulesTest} and {@link coterie.conventions.PurityTest} the
 * compiled classes.
 *
 * <p>They live in the outermost module, since it alone is built after all others.
 */
@NullMarked
package coterie.conventions;

import org.jspecify.annotations.NullMarked;
