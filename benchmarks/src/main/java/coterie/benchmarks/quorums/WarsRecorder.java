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

    private final LatencySamples writeLatencies = new LatencySamples();
    private final LatencySamples ackLatencies = new LatencySamples();
    private final LatencySamples readLatencies = new LatencySamples();
    private final LatencySamples responseLatencies = new LatencySamples();
    private final Map<RequestKey, RoundTrip> inFlight = new ConcurrentHashMap<>();
    private final Map<Key, Long> firstSentNanos = new ConcurrentHashMap<>();
    private volatile boolean recording;

    private record RequestKey(NodeId sender, long id) {}

    /**
     * A request in flight, with the times at which it and its reply were sent; the latter is 0
     * until then.
     */
    private record RoundTrip(
            LatencySamples requestLatencies,
            LatencySamples replyLatencies,
            long requestSentNanos,
            long replySentNanos) {}

    void startRecording() {
        recording = true;
    }

    /**
     * Removes and returns the time at which the key's write was first sent to another replica, or
     * null if it was not sent.
     */
    @Nullable Long removeFirstSentNanos(Key key) {
        return firstSentNanos.remove(key);
    }

    /** Returns the samples so far, combined with the caller's samples of local write latency. */
    WarsSamples samples(LatencySamples local) {
        return new WarsSamples(
                writeLatencies.sorted(),
                ackLatencies.sorted(),
                readLatencies.sorted(),
                responseLatencies.sorted(),
                local.sorted());
    }

    @Override
    public void onSend(NodeId from, NodeId to, Message message) {
        long now = System.nanoTime();
        switch (message) {
            case WriteRequest.Replicate write -> {
                firstSentNanos.putIfAbsent(write.key(), now);
                trackRequest(new RequestKey(from, write.id()), writeLatencies, ackLatencies, now);
            }
            case PeerRequest.Read read ->
                    trackRequest(
                            new RequestKey(from, read.id()), readLatencies, responseLatencies, now);
            case PeerReply.Stored _, PeerReply.ReadReply _ ->
                    inFlight.computeIfPresent(
                            new RequestKey(to, message.id()),
                            (_, roundTrip) ->
                                    new RoundTrip(
                                            roundTrip.requestLatencies,
                                            roundTrip.replyLatencies,
                                            roundTrip.requestSentNanos,
                                            now));
            default -> {}
        }
    }

    private void trackRequest(
            RequestKey requestKey,
            LatencySamples requestLatencies,
            LatencySamples replyLatencies,
            long now) {
        if (recording) {
            inFlight.put(requestKey, new RoundTrip(requestLatencies, replyLatencies, now, 0));
        }
    }

    private void onReceive(NodeId self, Message message) {
        if (message instanceof PeerReply.Stored || message instanceof PeerReply.ReadReply) {
            RoundTrip roundTrip = inFlight.remove(new RequestKey(self, message.id()));
            if (roundTrip != null && roundTrip.replySentNanos != 0) {
                roundTrip.requestLatencies.addNanos(
                        roundTrip.replySentNanos - roundTrip.requestSentNanos);
                roundTrip.replyLatencies.addNanos(System.nanoTime() - roundTrip.replySentNanos);
            }
        }
    }

    @Override
    public PeerListener wrapListener(NodeId self, PeerListener listener) {
        return new PeerListener() {
            @Override
            public void onMessage(NodeId from, Message message) {
                onReceive(self, message);
                listener.onMessage(from, message);
            }

            @Override
            public void onConnected(NodeId peer) {
                listener.onConnected(peer);
            }

            @Override
            public void onDisconnected(NodeId peer) {
                listener.onDisconnected(peer);
            }

            @Override
            public void onRejectedAsFormerMember(NodeId sender, String detail) {
                listener.onRejectedAsFormerMember(sender, detail);
            }

            @Override
            public void onRejectedAsReplaced(NodeId peer) {
                listener.onRejectedAsReplaced(peer);
            }

            @Override
            public void onUnknownNodeWithNewerEpoch(NodeId peer, Epoch epoch) {
                listener.onUnknownNodeWithNewerEpoch(peer, epoch);
            }
        };
    }
}
