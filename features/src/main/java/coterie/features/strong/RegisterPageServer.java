package coterie.features.strong;

import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.PartitionState.ReplicaRole;
import coterie.cluster.register.Register;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterReply.Registers.RegisterCopy;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.MaintenanceListener;
import coterie.features.strong.replica.StoredRegister;
import coterie.features.strong.replica.StrongReplica;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.scan.Page;
import coterie.storage.scan.RegisterRowScan;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Serves other replicas' requests to fetch or compare a partition's registers, page by page. */
record RegisterPageServer(
        ShardContext shard, StrongPartitions partitions, MaintenanceListener maintenance) {

    /**
     * Returns a page of registers to a replica that is catching up. An incomplete or corrupt
     * replica rejects the request, unless the sender is salvaging after an accepted data loss.
     */
    void fetch(RegisterRequest.Fetch request, Consumer<PeerReply> listener) {
        PeerReply rejection =
                rejectionIfNotReady(request, request.partition(), request.isSalvaging());
        if (rejection != null) {
            listener.accept(rejection);
            return;
        }
        RegisterRowScan scan =
                new RegisterRowScan(
                        request.partition(),
                        request.after(),
                        RegisterRequest.MAX_REGISTERS,
                        RegisterRequest.MAX_PAGE_BYTES);
        PartitionState state = Objects.requireNonNull(partitions.state(request.partition()));
        shard.engine().scan(scan, page -> listener.accept(buildFetchReply(request, state, page)));
    }

    /** Rejects a comparison and returns false, unless this replica is complete. */
    boolean checkComplete(
            RegisterRequest<?> request, PartitionId partition, Consumer<PeerReply> onRejected) {
        PeerReply rejection = rejectionIfNotReady(request, partition, false);
        if (rejection != null) {
            onRejected.accept(rejection);
        }
        return rejection == null;
    }

    private @Nullable PeerReply rejectionIfNotReady(
            RegisterRequest<?> request, PartitionId partition, boolean isSalvaging) {
        PeerReply rejection = StrongReplica.rejectionIfNotReady(shard, request);
        if (rejection != null) {
            return rejection;
        }
        PartitionState state = partitions.state(partition);
        if (state == null || state.role() != ReplicaRole.CURRENT) {
            return shard.rejection(request, Reason.NOT_READY);
        }
        return state.isComplete() || isSalvaging
                ? null
                : shard.rejection(request, Reason.STORAGE_FAILED);
    }

    private PeerReply buildFetchReply(
            RegisterRequest.Fetch request,
            PartitionState state,
            @Nullable Page<RegisterRowScan.Entry, Key> page) {
        PeerReply rejection =
                rejectionIfNotReady(request, request.partition(), request.isSalvaging());
        if (rejection != null || page == null) {
            return rejection != null ? rejection : shard.rejection(request, Reason.OVERLOADED);
        }
        List<RegisterCopy> registers = new ArrayList<>();
        boolean isCorrupt = false;
        for (RegisterRowScan.Entry entry : page.entries()) {
            StoredRegister stored = StoredRegister.decodeIfIntact(entry.row(), state);
            if (stored == null) {
                isCorrupt = true;
                maintenance.scheduleRepair(entry.key());
            } else if (stored.isCurrentIn(state) || !state.isComplete()) {
                // An incomplete replica also sends registers from before a restore, which are the
                // best data left to salvage.
                Register register = stored.register();
                registers.add(
                        new RegisterCopy(
                                entry.key(),
                                new AcceptorRequest.Copy(register.ballot(), register.state())));
            }
        }
        return isCorrupt && !request.isSalvaging()
                ? shard.rejection(request, Reason.STORAGE_FAILED)
                : new RegisterReply.Registers(
                        request.id(), request.epoch(), registers, page.resumeAfter());
    }

    /**
     * Returns the keys for which this replica has a lower ballot than the sender, or no register.
     */
    void compare(RegisterRequest.Compare request, Consumer<PeerReply> listener) {
        if (request.ballots().isEmpty()) {
            listener.accept(shard.rejection(request, Reason.MISDIRECTED));
            return;
        }
        PartitionState state = Objects.requireNonNull(partitions.state(request.partition()));
        List<Key> staleKeys = new ArrayList<>();
        int[] pendingReads = {request.ballots().size()};
        for (Map.Entry<Key, Ballot> senderEntry : request.ballots().entrySet()) {
            shard.engine()
                    .readRegister(
                            senderEntry.getKey(),
                            (_, keyRow) -> {
                                StoredRegister stored = StoredRegister.decode(keyRow);
                                if (stored == null
                                        || !stored.isCurrentIn(state)
                                        || senderEntry
                                                .getValue()
                                                .isAbove(stored.register().ballot())) {
                                    staleKeys.add(senderEntry.getKey());
                                }
                                if (--pendingReads[0] == 0) {
                                    listener.accept(
                                            new RegisterReply.StaleKeys(
                                                    request.id(), request.epoch(), staleKeys));
                                }
                            });
        }
    }
}
