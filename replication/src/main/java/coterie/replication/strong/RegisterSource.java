package coterie.replication.strong;

import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.PartitionState.Part;
import coterie.replication.strong.register.Register;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.RegisterReply;
import coterie.replication.transport.message.RegisterReply.Registers.Held;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.CellScan;
import coterie.storage.Page;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Serves other replicas' requests to fetch or compare a partition's registers, page by page. */
record RegisterSource(ShardContext shard, StrongPartitions partitions, MaintenanceListener upkeep) {

    /** Sends its registers to one who has to learn, if they are all there is to know. */
    void fetch(RegisterRequest.Fetch request, Consumer<PeerReply> listener) {
        PeerReply rejection = rejection(request, request.partition(), request.salvages());
        if (rejection != null) {
            listener.accept(rejection);
            return;
        }
        CellScan scan =
                new CellScan(
                        request.partition(),
                        request.after(),
                        RegisterRequest.MAX_REGISTERS,
                        RegisterRequest.REGISTERS_BYTES);
        PartitionState state = Objects.requireNonNull(partitions.state(request.partition()));
        shard.engine().scan(scan, page -> listener.accept(reply(request, state, page)));
    }

    private @Nullable PeerReply rejection(
            RegisterRequest<?> request, PartitionId partition, boolean salvages) {
        PeerReply rejection = StrongReplica.rejection(shard, request);
        if (rejection != null) {
            return rejection;
        }
        PartitionState state = partitions.state(partition);
        if (state == null || state.part() != Part.MEMBER) {
            return rejected(request, Reason.NOT_READY);
        }
        return state.whole() || salvages ? null : rejected(request, Reason.STORAGE_FAILED);
    }

    private PeerReply rejected(RegisterRequest<?> request, Reason reason) {
        return new PeerReply.Refused(request.id(), shard.epoch(), reason);
    }

    private PeerReply reply(
            RegisterRequest.Fetch request,
            PartitionState state,
            @Nullable Page<CellScan.Entry, Key> page) {
        PeerReply rejection = rejection(request, request.partition(), request.salvages());
        if (rejection != null || page == null) {
            return rejection != null ? rejection : rejected(request, Reason.OVERLOADED);
        }
        List<Held> registers = new ArrayList<>();
        boolean isDamaged = false;
        for (CellScan.Entry entry : page.entries()) {
            RegisterCell cell = RegisterCell.ifIntact(entry.cell(), state);
            if (cell == null) {
                isDamaged = true;
                upkeep.repair(entry.key());
            } else if (cell.isOf(state) || !state.whole()) {
                // What a directory held that was put back is the best that is left to salvage.
                Register register = cell.register();
                registers.add(
                        new Held(
                                entry.key(),
                                new AcceptorRequest.Copy(register.ballot(), register.state())));
            }
        }
        return isDamaged && !request.salvages()
                ? rejected(request, Reason.STORAGE_FAILED)
                : new RegisterReply.Registers(
                        request.id(), request.epoch(), registers, page.resumeAfter());
    }

    /** Says of which keys it holds less than the sender. */
    void compare(RegisterRequest.Compare request, Consumer<PeerReply> listener) {
        PeerReply rejection = rejection(request, request.partition(), false);
        if (rejection != null || request.ballots().isEmpty()) {
            listener.accept(rejection != null ? rejection : rejected(request, Reason.MISDIRECTED));
            return;
        }
        PartitionState state = Objects.requireNonNull(partitions.state(request.partition()));
        List<Key> behind = new ArrayList<>();
        int[] unread = {request.ballots().size()};
        for (Map.Entry<Key, Ballot> told : request.ballots().entrySet()) {
            shard.engine()
                    .readCells(
                            told.getKey(),
                            (_, ofKey) -> {
                                RegisterCell cell = RegisterCell.of(ofKey);
                                if (cell == null
                                        || !cell.isOf(state)
                                        || told.getValue().isAbove(cell.register().ballot())) {
                                    behind.add(told.getKey());
                                }
                                if (--unread[0] == 0) {
                                    listener.accept(
                                            new RegisterReply.Behind(
                                                    request.id(), request.epoch(), behind));
                                }
                            });
        }
    }
}
