/**
 * What the console in the browser is given: its files, and what all members say together.
 *
 * <p>Read {@link coterie.console.MemberReports}, then {@link coterie.console.Safety}. The page
 * itself is in {@code src/main/resources/coterie/console}. Nothing here knows HTTP.
 */
@NullMarked
package coterie.console;

import org.jspecify.annotations.NullMarked;
