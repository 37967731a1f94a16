/**
 * The server side of the web console: its static files, and the reports gathered from all members.
 *
 * <p>Start with {@code MemberReports}, then {@code SafetyAssessment}. The page itself is in {@code
 * src/main/resources/coterie/console}. This package does not depend on HTTP.
 *
 * <p>A button of the page must not move under the pointer during a refresh, so content that changes
 * comes after the controls of its column, or has a fixed size. The page never parses cluster data
 * as markup, and the CSS class {@code reflow} makes a wide table fit a phone.
 *
 * <p>In {@code dom.js}, {@code runTask} and {@code ignoreUnintendedPresses} make a button act once
 * and show that it is busy, and {@code latestOnlyLoader} keeps an earlier result from appearing
 * beside a failure. {@code confirmAndWrite} in {@code editor.js} replaces only what the user has
 * seen. {@code plan.js} repeats the dry run of a ring change, and compares it with the plan that
 * was shown. Names are typed literally ({@code literalKey} in {@code api.js}) and shown
 * unambiguously ({@code formatKey} in {@code words.js}).
 */
@NullMarked
package coterie.console;

import org.jspecify.annotations.NullMarked;
