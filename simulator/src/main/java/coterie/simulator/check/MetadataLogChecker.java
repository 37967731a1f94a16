package coterie.simulator.check;

import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.migration.StoredMetadata;
import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.consensus.member.DurableState;
import coterie.consensus.paxos.AcceptorState;
import coterie.consensus.paxos.Vote;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.Topology;
import coterie.simulator.consensus.history.History;
import coterie.simulator.consensus.history.HistoryItem;
import coterie.simulator.consensus.history.HistoryPosition;
import coterie.simulator.consensus.raft.RaftState;
import coterie.simulator.consensus.zab.ZabState;
import coterie.storage.binary.MalformedException;
import coterie.storage.row.StoredRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The reference copy of the metadata log, with the cluster metadata that results from it. Each
 * entry is recorded when it first reaches any disk. Whatever a node stores or acts on must match
 * it.
 */
public final class MetadataLogChecker {

    private final Violations violations;
    private final TreeMap<LogSlot, Entry> chosenEntries = new TreeMap<>();
    private final TreeMap<LogSlot, ClusterMetadata> metadataBySlot = new TreeMap<>();
    private final TreeMap<LogSlot, Voters> votersBySlot = new TreeMap<>();
    private final TreeMap<Epoch, Topology> topologies = new TreeMap<>();
    private final Map<NodeId, LogSlot> publishedSlots = new TreeMap<>();
    private final Map<NodeId, LogSlot> savedSlots = new TreeMap<>();
    private final Map<Vote, Map<NodeId, Long>> votersByVote = new LinkedHashMap<>();
    private final List<Consumer<Membership>> epochListeners = new ArrayList<>();
    private final List<Consumer<Command>> commandListeners = new ArrayList<>();
    private final TreeMap<LogSlot, HistoryItem> latestItemBySlot = new TreeMap<>();
    private final Map<QuorumReceipt, Topology> topologyAtReply = new HashMap<>();
    private ClusterMetadata latestMetadata;
    private boolean isConverted;

    public MetadataLogChecker(Violations violations, ClusterMetadata initial, Voters voters) {
        this.violations = violations;

        this.latestMetadata = initial;
        metadataBySlot.put(LogSlot.ZERO, initial);
        votersBySlot.put(LogSlot.ZERO, voters);
        topologies.put(initial.membership().epoch(), initial.membership().topology());
    }

    /** Checks a state that has reached a node's disk. */
    public void onSaved(NodeId node, DurableState state) {
        LogSlot lastSavedSlot = savedSlots.getOrDefault(node, LogSlot.ZERO);
        for (Map.Entry<LogSlot, Entry> slotEntry :
                state.entries().tailMap(lastSavedSlot.next()).entrySet()) {
            recordChosen(node, slotEntry.getKey(), slotEntry.getValue());
        }
        if (!state.entries().isEmpty()) {
            savedSlots.put(node, state.entries().lastKey());
        }
        switch (state.votes()) {
            case AcceptorState(var _, Vote vote) when vote != null ->
                    votersByVote
                            .computeIfAbsent(vote, _ -> new TreeMap<>())
                            .put(node, state.incarnation());
            case RaftState raft -> recordUncommittedItems(raft.history());
            case ZabState zab -> recordUncommittedItems(zab.history());
            default -> {}
        }
        LogSlot snapshotSlot = state.snapshot().slot();
        if (snapshotSlot.equals(metadataBySlot.lastKey().next())) {
            inferChosenEntryFromVotes(node, snapshotSlot);
        }

        for (HistoryItem item :
                latestItemBySlot
                        .subMap(
                                metadataBySlot.lastKey(),
                                false,
                                Collections.max(List.of(snapshotSlot, metadataBySlot.lastKey())),
                                true)
                        .values()) {
            recordChosen(
                    node, metadataBySlot.lastKey().next(), Objects.requireNonNull(item.decision()));
        }
        ClusterMetadata expectedState = metadataBySlot.get(snapshotSlot);
        violations.require(
                expectedState != null
                        && matchesEncoding(expectedState, state.snapshot().state().toArray()),
                Rule.ONE_DECISION,
                node + " has a snapshot that differs from the log at slot " + snapshotSlot);
    }

    /**
     * A snapshot can reach a disk before its last entry does, so the saved votes tell what was
     * chosen.
     */
    private void inferChosenEntryFromVotes(NodeId node, LogSlot slot) {
        Voters currentVoters = voters();
        votersByVote.forEach((vote, incarnationByVoter) -> {
            long validVotes =
                    incarnationByVoter.entrySet().stream()
                            .filter(voter -> currentVoters.admits(voter.getKey(), voter.getValue()))
                            .count();
            if (vote.slot().equals(slot) && validVotes >= currentVoters.majority()) {
                recordChosen(node, slot, vote.entry());
            }
        });
    }

    /**
     * For Raft and ZAB, records the latest item of each slot, because a snapshot can reach a disk
     * before its entries do. Entries that are saved later are compared with these items.
     */
    private void recordUncommittedItems(History history) {
        HistoryPosition position = history.committed();
        for (HistoryItem item : history.itemsAfter(position.id())) {
            position = position.after(item);
            if (item.decision() != null) {
                latestItemBySlot.merge(
                        position.slot(),
                        item,
                        (existing, candidate) ->
                                existing.id().isBefore(candidate.id()) ? candidate : existing);
            }
        }
    }

    private static boolean matchesEncoding(ClusterMetadata state, byte[] encoded) {
        return encoded.length == 0 || Arrays.equals(StoredMetadata.encode(state), encoded);
    }

    private void recordChosen(NodeId node, LogSlot slot, Entry entry) {
        Entry previous = chosenEntries.putIfAbsent(slot, entry);
        violations.require(
                previous == null || previous.equals(entry),
                Rule.ONE_DECISION,
                node + " has " + entry + " in slot " + slot + ", but " + previous + " was chosen");
        if (previous == null && chosenEntries.firstKey().equals(LogSlot.FIRST)) {
            while (chosenEntries.containsKey(metadataBySlot.lastKey().next())) {
                apply(metadataBySlot.lastKey().next());
            }
        }
    }

    private void apply(LogSlot slot) {
        Entry entry = Objects.requireNonNull(chosenEntries.get(slot));
        if (entry instanceof Entry.Command command && takesEffect(slot, entry.id())) {
            try {
                Command decoded = MetadataCodec.decodeCommand(command.bytes().toArray());
                commandListeners.forEach(listener -> listener.accept(decoded));
                ClusterMetadata next = StoredMetadata.apply(latestMetadata, decoded).state();
                checkTransition(latestMetadata, next);
                boolean isNewEpoch =
                        !next.membership().epoch().equals(latestMetadata.membership().epoch());
                latestMetadata = next;
                // Stored before the listeners run, because one of them may start a node whose disk
                // has this slot.
                metadataBySlot.put(slot, next);
                if (isNewEpoch) {
                    epochListeners.forEach(listener -> listener.accept(next.membership()));
                }
            } catch (MalformedException malformed) {
                violations.report(Rule.ONE_DECISION, "slot " + slot + ": " + malformed);
            }
        }
        if (entry instanceof Entry.ChangeVoters change
                && takesEffect(slot, entry.id())
                && change.before().equals(voters())) {
            votersBySlot.put(slot, change.after());
        }
        metadataBySlot.put(slot, latestMetadata);
    }

    /**
     * A proposal takes effect at most once, and only within a window of slots after its creation.
     */
    private boolean takesEffect(LogSlot slot, ProposalId id) {
        boolean inWindow =
                id.createdAfter().isBefore(slot)
                        && !id.createdAfter().plus(ProposalId.WINDOW_SLOTS).isBefore(slot);
        return inWindow
                && chosenEntries.headMap(slot).values().stream()
                        .noneMatch(entry -> entry.id().equals(id));
    }

    /**
     * Whether any entry has been chosen, which requires all initial voters to have contacted each
     * other.
     */
    public boolean isBootstrapped() {
        return !chosenEntries.isEmpty();
    }

    /** Registers a listener that is called as soon as a new epoch reaches any disk. */
    public void addEpochListener(Consumer<Membership> listener) {
        epochListeners.add(listener);
    }

    /** Registers a listener that is called before each chosen command is applied. */
    public void addCommandListener(Consumer<Command> listener) {
        commandListeners.add(listener);
    }

    /**
     * Converts the metadata of every slot. The caller must have stopped every node, and must
     * replace their logs with a {@link #snapshotAt snapshot}.
     */
    public void convertMetadata(UnaryOperator<ClusterMetadata> conversion) {
        metadataBySlot.replaceAll((_, metadata) -> conversion.apply(metadata));
        latestMetadata = metadataBySlot.lastEntry().getValue();
        votersByVote.clear();
        isConverted = true;
    }

    /** Whether {@link #convertMetadata} has replaced the history. */
    public boolean isConverted() {
        return isConverted;
    }

    public LogSlot latestSlot() {
        return metadataBySlot.lastKey();
    }

    /** The snapshot of a chosen slot, without its recent proposals. */
    public Snapshot snapshotAt(LogSlot slot) {
        return new Snapshot(
                Generation.FIRST,
                slot,
                votersBySlot.floorEntry(slot).getValue(),
                List.of(),
                Bytes.copyOf(
                        StoredMetadata.encode(Objects.requireNonNull(metadataBySlot.get(slot)))));
    }

    private void checkTransition(ClusterMetadata before, ClusterMetadata after) {
        Epoch from = before.membership().epoch();
        Epoch to = after.membership().epoch();
        violations.require(
                to.equals(from) || to.equals(from.next()),
                Rule.EPOCHS_FOLLOW,
                "epoch " + to + " directly follows epoch " + from);
        if (!to.equals(from)) {
            Topology topology = after.membership().topology();
            topologies.put(to, topology);
            checkReplicaPlacement(topology.readRing());
            if (topology.extraWriteRing() != null) {
                checkReplicaPlacement(topology.extraWriteRing());
            }
        }
    }

    /**
     * Checks that every partition has the maximum number of distinct replicas that the members
     * allow.
     */
    private void checkReplicaPlacement(Ring ring) {
        Set<NodeId> owners = new TreeSet<>();
        ring.members().stream()
                .filter(Member::canOwnPartitions)
                .map(Member::id)
                .forEach(owners::add);
        int replicaCount = Math.min(owners.size(), StoredRecord.MAX_REPLICA_COUNT);
        for (PartitionId partition : ring.partitioner().all()) {
            List<NodeId> primaries = ring.preferenceList(partition, replicaCount).primaries();
            violations.require(
                    primaries.size() == replicaCount
                            && new HashSet<>(primaries).size() == replicaCount
                            && owners.containsAll(primaries),
                    Rule.RINGS_ARE_WHOLE,
                    ring + " has invalid primaries for partition " + partition + ": " + primaries);
        }
    }

    /** Allows a node that was wiped or restored to publish older metadata than it did before. */
    public void resetProgress(NodeId node) {
        publishedSlots.remove(node);
    }

    /** Checks the metadata that a node has started to use. */
    public void onPublished(NodeId node, ClusterMetadata state) {
        LogSlot previousSlot = publishedSlots.getOrDefault(node, LogSlot.ZERO);
        byte[] bytes = StoredMetadata.encode(state);
        LogSlot slot = null;
        for (Map.Entry<LogSlot, ClusterMetadata> slotEntry :
                metadataBySlot.tailMap(previousSlot).entrySet()) {
            if (slotEntry.getValue().equals(state)
                    && matchesEncoding(slotEntry.getValue(), bytes)) {
                slot = slotEntry.getKey();
                break;
            }
        }
        violations.require(
                slot != null,
                Rule.EPOCHS_FOLLOW,
                node
                        + " uses metadata of epoch "
                        + state.membership().epoch()
                        + ", which matches no decided state from slot "
                        + previousSlot
                        + " onwards");
        if (slot != null) {
            publishedSlots.put(node, slot);
        }
    }

    /** Records the latest topology if the message acknowledges a forwarded write. */
    public void onSent(Message message) {
        if (message instanceof WriteRequest.ForwardReply reply
                && reply.outcome() instanceof WriteOutcome.Written written) {
            topologyAtReply.put(written.receipt(), latestMetadata.membership().topology());
        }
    }

    /**
     * Returns the latest topology at the time when a write's coordinator responded, or a later one.
     * The reply to a forwarded write may be in flight for seconds, and a ring change in that time
     * transfers the write like any other.
     *
     * @param contactedNode the node to which the client sent the request
     */
    public Topology topologyAtResponse(QuorumReceipt receipt, NodeId contactedNode) {
        Topology currentTopology = latestMetadata.membership().topology();
        return receipt.coordinator().equals(contactedNode)
                ? currentTopology
                : topologyAtReply.getOrDefault(receipt, currentTopology);
    }

    /**
     * Whether writes under one topology go to the primaries that reads under the other topology
     * query.
     */
    public static boolean quorumsIntersect(
            Topology readTopology, Topology writeTopology, PartitionId partition, int n) {
        List<NodeId> readPrimaries =
                readTopology.readRing().preferenceList(partition, n).primaries();
        return writeTopology.writePreferenceLists(partition, n).stream()
                .anyMatch(list -> list.primaries().equals(readPrimaries));
    }

    /** The voters of the next slot. */
    public Voters voters() {
        return votersBySlot.lastEntry().getValue();
    }

    public ClusterMetadata latestMetadata() {
        return latestMetadata;
    }

    /** Returns the topology of an epoch, or null if the cluster has not reached that epoch. */
    public @Nullable Topology topology(Epoch epoch) {
        return topologies.get(epoch);
    }
}
