package coterie.benchmarks.quorums;

import coterie.replication.shard.PeerListener;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Measures the four one-way latencies of the WARS model (Bailis et al., 2012, §4.1), which is
 * possible because all nodes share one clock. W lasts from sending a write until the replica has it
 * and begins to acknowledge it. A lasts from then until the acknowledgement arrives. R and S are
 * the same for a read.
 */
final class WarsRecorder implements LinkObserver {

    private final LatencySamples w = new LatencySamples();
    private final LatencySamples a = new LatencySamples();
    private final LatencySamples r = new LatencySamples();
    private final LatencySamples s = new LatencySamples();
    private final Map<Asked, Crossing> inProgress = new ConcurrentHashMap<>();
    private final Map<Key, Long> firstSent = new ConcurrentHashMap<>();
    private volatile boolean recording;

    private record Asked(NodeId by, long id) {}

    /**
     * A request in flight, with the times at which it and its reply were sent; the latter is 0
     * until then.
     */
    private record Crossing(
            LatencySamples there, LatencySamples back, long leftNanos, long answeredNanos) {}

    /** From now on times are kept. */
    void record() {
        recording = true;
    }

    /**
     * When the key's write was first sent to another replica, or null if it was not; forgets it.
     */
    @Nullable Long takeFirstSent(Key key) {
        return firstSent.remove(key);
    }

    /** What was measured until now, with local times of writes that somebody else measured. */
    WarsSamples oneWay(LatencySamples local) {
        return new WarsSamples(w.sorted(), a.sorted(), r.sorted(), s.sorted(), local.sorted());
    }

    @Override
    public void sent(NodeId from, NodeId to, Message message) {
        long now = System.nanoTime();
        switch (message) {
            case WriteRequest.Replicate write -> {
                firstSent.putIfAbsent(write.key(), now);
                begin(new Asked(from, write.id()), w, a, now);
            }
            case PeerRequest.Read read -> begin(new Asked(from, read.id()), r, s, now);
            case PeerReply.Stored _, PeerReply.ReadReply _ ->
                    inProgress.computeIfPresent(
                            new Asked(to, message.id()),
                            (_, crossing) ->
                                    new Crossing(
                                            crossing.there,
                                            crossing.back,
                                            crossing.leftNanos,
                                            now));
            default -> {}
        }
    }

    private void begin(Asked asked, LatencySamples there, LatencySamples back, long now) {
        if (recording) {
            inProgress.put(asked, new Crossing(there, back, now, 0));
        }
    }

    private void heard(NodeId self, Message message) {
        if (message instanceof PeerReply.Stored || message instanceof PeerReply.ReadReply) {
            Crossing crossing = inProgress.remove(new Asked(self, message.id()));
            if (crossing != null && crossing.answeredNanos != 0) {
                crossing.there.addNanos(crossing.answeredNanos - crossing.leftNanos);
                crossing.back.addNanos(System.nanoTime() - crossing.answeredNanos);
            }
        }
    }

    @Override
    public PeerListener hearing(NodeId self, PeerListener node) {
        return new PeerListener() {
            @Override
            public void received(NodeId from, Message message) {
                heard(self, message);
                node.received(from, message);
            }

            @Override
            public void connected(NodeId peer) {
                node.connected(peer);
            }

            @Override
            public void disconnected(NodeId peer) {
                node.disconnected(peer);
            }

            @Override
            public void turnedAway(NodeId by, String detail) {
                node.turnedAway(by, detail);
            }

            @Override
            public void ahead(NodeId stranger, Epoch epoch) {
                node.ahead(stranger, epoch);
            }
        };
    }
}
