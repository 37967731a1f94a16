package coterie.replication.strong;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.message.RegisterReply;
import coterie.replication.message.RegisterReply.Registers.Held;
import coterie.replication.message.RegisterRequest;
import coterie.replication.register.Acceptor;
import coterie.replication.register.Answer;
import coterie.replication.register.Electorate;
import coterie.replication.register.PartitionState;
import coterie.replication.register.PartitionState.Part;
import coterie.replication.shard.Calls;
import coterie.replication.shard.Operation;
import coterie.replication.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.CellUpdate;
import coterie.storage.Cells;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Learns what was chosen in a partition: takes in what so many replicas of the present list hold as
 * are in every majority of it, each of which knows it all.
 */
final class Learning {

    private static final long PAGE_NANOS = 10_000_000_000L;

    private final StrongPartitions partitions;
    private final ShardContext shard;
    private final PartitionId partition;
    private final PartitionState state;
    private final Epoch epoch;
    private final Electorate electorate;
    private final Set<NodeId> learnedFrom = new TreeSet<>();
    private final List<NodeId> sources;
    private int next;

    Learning(
            StrongPartitions partitions,
            ShardContext shard,
            PartitionId partition,
            PartitionState state) {
        this.partitions = partitions;
        this.shard = shard;
        this.partition = partition;
        this.state = state;
        this.epoch = shard.epoch();
        this.electorate = StrongKeySpace.electorate(shard, partition);
        this.sources = new ArrayList<>(electorate.lists().getFirst());
        if (state.whole() && state.part() == Part.MEMBER) {
            learnedFrom.add(shard.self());
        }
        sources.remove(shard.self());
        sources.stream()
                .filter(one -> !shard.rings().agreed().disks().containsKey(one))
                .forEach(learnedFrom::add);
    }

    /** Another epoch has come, or the disk has turned out to be an old copy. */
    private boolean isOver() {
        return !epoch.equals(shard.epoch()) || !partitions.takesPart(partition);
    }

    /** Asks the next one, until enough have told. */
    void goOn() {
        if (isOver()) {
            return;
        }
        if (!shard.knowsItsAge()) {
            tryAgain();
            return;
        }
        if (learnedFrom.size() >= electorate.sources()) {
            complete();
            return;
        }
        List<NodeId> left = sources.stream().filter(one -> !learnedFrom.contains(one)).toList();
        if (left.isEmpty()) {
            tryAgain();
        } else {
            new Fetching(left.get(next++ % left.size()), null).start();
        }
    }

    private void tryAgain() {
        long jitter = shard.environment().random().nextLong(StrongPartitions.RETRY_NANOS);
        shard.environment().after(StrongPartitions.RETRY_NANOS + jitter, this::goOn);
    }

    private void complete() {
        if (state.whole()) {
            partitions.learned(partition);
            return;
        }
        shard.engine()
                .change(
                        partition,
                        new Complete(epoch.value()),
                        partitions.new WhileIn<Optional<PartitionState>>(epoch, this::complete) {
                            @Override
                            void done(Optional<PartitionState> whole) {
                                whole.ifPresent(now -> partitions.isWhole(partition, now));
                            }
                        });
    }

    /** All pages of one replica, one after the other. */
    private final class Fetching extends Operation implements Calls.Asker<RegisterReply.Registers> {
        private final NodeId from;
        private final @Nullable Key after;

        Fetching(NodeId from, @Nullable Key after) {
            super(shard, PAGE_NANOS);
            this.from = from;
            this.after = after;
        }

        void start() {
            armDeadline();
            if (!ask(from, id -> new RegisterRequest.Fetch(id, epoch, partition, after), this)) {
                expired();
            }
        }

        @Override
        public void answered(NodeId node, RegisterReply.Registers page) {
            end();
            if (page.epoch().equals(epoch)) {
                takeIn(page);
            } else {
                tryAgain();
            }
        }

        private void takeIn(RegisterReply.Registers page) {
            shard().engine()
                    .change(
                            partition,
                            new TakeIn(epoch.value(), page.registers(), isSettled()),
                            partitions.new WhileIn<Boolean>(epoch, () -> takeIn(page)) {
                                @Override
                                void done(Boolean isTaken) {
                                    Key resumeAfter = page.resumeAfter();
                                    if (resumeAfter != null) {
                                        new Fetching(from, resumeAfter).start();
                                    } else {
                                        learnedFrom.add(from);
                                        goOn();
                                    }
                                }
                            });
        }

        private boolean isSettled() {
            return !shard().rings().topology().isChanging();
        }

        @Override
        public void failed(NodeId to, ReplicaState reason) {
            expired();
        }

        @Override
        protected void expired() {
            if (!hasEnded()) {
                end();
                tryAgain();
            }
        }
    }

    /** Takes copies in, as what was heard. */
    private record TakeIn(long epoch, List<Held> registers, boolean isSettled)
            implements CellUpdate<Boolean> {

        @Override
        public Boolean apply(Cells cells) {
            for (Held held : registers) {
                Acceptor acceptor =
                        StrongReplica.acceptor(
                                epoch, cells.own(), cells.get(held.key()), isSettled);
                if (acceptor == null) {
                    return false;
                }
                Answer _ = StrongReplica.answer(acceptor, held.key(), held.copy(), cells);
            }
            return true;
        }

        @Override
        public long sizeBytes() {
            return registers.stream()
                    .map(held -> held.copy().state().content())
                    .mapToLong(content -> content == null ? 0 : content.sizeBytes())
                    .sum();
        }

        @Override
        public boolean mayUseReserve() {
            return false;
        }
    }

    /** Notes that all is learned that was chosen before. */
    private record Complete(long epoch) implements CellUpdate<Optional<PartitionState>> {

        @Override
        public Optional<PartitionState> apply(Cells cells) {
            PartitionState state = StrongReplica.partition(epoch, cells.own());
            if (state == null) {
                return Optional.empty();
            }
            PartitionState whole = state.completed();
            OwnCell.put(cells, whole);
            return Optional.of(whole);
        }

        @Override
        public long sizeBytes() {
            return 0;
        }

        @Override
        public boolean mayUseReserve() {
            return true;
        }
    }
}
