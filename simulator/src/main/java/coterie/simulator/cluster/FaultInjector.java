package coterie.simulator.cluster;

import coterie.cluster.api.Failure;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.message.Message;
import coterie.cluster.message.NodeMessage;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.testkit.Network;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.PartitionPage;
import coterie.replication.repair.RepairReply;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Change;
import coterie.storage.update.Merge;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Injects the scenario's {@link PlantedFault} into the messages that a process sends and receives.
 */
final class FaultInjector {

    /** XORed into a request id, so that a duplicate looks like a new request. */
    private static final long FRESH_ID_MASK = 1L << 61;

    /** Request deadlines are longer than this, and probe timers are not. */
    private static final long LONG_TIMER_NANOS = 1_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SimulatedProcess process;
    private final PlantedFault fault;
    private final RingFaultInjector ringFaults;
    private final Map<Long, NodeId> primaryByRedirectedId = new TreeMap<>();
    private final Map<Key, Sibling> firstSentSiblings = new TreeMap<>();
    private boolean coordinating;

    FaultInjector(SimulatedCluster cluster, SimulatedProcess process) {
        this.cluster = cluster;
        this.process = process;
        this.fault = cluster.scenario().fault();
        this.ringFaults = new RingFaultInjector(cluster, process);
    }

    RingFaultInjector ringFaults() {
        return ringFaults;
    }

    /**
     * Runs a task that sends a write to its replicas, so that its messages are not mistaken for
     * read repair.
     */
    void runAsCoordinator(Runnable task) {
        coordinating = true;
        task.run();
        coordinating = false;
    }

    /** Returns the message to send, or null if it is dropped and its reply is faked. */
    @Nullable Message alterOutgoing(NodeId to, Message message) {
        return switch (message) {
            case WriteRequest.Replicate replicate
                    when fault == PlantedFault.DROPS_WRITE_BACK && !coordinating -> {
                Message stored = new PeerReply.Stored(replicate.id(), replicate.epoch());
                cluster.scheduler()
                        .after(
                                1_000,
                                process.self() + " receives a faked reply",
                                () -> process.deliver(to, stored));
                yield null;
            }
            case WriteRequest.Replicate replicate when fault == PlantedFault.RESURRECTS ->
                    new WriteRequest.Replicate(
                            replicate.id(),
                            replicate.epoch(),
                            replicate.key(),
                            new ReplicatedRecord(
                                    resurrectFirstSibling(
                                            replicate.key(), replicate.record().siblings()),
                                    replicate.record().replicaCount()),
                            replicate.hintFor(),
                            replicate.timeoutMillis());
            case WriteRequest.ForwardReply forwarded
                    when fault == PlantedFault.DENIES_FORWARDED
                            && forwarded.outcome() instanceof WriteOutcome.Written ->
                    new WriteRequest.ForwardReply(
                            forwarded.id(), forwarded.epoch(), Failure.Overloaded.OVERLOADED);
            case WriteRequest.ForwardReply forwarded
                    when fault == PlantedFault.INVENTS_EVIDENCE
                            && forwarded.outcome() instanceof WriteOutcome.Written written ->
                    new WriteRequest.ForwardReply(
                            forwarded.id(), forwarded.epoch(), withForgedReceipt(written));
            case WriteRequest.ForwardReply forwarded
                    when fault == PlantedFault.COORDINATES_TWICE
                            && forwarded.outcome() instanceof WriteOutcome.Written ->
                    new PeerReply.Refused(
                            forwarded.id(), forwarded.epoch(), PeerReply.Reason.NOT_READY);
            case WitnessReply reply when fault == PlantedFault.ACCUSES_BY_ANY_LIFE ->
                    new WitnessReply(
                            reply.epoch(), reply.runId(), reply.checkpoint(), reply.position(), 0);
            case ReadReply reply when fault == PlantedFault.ANSWERS_UNVERIFIED ->
                    new ReadReply(reply.id(), reply.epoch(), reply.record(), true);
            case ReadReply reply when fault == PlantedFault.DENIES_RECORDS ->
                    new ReadReply(
                            reply.id(),
                            reply.epoch(),
                            new ReplicatedRecord(Siblings.NONE, 0),
                            true);
            case RepairReply.TreeDigests digests when fault == PlantedFault.DENIES_RECORDS ->
                    new RepairReply.TreeDigests(
                            digests.id(),
                            digests.epoch(),
                            digests.trusted(),
                            VersionDigest.NONE,
                            Collections.nCopies(digests.children().size(), VersionDigest.NONE));
            case RepairReply.Versions versions when fault == PlantedFault.DENIES_RECORDS ->
                    new RepairReply.Versions(versions.id(), versions.epoch(), List.of(), null);
            case RepairReply.Verified verified when fault == PlantedFault.CLAIMS_COMPARISONS ->
                    new RepairReply.Verified(verified.id(), verified.epoch(), true);
            default -> fault == PlantedFault.HIDES_KEYS ? withoutFirstKeys(message) : message;
        };
    }

    private static Message withoutFirstKeys(Message message) {
        return switch (message) {
            case ListPartitions.Pages reply ->
                    new ListPartitions.Pages(
                            reply.id(),
                            reply.epoch(),
                            reply.shardCount(),
                            reply.hasReachedLimit(),
                            reply.pages().stream().map(FaultInjector::withoutFirstKey).toList());
            default -> message;
        };
    }

    private static PartitionPage withoutFirstKey(PartitionPage page) {
        return new PartitionPage(
                page.entries().stream().skip(1).toList(),
                page.resumeAfter(),
                page.isVerified(),
                page.rejection());
    }

    /**
     * Adds the first sibling that this process sent for the key, if it has since been superseded.
     */
    private Siblings resurrectFirstSibling(Key key, Siblings siblings) {
        List<Sibling> values = new ArrayList<>(siblings.values());
        if (!values.isEmpty()) {
            firstSentSiblings.putIfAbsent(key, values.getFirst());
        }
        Sibling first = firstSentSiblings.get(key);
        if (first != null && !values.contains(first) && siblings.context().covers(first.dot())) {
            values.add(first);
        }
        return Siblings.of(siblings.context(), values);
    }

    private static WriteOutcome withForgedReceipt(WriteOutcome.Written written) {
        QuorumReceipt receipt = written.receipt();
        return new WriteOutcome.Written(
                written.context(),
                new QuorumReceipt(
                        Collections.nCopies(
                                receipt.replicas().size(), Target.primary(receipt.coordinator())),
                        receipt.required(),
                        receipt.coordinator(),
                        receipt.epoch()));
    }

    /** Returns the engine's change as the write's coordinator will see it. */
    Change alterChange(Change change) {
        return switch (change) {
            case Change.Store store when fault == PlantedFault.CLAIMS_UNSEEN ->
                    new Change.Store(store.record(), store.record().siblings().context());
            case Change.Store store when fault == PlantedFault.FORGETS_CONTEXT ->
                    new Change.Store(store.record(), CausalContext.EMPTY);
            case Change.Store _,
                    Change.Unchanged _,
                    Change.Remove _,
                    Change.VersionMismatch _,
                    Change.HintDropped _,
                    Change.WriteRejection _ ->
                    change;
        };
    }

    /**
     * Returns an outcome to report without calling the engine, or null to apply the update
     * normally.
     */
    @Nullable UpdateOutcome fakeOutcome(Update update) {
        return fault == PlantedFault.IGNORES_MERGES && update instanceof Merge merge
                ? new UpdateOutcome.Durable(
                        new Change.Unchanged(
                                new StoredRecord(
                                        merge.record().siblings(),
                                        merge.record().replicaCount(),
                                        null,
                                        true)))
                : null;
    }

    /** Whether a timer never fires. */
    boolean shouldDropTimer(long delayNanos) {
        return fault == PlantedFault.LOSES_TIMERS && delayNanos > LONG_TIMER_NANOS;
    }

    /** Returns the delay after which the timer actually fires. */
    long alterTimerDelayNanos(long delayNanos) {
        boolean late = fault == PlantedFault.DELAYS_TIMERS && delayNanos > LONG_TIMER_NANOS;
        return late ? 2 * delayNanos : delayNanos;
    }

    /** Returns the node to which the message is actually sent. */
    NodeId alterRecipient(NodeId to, Message message) {
        if (fault != PlantedFault.COUNTS_FALLBACK || isReachable(to)) {
            return to;
        }
        return switch (message) {
            case WriteRequest.Replicate replicate ->
                    redirectToFallback(to, replicate.id(), replicate.key());
            case WriteRequest.ReplicateDelta delta ->
                    redirectToFallback(to, delta.id(), delta.key());
            case ReplicaRead read -> redirectToFallback(to, read.id(), read.key());
            case PeerRequest<?> _, PeerReply _, NodeMessage _ -> to;
        };
    }

    private NodeId redirectToFallback(NodeId primary, long id, Key key) {
        PreferenceList list =
                cluster.scenario()
                        .ring()
                        .preferenceList(cluster.scenario().ring().partitioner().of(key), 3);
        for (NodeId fallback : list.fallbacks()) {
            if (isReachable(fallback)) {
                primaryByRedirectedId.put(id, primary);
                return fallback;
            }
        }
        return primary;
    }

    private boolean isReachable(NodeId node) {
        Network network = cluster.network();
        return !network.isBlocked(process.self(), node)
                && !network.isBlocked(node, process.self())
                && cluster.machine(node).process() != null;
    }

    /** Returns the sender that is reported to the node. */
    NodeId alterSender(NodeId from, Message message) {
        return message instanceof PeerReply
                ? primaryByRedirectedId.getOrDefault(message.id(), from)
                : from;
    }

    /**
     * Returns the message that the node receives.
     *
     * @param isDuplicate whether this is an extra copy made by the network
     */
    Message alterIncoming(Message message, boolean isDuplicate) {
        if (fault == PlantedFault.FORGETS_FORWARDED
                && isDuplicate
                && message instanceof WriteRequest.ForwardWrite write) {
            return new WriteRequest.ForwardWrite(
                    write.id() ^ FRESH_ID_MASK,
                    write.epoch(),
                    write.key(),
                    write.context(),
                    write.latestMillis(),
                    write.action(),
                    write.quorum(),
                    write.timeoutMillis(),
                    write.isTraced(),
                    write.options(),
                    0);
        }
        return message;
    }
}
