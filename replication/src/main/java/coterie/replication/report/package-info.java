/**
 * Transports members' status reports to the node that requests them ({@link
 * coterie.replication.report.MemberReportService}). Their content is opaque here.
 */
@NullMarked
package coterie.replication.report;

import org.jspecify.annotations.NullMarked;
