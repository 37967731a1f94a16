package coterie.replication.api;

import java.util.List;

/**
 * A node's recent read checks. The component names are JSON fields of a report.
 *
 * @param percent the share of its reads that the node checks
 */
public record ReadCheckReport(int percent, List<ReadCheckCount> counts) {}
