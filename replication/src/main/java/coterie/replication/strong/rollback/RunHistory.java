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
 * @param localRuns the directory's own lives, {@link #MAX_LOCAL_RUNS} at most
 * @param peerRuns the other members' lives, {@link #MAX_RUNS_PER_PEER} each, the latest at the end
 * @param minCheckedOrder lives of a lower order ended before the directory last discarded its trust
 *     in its own data, so it need not contain their writes
 * @param fileIdentity of the directory's files when it was last known to be current, or 0 if
 *     unknown
 */
public record RunHistory(
        List<ProcessRun> localRuns,
        SortedMap<NodeId, List<ProcessRun>> peerRuns,
        long minCheckedOrder,
        long fileIdentity) {

    /** Older lives are no longer checked. */
    static final int MAX_LOCAL_RUNS = 64;

    /** The last one, and the one before it, a message of which may come late. */
    static final int MAX_RUNS_PER_PEER = 2;

    /** Of a directory that has none. */
    public static final RunHistory NONE =
            new RunHistory(List.of(), Collections.emptySortedMap(), 0, 0);

    private static final int FORMAT = 2;

    /** The identities of real directories are odd. */
    private static final long COPIED_IDENTITY = -2;

    public RunHistory {
        localRuns = List.copyOf(localRuns);
        peerRuns = Collections.unmodifiableSortedMap(new TreeMap<>(peerRuns));
    }

    /** The directory contains this much of a life. */
    RunHistory withLocalRun(ProcessRun run) {
        List<ProcessRun> updated = addOrMerge(localRuns, run, MAX_LOCAL_RUNS);
        boolean evictsOldest =
                !localRuns.isEmpty() && localRuns.getFirst().id() != updated.getFirst().id();
        long newMinOrder =
                evictsOldest
                        ? Math.max(minCheckedOrder, localRuns.getFirst().runOrder() + 1)
                        : minCheckedOrder;
        return new RunHistory(updated, peerRuns, newMinOrder, fileIdentity);
    }

    /** With what the member says of itself. */
    RunHistory withPeerRun(NodeId member, ProcessRun run) {
        TreeMap<NodeId, List<ProcessRun>> updated = new TreeMap<>(peerRuns);
        updated.put(
                member,
                addOrMerge(updated.getOrDefault(member, List.of()), run, MAX_RUNS_PER_PEER));
        return new RunHistory(localRuns, updated, minCheckedOrder, fileIdentity);
    }

    /** A known life keeps its place, so that a late message does not make it the latest. */
    private static List<ProcessRun> addOrMerge(List<ProcessRun> runs, ProcessRun run, int maxRuns) {
        List<ProcessRun> updated = new ArrayList<>(runs);
        for (int i = 0; i < updated.size(); i++) {
            if (updated.get(i).id() == run.id()) {
                updated.set(i, updated.get(i).merged(run));
                return List.copyOf(updated);
            }
        }
        updated.add(run);
        return List.copyOf(updated.subList(Math.max(0, updated.size() - maxRuns), updated.size()));
    }

    /** With the position that the storage reached in the last life. */
    public RunHistory withFinalPosition(long position) {
        return new RunHistory(
                localRuns.stream()
                        .map(run ->
                                run.position() == ProcessRun.RUNNING_POSITION
                                        ? run.withPosition(position)
                                        : run)
                        .toList(),
                peerRuns,
                minCheckedOrder,
                fileIdentity);
    }

    /** The directory no longer claims to contain the writes of lives below this order. */
    RunHistory withMinCheckedOrder(long order) {
        return new RunHistory(localRuns, peerRuns, Math.max(minCheckedOrder, order), fileIdentity);
    }

    /** The directory is known to be current with these files. */
    RunHistory withFileIdentity(long newIdentity) {
        return new RunHistory(localRuns, peerRuns, minCheckedOrder, newIdentity);
    }

    /** The same in a copied file. It matches no directory until it is known to be current again. */
    public RunHistory markedAsCopy() {
        return fileIdentity == 0 ? this : withFileIdentity(COPIED_IDENTITY);
    }

    /** Without former members. */
    RunHistory retainMembers(List<NodeId> members) {
        TreeMap<NodeId, List<ProcessRun>> remaining = new TreeMap<>(peerRuns);
        remaining.keySet().retainAll(members);
        return new RunHistory(localRuns, remaining, minCheckedOrder, fileIdentity);
    }

    /** The last life of the member that is remembered. */
    public ProcessRun latestRunOf(NodeId member) {
        List<ProcessRun> runs = peerRuns.getOrDefault(member, List.of());
        return runs.isEmpty() ? ProcessRun.NONE : runs.getLast();
    }

    /** An order above that of every own life. */
    long nextOrder() {
        return localRuns.stream()
                .mapToLong(run -> run.runOrder() + 1)
                .reduce(Math.max(1, minCheckedOrder), Math::max);
    }

    /**
     * Whether what a member remembers is consistent with this directory. An unknown life is no
     * evidence of a rollback if it is known to be older: the member may be out of date itself.
     */
    public boolean isConsistentWith(ProcessRun witnessedRun) {
        return witnessedRun.id() == ProcessRun.NONE.id()
                || (witnessedRun.runOrder() > 0 && witnessedRun.runOrder() < minCheckedOrder)
                || localRuns.stream()
                        .anyMatch(run ->
                                run.id() == witnessedRun.id()
                                        && run.checkpoint() >= witnessedRun.checkpoint()
                                        && run.position() >= witnessedRun.position());
    }

    /** The layout is in {@code storage/FORMATS.md}. Version 0.2.0 ignores the second part. */
    public byte[] encode() {
        Output out = new Output();
        out.u8(FORMAT);
        writeRuns(out, localRuns);
        out.varint(peerRuns.size());
        peerRuns.forEach((member, runs) -> {
            out.text(member.value());
            writeRuns(out, runs);
        });
        out.u64(minCheckedOrder);
        out.u64(fileIdentity);
        writePositions(out, localRuns);
        peerRuns.values().forEach(runs -> writePositions(out, runs));
        return out.toBytes();
    }

    private static void writeRuns(Output out, List<ProcessRun> runs) {
        out.varint(runs.size());
        for (ProcessRun run : runs) {
            out.u64(run.id());
            out.varint(run.checkpoint());
        }
    }

    private static void writePositions(Output out, List<ProcessRun> runs) {
        for (ProcessRun run : runs) {
            out.u64(run.position());
            out.u64(run.runOrder());
        }
    }

    /** What these bytes say. */
    public static RunHistory decode(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException("lives of format " + format + ", not " + FORMAT);
        }
        List<ProcessRun> localRuns = readRuns(in, ProcessRun.UNKNOWN_POSITION);
        TreeMap<NodeId, List<ProcessRun>> peerRuns = new TreeMap<>();
        try {
            for (int remaining = in.count(Long.BYTES); remaining > 0; remaining--) {
                peerRuns.put(new NodeId(in.text()), readRuns(in, 0));
            }
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
        if (in.remaining() == 0) {
            return new RunHistory(localRuns, peerRuns, 0, 0);
        }
        long minCheckedOrder = in.u64();
        long fileIdentity = in.u64();
        localRuns = readPositions(in, localRuns);
        for (Map.Entry<NodeId, List<ProcessRun>> member : peerRuns.entrySet()) {
            member.setValue(readPositions(in, member.getValue()));
        }
        return new RunHistory(localRuns, peerRuns, minCheckedOrder, fileIdentity);
    }

    private static List<ProcessRun> readRuns(Input in, long position) throws MalformedException {
        List<ProcessRun> runs = new ArrayList<>();
        for (int remaining = in.count(Long.BYTES + 1); remaining > 0; remaining--) {
            runs.add(new ProcessRun(in.u64(), in.varint(), position, 0));
        }
        return runs;
    }

    private static List<ProcessRun> readPositions(Input in, List<ProcessRun> runs)
            throws MalformedException {
        List<ProcessRun> runsWithPositions = new ArrayList<>();
        for (ProcessRun run : runs) {
            runsWithPositions.add(new ProcessRun(run.id(), run.checkpoint(), in.u64(), in.u64()));
        }
        return runsWithPositions;
    }
}
