package coterie.replication.rollback;

import coterie.ring.NodeId;
import coterie.storage.codec.Input;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.Output;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a node's folder says of lives: those that it was there for itself, and the last ones of each
 * other member. Each has marks of its own, since what a later life has done says nothing of how
 * much the folder has of an earlier one.
 *
 * @param own the folder's own lives, {@link #MOST_OWN} at most
 * @param others what is remembered of the other members, {@link #MOST_OTHERS} each, the last one at
 *     the end
 */
public record Lives(List<Life> own, SortedMap<NodeId, List<Life>> others) {

    /**
     * A member that was away for more lives than these takes the folder for older than it is, which
     * costs a comparison of the replicas.
     */
    static final int MOST_OWN = 64;

    /** The last one, and the one before it, a message of which may come late. */
    static final int MOST_OTHERS = 2;

    /** Of a folder that has none. */
    public static final Lives NONE = new Lives(List.of(), Collections.emptySortedMap());

    private static final int FORMAT = 2;

    public Lives {
        own = List.copyOf(own);
        others = Collections.unmodifiableSortedMap(new TreeMap<>(others));
    }

    /** The folder is there for this much of a life. */
    Lives with(Life life) {
        return new Lives(with(own, life, MOST_OWN), others);
    }

    /** With what the member says of itself. */
    Lives with(NodeId member, Life life) {
        TreeMap<NodeId, List<Life>> more = new TreeMap<>(others);
        more.put(member, with(more.getOrDefault(member, List.of()), life, MOST_OTHERS));
        return new Lives(own, more);
    }

    /**
     * A life that is known keeps its place, so that a late word of it does not make it the last.
     */
    private static List<Life> with(List<Life> lives, Life life, int most) {
        List<Life> all = new ArrayList<>(lives);
        for (int i = 0; i < all.size(); i++) {
            Life known = all.get(i);
            if (known.name() == life.name()) {
                all.set(i, known.marks() < life.marks() ? life : known);
                return List.copyOf(all);
            }
        }
        all.add(life);
        return List.copyOf(all.subList(Math.max(0, all.size() - most), all.size()));
    }

    /** Without those who are no members any more. */
    Lives among(List<NodeId> members) {
        TreeMap<NodeId, List<Life>> left = new TreeMap<>(others);
        left.keySet().retainAll(members);
        return new Lives(own, left);
    }

    /** The last life of the member that is remembered. */
    Life of(NodeId member) {
        List<Life> lives = others.getOrDefault(member, List.of());
        return lives.isEmpty() ? Life.NONE : lives.getLast();
    }

    /** Whether the folder has seen all that somebody remembers of it. */
    boolean include(Life remembered) {
        return remembered.equals(Life.NONE)
                || own.stream()
                        .anyMatch(life ->
                                life.name() == remembered.name()
                                        && life.marks() >= remembered.marks());
    }

    /**
     * The bytes: u8 format, the own lives, varint count of other members, and for each its text and
     * its lives. Lives are a varint count, and for each the u64 name and its varint marks.
     */
    public byte[] encode() {
        Output out = new Output();
        out.u8(FORMAT);
        put(out, own);
        out.varint(others.size());
        others.forEach((member, lives) -> {
            out.text(member.value());
            put(out, lives);
        });
        return out.toBytes();
    }

    private static void put(Output out, List<Life> lives) {
        out.varint(lives.size());
        for (Life life : lives) {
            out.u64(life.name());
            out.varint(life.marks());
        }
    }

    /** What these bytes say. */
    public static Lives decode(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException("lives of format " + format + ", not " + FORMAT);
        }
        List<Life> own = lives(in);
        TreeMap<NodeId, List<Life>> others = new TreeMap<>();
        try {
            for (int left = in.count(Long.BYTES); left > 0; left--) {
                others.put(new NodeId(in.text()), lives(in));
            }
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
        return new Lives(own, others);
    }

    private static List<Life> lives(Input in) throws MalformedException {
        List<Life> lives = new ArrayList<>();
        for (int left = in.count(Long.BYTES + 1); left > 0; left--) {
            lives.add(new Life(in.u64(), in.varint()));
        }
        return lives;
    }
}
