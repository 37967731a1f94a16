/**
 * Transports members' status reports to the node that requests them ({@link
 * coterie.replication.report.Reporting}). Their content is opaque here.
 */
@NullMarked
package coterie.replication.report;

import org.jspecify.annotations.NullMarked;
