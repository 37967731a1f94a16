package coterie.simulator.run;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import coterie.ring.Topology;
import coterie.simulator.check.KeyGuarantees;
import coterie.simulator.check.KeyHistory;
import coterie.simulator.check.MetadataLogChecker;
import coterie.simulator.check.NamedValues;
import coterie.simulator.check.Rule;
import coterie.simulator.check.Violations;
import coterie.simulator.check.Write;
import coterie.simulator.cluster.ClientRequest;
import coterie.simulator.cluster.Disks;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.simulator.cluster.SimulatedProcess;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Change;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks every response that a client receives against the true history of its key. */
public final class ResponseChecker {

    private final SimulatedCluster cluster;
    private final Violations violations;

    public ResponseChecker(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.violations = cluster.violations();
    }

    /** Registers a read that starts now. */
    public PendingRead beginRead(
            SimulatedProcess process,
            Key key,
            RequestedQuorum quorum,
            @Nullable CausalContext minContext,
            long timeoutNanos,
            String client) {
        String description =
                client
                        + " reads "
                        + key
                        + " from "
                        + quorum
                        + (minContext == null ? "" : ", with minimum context " + minContext);
        return new PendingRead(
                new ClientRequest(cluster, process, description, timeoutNanos),
                key,
                quorum,
                minContext,
                cluster.guarantees(key)
                        .requiredWrites(
                                quorum.resolvedN(),
                                quorum.guaranteedPrimaries(),
                                scope(quorum, process.self())),
                cluster.history(key).obsoleteWrites());
    }

    /** A read in flight. */
    public final class PendingRead {
        private final ClientRequest request;
        private final Key key;
        private final RequestedQuorum quorum;
        private final @Nullable CausalContext minContext;
        private final KeyGuarantees.RequiredWrites requiredWrites;
        private final BitSet obsoleteWrites;

        public PendingRead(
                ClientRequest request,
                Key key,
                RequestedQuorum quorum,
                @Nullable CausalContext minContext,
                KeyGuarantees.RequiredWrites requiredWrites,
                BitSet obsoleteWrites) {
            this.request = request;
            this.key = key;
            this.quorum = quorum;
            this.minContext = minContext;
            this.requiredWrites = requiredWrites;
            this.obsoleteWrites = obsoleteWrites;
        }

        /** Checks the response and returns its context, or null if the read failed. */
        public @Nullable CausalContext check(ReadOutcome outcome) {
            if (!(outcome instanceof ReadOutcome.Read read)) {
                return null;
            }
            KeyHistory history = cluster.history(key);
            String reader = "'" + request + "'";
            CausalContext context = read.siblings().context();
            BitSet knownWrites = history.checkSiblings(read.siblings(), reader);
            history.requireNoResurrection(read.siblings(), obsoleteWrites, reader);
            int primaries = guaranteedPrimaries(key, quorum, read.receipt());
            if (primaries > 0 && !anyReplicaRestored(read.receipt(), request)) {
                cluster.guarantees(key).check(requiredWrites, knownWrites, reader);
            }
            boolean isDurable = quorum.guaranteesDurability(read.receipt(), cluster.topology());
            if (isDurable && !anyReplicaLostData(read.receipt(), request)) {
                cluster.guarantees(key)
                        .recordRead(
                                quorum.resolvedN(),
                                primaries,
                                scope(quorum, read.receipt().coordinator()),
                                knownWrites);
            }
            history.recordClientContext(context, knownWrites, reader);
            if (minContext != null) {
                BitSet missing = history.withoutPurged(history.writesCoveredBy(minContext));
                missing.andNot(history.writesCoveredBy(context));
                // A write's only disk may have been lost while its response was on the way.
                BitSet surviving = cluster.guarantees(key).guaranteedWrites();
                cluster.machines().forEach(machine -> surviving.or(machine.storedWrites(key)));
                violations.require(
                        !missing.intersects(surviving),
                        Rule.CONTEXT_IS_HONOURED,
                        reader + " returned less than its minimum context: " + context);
            }
            checkReceipt(key, quorum, read.receipt(), request, true);
            return context;
        }

        public ClientRequest request() {
            return request;
        }
    }

    /** Registers a write that starts now. */
    public PendingWrite beginWrite(
            SimulatedProcess process,
            Key key,
            RequestedQuorum quorum,
            @Nullable CausalContext requestContext,
            Value value,
            long timeoutNanos,
            String client) {
        String description =
                client
                        + " writes "
                        + NamedValues.nameOf(value)
                        + " to "
                        + quorum
                        + " of "
                        + key
                        + " with context "
                        + requestContext;
        if (value instanceof Tombstone) {
            cluster.history(key).openDelete(requestContext);
        }
        return new PendingWrite(
                new ClientRequest(cluster, process, description, timeoutNanos),
                key,
                quorum,
                requestContext,
                value);
    }

    /** Whether the response guarantees that the write was not applied, and never will be. */
    public static boolean meansNotApplied(WriteOutcome outcome) {
        return switch (outcome) {
            case WriteOutcome.Written _, Failure.Contended _ -> false;
            case Failure.QuorumNotMet notMet -> notMet.outcome() == Failure.Outcome.NOTHING_DONE;
            case WriteOutcome.Rejected _,
                    WriteOutcome.NotTouched _,
                    Failure.InvalidQuorum _,
                    Failure.Overloaded _,
                    Failure.StorageFull _,
                    Failure.NotReady _,
                    Failure.NoLease _,
                    Failure.UnknownMember _ ->
                    true;
        };
    }

    /** A write in flight. */
    public final class PendingWrite {
        private final ClientRequest request;
        private final Key key;
        private final RequestedQuorum quorum;
        private final @Nullable CausalContext requestContext;
        private final Value value;

        PendingWrite(
                ClientRequest request,
                Key key,
                RequestedQuorum quorum,
                @Nullable CausalContext requestContext,
                Value value) {
            this.request = request;
            this.key = key;
            this.quorum = quorum;
            this.requestContext = requestContext;
            this.value = value;
        }

        /** Checks the response and returns its context, or null if the write failed. */
        public @Nullable CausalContext check(WriteOutcome outcome) {
            if (outcome instanceof WriteOutcome.Written written) {
                return checkAcknowledged(written.context(), written.receipt());
            }
            if (outcome instanceof WriteOutcome.Rejected(Change.UnissuedDot reason)) {
                violations.report(
                        Rule.DOTS_ARE_UNIQUE, "'" + request + "' was rejected: " + reason);
            }
            if (meansNotApplied(outcome)) {
                recordNotApplied(outcome);
            }
            return null;
        }

        private void recordNotApplied(WriteOutcome outcome) {
            if (value instanceof Tombstone) {
                cluster.history(key).closeDelete(requestContext, Rule.NOTHING_DONE_IS_NOTHING);
            } else {
                cluster.history(key).recordRejected(NamedValues.nameOf(value), outcome.toString());
            }
        }

        private CausalContext checkAcknowledged(CausalContext context, QuorumReceipt receipt) {
            KeyHistory history = cluster.history(key);
            String writer = "'" + request + "'";
            List<Write> candidates = candidateWrites(history, receipt);
            violations.require(
                    !candidates.isEmpty(),
                    Rule.NO_WRITE_LOST,
                    writer + " was acknowledged but never applied");
            BitSet knownWrites = history.writesKnownToClient(requestContext);
            candidates.forEach(write -> KeyHistory.addWithCausalPast(knownWrites, write));
            history.recordClientContext(context, knownWrites, writer);
            if (candidates.size() == 1) {
                Write write = candidates.getFirst();
                violations.require(
                        context.covers(write.dot()),
                        Rule.CONTEXT_IS_HONOURED,
                        writer + " got a context that omits its own write: " + context);
                if (!anyReplicaLostData(receipt, request)) {
                    cluster.guarantees(key)
                            .recordAcknowledgedWrite(
                                    write,
                                    quorum.resolvedN(),
                                    guaranteedPrimaries(key, quorum, receipt),
                                    scope(quorum, receipt.coordinator()));
                    receipt.replicas().forEach(replica -> checkDurable(write, replica));
                }
            }
            if (requestContext != null) {
                BitSet missing = history.withoutPurged(history.writesCoveredBy(requestContext));
                missing.andNot(history.writesCoveredBy(context));
                violations.require(
                        missing.isEmpty(),
                        Rule.CONTEXT_IS_HONOURED,
                        writer + " got a context that does not cover the one it sent: " + context);
            }
            checkReceipt(key, quorum, receipt, request, false);
            return context;
        }

        /**
         * Finds this request's write in the history. Deletes have no unique value, so several may
         * match.
         */
        private List<Write> candidateWrites(KeyHistory history, QuorumReceipt receipt) {
            if (value instanceof Tombstone) {
                return history.deletions(
                        receipt.coordinator(), requestContext, request.startNanos());
            }
            Write write = history.findByName(NamedValues.nameOf(value));
            return write == null ? List.of() : List.of(write);
        }

        private void checkDurable(Write write, Target replica) {
            violations.require(
                    isOnDisk(write, replica)
                            || cluster.isHandedOver(
                                    key, replica.node(), write.dot(), quorum.resolvedN())
                            || cluster.history(key).isPurged(write),
                    Rule.ACKNOWLEDGED_IS_DURABLE,
                    replica
                            + " acknowledged "
                            + write
                            + " of "
                            + key
                            + " but its disk lacks the write or its replica count");
        }

        /**
         * A fallback may already have delivered its hint, to the target or to any other primary
         * under the largest N. That primary may since have lost its disk.
         */
        private boolean isOnDisk(Write write, Target replica) {
            Disks disks = cluster.machine(replica.node()).disks();
            NodeId primary = replica.fallbackFor();
            int replicaCount = quorum.resolvedN();
            return primary == null
                    ? disks.hasWriteInRecord(key, write.dot(), replicaCount)
                    : disks.hasWriteInHint(primary, key, write.dot(), replicaCount)
                            || cluster.primaries(key, StoredRecord.MAX_REPLICA_COUNT).stream()
                                    .map(cluster::machine)
                                    .anyMatch(other ->
                                            other.hasLostDataSince(request.startNanos())
                                                    || other.disks()
                                                            .hasWriteInRecord(
                                                                    key,
                                                                    write.dot(),
                                                                    replicaCount));
        }

        public ClientRequest request() {
            return request;
        }
    }

    private String scope(RequestedQuorum quorum, NodeId coordinator) {
        return quorum.isLocal() ? cluster.regionOf(coordinator) : KeyGuarantees.GLOBAL;
    }

    /**
     * A local quorum needs no lease, so it guarantees nothing if its coordinator has missed a
     * change of the region's primaries. Nor does it in a region that is joining or leaving.
     */
    private int guaranteedPrimaries(Key key, RequestedQuorum quorum, QuorumReceipt receipt) {
        Topology used = cluster.metadataChecker().topology(receipt.epoch());
        if (!quorum.isLocal() || used == null) {
            return quorum.guaranteedPrimaries();
        }
        String region = cluster.regionOf(receipt.coordinator());
        PartitionId partition = cluster.partitioner().of(key);
        Topology latest = cluster.topology();
        List<NodeId> currentPrimaries =
                quorum.writeLists(latest, partition, region).getFirst().primaries();
        boolean isCurrent =
                used.epoch().equals(latest.epoch())
                        || Stream.of(used, latest)
                                .flatMap(rings ->
                                        quorum.writeLists(rings, partition, region).stream())
                                .allMatch(list -> list.primaries().equals(currentPrimaries));
        return isCurrent
                        && SimulatedCluster.hasReplicasInAllRings(used, region)
                        && SimulatedCluster.hasReplicasInAllRings(latest, region)
                ? quorum.guaranteedPrimaries()
                : 0;
    }

    /** Whether a replica in the receipt has lost data since the request started. */
    private boolean anyReplicaLostData(QuorumReceipt receipt, ClientRequest request) {
        return receipt.replicas().stream()
                .anyMatch(replica ->
                        cluster.machine(replica.node()).hasLostDataSince(request.startNanos()));
    }

    /**
     * Whether a replica in the receipt was rolled back since the request started, possibly without
     * detecting it.
     */
    private boolean anyReplicaRestored(QuorumReceipt receipt, ClientRequest request) {
        return receipt.replicas().stream()
                .anyMatch(replica ->
                        cluster.machine(replica.node()).restoredAtNanos() >= request.startNanos());
    }

    /**
     * Checks the receipt against the rings of its epoch. During a ring change, a write needs W
     * replicas in both rings. A strict write's quorum must intersect those of later reads, and a
     * strict read's quorum those of earlier writes.
     */
    private void checkReceipt(
            Key key,
            RequestedQuorum quorum,
            QuorumReceipt receipt,
            ClientRequest request,
            boolean isRead) {
        String description = "'" + request + "'";
        Topology readStartTopology = isRead ? request.topologyAtStart() : null;
        Topology topology = cluster.metadataChecker().topology(receipt.epoch());
        if (topology == null) {
            violations.report(
                    Rule.EVIDENCE_COUNTS,
                    description + " has a receipt with an unknown epoch: " + receipt);
            return;
        }
        PartitionId partition = cluster.partitioner().of(key);
        int n = quorum.resolvedN();
        List<PreferenceList> writeLists =
                quorum.writeLists(topology, partition, cluster.regionOf(receipt.coordinator()));
        List<PreferenceList> preferenceLists =
                readStartTopology == null ? writeLists : writeLists.subList(0, 1);
        List<NodeId> representedPrimaries =
                receipt.replicas().stream().map(Target::intendedPrimary).toList();
        boolean isValid =
                receipt.required()
                                == quorum.requiredFor(preferenceLists.getFirst().primaries().size())
                        && new TreeSet<>(representedPrimaries).size() == representedPrimaries.size()
                        && preferenceLists.stream()
                                .allMatch(list -> hasQuorum(list, quorum, receipt))
                        && receipt.replicas().stream()
                                .allMatch(target ->
                                        countsTowardsQuorum(target, quorum, preferenceLists));
        violations.require(
                isValid,
                Rule.EVIDENCE_COUNTS,
                description
                        + " has the invalid receipt "
                        + receipt
                        + " for the preference lists "
                        + preferenceLists);
        if (!quorum.isSloppy() && !quorum.isLocal()) {
            Topology latestTopology =
                    cluster.metadataChecker().topologyAtResponse(receipt, request.node());
            boolean intersects =
                    readStartTopology == null
                            ? MetadataLogChecker.quorumsIntersect(
                                    latestTopology, topology, partition, n)
                            : topology.epoch().compareTo(readStartTopology.epoch()) >= 0
                                    || MetadataLogChecker.quorumsIntersect(
                                            topology, readStartTopology, partition, n);
            violations.require(
                    intersects,
                    Rule.EPOCHS_MEET,
                    description + " was served under the outdated epoch " + topology.epoch());
        }
    }

    /**
     * Whether enough of the list's primaries are represented in the receipt, each by a different
     * node.
     */
    private static boolean hasQuorum(
            PreferenceList list, RequestedQuorum quorum, QuorumReceipt receipt) {
        List<NodeId> counted =
                receipt.replicas().stream()
                        .filter(target -> list.isPrimary(target.intendedPrimary()))
                        .map(Target::node)
                        .toList();
        return counted.size() >= quorum.requiredFor(list.primaries().size())
                && new TreeSet<>(counted).size() == counted.size();
    }

    /**
     * A fallback counts only in a sloppy quorum, and only for a list in which it is not itself a
     * primary.
     */
    private static boolean countsTowardsQuorum(
            Target target, RequestedQuorum quorum, List<PreferenceList> preferenceLists) {
        return preferenceLists.stream()
                .filter(list -> list.isPrimary(target.intendedPrimary()))
                .anyMatch(list ->
                        target.isPrimary()
                                || (quorum.isSloppy() && !list.isPrimary(target.node())));
    }

    void checkReplicaRead(Key key, NodeId member, ReadOutcome outcome) {
        if (outcome instanceof ReadOutcome.Read read) {
            cluster.history(key).checkSiblings(read.siblings(), "the replica read from " + member);
        }
    }

    /**
     * Checks that a listing contains only keys that were written, in order, and within its prefix
     * and limit.
     */
    void checkListing(ListRequest request, ListOutcome outcome) {
        if (outcome instanceof ListOutcome.Listed listed) {
            byte[] previousKey = request.after();
            for (byte[] bytes : listed.keys()) {
                Key key = Key.of(request.bucket(), bytes);
                boolean hasPrefix = startsWith(bytes, request.prefix());
                boolean isAscending =
                        previousKey == null || Arrays.compareUnsigned(previousKey, bytes) < 0;
                boolean wasWritten =
                        cluster.scenario().keys().contains(key)
                                && cluster.history(key).writeCount() > 0;
                violations.require(
                        isAscending && wasWritten && hasPrefix,
                        Rule.LISTING_IS_TRUE,
                        request.bucket() + " lists an unexpected or out-of-order key: " + key);
                previousKey = bytes;
            }
            violations.require(
                    listed.keys().size() <= request.limit(),
                    Rule.LISTING_IS_TRUE,
                    listed.keys().size() + " listed keys exceed the limit of " + request.limit());
        }
    }

    private static boolean startsWith(byte[] bytes, byte[] prefix) {
        return bytes.length >= prefix.length
                && Arrays.equals(bytes, 0, prefix.length, prefix, 0, prefix.length);
    }
}
