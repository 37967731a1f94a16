package coterie.simulator.cluster;

import coterie.cluster.api.Failure;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.Message;
import coterie.cluster.message.NodeMessage.ClockMessage;
import coterie.cluster.message.NodeMessage.HealthMessage;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.PositionReport;
import coterie.cluster.message.RingReport;
import coterie.features.feed.FeedPeerRequest;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.ListRegisters;
import coterie.features.scan.RangePage;
import coterie.features.scan.ReadRange;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.report.ReportRequest;
import coterie.replication.repair.AcceptLoss;
import coterie.replication.repair.IsCopied;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.replication.rollback.RollbackMessage.WitnessRequest;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.simulator.check.NamedValues;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Siblings;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Formats messages and outcomes compactly for transcripts.
 *
 * <p>Incarnation numbers are random, so an incarnation is printed as its node's name, with one
 * apostrophe for each earlier incarnation. {@code n1.4:7} is dot 7 of the actor that n1 created at
 * counter 4. A context lists what it covers: {@code {n1.4≤7 n2.1:3}} covers n1's dots up to 7, and
 * only dot 3 of n2.
 */
final class TranscriptFormatter {

    private final Map<Long, String> incarnationNames = new TreeMap<>();

    /** Assigns a display name to the actor's incarnation, unless it has one. */
    void registerActor(NodeId node, Actor actor) {
        if (!incarnationNames.containsKey(actor.incarnation())) {
            long earlierCount =
                    incarnationNames.values().stream()
                            .filter(name -> name.replace("'", "").equals(node.value()))
                            .count();
            incarnationNames.put(actor.incarnation(), node + "'".repeat((int) earlierCount));
        }
    }

    String of(Message message) {
        return switch (message) {
            case ReplicaRead read ->
                    "Read " + read.key() + (read.withHints() ? ", including hints" : "");
            case WriteRequest.Replicate replicate -> of(replicate);
            case WriteRequest.DeliverHint deliver ->
                    "DeliverHint " + deliver.key() + " " + of(deliver.record().siblings());
            case WriteRequest.ForwardWrite write -> of(write);
            case ListPartitions list -> "ListPartitions " + list.bucket();
            case ReadRange range -> "ReadRange " + range.fetch().keys().bucket();
            case RangePage page -> "RangePage, " + page.rows().size();
            case PeerRequest.Probe _, AcceptLoss _, IsCopied _ ->
                    message.getClass().getSimpleName();
            case ReportRequest report -> "Report " + report.topic();
            case RegisterRequest.AcceptorCall request ->
                    request.request().getClass().getSimpleName() + " " + request.key();
            case RegisterRequest.Compare compare -> "Compare " + compare.ballots();
            case RegisterReply.StaleKeys staleKeys -> "StaleKeys " + staleKeys.keys();
            case RegisterRequest.TreeNode node -> of(node);
            case RegisterRequest.Segments segments -> "Register segments " + segments.boundaries();
            case RegisterReply.Digests digests -> "Digests, " + digests.digests().size();
            case RegisterRequest.Fetch fetch -> "Fetch of " + fetch.partition();
            case RegisterReply.Registers page -> "Registers, " + page.registers().size();
            case ListRegisters list ->
                    "ListRegisters " + list.bucket() + " of " + list.start().partition();
            case ListRegisters.Listed page -> "Listed, " + page.entries().size();
            case RegisterRequest.Propose propose -> "Propose " + propose.key();
            case RegisterReply.AcceptorResponse response ->
                    response.result().getClass().getSimpleName();
            case RegisterReply.ProposeReply reply -> reply.outcome().getClass().getSimpleName();
            case RepairRequest<?> repair -> of(repair);
            case ReadReply reply ->
                    "ReadReply "
                            + of(reply.record().siblings())
                            + ", N="
                            + reply.record().replicaCount()
                            + (reply.verified() ? "" : ", unverified");
            case PeerReply.Stored _ -> "Stored";
            case WriteRequest.HintDelivered delivered ->
                    "HintDelivered" + (delivered.pauseMillis() > 0 ? ", pause" : "");
            case WriteRequest.ForwardReply forwarded -> "ForwardReply " + of(forwarded.outcome());
            case ListPartitions.Pages reply -> "Pages, " + reply.pages().size();
            case WriteRequest.ReplicateGroup _,
                    WriteRequest.ReplicateDelta _,
                    WriteRequest.ReplicatePatch _,
                    FeedPeerRequest<?> _,
                    FeedPeerRequest.ChangePage _,
                    FeedPeerRequest.StampsReply _,
                    PeerReply.Ack _,
                    PeerReply.TraceSteps _,
                    ReportRequest.ReportReply _,
                    AcceptLoss.LossAccepted _,
                    IsCopied.Copied _,
                    Gossip _ ->
                    message.getClass().getSimpleName();
            case ConsensusMessage consensus -> consensus.message().getClass().getSimpleName();
            case RingReport report -> "RingReport of epoch " + report.epoch();
            case LeaseGrant grant -> "LeaseGrant" + (grant.isGranted() ? "" : ", denied");
            case ClockMessage _,
                    HealthMessage _,
                    PositionReport _,
                    WitnessRequest _,
                    WitnessReply _ ->
                    message.getClass().getSimpleName();
            case RepairReply repair -> of(repair);
            case PeerReply.Refused rejected -> "Refused " + rejected.reason();
            default -> throw new IllegalArgumentException("no text for " + message.getClass());
        };
    }

    private static String of(RegisterRequest.TreeNode node) {
        return "Register tree node "
                + node.level()
                + "/"
                + node.index()
                + " of "
                + node.partition();
    }

    private String of(WriteRequest.Replicate replicate) {
        return "Replicate "
                + replicate.key()
                + " "
                + of(replicate.record().siblings())
                + ", N="
                + replicate.record().replicaCount()
                + (replicate.hintFor() == null ? "" : ", a hint for " + replicate.hintFor());
    }

    private static String of(RepairRequest<?> request) {
        String partition = " of partition " + request.partition();
        return switch (request) {
            case RepairRequest.TreeNode node ->
                    "TreeNode "
                            + node.level()
                            + "/"
                            + node.index()
                            + partition
                            + ", N ≥ "
                            + node.minReplicaCount();
            case RepairRequest.LeafVersions leaves ->
                    "LeafVersions "
                            + leaves.leaves().first()
                            + "…"
                            + leaves.leaves().last()
                            + partition
                            + (leaves.after() == null ? "" : " after " + leaves.after());
            case RepairRequest.Segments segments ->
                    "Segments " + segments.query().boundaries() + partition;
            case RepairRequest.RehashLeaves leaves ->
                    "RehashLeaves "
                            + leaves.leaves().first()
                            + "…"
                            + leaves.leaves().last()
                            + partition;
            case RepairRequest.FoldTotals fold -> "FoldTotals, " + fold.phase() + " " + fold.key();
            case RepairRequest.CollectTombstones collect ->
                    "CollectTombstones, "
                            + collect.phase()
                            + ": "
                            + collect.tombstones().stream()
                                    .map(purge -> purge.expected().key().toString())
                                    .collect(Collectors.joining(" "));

            case RepairRequest.VerifiedWithAll query ->
                    "VerifiedWithAll" + partition + " within " + query.withinMillis() + " ms";
            case RepairRequest.FetchRecords fetch ->
                    "FetchRecords"
                            + partition
                            + ", N="
                            + fetch.minReplicaCount()
                            + "…"
                            + fetch.maxReplicaCount()
                            + (fetch.after() == null ? "" : " after " + fetch.after());
            case RepairRequest.FindMissing find ->
                    "FindMissing"
                            + partition
                            + ": "
                            + find.versions().stream()
                                    .map(version -> version.key().toString())
                                    .collect(Collectors.joining(" "));
        };
    }

    private static String of(RepairReply reply) {
        return switch (reply) {
            case RepairReply.TreeDigests digests ->
                    "TreeDigests, "
                            + digests.children().stream().filter(child -> !child.isNone()).count()
                            + " of "
                            + digests.children().size()
                            + " not empty"
                            + (digests.trusted() ? "" : ", untrusted");
            case RepairReply.Versions versions ->
                    "Versions of "
                            + versions.versions().stream()
                                    .map(version -> version.key().toString())
                                    .collect(Collectors.joining(" ", "[", "]"));
            case RepairReply.SegmentDigests sums -> "SegmentDigests, " + sums.digests().size();
            case RepairReply.Rehashed _ -> "Rehashed";
            case RepairReply.Totals totals -> "Totals, " + totals.totals().size();
            case RepairReply.Collected collected -> "Collected " + collected.indexes();
            case RepairReply.Verified verified ->
                    verified.isVerified() ? "Verified" : "Not verified with all replicas";
            case RepairReply.Records records ->
                    "Records of "
                            + records.records().stream()
                                    .map(record -> record.key().toString())
                                    .collect(Collectors.joining(" ", "[", "]"));
            case RepairReply.Missing missing -> "Missing " + missing.indexes();
        };
    }

    String of(WriteOutcome outcome) {
        return switch (outcome) {
            case WriteOutcome.Written written ->
                    "Written " + of(written.context()) + of(written.receipt(), "W");
            case WriteOutcome.NotTouched _ -> "NotTouched";
            case WriteOutcome.Rejected rejected -> "Refused " + rejected.reason();
            case Failure failure -> of(failure);
        };
    }

    String of(ReadOutcome outcome) {
        return switch (outcome) {
            case ReadOutcome.Read read -> "Read " + of(read.siblings()) + of(read.receipt(), "R");
            case Failure failure -> of(failure);
        };
    }

    private static String of(QuorumReceipt receipt, String quorumName) {
        return ", by "
                + receipt.replicas().stream().map(Target::toString).collect(Collectors.joining(" "))
                + " for "
                + quorumName
                + "="
                + receipt.required()
                + ", coordinator "
                + receipt.coordinator();
    }

    private static String of(Failure failure) {
        return failure instanceof Failure.QuorumNotMet notMet
                ? "QuorumNotMet "
                        + notMet.received()
                        + " of "
                        + notMet.required()
                        + " ("
                        + notMet.replicas().stream()
                                .map(report -> report.replica() + " " + report.state())
                                .collect(Collectors.joining(", "))
                        + "), "
                        + notMet.outcome()
                : failure.toString();
    }

    String of(Siblings siblings) {
        if (siblings.context().isEmpty()) {
            return "nothing";
        }
        return siblings.values().stream()
                        .map(sibling ->
                                NamedValues.nameOf(sibling.value()) + "@" + of(sibling.dot()))
                        .collect(Collectors.joining(" "))
                + " "
                + of(siblings.context());
    }

    String of(CausalContext context) {
        return Stream.concat(
                        context.vector().stream()
                                .map(highestDot ->
                                        of(highestDot.actor()) + "≤" + highestDot.counter()),
                        context.singleDots().stream().map(this::of))
                .sorted()
                .collect(Collectors.joining(" ", "{", "}"));
    }

    /** Formats the context that a client sent with a write, or returns an empty string for null. */
    String contextSuffix(@Nullable CausalContext context) {
        return context == null ? "" : " with context " + of(context);
    }

    private String of(Dot dot) {
        return of(dot.actor()) + ":" + dot.counter();
    }

    private String of(Actor actor) {
        return incarnationNames.getOrDefault(actor.incarnation(), "?") + "." + actor.firstCounter();
    }

    private String of(WriteRequest.ForwardWrite write) {
        return "ForwardWrite "
                + write.key()
                + " "
                + NamedValues.nameOf(((KeyWrite.Store) write.action()).value())
                + contextSuffix(write.context())
                + ", N="
                + write.quorum().n()
                + " W="
                + write.quorum().count();
    }
}
