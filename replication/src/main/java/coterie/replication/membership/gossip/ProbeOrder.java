package coterie.replication.membership.gossip;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The order in which members are probed: round-robin, reshuffled for each round (SWIM, §4.3). Each
 * node therefore probes each member within two rounds less one probe, whatever the shuffle.
 */
final class ProbeOrder {

    private final List<MemberLiveness> order;
    private final RandomGenerator random;
    private int next;

    ProbeOrder(List<MemberLiveness> members, RandomGenerator random) {
        this.order = new ArrayList<>(members);
        this.random = random;
        this.next = order.size();
    }

    /**
     * From now on these are the members, whatever they were before. New ones come somewhere in what
     * is left of the present round.
     */
    void membersAre(List<MemberLiveness> members) {
        Set<MemberLiveness> kept = Collections.newSetFromMap(new IdentityHashMap<>());
        kept.addAll(members);
        for (int i = order.size() - 1; i >= 0; i--) {
            if (!kept.remove(order.get(i))) {
                order.remove(i);
                if (i < next) {
                    next--;
                }
            }
        }
        for (MemberLiveness member : members) {
            if (kept.contains(member)) {
                order.add(random.nextInt(next, order.size() + 1), member);
            }
        }
    }

    /** The next one that is not dead, or null if there is none. */
    @Nullable MemberLiveness next() {
        for (int tried = 0; tried < order.size(); tried++) {
            if (next == order.size()) {
                shuffle();
                next = 0;
            }
            MemberLiveness standing = order.get(next++);
            if (!standing.isDead()) {
                return standing;
            }
        }
        return null;
    }

    /**
     * Some that can be reached and are not this one, at random: as many as asked for, if there are.
     */
    List<MemberLiveness> some(int count, @Nullable MemberLiveness but) {
        List<MemberLiveness> chosen = new ArrayList<>(count);
        int start = order.isEmpty() ? 0 : random.nextInt(order.size());
        for (int i = 0; i < order.size() && chosen.size() < count; i++) {
            MemberLiveness standing = order.get((start + i) % order.size());
            if (standing != but && standing.isIntact()) {
                chosen.add(standing);
            }
        }
        return chosen;
    }

    /** Fisher and Yates. */
    private void shuffle() {
        for (int i = order.size() - 1; i > 0; i--) {
            int other = random.nextInt(i + 1);
            MemberLiveness standing = order.get(i);
            order.set(i, order.get(other));
            order.set(other, standing);
        }
    }
}
