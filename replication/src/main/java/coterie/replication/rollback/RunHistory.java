package coterie.replication.rollback;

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
 * of each other member. Each run has its own progress, because a later run's writes do not replace
 * those of an earlier one.
 *
 * @param localRuns the directory's own runs, at most {@link #MAX_LOCAL_RUNS}
 * @param peerRuns up to {@link #MAX_RUNS_PER_PEER} runs of each other member, oldest first
 * @param minCheckedOrder runs with a lower order are not checked, because they were evicted or
 *     precede a data loss that has already been handled
 * @param fileIdentity the identity of the directory's files when it was last known to be current,
 *     or 0 if unknown
 * @param currentAtMillis the {@linkplain PurgeClock purge time} up to which the directory is known
 *     to have every tombstone that this node received; 0 for a new directory, or {@link
 *     #UNRECORDED}
 */
public record RunHistory(
        List<ProcessRun> localRuns,
        SortedMap<NodeId, List<ProcessRun>> peerRuns,
        long minCheckedOrder,
        long fileIdentity,
        long currentAtMillis,
        PurgeHistory purges) {

    /**
     * How many of its own runs a directory remembers. A member's record of an older run is no
     * longer checked against the directory.
     */
    static final int MAX_LOCAL_RUNS = 64;

    /** The latest run, and the previous run, whose messages may arrive late. */
    static final int MAX_RUNS_PER_PEER = 2;

    /** The history of a new directory. */
    public static final RunHistory NONE =
            new RunHistory(List.of(), Collections.emptySortedMap(), 0, 0, 0, PurgeHistory.NONE);

    /** The {@link #currentAtMillis} of a directory that last ran with a release before 0.8.0. */
    static final long UNRECORDED = -1;

    private static final int FORMAT = 2;

    /**
     * The file identity of a history that is marked as a copy. It matches no real directory,
     * because real identities are odd.
     */
    private static final long COPIED_IDENTITY = -2;

    public RunHistory {
        localRuns = List.copyOf(localRuns);
        peerRuns = Collections.unmodifiableSortedMap(new TreeMap<>(peerRuns));
    }

    RunHistory withLocalRun(ProcessRun run) {
        List<ProcessRun> updated = addOrMerge(localRuns, run, MAX_LOCAL_RUNS);
        boolean evictsOldest =
                !localRuns.isEmpty() && localRuns.getFirst().id() != updated.getFirst().id();
        long newMinOrder =
                evictsOldest
                        ? Math.max(minCheckedOrder, localRuns.getFirst().runOrder() + 1)
                        : minCheckedOrder;
        return new RunHistory(
                updated, peerRuns, newMinOrder, fileIdentity, currentAtMillis, purges);
    }

    /** Returns a copy in which no local run is ordered before {@code order}. */
    RunHistory withLocalRunsFrom(long order) {
        return new RunHistory(
                localRuns.stream()
                        .map(run -> run.merged(new ProcessRun(run.id(), 0, run.position(), order)))
                        .toList(),
                peerRuns,
                minCheckedOrder,
                fileIdentity,
                currentAtMillis,
                purges);
    }

    RunHistory withPeerRun(NodeId member, ProcessRun run) {
        TreeMap<NodeId, List<ProcessRun>> updated = new TreeMap<>(peerRuns);
        updated.put(
                member,
                addOrMerge(updated.getOrDefault(member, List.of()), run, MAX_RUNS_PER_PEER));
        return new RunHistory(
                localRuns, updated, minCheckedOrder, fileIdentity, currentAtMillis, purges);
    }

    /**
     * Appends the run, or merges it into its existing entry. A known run keeps its index, so that a
     * late message does not make it the latest.
     */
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

    /** Returns a copy in which the last local run has the position recovered from storage. */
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
                fileIdentity,
                currentAtMillis,
                purges);
    }

    /** Returns a copy that no longer claims to contain the writes of runs below this order. */
    RunHistory withMinCheckedOrder(long order) {
        return new RunHistory(
                localRuns,
                peerRuns,
                Math.max(minCheckedOrder, order),
                fileIdentity,
                currentAtMillis,
                purges);
    }

    RunHistory withFileIdentity(long newIdentity) {
        return new RunHistory(
                localRuns, peerRuns, minCheckedOrder, newIdentity, currentAtMillis, purges);
    }

    public RunHistory withCurrentAt(long millis) {
        return new RunHistory(localRuns, peerRuns, minCheckedOrder, fileIdentity, millis, purges);
    }

    public RunHistory withPurges(PurgeHistory newPurges) {
        return new RunHistory(
                localRuns, peerRuns, minCheckedOrder, fileIdentity, currentAtMillis, newPurges);
    }

    /**
     * The id by which an operator accepts a directory that was rolled back past a purge. It changes
     * as soon as the directory serves, so an acceptance that is left in the settings does not cover
     * a rollback to a later copy.
     */
    public long copyId() {
        return currentAtMillis;
    }

    /**
     * Fills in what an older release has not recorded. The directory was current when it last
     * started or purged, unless it has never met another member.
     */
    public RunHistory withEstimatedCurrentAt(long lastPurgeMillis) {
        if (currentAtMillis != UNRECORDED) {
            return this;
        }
        return withCurrentAt(peerRuns.isEmpty() ? 0 : Math.max(nextOrder(), lastPurgeMillis));
    }

    /** Whether the run is not one of the directory's own, and began after the first of those. */
    boolean beganBefore(ProcessRun other) {
        return beganBefore(other.runOrder())
                && localRuns.stream().noneMatch(run -> run.id() == other.id());
    }

    boolean beganBefore(long runOrder) {
        return !localRuns.isEmpty() && localRuns.getFirst().runOrder() < runOrder;
    }

    /**
     * Returns this history marked as coming from a copied file. It matches no directory until it is
     * known to be current again.
     */
    public RunHistory markedAsCopy() {
        return fileIdentity == 0 ? this : withFileIdentity(COPIED_IDENTITY);
    }

    /** Returns a copy without the runs of former members. */
    RunHistory retainMembers(List<NodeId> members) {
        TreeMap<NodeId, List<ProcessRun>> remaining = new TreeMap<>(peerRuns);
        remaining.keySet().retainAll(members);
        return new RunHistory(
                localRuns, remaining, minCheckedOrder, fileIdentity, currentAtMillis, purges);
    }

    /** Returns {@link ProcessRun#NONE} if no run of the member is recorded. */
    public ProcessRun latestRunOf(NodeId member) {
        List<ProcessRun> runs = peerRuns.getOrDefault(member, List.of());
        return runs.isEmpty() ? ProcessRun.NONE : runs.getLast();
    }

    /** Returns a {@link ProcessRun#runOrder} above that of every local run. */
    long nextOrder() {
        return localRuns.stream()
                .mapToLong(run -> run.runOrder() + 1)
                .reduce(Math.max(1, minCheckedOrder), Math::max);
    }

    /**
     * Whether this directory contains all the progress that a member has recorded. An unknown run
     * does not indicate a rollback if it is known to be older, because the member itself may be out
     * of date.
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

    /**
     * The layout is in {@code storage/FORMATS.md}. Release 0.2.0 ignores the fields from {@code
     * minCheckedOrder} onwards.
     */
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
        out.u64(currentAtMillis);
        purges.encode(out);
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

    public static RunHistory decode(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException(
                    "unsupported run history format " + format + ", expected " + FORMAT);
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
            return new RunHistory(localRuns, peerRuns, 0, 0, UNRECORDED, PurgeHistory.NONE);
        }
        long minCheckedOrder = in.u64();
        long fileIdentity = in.u64();
        localRuns = readPositions(in, localRuns);
        for (Map.Entry<NodeId, List<ProcessRun>> member : peerRuns.entrySet()) {
            member.setValue(readPositions(in, member.getValue()));
        }
        long currentAtMillis = in.remaining() == 0 ? UNRECORDED : in.u64();
        PurgeHistory purges = in.remaining() == 0 ? PurgeHistory.NONE : PurgeHistory.decode(in);
        return new RunHistory(
                localRuns, peerRuns, minCheckedOrder, fileIdentity, currentAtMillis, purges);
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
