/**
 * The server side of the web console: its static files, and the reports gathered from all members.
 *
 * <p>Start with {@code MemberReports}, then {@code SafetyAssessment}. The page itself is in {@code
 * src/main/resources/coterie/console}. This package does not depend on HTTP.
 */
@NullMarked
package coterie.console;

import org.jspecify.annotations.NullMarked;
