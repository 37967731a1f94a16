package coterie.replication.strong;

import coterie.replication.message.RegisterReply;
import coterie.replication.message.RegisterRequest;
import coterie.replication.message.Reply;
import coterie.replication.message.Reply.Reason;
import coterie.replication.register.Acceptor;
import coterie.replication.register.Answer;
import coterie.replication.register.PartitionState;
import coterie.replication.register.PartitionState.Part;
import coterie.replication.register.Question;
import coterie.replication.register.Register;
import coterie.replication.register.RegisterCodec;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.storage.Cell;
import coterie.storage.CellListener;
import coterie.storage.CellUpdate;
import coterie.storage.Cells;
import coterie.storage.UpdateOutcome;
import coterie.storage.codec.MalformedException;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node's registers of one shard's keys, and answers what proposers ask of them.
 *
 * <p>It answers by its own epoch alone: whoever goes by an older ring could choose something behind
 * the back of those who go by the newer one.
 */
public final class StrongReplica {

    private final ShardContext shard;

    public StrongReplica(ShardContext shard) {
        this.shard = shard;
    }

    /** Answers with {@link RegisterReply.Said}, or refuses; what was promised is durable then. */
    public void answer(RegisterRequest.Ask request, Consumer<Reply> listener) {
        Key key = request.key();
        if (!shard.knowsItsAge()) {
            listener.accept(refused(request, Reason.NOT_READY));
        } else if (!request.epoch().equals(shard.epoch())) {
            listener.accept(refused(request, Reason.OTHER_EPOCH));
        } else if (!StrongKeySpace.electorate(shard, key).members().contains(shard.self())) {
            listener.accept(refused(request, Reason.MISDIRECTED));
        } else if (request.question() instanceof Question.Read) {
            shard.engine()
                    .readCells(
                            key,
                            (partition, register) ->
                                    listener.accept(
                                            reply(request, read(partition, register, request))));
        } else {
            change(request, listener);
        }
    }

    private boolean isSettled() {
        return !shard.rings().topology().isChanging();
    }

    private Optional<Answer> read(Cell partition, Cell register, RegisterRequest.Ask request) {
        Acceptor acceptor = acceptor(request.epoch().value(), partition, register, isSettled());
        return Optional.ofNullable(acceptor).map(held -> held.answer(request.question()));
    }

    private void change(RegisterRequest.Ask request, Consumer<Reply> listener) {
        long deadline = shard.environment().nanos() + request.timeoutMillis() * 1_000_000L;
        shard.engine()
                .change(
                        shard.rings().partitionOf(request.key()),
                        new Asked(
                                request.epoch().value(),
                                request.key(),
                                request.question(),
                                isSettled()),
                        new CellListener<Optional<Answer>>() {
                            @Override
                            public boolean isStillWanted() {
                                return shard.environment().nanos() - deadline < 0;
                            }

                            @Override
                            public void durable(Optional<Answer> answer) {
                                listener.accept(reply(request, answer));
                            }

                            @Override
                            public void failed(UpdateOutcome outcome) {
                                listener.accept(refused(request, Reason.of(outcome)));
                            }
                        });
    }

    /** A ring may have come meanwhile: nobody who goes by it may count this. */
    private Reply reply(RegisterRequest.Ask request, Optional<Answer> answer) {
        if (!request.epoch().equals(shard.epoch())) {
            return refused(request, Reason.OTHER_EPOCH);
        }
        return answer.<Reply>map(
                        said -> new RegisterReply.Said(request.id(), request.epoch(), said))
                .orElseGet(() -> refused(request, Reason.NOT_READY));
    }

    private Reply refused(RegisterRequest.Ask request, Reason reason) {
        return new Reply.Refused(request.id(), shard.epoch(), reason);
    }

    /** Answers, and stores what the replica has become. */
    static Answer answer(Acceptor acceptor, Key key, Question question, Cells cells) {
        PartitionState partition = acceptor.partition();
        Register before = acceptor.register();
        Answer answer = acceptor.answer(question);
        Register after = acceptor.register();
        if (!acceptor.partition().equals(partition)) {
            OwnCell.put(cells, acceptor.partition());
        }
        if (after == null) {
            if (before != null) {
                cells.remove(key);
            }
        } else if (!after.equals(before)) {
            cells.put(key, RegisterCodec.encode(after), true);
        }
        return answer;
    }

    /** A question, as it is answered inside the shard's commit. */
    private record Asked(long epoch, Key key, Question question, boolean isSettled)
            implements CellUpdate<Optional<Answer>> {

        @Override
        public Optional<Answer> apply(Cells cells) {
            Acceptor acceptor = acceptor(epoch, cells.own(), cells.get(key), isSettled);
            if (acceptor == null) {
                return Optional.empty();
            }
            return Optional.of(StrongReplica.answer(acceptor, key, question, cells));
        }

        @Override
        public long sizeBytes() {
            return question instanceof Question.Accept accept && accept.state().content() != null
                    ? accept.state().content().sizeBytes()
                    : 0;
        }

        /** Promises take no room to speak of, and without them nobody could delete. */
        @Override
        public boolean mayUseReserve() {
            return sizeBytes() == 0;
        }
    }

    /**
     * Null where this node does not take part in the partition in that epoch, or has lost what it
     * knew of it.
     */
    static @Nullable Acceptor acceptor(long epoch, Cell own, Cell ofKey, boolean isSettled) {
        PartitionState partition = partition(epoch, own);
        if (partition == null) {
            return null;
        }
        try {
            return switch (ofKey) {
                case Cell.Missing _ -> new Acceptor(partition, null, isSettled);
                case Cell.Damaged _ -> Acceptor.damaged(partition, isSettled);
                case Cell.Holds(byte[] register) ->
                        new Acceptor(partition, RegisterCodec.decodeRegister(register), isSettled);
            };
        } catch (MalformedException e) {
            throw new IllegalStateException("a sound cell that makes no sense", e);
        }
    }

    /** What this node knows of the partition, if it takes part in it in that epoch, or null. */
    static @Nullable PartitionState partition(long epoch, Cell own) {
        OwnCell found = OwnCell.of(own);
        PartitionState partition = found == null ? null : found.state();
        boolean takesPart =
                partition != null && partition.epoch() == epoch && partition.part() != Part.NONE;
        return takesPart ? partition : null;
    }
}
