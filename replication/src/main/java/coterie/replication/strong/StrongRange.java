package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.QuorumReceipt;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.quorum.RangeSource;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.Acceptor;
import coterie.replication.strong.register.AcceptorReply;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest.ReadRange;
import coterie.replication.transport.message.RangeRow;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.storage.CellListing;
import coterie.storage.CellScan;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The rules for range reads of strong keys, on the coordinator and on a replica. Only a vote has a
 * stamp, so equal stamps on a quorum prove that the state was chosen.
 */
record StrongRange(ShardContext shard, StrongListing listing) implements RangeSource {

    @Override
    public boolean isStrong() {
        return true;
    }

    @Override
    public boolean needsLease() {
        return false;
    }

    @Override
    public QuorumSpec terms() {
        return listing.terms();
    }

    @Override
    public List<PreferenceList> lists(PartitionId partition) {
        return listing.lists(partition);
    }

    @Override
    public RangeOutcome.@Nullable Entry agreed(Key key, RangeRow row, QuorumReceipt quorum) {
        StrongOutcome.Found found = row.found();
        if (found != null && found.content().hasExpiry()) {
            // A read deletes an expired value, so that a node whose time is behind cannot show it.
            long nowMillis = shard.clusterClock().requireMillis();
            if (nowMillis == Value.NO_TIME || found.content().isExpiredAt(nowMillis)) {
                return null;
            }
        }
        return new RangeOutcome.Entry(key, null, found);
    }

    @Override
    public void read(
            Key key,
            long timeoutNanos,
            Consumer<RangeOutcome.Entry> onEntry,
            Consumer<Failure> onFailure) {
        Consumer<StrongOutcome> listener =
                outcome -> {
                    if (outcome instanceof Failure failure) {
                        onFailure.accept(failure);
                    } else {
                        onEntry.accept(new RangeOutcome.Entry(key, null, valueOf(outcome)));
                    }
                };
        listing.reader()
                .accept(
                        new StrongRequest(key, StrongRequest.Read.READ, null, timeoutNanos),
                        listener);
    }

    private static StrongOutcome.@Nullable Found valueOf(StrongOutcome outcome) {
        return outcome instanceof StrongOutcome.Found found ? found : null;
    }

    /** Serves one page. */
    void answer(ReadRange request, Consumer<PeerReply> listener) {
        PeerReply rejection = StrongReplica.rejection(shard, request);
        if (rejection != null) {
            listener.accept(rejection);
            return;
        }
        shard.engine()
                .scan(request.fetch().cells(), cells -> listener.accept(reply(request, cells)));
    }

    private PeerReply reply(ReadRange request, CellListing.@Nullable Result cells) {
        PeerReply rejection = StrongReplica.rejection(shard, request);
        if (rejection != null) {
            return rejection;
        }
        if (cells == null) {
            return new PeerReply.Refused(request.id(), shard.epoch(), Reason.OVERLOADED);
        }
        CellAcceptors acceptors = CellAcceptors.now(shard);
        PartitionState partition = acceptors.partition(cells.own());
        if (partition == null) {
            listing.upkeep().checkOwnCell(request.fetch().keys().partition());
        }
        // An incoming replica may be incomplete: the current ring's majority names every key.
        if (partition == null
                || (partition.part() == PartitionState.Part.MEMBER && !partition.whole())) {
            return new PeerReply.Refused(request.id(), shard.epoch(), Reason.NOT_READY);
        }
        List<RangeRow> rows = new ArrayList<>(cells.page().entries().size());
        for (CellScan.Entry entry : cells.page().entries()) {
            rows.add(
                    row(
                            entry.key(),
                            acceptors.of(partition, entry.cell()),
                            request.fetch().withValues()));
        }
        return new PeerReply.RangePage(
                request.id(), shard.epoch(), rows, cells.page().resumeAfter() != null, true);
    }

    private RangeRow row(Key key, Acceptor acceptor, boolean withValues) {
        AcceptorReply.Known known =
                (AcceptorReply.Known) acceptor.answer(AcceptorRequest.Read.READ);
        if (!known.voted() && acceptor.partition().whole()) {
            // Otherwise the copies that a join leaves would be read alone every time.
            listing.upkeep().repair(key);
        }
        if (!known.voted() || known.state().intent() != null) {
            return RangeRow.unsettled(key);
        }
        return new RangeRow(
                key.bytes(),
                RegisterCell.stampOf(known.ballot()),
                null,
                withValues ? valueOf(StrongOutcome.of(known.state())) : null);
    }
}
