/**
 * Carries members' reports about themselves to the node that asks: {@link
 * coterie.replication.report.Reporting}. It does not know what they say.
 */
@NullMarked
package coterie.replication.report;

import org.jspecify.annotations.NullMarked;
