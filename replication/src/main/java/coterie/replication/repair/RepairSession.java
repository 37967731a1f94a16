package coterie.replication.repair;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.shard.Call;
import coterie.replication.shard.Event;
import coterie.replication.shard.NoReply;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.PendingRepair;
import coterie.storage.StoredRecord;
import coterie.storage.merkle.LeafRun;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One anti-entropy repair of a partition between this shard and a peer. It compares the Merkle
 * trees, then the versions under the differing leaves, and then merges the records of the differing
 * keys.
 *
 * <p>A key is repaired only if it differs twice, with a pause between, so that writes in flight are
 * ignored. Afterwards each side holds everything that either held at the start: data under equal
 * tree nodes or with equal versions was equal, and the rest was merged durably on both sides.
 * {@link Result#commit} records this guarantee, which is reached under any load. Waiting for equal
 * roots would never end under continuous writes.
 *
 * <p>A shard that started empty and differs in most leaves first copies the peer's records in
 * pages. That takes one scan, whereas listing takes two scans and then a request per key.
 *
 * <p>If a leaf still differs although its keys were equal or have been repaired, one tree does not
 * match its records. Both sides then recompute the leaf.
 */
public final class RepairSession {

    private static final long REHASH_TIMEOUT_NANOS = 8_000_000_000L;

    /** Before a difference is believed. */
    static final long PAUSE_NANOS = 200_000_000L;

    /**
     * The most runs of differing leaves that are looked at at a time. Each look takes a pause, and
     * keys that are thinly spread are a run each.
     */
    static final int MAX_RUNS = 32;

    /**
     * The most keys that differ according to the peer's lists and are then held by neither. A few
     * are tombstones that were collected meanwhile; a peer that names more invents them, and would
     * keep this node busy for ever.
     */
    static final int MAX_ABSENT = 1_024;

    private final RepairContext repair;
    private final CommonRecords common;
    private final Epoch epoch;
    private final Admission admission;
    private final Consumer<Result> listener;
    private final Deque<LeafRun> runs = new ArrayDeque<>();
    private final List<DifferingKeys> toRepair = new ArrayList<>();
    private List<DifferingKeys> inRepair = List.of();
    private int runsInProgress;
    private boolean beginningRuns;
    private boolean runsAreOver;
    private @Nullable Ending broken;
    private DifferingLeaves suspects = new DifferingLeaves(0);
    private int looksAfterwards;
    private boolean rebuilt;
    private boolean copied;
    private boolean isOutgrown;
    private long commit;
    private long askedAtNanos;
    private int repaired;
    private int falseRepairs;
    private int absent;
    private boolean failedToRepair;

    /**
     * @param common what is compared with whom
     * @param admission is asked where the roots differ
     * @param listener hears of the end, once
     */
    public RepairSession(
            RepairContext repair,
            CommonRecords common,
            Admission admission,
            Consumer<Result> listener) {
        this.repair = repair;
        this.common = common;
        this.epoch = repair.shard().epoch();
        this.admission = admission;
        this.listener = listener;
    }

    /**
     * Limits how many repairs proceed beyond the roots at once, because those stages are expensive.
     */
    @FunctionalInterface
    public interface Admission {

        /** For an exchange whose owner has few at a time. */
        Admission AT_ONCE = _ -> true;

        /**
         * Whether this exchange has its turn, which lasts until its end.
         *
         * @param later is run when the turn has come, if it has not yet
         */
        boolean letsOn(Runnable later);
    }

    /** Why a repair ended. */
    public enum Ending {
        /** Both hold all that either held at the beginning. */
        VERIFIED,
        /** Some key could not be repaired. */
        DIFFERENT,
        UNREACHABLE,
        TIMED_OUT,
        /** The peer goes by another ring, or does not know this exchange. */
        REFUSED,
        /** The peer's trees are being rebuilt, or it has too much to do. */
        NOT_COMPARABLE,
        /** The peer's answer cannot be. */
        GARBAGE;

        /** Where the peer was lost, or its answer is none to the request. */
        static Ending of(NoReply failure) {
            if (failure.rejection() != null) {
                return of(failure.rejection().reason());
            }
            return failure.state() == ReplicaState.UNREACHABLE ? UNREACHABLE : GARBAGE;
        }

        /** Where the peer rejected. */
        static Ending of(PeerReply.Reason reason) {
            return switch (reason) {
                case OVERLOADED, EXPIRED, NOT_READY -> NOT_COMPARABLE;
                case UNSUPPORTED, FULL, STORAGE_FAILED, MISDIRECTED, OTHER_EPOCH -> REFUSED;
            };
        }
    }

    /**
     * The result of a repair.
     *
     * @param ending why it ended; the next two components are valid only if the partition was
     *     verified
     * @param commit both hold whatever this shard had stored by the commit of this number
     * @param askedAtNanos both hold whatever the peer had stored by then, on this node's clock
     * @param repaired keys that differed and were merged
     * @param falseRepairs keys that seemed to differ, but were equal by then
     */
    public record Result(
            Ending ending, long commit, long askedAtNanos, int repaired, int falseRepairs) {}

    public void start() {
        new TreeComparison(repair, common, () -> admission.letsOn(this::start), this::begin)
                .start();
    }

    private void begin(TreeComparison.Result result) {
        switch (result) {
            case TreeComparison.Compared compared -> {
                isOutgrown = compared.isOutgrown();
                commit = compared.commit();
                askedAtNanos = compared.askedAtNanos();
                if (compared.isEqual()) {
                    end(Ending.VERIFIED);
                } else if (!copied && compared.leaves().areMost() && isRefill()) {
                    copied = true;
                    copy(null);
                } else {
                    suspects = compared.leaves();
                    runs.addAll(suspects.runs());
                    nextRuns();
                }
            }
            case TreeComparison.Untrusted _ -> {
                if (rebuilt) {
                    end(Ending.NOT_COMPARABLE);
                } else {
                    rebuilt = true;
                    repair.rebuild().whole(common.partition(), this::start);
                }
            }
            case TreeComparison.Broken broken -> end(broken.ending());
        }
    }

    /** While the ring changes, a peer gives pages to new replicas alone. */
    private boolean isRefill() {
        ShardContext shard = repair.shard();
        PendingRepair owed =
                new PendingRepair(
                        common.partition(), common.peer(), PendingRepair.Reason.EMPTY_START);
        return shard.engine().owed().containsKey(owed) && !shard.rings().topology().isChanging();
    }

    private void copy(@Nullable Key after) {
        new PageFetch(repair.shard(), common, StoredRecord.MAX_COPIES, after, this::copied).start();
    }

    private void copied(PageFetch page) {
        for (int i = 0; i < page.changedHere(); i++) {
            repaired++;
            repair.shard().happened(Event.KEY_REPAIRED);
        }
        if (page.isWhole()) {
            page.pay(() -> copyOrCompare(page.resumeAfter()));
        } else {
            copyOrCompare(null);
        }
    }

    /**
     * The comparison alone decides, so it begins again however the copying ends; by another ring it
     * would prove nothing.
     */
    private void copyOrCompare(@Nullable Key resumeAfter) {
        if (!epoch.equals(repair.shard().epoch())) {
            end(Ending.REFUSED);
        } else if (resumeAfter == null) {
            start();
        } else {
            copy(resumeAfter);
        }
    }

    /** What a run is called back with may come before this returns. */
    private void nextRuns() {
        if (beginningRuns) {
            return;
        }
        beginningRuns = true;
        while (broken == null && runsInProgress < MAX_RUNS && !runs.isEmpty()) {
            LeafRun run = runs.remove();
            runsInProgress++;
            new DifferingKeys(repair, common, run, this::found).look();
        }
        beginningRuns = false;
        if (runsInProgress == 0 && !runsAreOver) {
            runsAreOver = true;
            if (broken != null) {
                end(broken);
            } else if (failedToRepair) {
                end(Ending.DIFFERENT);
            } else {
                lookAgain();
            }
        }
    }

    private void found(DifferingKeys run) {
        if (run.broken() != null) {
            broken = run.broken();
            runsInProgress--;
        } else if (run.keys().isEmpty()) {
            proceed(run);
        } else {
            toRepair.add(run);
            repair();
        }
        nextRuns();
    }

    private void proceed(DifferingKeys run) {
        if (broken == null && run.hasMore()) {
            run.look();
        } else {
            runsInProgress--;
        }
    }

    /** Repairs whatever all runs have found by now, then lets them go on. */
    private void repair() {
        if (inRepair.isEmpty() && !toRepair.isEmpty()) {
            inRepair = List.copyOf(toRepair);
            toRepair.clear();
            List<Key> keys = inRepair.stream().flatMap(run -> run.keys().stream()).toList();
            new KeyRepairBatch(repair, common.peer(), keys, this::repaired).start();
        }
    }

    private void repaired(KeyRepairBatch done) {
        repaired += done.repaired();
        falseRepairs += done.falseRepairs();
        absent += done.absent();
        if (absent > MAX_ABSENT) {
            broken = Ending.GARBAGE;
        }
        failedToRepair |= done.failed() > 0;
        List<DifferingKeys> over = inRepair;
        inRepair = List.of();
        over.forEach(this::proceed);
        repair();
        nextRuns();
    }

    private void lookAgain() {
        new TreeComparison(repair, common, () -> true, this::judge).start();
    }

    /** All keys are repaired: do the trees say so? */
    private void judge(TreeComparison.Result result) {
        if (!(result instanceof TreeComparison.Compared compared)) {
            end(Ending.VERIFIED);
        } else if (compared.isEqual()) {
            commit = compared.commit();
            askedAtNanos = compared.askedAtNanos();
            end(Ending.VERIFIED);
        } else {
            compared.leaves().retain(suspects);
            suspects = compared.leaves();
            if (suspects.isEmpty()) {
                end(Ending.VERIFIED);
            } else if (looksAfterwards++ == 0) {
                repair.shard().environment().after(PAUSE_NANOS, this::lookAgain);
            } else {
                runs.addAll(suspects.runs());
                rehashNext();
            }
        }
    }

    private void rehashNext() {
        LeafRun run = runs.poll();
        if (run == null) {
            end(Ending.VERIFIED);
            return;
        }
        // Both sides recompute the leaves. Neither is awaited for longer than the timeout.
        ShardContext shard = repair.shard();
        Set<NodeId> pending = new TreeSet<>(List.of(shard.self(), common.peer()));
        Consumer<NodeId> done =
                node -> {
                    if (pending.remove(node) && pending.isEmpty()) {
                        rehashNext();
                    }
                };
        new Call(shard, common.peer(), REHASH_TIMEOUT_NANOS)
                .send(
                        id ->
                                new RepairRequest.RehashLeaves(
                                        id, shard.epoch(), common.partition(), run),
                        _ -> done.accept(common.peer()),
                        _ -> done.accept(common.peer()));
        shard.environment().after(REHASH_TIMEOUT_NANOS, () -> done.accept(shard.self()));
        repair.rebuild().leaves(common.partition(), run, () -> done.accept(shard.self()));
    }

    private void end(Ending ending) {
        if (ending == Ending.GARBAGE) {
            repair.shard().happened(Event.EXCHANGE_MET_GARBAGE);
        }
        // The trees cannot be compared while they are rebuilt, and a ring change would wait for
        // that.
        if (isOutgrown && !repair.shard().rings().topology().isChanging()) {
            repair.rebuild().whole(common.partition());
        }
        listener.accept(new Result(ending, commit, askedAtNanos, repaired, falseRepairs));
    }
}
