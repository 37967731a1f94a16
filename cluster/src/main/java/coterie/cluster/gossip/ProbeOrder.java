package coterie.cluster.gossip;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The order in which members are probed: round-robin, reshuffled for each round (SWIM, §4.3). With
 * n members, two probes of the same member are therefore at most 2n - 1 probes apart.
 */
final class ProbeOrder {

    private final List<MemberLiveness> order;
    private final RandomGenerator random;
    private int nextIndex;

    ProbeOrder(List<MemberLiveness> members, RandomGenerator random) {
        this.order = new ArrayList<>(members);
        this.random = random;
        this.nextIndex = order.size();
    }

    /**
     * Replaces the member list. New members get random positions in the rest of the current round.
     */
    void setMembers(List<MemberLiveness> members) {
        Set<MemberLiveness> newMembers = Collections.newSetFromMap(new IdentityHashMap<>());
        newMembers.addAll(members);
        for (int i = order.size() - 1; i >= 0; i--) {
            if (!newMembers.remove(order.get(i))) {
                order.remove(i);
                if (i < nextIndex) {
                    nextIndex--;
                }
            }
        }
        for (MemberLiveness member : members) {
            if (newMembers.contains(member)) {
                order.add(random.nextInt(nextIndex, order.size() + 1), member);
            }
        }
    }

    /** Returns the next member that is not dead, or null if there is none. */
    @Nullable MemberLiveness next() {
        for (int tried = 0; tried < order.size(); tried++) {
            if (nextIndex == order.size()) {
                shuffle();
                nextIndex = 0;
            }
            MemberLiveness liveness = order.get(nextIndex++);
            if (!liveness.isDead()) {
                return liveness;
            }
        }
        return null;
    }

    /** Returns up to {@code count} healthy members, starting at a random position. */
    List<MemberLiveness> randomHealthyMembers(int count, @Nullable MemberLiveness excluded) {
        List<MemberLiveness> chosen = new ArrayList<>(count);
        int start = order.isEmpty() ? 0 : random.nextInt(order.size());
        for (int i = 0; i < order.size() && chosen.size() < count; i++) {
            MemberLiveness liveness = order.get((start + i) % order.size());
            if (liveness != excluded && liveness.isHealthy()) {
                chosen.add(liveness);
            }
        }
        return chosen;
    }

    /** The Fisher-Yates shuffle. */
    private void shuffle() {
        for (int i = order.size() - 1; i > 0; i--) {
            int swapIndex = random.nextInt(i + 1);
            MemberLiveness liveness = order.get(i);
            order.set(i, order.get(swapIndex));
            order.set(swapIndex, liveness);
        }
    }
}
