package coterie.simulator.cluster;

import coterie.replication.api.Failure;
import coterie.replication.api.QuorumReceipt;
import coterie.replication.api.WriteOutcome;
import coterie.replication.testkit.Network;
import coterie.replication.transport.message.ConsensusMessage;
import coterie.replication.transport.message.Gossip;
import coterie.replication.transport.message.LeaseGrant;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RingReport;
import coterie.replication.transport.message.RollbackMessage.PositionReport;
import coterie.replication.transport.message.RollbackMessage.WitnessReply;
import coterie.replication.transport.message.RollbackMessage.WitnessRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import coterie.storage.Change;
import coterie.storage.Merge;
import coterie.storage.SharedRecord;
import coterie.storage.StoredRecord;
import coterie.storage.Update;
import coterie.storage.UpdateOutcome;
import coterie.storage.merkle.VersionDigest;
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

    /** What makes an id one that nobody has seen. */
    private static final long ANOTHER_ID = 1L << 61;

    /** Deadlines are longer, probes are not. */
    private static final long LONG_TIMER_NANOS = 1_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SimulatedProcess process;
    private final PlantedFault fault;
    private final RingFaultInjector ofTheRing;
    private final Map<Long, NodeId> redirected = new TreeMap<>();
    private final Map<Key, Sibling> firsts = new TreeMap<>();
    private boolean coordinating;

    FaultInjector(SimulatedCluster cluster, SimulatedProcess process) {
        this.cluster = cluster;
        this.process = process;
        this.fault = cluster.scenario().fault();
        this.ofTheRing = new RingFaultInjector(cluster, process);
    }

    /** What lies in how it changes the ring. */
    RingFaultInjector ofTheRing() {
        return ofTheRing;
    }

    /** Runs what sends a write to its replicas. */
    void coordinate(Runnable sending) {
        coordinating = true;
        sending.run();
        coordinating = false;
    }

    /** What is sent in place of the message, or null if nothing is, and its answer only made up. */
    @Nullable Message outgoing(NodeId to, Message message) {
        return switch (message) {
            case WriteRequest.Replicate replicate
                    when fault == PlantedFault.DROPS_WRITE_BACK && !coordinating -> {
                Message stored = new PeerReply.Stored(replicate.id(), replicate.epoch());
                cluster.schedule()
                        .after(1_000, process.self() + " pretends", () -> process.hear(to, stored));
                yield null;
            }
            case WriteRequest.Replicate replicate when fault == PlantedFault.RESURRECTS ->
                    new WriteRequest.Replicate(
                            replicate.id(),
                            replicate.epoch(),
                            replicate.key(),
                            new SharedRecord(
                                    withFirst(replicate.key(), replicate.record().siblings()),
                                    replicate.record().copies()),
                            replicate.hintFor(),
                            replicate.timeoutMillis());
            case PeerReply.Forwarded forwarded
                    when fault == PlantedFault.DENIES_FORWARDED
                            && forwarded.outcome() instanceof WriteOutcome.Written ->
                    new PeerReply.Forwarded(
                            forwarded.id(), forwarded.epoch(), Failure.Overloaded.OVERLOADED);
            case PeerReply.Forwarded forwarded
                    when fault == PlantedFault.INVENTS_EVIDENCE
                            && forwarded.outcome() instanceof WriteOutcome.Written written ->
                    new PeerReply.Forwarded(forwarded.id(), forwarded.epoch(), invented(written));
            case WitnessReply life when fault == PlantedFault.ACCUSES_BY_ANY_LIFE ->
                    new WitnessReply(life.epoch(), life.life(), life.marks(), life.position(), 0);
            case PeerReply.ReadReply held when fault == PlantedFault.ANSWERS_UNVERIFIED ->
                    new PeerReply.ReadReply(held.id(), held.epoch(), held.record(), true);
            case PeerReply.ReadReply held when fault == PlantedFault.DENIES_RECORDS ->
                    new PeerReply.ReadReply(
                            held.id(), held.epoch(), new SharedRecord(Siblings.NONE, 0), true);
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
            case PeerReply.Keys keys
                    when fault == PlantedFault.HIDES_KEYS && !keys.keys().isEmpty() ->
                    new PeerReply.Keys(
                            keys.id(),
                            keys.epoch(),
                            keys.keys().subList(1, keys.keys().size()),
                            keys.resumeAfter());
            case PeerRequest<?> _,
                    PeerReply _,
                    Gossip _,
                    ConsensusMessage _,
                    RingReport _,
                    LeaseGrant _,
                    PositionReport _,
                    WitnessRequest _,
                    WitnessReply _ ->
                    message;
        };
    }

    /** With the first value that this process ever sent, if it has been superseded since. */
    private Siblings withFirst(Key key, Siblings siblings) {
        List<Sibling> values = new ArrayList<>(siblings.values());
        if (!values.isEmpty()) {
            firsts.putIfAbsent(key, values.getFirst());
        }
        Sibling first = firsts.get(key);
        if (first != null && !values.contains(first) && siblings.context().covers(first.dot())) {
            values.add(first);
        }
        return Siblings.of(siblings.context(), values);
    }

    private static WriteOutcome invented(WriteOutcome.Written written) {
        QuorumReceipt evidence = written.evidence();
        return new WriteOutcome.Written(
                written.context(),
                new QuorumReceipt(
                        Collections.nCopies(
                                evidence.replicas().size(), Target.primary(evidence.coordinator())),
                        evidence.required(),
                        evidence.coordinator(),
                        evidence.epoch()));
    }

    /** What a write's coordinator believes that its engine has decided. */
    Change decided(Change change) {
        return switch (change) {
            case Change.Store store when fault == PlantedFault.CLAIMS_UNSEEN ->
                    new Change.Store(store.record(), store.record().siblings().context());
            case Change.Store store when fault == PlantedFault.FORGETS_CONTEXT ->
                    new Change.Store(store.record(), CausalContext.EMPTY);
            case Change.Store _,
                    Change.Keep _,
                    Change.Remove _,
                    Change.Differs _,
                    Change.Dropped _,
                    Change.WriteRejection _ ->
                    change;
        };
    }

    /** What the engine is made out to have answered without having been asked, or null. */
    @Nullable UpdateOutcome unasked(Update update) {
        return fault == PlantedFault.IGNORES_MERGES && update instanceof Merge merge
                ? new UpdateOutcome.Durable(
                        new Change.Keep(
                                new StoredRecord(
                                        merge.record().siblings(),
                                        merge.record().copies(),
                                        null,
                                        true)))
                : null;
    }

    /** Whether a timer never fires. */
    boolean losesTimer(long delayNanos) {
        return fault == PlantedFault.LOSES_TIMERS && delayNanos > LONG_TIMER_NANOS;
    }

    /** After how long a timer really fires. */
    long timerNanos(long delayNanos) {
        boolean late = fault == PlantedFault.DELAYS_TIMERS && delayNanos > LONG_TIMER_NANOS;
        return late ? 2 * delayNanos : delayNanos;
    }

    /** To whom a message really goes. */
    NodeId target(NodeId to, Message message) {
        if (fault != PlantedFault.COUNTS_FALLBACK || isInReach(to)) {
            return to;
        }
        return switch (message) {
            case WriteRequest.Replicate replicate -> standIn(to, replicate.id(), replicate.key());
            case PeerRequest.Read read -> standIn(to, read.id(), read.key());
            case PeerRequest<?> _,
                    PeerReply _,
                    Gossip _,
                    ConsensusMessage _,
                    RingReport _,
                    LeaseGrant _,
                    PositionReport _,
                    WitnessRequest _,
                    WitnessReply _ ->
                    to;
        };
    }

    private NodeId standIn(NodeId primary, long id, Key key) {
        PreferenceList list =
                cluster.scenario()
                        .ring()
                        .preferenceList(cluster.scenario().ring().partitioner().of(key), 3);
        for (NodeId fallback : list.fallbacks()) {
            if (isInReach(fallback)) {
                redirected.put(id, primary);
                return fallback;
            }
        }
        return primary;
    }

    private boolean isInReach(NodeId node) {
        Network network = cluster.network();
        return !network.isCut(process.self(), node)
                && !network.isCut(node, process.self())
                && cluster.machine(node).process() != null;
    }

    /** From whom the node believes that a message came. */
    NodeId sender(NodeId from, Message message) {
        return message instanceof PeerReply ? redirected.getOrDefault(message.id(), from) : from;
    }

    /**
     * What the node hears.
     *
     * @param again whether the network has delivered it before
     */
    Message incoming(Message message, boolean again) {
        if (fault == PlantedFault.FORGETS_FORWARDED
                && again
                && message instanceof WriteRequest.ForwardWrite write) {
            return new WriteRequest.ForwardWrite(
                    write.id() ^ ANOTHER_ID,
                    write.epoch(),
                    write.key(),
                    write.seen(),
                    write.latestMillis(),
                    write.action(),
                    write.terms(),
                    write.timeoutMillis(),
                    write.isTraced());
        }
        return message;
    }
}
