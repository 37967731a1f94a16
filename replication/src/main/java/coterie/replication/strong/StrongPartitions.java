package coterie.replication.strong;

import coterie.replication.agreed.Disk;
import coterie.replication.message.RegisterReply;
import coterie.replication.message.RegisterReply.Registers.Held;
import coterie.replication.message.RegisterRequest;
import coterie.replication.message.Reply;
import coterie.replication.message.Reply.Reason;
import coterie.replication.register.Ballot;
import coterie.replication.register.PartitionState;
import coterie.replication.register.PartitionState.Part;
import coterie.replication.register.Question;
import coterie.replication.register.Register;
import coterie.replication.register.Register.Knowledge;
import coterie.replication.register.RegisterCodec;
import coterie.replication.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.Cell;
import coterie.storage.CellListener;
import coterie.storage.CellScan;
import coterie.storage.UpdateOutcome;
import coterie.storage.codec.MalformedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * This node's part in the strong keys of one shard's partitions: brings it to each epoch, on disk
 * before it takes part there, and has it learn what was chosen before it came.
 */
public final class StrongPartitions {

    /** After which a disk that did not take something is asked again. */
    static final long RETRY_NANOS = 100_000_000L;

    private final ShardContext shard;
    private final List<PartitionId> partitions;

    /** As they are on disk, where that is at the shard's epoch. */
    private final Map<PartitionId, PartitionState> states = new TreeMap<>();

    /** Of which all is known that was chosen before the change under way. */
    private final Set<PartitionId> learned = new TreeSet<>();

    /** Of which this node has yet to learn something. */
    private final Set<PartitionId> toLearn = new TreeSet<>();

    private @Nullable Epoch last;
    private @Nullable Disk disk;
    private boolean hasTakenDisk;
    private volatile int left;

    /**
     * @param partitions those of the shard
     */
    public StrongPartitions(ShardContext shard, List<PartitionId> partitions) {
        this.shard = shard;
        this.partitions = partitions;
    }

    /**
     * The disk will be looked at: until then all counts as yet to be learned, since nobody knows
     * what is left of it. From any thread, before the start.
     */
    public void awaitDisk() {
        left = partitions.size();
    }

    /**
     * Gives the partitions the id of the disk on which they are, those that have none or all.
     *
     * @param isAnother whether the node is to forget what it has promised on the present one: it
     *     takes part in nothing then until the cluster knows of the new id
     * @param durable hears which ids the partitions have, once the disk knows them
     */
    public void takeDisk(long id, boolean isAnother, Consumer<Set<Long>> durable) {
        if (isAnother) {
            states.clear();
        }
        Set<PartitionId> waiting = new TreeSet<>(partitions);
        Set<Long> ids = new TreeSet<>();
        for (PartitionId partition : partitions) {
            takeDisk(
                    partition,
                    new TakeDisk(id, isAnother),
                    taken -> {
                        ids.add(taken);
                        waiting.remove(partition);
                        if (waiting.isEmpty()) {
                            hasTakenDisk = true;
                            come();
                            durable.accept(ids);
                        }
                    });
        }
        if (partitions.isEmpty()) {
            durable.accept(ids);
        }
    }

    private void takeDisk(PartitionId partition, TakeDisk update, Consumer<Long> durable) {
        shard.engine()
                .change(
                        partition,
                        update,
                        new CellListener<Long>() {
                            @Override
                            public void durable(Long id) {
                                if (update.isAnother()) {
                                    states.remove(partition);
                                }
                                durable.accept(id);
                            }

                            @Override
                            public void failed(UpdateOutcome outcome) {
                                shard.environment()
                                        .after(
                                                RETRY_NANOS,
                                                () -> takeDisk(partition, update, durable));
                            }
                        });
    }

    /** The shard goes by another epoch. */
    public void ringChanged() {
        Epoch before = last;
        last = shard.epoch();
        boolean goesOn =
                before != null
                        && before.next().equals(last)
                        && shard.rings().topology().isChanging();
        if (!goesOn) {
            learned.clear();
        }
        come();
    }

    /** The cluster has agreed on something; on this node's first disk, perhaps. */
    public void agreed() {
        if (disk == null) {
            come();
        }
    }

    /** Where the cluster knows of no disk here, this node is not to learn anything. */
    private void come() {
        if (!hasTakenDisk) {
            return;
        }
        states.clear();
        toLearn.clear();
        disk = shard.rings().agreed().disks().get(shard.self());
        if (disk != null) {
            partitions.stream().filter(this::isToCome).forEach(toLearn::add);
            partitions.forEach(partition -> comeTo(partition, disk));
        }
        left = toLearn.size();
    }

    private boolean isToCome(PartitionId partition) {
        return StrongKeySpace.electorate(shard, partition).lists().getLast().contains(shard.self());
    }

    /** In how many partitions this node has not yet learned all; from any thread. */
    public int left() {
        return left;
    }

    private void comeTo(PartitionId partition, Disk agreed) {
        Epoch epoch = shard.epoch();
        shard.engine()
                .change(
                        partition,
                        new ComeTo(epoch.value(), part(partition), agreed),
                        new WhileIn<Optional<PartitionState>>(
                                epoch, () -> comeTo(partition, agreed)) {
                            @Override
                            void done(Optional<PartitionState> state) {
                                state.ifPresent(here -> came(partition, here));
                            }
                        });
    }

    /** Hears of an update, unless the epoch has passed; one that was not taken is made again. */
    abstract class WhileIn<A> implements CellListener<A> {
        private final Epoch epoch;
        private final Runnable again;

        WhileIn(Epoch epoch, Runnable again) {
            this.epoch = epoch;
            this.again = again;
        }

        abstract void done(A answer);

        @Override
        public void durable(A answer) {
            if (epoch.equals(shard.epoch())) {
                done(answer);
            }
        }

        @Override
        public void failed(UpdateOutcome outcome) {
            shard.environment()
                    .after(
                            RETRY_NANOS,
                            () -> {
                                if (epoch.equals(shard.epoch())) {
                                    again.run();
                                }
                            });
        }
    }

    private Part part(PartitionId partition) {
        List<List<NodeId>> lists = StrongKeySpace.electorate(shard, partition).lists();
        if (lists.getFirst().contains(shard.self())) {
            return Part.MEMBER;
        }
        return lists.getLast().contains(shard.self()) ? Part.COMING : Part.NONE;
    }

    private void came(PartitionId partition, PartitionState state) {
        states.put(partition, state);
        boolean isChanging = StrongKeySpace.electorate(shard, partition).lists().size() > 1;
        boolean hasToLearn = !state.whole() || (isChanging && !learned.contains(partition));
        if (isToCome(partition) && hasToLearn) {
            new Learning(this, shard, partition, state).goOn();
        } else {
            learned(partition);
        }
    }

    /** Whether this node takes part in the partition, as far as it knows. */
    boolean takesPart(PartitionId partition) {
        return states.containsKey(partition);
    }

    /** There is nothing more to learn in the partition. */
    void learned(PartitionId partition) {
        learned.add(partition);
        toLearn.remove(partition);
        left = toLearn.size();
    }

    /** The partition has become whole on disk. */
    void isWhole(PartitionId partition, PartitionState state) {
        states.put(partition, state);
        learned(partition);
    }

    /** Tells one who has to learn what this node holds, if that is all there is to know. */
    public void tell(RegisterRequest.Fetch request, Consumer<Reply> listener) {
        PartitionState state = states.get(request.partition());
        if (!request.epoch().equals(shard.epoch())) {
            listener.accept(refused(request, Reason.OTHER_EPOCH));
        } else if (state == null
                || !state.whole()
                || state.part() != Part.MEMBER
                || !shard.knowsItsAge()) {
            listener.accept(refused(request, Reason.NOT_READY));
        } else {
            CellScan scan =
                    new CellScan(
                            request.partition(),
                            request.after(),
                            RegisterRequest.MAX_REGISTERS,
                            RegisterRequest.REGISTERS_BYTES);
            shard.engine().scanCells(scan, page -> listener.accept(reply(request, state, page)));
        }
    }

    private Reply refused(RegisterRequest.Fetch request, Reason reason) {
        return new Reply.Refused(request.id(), shard.epoch(), reason);
    }

    private Reply reply(
            RegisterRequest.Fetch request, PartitionState state, CellScan.@Nullable Page page) {
        if (page == null) {
            return refused(request, Reason.OVERLOADED);
        }
        List<Held> registers = new ArrayList<>();
        for (CellScan.Entry entry : page.entries()) {
            Register register = register(entry.cell());
            if (register == null || register.knowledge() == Knowledge.DAMAGED) {
                // Nobody can tell what was voted for here.
                return refused(request, Reason.STORAGE_FAILED);
            }
            if (register.since() == state.since() && !register.ballot().equals(Ballot.NONE)) {
                registers.add(
                        new Held(
                                entry.key(),
                                new Question.Copy(register.ballot(), register.state())));
            }
        }
        return new RegisterReply.Registers(
                request.id(), request.epoch(), registers, page.resumeAfter());
    }

    /** What a cell holds, or null where it cannot be read. */
    static @Nullable Register register(Cell cell) {
        try {
            return cell instanceof Cell.Holds(byte[] content)
                    ? RegisterCodec.decodeRegister(content)
                    : null;
        } catch (MalformedException e) {
            throw new IllegalStateException("a sound cell that makes no sense", e);
        }
    }
}
