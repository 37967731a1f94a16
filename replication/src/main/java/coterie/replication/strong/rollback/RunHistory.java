package coterie.replication.strong.rollback;

import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The process runs ({@link ProcessRun}) that a data directory records: its own, and the latest ones
 * of each other member. Each life has its own progress, because a later life's writes do not
 * replace those of an earlier one.
 *
 * @param own the directory's own lives, {@link #MAX_OWN} at most
 * @param others the other members' lives, {@link #MAX_OTHERS} each, the latest at the end
 * @param since lives of a lower order ended before the directory last discarded its trust in its
 *     own data, so it need not contain their writes
 * @param identity of the directory's files when it was last known to be current, or 0 if unknown
 */
public record RunHistory(
        List<ProcessRun> own,
        SortedMap<NodeId, List<ProcessRun>> others,
        long since,
        long identity) {

    /** Older lives are no longer checked. */
    static final int MAX_OWN = 64;

    /** The last one, and the one before it, a message of which may come late. */
    static final int MAX_OTHERS = 2;

    /** Of a directory that has none. */
    public static final RunHistory NONE =
            new RunHistory(List.of(), Collections.emptySortedMap(), 0, 0);

    private static final int FORMAT = 2;

    /** The identities of real directories are odd. */
    private static final long COPIED = -2;

    public RunHistory {
        own = List.copyOf(own);
        others = Collections.unmodifiableSortedMap(new TreeMap<>(others));
    }

    /** The directory contains this much of a life. */
    RunHistory with(ProcessRun life) {
        List<ProcessRun> more = with(own, life, MAX_OWN);
        boolean dropsFirst = !own.isEmpty() && own.getFirst().name() != more.getFirst().name();
        long checkedSince = dropsFirst ? Math.max(since, own.getFirst().order() + 1) : since;
        return new RunHistory(more, others, checkedSince, identity);
    }

    /** With what the member says of itself. */
    RunHistory with(NodeId member, ProcessRun life) {
        TreeMap<NodeId, List<ProcessRun>> more = new TreeMap<>(others);
        more.put(member, with(more.getOrDefault(member, List.of()), life, MAX_OTHERS));
        return new RunHistory(own, more, since, identity);
    }

    /** A known life keeps its place, so that a late message does not make it the latest. */
    private static List<ProcessRun> with(List<ProcessRun> lives, ProcessRun life, int most) {
        List<ProcessRun> all = new ArrayList<>(lives);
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
    public RunHistory endedAt(long position) {
        return new RunHistory(
                own.stream()
                        .map(one -> one.position() == ProcessRun.OPEN ? one.at(position) : one)
                        .toList(),
                others,
                since,
                identity);
    }

    /** The directory no longer claims to contain the writes of lives below this order. */
    RunHistory since(long order) {
        return new RunHistory(own, others, Math.max(since, order), identity);
    }

    /** The directory is known to be current with these files. */
    RunHistory in(long fileIdentity) {
        return new RunHistory(own, others, since, fileIdentity);
    }

    /** The same in a copied file. It matches no directory until it is known to be current again. */
    public RunHistory copied() {
        return identity == 0 ? this : in(COPIED);
    }

    /** Without former members. */
    RunHistory among(List<NodeId> members) {
        TreeMap<NodeId, List<ProcessRun>> left = new TreeMap<>(others);
        left.keySet().retainAll(members);
        return new RunHistory(own, left, since, identity);
    }

    /** The last life of the member that is remembered. */
    public ProcessRun of(NodeId member) {
        List<ProcessRun> lives = others.getOrDefault(member, List.of());
        return lives.isEmpty() ? ProcessRun.NONE : lives.getLast();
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
    public boolean include(ProcessRun remembered) {
        return remembered.name() == ProcessRun.NONE.name()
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

    private static void put(Output out, List<ProcessRun> lives) {
        out.varint(lives.size());
        for (ProcessRun life : lives) {
            out.u64(life.name());
            out.varint(life.marks());
        }
    }

    private static void putPositions(Output out, List<ProcessRun> lives) {
        for (ProcessRun life : lives) {
            out.u64(life.position());
            out.u64(life.order());
        }
    }

    /** What these bytes say. */
    public static RunHistory decode(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException("lives of format " + format + ", not " + FORMAT);
        }
        List<ProcessRun> own = lives(in, ProcessRun.UNKNOWN);
        TreeMap<NodeId, List<ProcessRun>> others = new TreeMap<>();
        try {
            for (int left = in.count(Long.BYTES); left > 0; left--) {
                others.put(new NodeId(in.text()), lives(in, 0));
            }
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
        if (in.remaining() == 0) {
            return new RunHistory(own, others, 0, 0);
        }
        long since = in.u64();
        long identity = in.u64();
        own = withPositions(in, own);
        for (Map.Entry<NodeId, List<ProcessRun>> member : others.entrySet()) {
            member.setValue(withPositions(in, member.getValue()));
        }
        return new RunHistory(own, others, since, identity);
    }

    private static List<ProcessRun> lives(Input in, long position) throws MalformedException {
        List<ProcessRun> lives = new ArrayList<>();
        for (int left = in.count(Long.BYTES + 1); left > 0; left--) {
            lives.add(new ProcessRun(in.u64(), in.varint(), position, 0));
        }
        return lives;
    }

    private static List<ProcessRun> withPositions(Input in, List<ProcessRun> lives)
            throws MalformedException {
        List<ProcessRun> complete = new ArrayList<>();
        for (ProcessRun life : lives) {
            complete.add(new ProcessRun(life.name(), life.marks(), in.u64(), in.u64()));
        }
        return complete;
    }
}
