package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.PartitionState.ReplicaRole;
import coterie.cluster.register.Register;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A node of the register simulation. It acts as acceptor and as proposer for all keys. */
final class RegisterNode {

    /** The node ids, by index. They are single letters, so that they compare quickly. */
    static final List<NodeId> NODE_IDS =
            List.of("a", "b", "c", "d", "e", "f", "g").stream().map(NodeId::new).toList();

    private final RegisterCluster cluster;
    final int index;
    final Map<String, Register> registers = new TreeMap<>();
    final Set<Integer> fetchedSources = new TreeSet<>();
    final Map<String, PendingPurge> pendingPurges = new HashMap<>();
    PartitionState partition;
    boolean isUp = true;
    boolean hasUnregisteredDisk;
    boolean isCaughtUp;
    int epoch = 1;
    int catchUpEpoch = 1;
    @Nullable Map<String, Register> snapshot;
    NodeProposers proposers;
    private VolatilePromises promises = new VolatilePromises();

    /** The replicas that have confirmed holding a tombstone that is about to be purged. */
    record PendingPurge(Ballot ballot, Set<Integer> holders) {}

    RegisterNode(RegisterCluster cluster, int index, boolean isMember, long rounds) {
        this.cluster = cluster;
        this.index = index;
        this.proposers = new NodeProposers(cluster, this, 1, rounds);
        this.partition =
                PartitionState.initial(1, isMember ? ReplicaRole.CURRENT : ReplicaRole.NONE);
    }

    private boolean hasFault(RegisterFault fault) {
        return cluster.fault == fault;
    }

    void onReply(SimulatedMessage message) {
        AcceptorReply reply = message.reply();
        AcceptorRequest request = message.request();
        if (message.epoch() != epoch || request == null || reply == null) {
            return;
        }
        if (request instanceof AcceptorRequest.CheckTombstone(Ballot ballot)) {
            onPurgeCheckReply(message.from(), message.key(), ballot, reply);
        } else {
            proposers.dispatchReply(message, request, reply);
        }
    }

    boolean isRingSettled() {
        return cluster.ring(epoch).primariesByRing().size() == 1;
    }

    private Acceptor acceptor(String key) {
        return new Acceptor(partition, registers.get(key), isRingSettled());
    }

    private AcceptorReply store(String key, Acceptor acceptor, AcceptorRequest request) {
        AcceptorReply reply = acceptor.handle(request);
        partition = acceptor.partition();
        Register after = acceptor.register();
        if (after == null) {
            registers.remove(key);
        } else {
            registers.put(key, after);
        }
        return reply;
    }

    /** Keeps a promise in memory if the schedule and the stored state allow it. */
    AcceptorReply receive(String name, AcceptorRequest request) {
        if (!cluster.hasVolatilePromises) {
            return serve(name, request);
        }
        Key key = Key.of("b", name.getBytes(StandardCharsets.UTF_8));
        PartitionId partitionId = PartitionId.of(0);
        promises.recordStartupCeiling(
                partitionId,
                hasFault(RegisterFault.RESTART_IGNORES_CEILING)
                        ? Ballot.NONE
                        : partition.promiseCeiling());
        promises.advanceToEpoch(epoch);
        AcceptorReply rejection = promises.rejectionOf(partitionId, key, request);
        if (rejection != null) {
            return rejection;
        }
        if (request instanceof AcceptorRequest.Prepare(Ballot ballot)
                && (VolatilePromises.canPromiseInMemory(ballot, partition)
                        || hasFault(RegisterFault.VOLATILE_PROMISE_ABOVE_CEILING))) {
            promises.add(key, ballot);
            return acceptor(name).handle(request);
        }
        promises.onStored(key, request);
        return serve(name, request);
    }

    /** Handles a request as an acceptor, applying the injected fault if there is one. */
    AcceptorReply serve(String key, AcceptorRequest request) {
        Register before = registers.get(key);
        if (hasFault(RegisterFault.REUSE_BALLOT)
                && before != null
                && request instanceof AcceptorRequest.Prepare(Ballot preparedBallot)
                && preparedBallot.equals(before.promised())) {
            registers.put(
                    key, FaultyStates.withPromise(before, Ballot.startOf(preparedBallot.epoch())));
        }
        if (hasFault(RegisterFault.COPY_REJECTED_BY_PROMISE)
                && before != null
                && request instanceof AcceptorRequest.Copy(Ballot copiedBallot, var _)
                && before.promised().isAbove(copiedBallot)) {
            return new AcceptorReply.Confirmation(false);
        }
        boolean isPurgeRequest =
                request instanceof AcceptorRequest.CheckTombstone
                        || request instanceof AcceptorRequest.PurgeTombstone;
        if (isPurgeRequest && before != null && hasFault(RegisterFault.PURGE_LOSES_TOKEN)) {
            registers.put(key, FaultyStates.withoutFencingToken(before));
        }
        PartitionState oldPartition = partition;
        if (request instanceof AcceptorRequest.Copy && hasFault(RegisterFault.COPY_BELOW_FLOOR)) {
            partition = FaultyStates.withoutPromiseFloor(oldPartition);
        }
        AcceptorReply reply = store(key, acceptor(key), request);
        Register after = registers.get(key);
        if (request instanceof AcceptorRequest.Copy) {
            if (hasFault(RegisterFault.COPY_BELOW_FLOOR)) {
                partition = oldPartition;
            }
            if (after != null && hasFault(RegisterFault.COPY_COUNTS_AS_VOTE)) {
                registers.put(key, FaultyStates.asVoted(after));
            }
        }
        if (request instanceof AcceptorRequest.PurgeTombstone
                && hasFault(RegisterFault.PURGE_LOSES_PROMISES)) {
            partition = oldPartition;
        }
        if (request instanceof AcceptorRequest.CheckTombstone(Ballot ballot)
                && after != null
                && hasFault(RegisterFault.PURGE_COUNTS_COPIES)) {
            return new AcceptorReply.Confirmation(
                    partition.isComplete() && after.ballot().equals(ballot));
        }
        if (request instanceof AcceptorRequest.Accept(Ballot ballot, var _, var _)
                && before != null
                && before.ballot().equals(ballot)
                && hasFault(RegisterFault.REPEATED_VOTE_CLAIMS_PROMISE)) {
            return new AcceptorReply.Voted(true);
        }
        return FaultyStates.alterReply(reply, cluster.fault);
    }

    boolean isIncomplete(Register register) {
        return switch (register.voteIntegrity()) {
            case COMPLETE -> false;
            case PARTIAL -> !partition.isComplete();
            case CORRUPT -> true;
        };
    }

    boolean hasIncompleteRegister() {
        return registers.values().stream().anyMatch(this::isIncomplete);
    }

    /**
     * Whether the node must fetch registers, because it has a new disk, is a new replica, or is a
     * primary of the next ring.
     */
    boolean needsCatchUp() {
        RegisterCluster.Ring ring = cluster.ring(epoch);
        boolean isInTargetRing = ring.primariesByRing().getLast().contains(index);
        boolean isRequiredByRingChange =
                ring.primariesByRing().size() == 2
                        && !isCaughtUp
                        && !hasFault(RegisterFault.ONLY_NEW_REPLICAS_CATCH_UP);
        return !hasUnregisteredDisk
                && isInTargetRing
                && (!partition.isComplete() || isRequiredByRingChange);
    }

    void onFetchReply(int from, int requestEpoch, Map<String, Register> fetchedRegisters) {
        List<Integer> oldPrimaries = cluster.ring(epoch).primariesByRing().getFirst();
        if (!needsCatchUp() || requestEpoch != catchUpEpoch || !oldPrimaries.contains(from)) {
            return;
        }
        fetchedRegisters.forEach((key, register) -> {
            if (!register.ballot().equals(Ballot.NONE)) {
                AcceptorReply _ =
                        serve(key, new AcceptorRequest.Copy(register.ballot(), register.state()));
            }
            Register local = registers.get(key);
            if (local != null
                    && hasFault(RegisterFault.WIPE_WITHOUT_NEW_EPOCH)
                    && register.promised().isAbove(local.promised())) {
                registers.put(key, FaultyStates.withPromise(local, register.promised()));
            }
        });
        fetchedSources.add(from);
        boolean isOldPrimary = oldPrimaries.contains(index);
        boolean skipsOneSource =
                hasFault(
                        isOldPrimary
                                ? RegisterFault.WIPED_REPLICA_SKIPS_A_SOURCE
                                : RegisterFault.NEW_REPLICA_SKIPS_A_SOURCE);
        int required = cluster.acceptors(epoch).requiredCatchUpSources() - (skipsOneSource ? 1 : 0);
        if (fetchedSources.size() >= Math.max(1, required)) {
            isCaughtUp = true;
            partition = partition.asComplete();
        }
    }

    /**
     * Advances to a later epoch. Some nodes visit every epoch, and others jump directly to the
     * target as if they had been down.
     */
    void advanceTo(int targetEpoch) {
        boolean skipsEpochs = cluster.roundIncrements[index] > 1;
        while (epoch < targetEpoch) {
            enterEpoch(skipsEpochs ? targetEpoch : epoch + 1);
        }
        pendingPurges.clear();
        proposers.onRingChanged();
    }

    private void enterEpoch(int newEpoch) {
        RegisterCluster.Ring oldRing = cluster.ring(epoch);
        RegisterCluster.Ring newRing = cluster.ring(newEpoch);
        boolean hasNewDisk =
                IntStream.rangeClosed(epoch + 1, newEpoch)
                        .anyMatch(ringEpoch -> cluster.ring(ringEpoch).nodeWithNewDisk() == index);
        boolean skipsEpochs = newEpoch > epoch + 1;
        boolean wasContinuousReplica =
                IntStream.range(epoch, newEpoch)
                        .allMatch(ringEpoch -> cluster.ring(ringEpoch).contains(index));
        PartitionState before = partition;
        epoch = newEpoch;
        partition =
                before.advanceTo(newEpoch, roleIn(newRing), wasContinuousReplica && !hasNewDisk);
        hasUnregisteredDisk &= !hasNewDisk;
        boolean startsRingChange = newRing.isChanging() && !oldRing.isChanging();
        if (partition.sinceEpoch() != before.sinceEpoch() || startsRingChange || skipsEpochs) {
            restartCatchUp();
        } else if (!newRing.primariesByRing()
                .getFirst()
                .equals(oldRing.primariesByRing().getFirst())) {
            fetchedSources.clear();
        }
        if (startsRingChange && partition.isComplete() && partition.role() == ReplicaRole.CURRENT) {
            fetchedSources.add(index);
        }
        if (partition.sinceEpoch() != before.sinceEpoch()) {
            if (hasFault(RegisterFault.REJOIN_KEEPS_OLD_REGISTERS) && !hasNewDisk) {
                partition = FaultyStates.keepingOldRegisters(partition, before);
            } else {
                registers.clear();
            }
        }
        if (hasFault(RegisterFault.RING_CHANGE_FINISHES_EARLY)
                && newRing.contains(index)
                && !newRing.isChanging()) {
            partition = partition.asComplete();
        }
    }

    private ReplicaRole roleIn(RegisterCluster.Ring ring) {
        if (ring.primariesByRing().getFirst().contains(index)) {
            return ReplicaRole.CURRENT;
        }
        return ring.contains(index) ? ReplicaRole.INCOMING : ReplicaRole.NONE;
    }

    private void restartCatchUp() {
        isCaughtUp = false;
        catchUpEpoch = epoch;
        fetchedSources.clear();
    }

    void crash() {
        isUp = false;
        if (hasFault(RegisterFault.RESTART_LOSES_PROMISES)) {
            registers.replaceAll(
                    (_, register) -> FaultyStates.withPromise(register, register.ballot()));
        }
        Map<String, Register> oldRegisters = snapshot;
        if (hasFault(RegisterFault.VOTE_NOT_SYNCED) && oldRegisters != null) {
            registers.clear();
            registers.putAll(oldRegisters);
        }
    }

    void restart() {
        isUp = true;
        resetVolatileState();
        if (hasFault(RegisterFault.EPOCH_NOT_SYNCED) && epoch > 1) {
            epoch--;
            partition = FaultyStates.inPreviousEpoch(partition, roleIn(cluster.ring(epoch)));
        }
    }

    private void resetVolatileState() {
        promises = new VolatilePromises();
        proposers = new NodeProposers(cluster, this, proposers.runNumber() + 1, 0);
        pendingPurges.clear();
    }

    void loseDisk() {
        isUp = true;
        resetVolatileState();
        Map<String, Register> oldRegisters = snapshot;
        registers.clear();
        if (hasFault(RegisterFault.ROLLBACK)) {
            registers.putAll(oldRegisters == null ? Map.of() : oldRegisters);
            return;
        }
        fetchedSources.clear();
        isCaughtUp = false;
        boolean votesImmediately = hasFault(RegisterFault.WIPED_REPLICA_VOTES);
        partition =
                votesImmediately
                        ? PartitionState.initial(epoch, partition.role())
                        : FaultyStates.asIncomplete(partition);
        hasUnregisteredDisk = !votesImmediately && !hasFault(RegisterFault.WIPE_WITHOUT_NEW_EPOCH);
    }

    void corrupt(String key) {
        if (hasFault(RegisterFault.CORRUPTION_COUNTS_AS_ABSENT)) {
            registers.remove(key);
            return;
        }
        Register corruptRegister =
                Acceptor.forCorruptRegister(partition, isRingSettled()).register();
        if (corruptRegister != null) {
            boolean losesPromise = hasFault(RegisterFault.CORRUPTION_LOSES_PROMISE);
            registers.put(
                    key,
                    losesPromise
                            ? FaultyStates.withPromise(corruptRegister, partition.promiseFloor())
                            : corruptRegister);
        }
    }

    /** Sends this node's state of the key to another replica, as a repair. */
    void sendCopy(int to, String key) {
        Register register = registers.get(key);
        boolean isMember =
                cluster.members(epoch).contains(index) || hasFault(RegisterFault.DEPARTED_SOURCE);
        if (isUp
                && register != null
                && !register.ballot().equals(Ballot.NONE)
                && !hasUnregisteredDisk
                && isMember) {
            AcceptorRequest copy = new AcceptorRequest.Copy(register.ballot(), register.state());
            cluster.send(index, to, epoch, key, copy, null);
        }
    }

    void purgeTombstone(String key) {
        Register register = registers.get(key);
        boolean canPurge = isRingSettled() || hasFault(RegisterFault.PURGE_DURING_RING_CHANGE);
        if (!isUp
                || register == null
                || register.ballot().equals(Ballot.NONE)
                || register.state().isPresent()
                || !canPurge
                || !cluster.ring(epoch).primariesByRing().getFirst().contains(index)) {
            return;
        }
        if (hasFault(RegisterFault.PURGE_ON_ONE_REPLICA)) {
            AcceptorReply _ = serve(key, new AcceptorRequest.PurgeTombstone(register.ballot()));
        } else {
            sendPurgeChecks(key, register);
        }
    }

    /** Removes a register that holds only a promise. */
    void purgePromise(String key) {
        Register register = registers.get(key);
        if (register != null
                && register.ballot().equals(Ballot.NONE)
                && !isIncomplete(register)
                && partition.isComplete()) {
            AcceptorReply _ = serve(key, new AcceptorRequest.PurgeTombstone(Ballot.NONE));
        }
    }

    private void sendPurgeChecks(String key, Register register) {
        pendingPurges.put(key, new PendingPurge(register.ballot(), new TreeSet<>()));
        for (int member : cluster.ring(epoch).primariesByRing().getFirst()) {
            AcceptorRequest purgeCheck = new AcceptorRequest.CheckTombstone(register.ballot());
            cluster.send(index, member, epoch, key, purgeCheck, null);
        }
    }

    private void onPurgeCheckReply(int from, String key, Ballot ballot, AcceptorReply reply) {
        PendingPurge pendingPurge = pendingPurges.get(key);
        if (pendingPurge == null || !pendingPurge.ballot().equals(ballot)) {
            return;
        }
        if (reply instanceof AcceptorReply.Confirmation(boolean isConfirmed) && isConfirmed) {
            pendingPurge.holders().add(from);
        }
        List<Integer> primaries = cluster.ring(epoch).primariesByRing().getFirst();
        int required =
                hasFault(RegisterFault.PURGE_WITH_MAJORITY)
                        ? primaries.size() / 2 + 1
                        : primaries.size();
        if (pendingPurge.holders().size() == required) {
            pendingPurges.remove(key);
            for (int member : primaries) {
                cluster.send(
                        index,
                        member,
                        epoch,
                        key,
                        new AcceptorRequest.PurgeTombstone(ballot),
                        null);
            }
        }
    }
}
