package coterie.cluster.gossip;

import coterie.cluster.message.Rumour;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * The rumours that this node has yet to disseminate (SWIM, §4.1). Each is piggybacked on a limited
 * number of messages and then discarded. The least transmitted goes first.
 *
 * <p>A newer rumour about a member replaces older ones. Suspicions of one incarnation by different
 * members are all kept, because their number matters, but only as many as {@link Suspicion} counts.
 * The number of members therefore bounds the queue.
 */
final class RumourQueue {

    /** Element i holds the rumours that were transmitted i times, longest waiting first. */
    private final List<SequencedSet<Rumour>> byTransmitCount = new ArrayList<>();

    // Only for lookups, so its iteration order does not matter.
    private final Map<NodeId, List<Rumour>> byMember = new HashMap<>();

    /**
     * @param transmitLimit how many times each rumour is transmitted, at least 1
     */
    RumourQueue(int transmitLimit) {
        setTransmitLimit(transmitLimit);
    }

    /**
     * Sets the limit, and discards the rumours that have already reached it.
     *
     * @param transmitLimit at least 1
     */
    void setTransmitLimit(int transmitLimit) {
        while (byTransmitCount.size() < transmitLimit) {
            byTransmitCount.add(new LinkedHashSet<>());
        }
        while (byTransmitCount.size() > transmitLimit) {
            byTransmitCount.removeLast().forEach(this::discard);
        }
    }

    /** Discards all queued rumours about the member. */
    void discard(NodeId member) {
        List<Rumour> memberRumours = byMember.remove(member);
        if (memberRumours != null) {
            byTransmitCount.forEach(rumours -> memberRumours.forEach(rumours::remove));
        }
    }

    /** Queues the rumour, replacing older rumours about the same member. */
    void add(Rumour rumour) {
        List<Rumour> memberRumours =
                byMember.computeIfAbsent(rumour.member(), _ -> new ArrayList<>(1));
        memberRumours.removeIf(other -> {
            boolean isSuperseded = rumour.isNewerThan(other) || rumour.equals(other);
            if (isSuperseded) {
                byTransmitCount.forEach(rumours -> rumours.remove(other));
            }
            return isSuperseded;
        });
        memberRumours.add(rumour);
        byTransmitCount.getFirst().add(rumour);
    }

    /** The rumours for the next message, and whether more were waiting than fit. */
    record Batch(List<Rumour> rumours, boolean full) {}

    /**
     * Selects the rumours for the next message, and counts their transmission.
     *
     * @param priorityRumour a rumour that is always included first, or null
     * @param maxBytes the maximum encoded size of the batch
     */
    Batch take(@Nullable Rumour priorityRumour, int maxBytes) {
        List<Rumour> batch = new ArrayList<>();
        int remainingBytes = maxBytes;
        if (priorityRumour != null) {
            batch.add(priorityRumour);
            remainingBytes -= maxEncodedBytes(priorityRumour);
        }
        int[] takenCounts = new int[byTransmitCount.size()];
        boolean full = false;
        for (int transmitCount = 0; transmitCount < takenCounts.length && !full; transmitCount++) {
            for (Rumour rumour : byTransmitCount.get(transmitCount)) {
                boolean isAlreadyIncluded = rumour.equals(priorityRumour);
                int bytes = isAlreadyIncluded ? 0 : maxEncodedBytes(rumour);
                if (bytes > remainingBytes) {
                    full = true;
                    break;
                }
                remainingBytes -= bytes;
                takenCounts[transmitCount]++;
                if (!isAlreadyIncluded) {
                    batch.add(rumour);
                }
            }
        }
        // Goes from the highest count down, so that no rumour is counted twice.
        for (int transmitCount = takenCounts.length - 1; transmitCount >= 0; transmitCount--) {
            for (int i = 0; i < takenCounts[transmitCount]; i++) {
                countTransmission(transmitCount);
            }
        }
        return new Batch(batch, full);
    }

    private void countTransmission(int transmitCount) {
        Rumour rumour = byTransmitCount.get(transmitCount).removeFirst();
        if (transmitCount + 1 < byTransmitCount.size()) {
            byTransmitCount.get(transmitCount + 1).add(rumour);
        } else {
            discard(rumour);
        }
    }

    private void discard(Rumour rumour) {
        List<Rumour> memberRumours = byMember.get(rumour.member());
        if (memberRumours != null && memberRumours.remove(rumour) && memberRumours.isEmpty()) {
            byMember.remove(rumour.member());
        }
    }

    /** An upper bound for a rumour's encoded size: its state, member, incarnation and reporter. */
    static int maxEncodedBytes(Rumour rumour) {
        int incarnationBytes =
                Math.ceilDiv(Long.SIZE - Long.numberOfLeadingZeros(rumour.incarnation() | 1), 7);
        int reporterBytes =
                rumour.state() == Rumour.State.ALIVE ? 0 : 1 + rumour.reporter().value().length();
        return 1 + 1 + rumour.member().value().length() + incarnationBytes + reporterBytes;
    }

    int size() {
        return byTransmitCount.stream().mapToInt(SequencedSet::size).sum();
    }
}
