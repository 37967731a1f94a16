package coterie.replication.membership.gossip;

import coterie.replication.transport.message.Rumour;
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

    /** By how often they were told; among equals the one that waits longest is first. */
    private final List<SequencedSet<Rumour>> byTransmitCount = new ArrayList<>();

    // Asked by name only; nobody walks through it.
    private final Map<NodeId, List<Rumour>> byMember = new HashMap<>();

    /**
     * @param transmitLimit how often each rumour is told, at least once
     */
    RumourQueue(int transmitLimit) {
        setTransmitLimit(transmitLimit);
    }

    /**
     * From now on each rumour is told so often; those that were told as often already are
     * forgotten.
     *
     * @param transmitLimit at least once
     */
    void setTransmitLimit(int transmitLimit) {
        while (byTransmitCount.size() < transmitLimit) {
            byTransmitCount.add(new LinkedHashSet<>());
        }
        while (byTransmitCount.size() > transmitLimit) {
            byTransmitCount.removeLast().forEach(this::discard);
        }
    }

    /** Forgets all that was to be told of the member. */
    void discard(NodeId member) {
        List<Rumour> memberRumours = byMember.remove(member);
        if (memberRumours != null) {
            byTransmitCount.forEach(rumours -> memberRumours.forEach(rumours::remove));
        }
    }

    /** Has the rumour told, in place of older ones of its member. */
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
     * Takes what the next message tells.
     *
     * @param priorityRumour told in any case, before all else
     * @param maxBytes how many bytes it all takes at most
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
        // Those told most first, or one would be counted twice.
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

    /** How many bytes a rumour takes in a message, at most: a state, two names, a number. */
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
