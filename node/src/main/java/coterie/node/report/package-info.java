/**
 * Transports members' status reports to the node that requests them ({@link
 * coterie.node.report.MemberReportService}). Their content is opaque here.
 */
@NullMarked
package coterie.node.report;

import org.jspecify.annotations.NullMarked;
