package coterie.simulator.cluster;

import coterie.consensus.Entry;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.Voters;
import coterie.consensus.member.DurableState;
import coterie.consensus.paxos.AcceptorState;
import coterie.consensus.paxos.Vote;
import coterie.replication.api.QuorumReceipt;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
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
import coterie.storage.StoredRecord;
import coterie.storage.binary.MalformedException;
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
import org.jspecify.annotations.Nullable;

/**
 * The reference copy of the metadata log, with the cluster metadata that results from it. Each
 * entry is recorded when it first reaches any disk. Whatever a node stores or acts on must match
 * it.
 */
final class MetadataLogChecker {

    private final Violations findings;
    private final TreeMap<LogSlot, Entry> chosen = new TreeMap<>();
    private final TreeMap<LogSlot, ClusterMetadata> states = new TreeMap<>();
    private final TreeMap<Epoch, Topology> topologies = new TreeMap<>();
    private final Map<NodeId, LogSlot> reached = new TreeMap<>();
    private final Map<NodeId, LogSlot> saved = new TreeMap<>();
    private final Map<Vote, Map<NodeId, Long>> ballots = new LinkedHashMap<>();
    private final List<Consumer<Membership>> onEpoch = new ArrayList<>();
    private final TreeMap<LogSlot, HistoryItem> items = new TreeMap<>();
    private final Map<QuorumReceipt, Topology> newestWhenSent = new HashMap<>();
    private ClusterMetadata latest;
    private Voters voters;

    MetadataLogChecker(Violations findings, ClusterMetadata initial, Voters voters) {
        this.findings = findings;
        this.voters = voters;
        this.latest = initial;
        states.put(LogSlot.ZERO, initial);
        topologies.put(initial.membership().epoch(), initial.membership().topology());
    }

    /** A node's disk has this. */
    void saved(NodeId node, DurableState state) {
        LogSlot known = saved.getOrDefault(node, LogSlot.ZERO);
        for (Map.Entry<LogSlot, Entry> one : state.entries().tailMap(known.next()).entrySet()) {
            learned(node, one.getKey(), one.getValue());
        }
        if (!state.entries().isEmpty()) {
            saved.put(node, state.entries().lastKey());
        }
        switch (state.votes()) {
            case AcceptorState(var _, Vote vote) when vote != null ->
                    ballots.computeIfAbsent(vote, _ -> new TreeMap<>())
                            .put(node, state.incarnation());
            case RaftState raft -> note(raft.history());
            case ZabState zab -> note(zab.history());
            default -> {}
        }
        LogSlot covered = state.snapshot().slot();
        if (covered.equals(states.lastKey().next())) {
            countVotes(node, covered);
        }

        for (HistoryItem item :
                items.subMap(
                                states.lastKey(),
                                false,
                                Collections.max(List.of(covered, states.lastKey())),
                                true)
                        .values()) {
            learned(node, states.lastKey().next(), Objects.requireNonNull(item.decision()));
        }
        ClusterMetadata then = states.get(covered);
        findings.require(
                then != null && isSame(then, state.snapshot().state().toArray()),
                Rule.ONE_DECISION,
                node + " has another state at slot " + covered);
    }

    /**
     * A snapshot can reach a disk before its last entry does, so the saved votes tell what was
     * chosen.
     */
    private void countVotes(NodeId node, LogSlot slot) {
        Voters entitled = voters;
        ballots.forEach((vote, cast) -> {
            long valid =
                    cast.entrySet().stream()
                            .filter(one -> entitled.admits(one.getKey(), one.getValue()))
                            .count();
            if (vote.slot().equals(slot) && valid >= entitled.majority()) {
                learned(node, slot, vote.entry());
            }
        });
    }

    /**
     * For the same reason the latest item for each slot is noted of Raft and ZAB; entries that
     * reach a disk later are held against it.
     */
    private void note(History history) {
        HistoryPosition mark = history.committed();
        for (HistoryItem item : history.after(mark.stamp())) {
            mark = mark.after(item);
            if (item.decision() != null) {
                items.merge(
                        mark.slot(),
                        item,
                        (one, other) -> one.stamp().isBefore(other.stamp()) ? other : one);
            }
        }
    }

    private static boolean isSame(ClusterMetadata state, byte[] other) {
        return other.length == 0 || Arrays.equals(MetadataCodec.encode(state), other);
    }

    private void learned(NodeId node, LogSlot slot, Entry entry) {
        Entry before = chosen.putIfAbsent(slot, entry);
        findings.require(
                before == null || before.equals(entry),
                Rule.ONE_DECISION,
                node + " has " + entry + " in slot " + slot + ", where " + before + " stands");
        if (before == null && chosen.firstKey().equals(LogSlot.FIRST)) {
            while (chosen.containsKey(states.lastKey().next())) {
                apply(states.lastKey().next());
            }
        }
    }

    private void apply(LogSlot slot) {
        Entry entry = Objects.requireNonNull(chosen.get(slot));
        if (entry instanceof Entry.Command command && counts(slot, entry.id())) {
            try {
                ClusterMetadata next =
                        latest.apply(MetadataCodec.decodeCommand(command.bytes().toArray()))
                                .state();
                checkStep(latest, next);
                boolean isNewEpoch = !next.membership().epoch().equals(latest.membership().epoch());
                latest = next;
                // A listener may start a node whose disk has this slot.
                states.put(slot, next);
                if (isNewEpoch) {
                    onEpoch.forEach(listener -> listener.accept(next.membership()));
                }
            } catch (MalformedException malformed) {
                findings.broken(Rule.ONE_DECISION, "slot " + slot + ": " + malformed);
            }
        }
        if (entry instanceof Entry.ChangeVoters change
                && counts(slot, entry.id())
                && change.before().equals(voters)) {
            voters = change.after();
        }
        states.put(slot, latest);
    }

    /** A proposal counts once, and within so many slots of its birth. */
    private boolean counts(LogSlot slot, ProposalId id) {
        boolean inTime =
                id.bornAfter().isBefore(slot)
                        && !id.bornAfter().plus(ProposalId.WINDOW_SLOTS).isBefore(slot);
        return inTime
                && chosen.headMap(slot).values().stream().noneMatch(one -> one.id().equals(id));
    }

    /** Whether anything has been agreed on yet, for which all founding voters must have met. */
    boolean isFounded() {
        return !chosen.isEmpty();
    }

    /** The listener hears of every epoch as soon as it is known to any disk. */
    void onEpoch(Consumer<Membership> listener) {
        onEpoch.add(listener);
    }

    private void checkStep(ClusterMetadata before, ClusterMetadata after) {
        Epoch from = before.membership().epoch();
        Epoch to = after.membership().epoch();
        findings.require(
                to.equals(from) || to.equals(from.next()),
                Rule.EPOCHS_FOLLOW,
                "epoch " + to + " comes after epoch " + from);
        if (!to.equals(from)) {
            Topology topology = after.membership().topology();
            topologies.put(to, topology);
            checkWhole(topology.reads());
            if (topology.also() != null) {
                checkWhole(topology.also());
            }
        }
    }

    /** Every partition has as many distinct replicas as are asked for, as long as members last. */
    private void checkWhole(Ring ring) {
        Set<NodeId> claiming = new TreeSet<>();
        ring.members().stream().filter(Member::claims).map(Member::id).forEach(claiming::add);
        int most = Math.min(claiming.size(), StoredRecord.MAX_COPIES);
        for (PartitionId partition : ring.partitioner().all()) {
            List<NodeId> primaries = ring.preferenceList(partition, most).primaries();
            findings.require(
                    primaries.size() == most
                            && new HashSet<>(primaries).size() == most
                            && claiming.containsAll(primaries),
                    Rule.RINGS_ARE_WHOLE,
                    ring + " has partition " + partition + " at " + primaries);
        }
    }

    /** A node that lost its disk, or has an old copy of it, may begin behind where it was. */
    void beginsAnew(NodeId node) {
        reached.remove(node);
    }

    /** A node goes by this from now on. */
    void published(NodeId node, ClusterMetadata state) {
        LogSlot before = reached.getOrDefault(node, LogSlot.ZERO);
        byte[] bytes = MetadataCodec.encode(state);
        LogSlot slot = null;
        for (Map.Entry<LogSlot, ClusterMetadata> one : states.tailMap(before).entrySet()) {
            if (one.getValue().equals(state) && isSame(one.getValue(), bytes)) {
                slot = one.getKey();
                break;
            }
        }
        findings.require(
                slot != null,
                Rule.EPOCHS_FOLLOW,
                node
                        + " goes by epoch "
                        + state.membership().epoch()
                        + ", which after slot "
                        + before
                        + " is none of the cluster's");
        if (slot != null) {
            reached.put(node, slot);
        }
    }

    /** A node sends a message, which may be its answer to a write that it was handed. */
    void sent(Message message) {
        if (message instanceof PeerReply.Forwarded reply
                && reply.outcome() instanceof WriteOutcome.Written written) {
            newestWhenSent.put(written.evidence(), latest.membership().topology());
        }
    }

    /**
     * The newest rings when a write's coordinator answered, or later. The answer's way back may
     * take seconds, in which a change of the ring takes the write along like any other.
     *
     * @param asked the node that the client has asked
     */
    Topology newestWhenAnswered(QuorumReceipt evidence, NodeId asked) {
        Topology now = latest.membership().topology();
        return evidence.coordinator().equals(asked)
                ? now
                : newestWhenSent.getOrDefault(evidence, now);
    }

    /** Whether the reads by the one meet the writes by the other. */
    static boolean meets(Topology reads, Topology writes, PartitionId partition, int n) {
        List<NodeId> read = reads.reads().preferenceList(partition, n).primaries();
        return writes.writeLists(partition, n).stream()
                .anyMatch(list -> list.primaries().equals(read));
    }

    /** Who votes in the next slot. */
    Voters voters() {
        return voters;
    }

    /** The newest of what the cluster agreed on. */
    ClusterMetadata latest() {
        return latest;
    }

    /** By which rings requests went at that epoch; null where nobody has come to it. */
    @Nullable Topology topology(Epoch epoch) {
        return topologies.get(epoch);
    }
}
