package coterie.replication.rollback;

import coterie.ring.NodeId;
import coterie.storage.codec.Input;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.Output;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The process runs ({@link Life}) that a data directory records: its own, and the latest ones of
 * each other member. Each life has its own progress, because a later life's writes do not replace
 * those of an earlier one.
 *
 * @param own the directory's own lives, {@link #MAX_OWN} at most
 * @param others the other members' lives, {@link #MAX_OTHERS} each, the latest at the end
 * @param since lives of a lower order ended before the directory last discarded its trust in its
 *     own data, so it need not contain their writes
 * @param identity of the directory's files when it was last known to be current, or 0 if unknown
 */
public record Lives(
        List<Life> own, SortedMap<NodeId, List<Life>> others, long since, long identity) {

    /** Older lives are no longer checked. */
    static final int MAX_OWN = 64;

    /** The last one, and the one before it, a message of which may come late. */
    static final int MAX_OTHERS = 2;

    /** Of a directory that has none. */
    public static final Lives NONE = new Lives(List.of(), Collections.emptySortedMap(), 0, 0);

    private static final int FORMAT = 2;

    public Lives {
        own = List.copyOf(own);
        others = Collections.unmodifiableSortedMap(new TreeMap<>(others));
    }

    /** The directory contains this much of a life. */
    Lives with(Life life) {
        List<Life> more = with(own, life, MAX_OWN);
        boolean dropsFirst = !own.isEmpty() && own.getFirst().name() != more.getFirst().name();
        long checkedSince = dropsFirst ? Math.max(since, own.getFirst().order() + 1) : since;
        return new Lives(more, others, checkedSince, identity);
    }

    /** With what the member says of itself. */
    Lives with(NodeId member, Life life) {
        TreeMap<NodeId, List<Life>> more = new TreeMap<>(others);
        more.put(member, with(more.getOrDefault(member, List.of()), life, MAX_OTHERS));
        return new Lives(own, more, since, identity);
    }

    /** A known life keeps its place, so that a late message does not make it the latest. */
    private static List<Life> with(List<Life> lives, Life life, int most) {
        List<Life> all = new ArrayList<>(lives);
        for (int i = 0; i < all.size(); i++) {
            if (all.get(i).name() == life.name()) {
                all.set(i, all.get(i).merged(life));
                return List.copyOf(all);
            }
        }
        all.add(life);
        return List.copyOf(all.subList(Math.max(0, all.size() - most), all.size()));
    }

    /** With the position that the storage reached in the last life. */
    public Lives endedAt(long position) {
        return new Lives(
                own.stream()
                        .map(one -> one.position() == Life.OPEN ? one.at(position) : one)
                        .toList(),
                others,
                since,
                identity);
    }

    /** The directory no longer claims to contain the writes of lives below this order. */
    Lives since(long order) {
        return new Lives(own, others, Math.max(since, order), identity);
    }

    /** The directory is known to be current with these files. */
    Lives in(long fileIdentity) {
        return new Lives(own, others, since, fileIdentity);
    }

    /** Without former members. */
    Lives among(List<NodeId> members) {
        TreeMap<NodeId, List<Life>> left = new TreeMap<>(others);
        left.keySet().retainAll(members);
        return new Lives(own, left, since, identity);
    }

    /** The last life of the member that is remembered. */
    public Life of(NodeId member) {
        List<Life> lives = others.getOrDefault(member, List.of());
        return lives.isEmpty() ? Life.NONE : lives.getLast();
    }

    /** An order above that of every own life. */
    long nextOrder() {
        return own.stream()
                .mapToLong(life -> life.order() + 1)
                .reduce(Math.max(1, since), Math::max);
    }

    /**
     * Whether what a member remembers is consistent with this directory. An unknown life is no
     * evidence of a rollback if it is known to be older: the member may be out of date itself.
     */
    public boolean include(Life remembered) {
        return remembered.name() == Life.NONE.name()
                || (remembered.order() > 0 && remembered.order() < since)
                || own.stream()
                        .anyMatch(life ->
                                life.name() == remembered.name()
                                        && life.marks() >= remembered.marks()
                                        && life.position() >= remembered.position());
    }

    /** The layout is in {@code storage/FORMATS.md}. Version 0.2.0 ignores the second part. */
    public byte[] encode() {
        Output out = new Output();
        out.u8(FORMAT);
        put(out, own);
        out.varint(others.size());
        others.forEach((member, lives) -> {
            out.text(member.value());
            put(out, lives);
        });
        out.u64(since);
        out.u64(identity);
        putPositions(out, own);
        others.values().forEach(lives -> putPositions(out, lives));
        return out.toBytes();
    }

    private static void put(Output out, List<Life> lives) {
        out.varint(lives.size());
        for (Life life : lives) {
            out.u64(life.name());
            out.varint(life.marks());
        }
    }

    private static void putPositions(Output out, List<Life> lives) {
        for (Life life : lives) {
            out.u64(life.position());
            out.u64(life.order());
        }
    }

    /** What these bytes say. */
    public static Lives decode(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException("lives of format " + format + ", not " + FORMAT);
        }
        List<Life> own = lives(in, Life.UNKNOWN);
        TreeMap<NodeId, List<Life>> others = new TreeMap<>();
        try {
            for (int left = in.count(Long.BYTES); left > 0; left--) {
                others.put(new NodeId(in.text()), lives(in, 0));
            }
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
        if (in.remaining() == 0) {
            return new Lives(own, others, 0, 0);
        }
        long since = in.u64();
        long identity = in.u64();
        own = withPositions(in, own);
        for (Map.Entry<NodeId, List<Life>> member : others.entrySet()) {
            member.setValue(withPositions(in, member.getValue()));
        }
        return new Lives(own, others, since, identity);
    }

    private static List<Life> lives(Input in, long position) throws MalformedException {
        List<Life> lives = new ArrayList<>();
        for (int left = in.count(Long.BYTES + 1); left > 0; left--) {
            lives.add(new Life(in.u64(), in.varint(), position, 0));
        }
        return lives;
    }

    private static List<Life> withPositions(Input in, List<Life> lives) throws MalformedException {
        List<Life> complete = new ArrayList<>();
        for (Life life : lives) {
            complete.add(new Life(life.name(), life.marks(), in.u64(), in.u64()));
        }
        return complete;
    }
}
