package coterie.cli.backup;

import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.api.Retries;
import coterie.cli.api.TargetCluster;
import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupManifest.StoredFile;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.backup.store.VerifyingStream;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.environment.Backoff;
import coterie.document.ClusterDocument.Member;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.apache.commons.io.function.IORunnable;

/**
 * Runs a restore. It checks all targets and verifies all files before it changes anything, and
 * skips the files that an interrupted run has finished.
 */
final class ClusterRestore {

    private static final Duration BACKFILL_POLL_PAUSE = Duration.ofMillis(500);

    private final BackupStore store;
    private final BackupManifest manifest;
    private final RestoreSelection selection;
    private final Retries retries;

    /** The files that each target still needs. */
    private final Map<RestoreTarget, List<StoredFile>> pending = new LinkedHashMap<>();

    private final List<String> incompleteFiles = new ArrayList<>();

    /**
     * @param addsOnlyMissing whether the targets may have data, which is kept
     * @param allowsOpen whether protected data may become readable without an access token
     */
    record Options(
            boolean addsOnlyMissing,
            boolean restoresTokens,
            boolean allowsOpen,
            boolean allowsMissingMembers) {}

    ClusterRestore(
            BackupStore store,
            BackupManifest manifest,
            RestoreSelection selection,
            Backoff backoff) {
        this.store = store;
        this.manifest = manifest;
        this.selection = selection;
        this.retries = new Retries(backoff);
    }

    /**
     * @param work the parent of the restore's own directory
     */
    void run(TargetCluster cluster, Path work, Options options)
            throws IOException, InterruptedException {
        requireMembers(cluster, options.allowsMissingMembers());
        SafeguardRestore safeguards = new SafeguardRestore(cluster, manifest);
        if (!options.allowsOpen() && !options.restoresTokens()) {
            safeguards.requireProtection(selection, "nothing was changed");
        }
        try (RestoreDirectory directory =
                new RestoreDirectory(work, manifest.id(), cluster.id(), selection)) {
            plan(cluster, directory, options);
            List<StoredFile> files = pending.values().stream().flatMap(List::stream).toList();
            int finished = selection.files().size() - files.size();
            if (finished > 0) {
                System.err.println(
                        "skipping %s that an earlier run has restored, according to %s"
                                .formatted(
                                        RestoreSelection.count(finished, "file"),
                                        directory.path()));
            }
            try {
                new BackupCheck(store, manifest).checkBytes(files);
            } catch (ProblemException e) {
                throw e.withSuffix("\nNothing was changed.");
            }
            repeat("access and fencing tokens", () -> safeguards.run(selection, options));
            prepare(cluster);
            load(directory, files.stream().mapToLong(StoredFile::bytes).sum());
            printSummary();
            directory.deleteProgress();
        }
    }

    private static void requireMembers(TargetCluster cluster, boolean allowsMissing) {
        List<String> missing =
                cluster.membersWithPartitions().stream()
                        .filter(member -> !member.reachable())
                        .map(Member::id)
                        .toList();
        if (!missing.isEmpty() && !allowsMissing) {
            throw new ProblemException(
                    "not-restored: these members are unreachable: "
                            + String.join(", ", missing)
                            + "; start them, or use --allow-missing");
        }
        if (!missing.isEmpty()) {
            System.err.println(
                    "coterie: warning: reads of less than a majority can miss restored keys until"
                            + " anti-entropy has repaired these members: "
                            + String.join(", ", missing));
        }
    }

    private void printSummary() {
        LeftOut keys = leftOut(false);
        LeftOut items = leftOut(true);
        LeftOut all = keys.plus(items);
        if (all.total() > 0) {
            System.err.println(
                    "left out: %s expired since the backup, %s kept with another value"
                            .formatted(all.expired(), all.kept()));
        }
        System.out.println("restored " + selection.summary(keys, items));
    }

    private LeftOut leftOut(boolean isTable) {
        return pending.keySet().stream()
                .filter(target -> target.entry().isTable() == isTable)
                .map(RestoreTarget::leftOut)
                .reduce(LeftOut.NONE, LeftOut::plus);
    }

    private void plan(TargetCluster cluster, RestoreDirectory directory, Options options)
            throws IOException {
        List<String> obstacles = new ArrayList<>();
        for (RestoreSelection.Entry entry : selection.entries()) {
            SavedProgress saved = new SavedProgress(directory.path(), "target-" + pending.size());
            RestoreTarget target =
                    entry.isTable()
                            ? new TableRestore(cluster, manifest, entry, saved, options)
                            : new BucketRestore(cluster, manifest, entry, saved, options);
            pending.put(target, entry.files());
            try {
                target.findObstacles()
                        .forEach(reason -> obstacles.add(entry.title() + ": " + reason));
                pending.put(
                        target,
                        entry.files().stream().filter(file -> !target.hasFile(file)).toList());
            } catch (ProblemException e) {
                if (!e.hasCode("forbidden")) {
                    throw e.withSuffix(" (" + entry.title() + ")");
                }
                obstacles.add(entry.title() + ": " + e.getMessage());
            }
        }
        if (!obstacles.isEmpty()) {
            throw new ProblemException(
                    "not-restored: nothing was changed, because of these targets:\n  "
                            + String.join("\n  ", obstacles)
                            + "\nTo restore beside existing data, use --as with --bucket or --table."
                            + "\nTo add to it, or to continue another machine's restore, use --only-missing."
                            + " Keys that were deleted since the backup then come back.");
        }
    }

    private void prepare(TargetCluster cluster) throws IOException {
        List<BucketRestore> withOwnN = new ArrayList<>();
        for (RestoreTarget target : pending.keySet()) {
            repeat(target.entry().title(), target::prepare);
            if (target instanceof BucketRestore bucket
                    && bucket.replicaCount() != BucketProperties.DEFAULT.n()) {
                withOwnN.add(bucket);
            }
        }
        if (!withOwnN.isEmpty()) {
            // A member that still had the default n would write to the wrong number of replicas.
            cluster.awaitOnEachMember(withOwnN.getLast()::hasProperties);
        }
        int members = cluster.membersWithPartitions().size();
        long capped =
                pending.keySet().stream()
                        .filter(target ->
                                target instanceof BucketRestore bucket
                                        && bucket.replicaCount() > members)
                        .count();
        if (capped > 0) {
            System.err.println(
                    "the cluster has %s, so n, r and w of %s are capped at %s until it grows"
                            .formatted(
                                    RestoreSelection.count(members, "member"),
                                    RestoreSelection.count(capped, "bucket"),
                                    members));
        }
    }

    private void load(RestoreDirectory directory, long totalBytes)
            throws IOException, InterruptedException {
        Progress progress = new Progress("restoring", totalBytes);
        List<RestoreTarget> loaded = new ArrayList<>();
        for (Map.Entry<RestoreTarget, List<StoredFile>> files : pending.entrySet()) {
            RestoreTarget target = files.getKey();
            boolean isComplete = true;
            for (StoredFile file : files.getValue()) {
                isComplete &= load(target, file, directory.fetch(store, file), progress);
            }
            // An incomplete table stays without global indexes, so that it can be loaded again.
            if (isComplete) {
                repeat(target.entry().title(), target::configure);
                loaded.add(target);
            }
        }
        for (RestoreTarget target : loaded) {
            awaitBackfill(target);
        }
        if (!incompleteFiles.isEmpty()) {
            throw new ProblemException(
                    "incomplete: everything was restored except for the lines rejected above:\n  "
                            + String.join("\n  ", incompleteFiles)
                            + Retries.RESUME_ADVICE);
        }
    }

    /** Returns whether all lines were stored. */
    private boolean load(RestoreTarget target, StoredFile file, Path copy, Progress progress)
            throws IOException {
        AtomicLong readBytes = new AtomicLong();
        LongConsumer onBytes =
                bytes -> {
                    readBytes.addAndGet(bytes);
                    progress.add(bytes);
                };
        Retries.Step<Long, IOException> load =
                () -> {
                    // Another attempt starts at the beginning of the file.
                    onBytes.accept(-readBytes.get());
                    try (InputStream in =
                            new VerifyingStream(
                                    Files.newInputStream(copy), file, copy.toString(), onBytes)) {
                        return target.load(file, in);
                    }
                };
        long stored = retry(target.entry().title(), load);
        if (stored != file.lines()) {
            incompleteFiles.add(
                    "the %s has %s of the %s lines of %s%s"
                            .formatted(
                                    target.entry().title(),
                                    stored,
                                    file.lines(),
                                    store.describe(file.name()),
                                    target.entry().isTable()
                                            ? ", and no global indexes or settings yet"
                                            : ""));
        }
        return stored == file.lines();
    }

    private void awaitBackfill(RestoreTarget target) throws IOException, InterruptedException {
        for (int poll = 0; !retry(target.entry().title(), target::isReady); poll++) {
            if (poll == 0) {
                System.err.println("waiting for the indexes of the " + target.entry().title());
            }
            Thread.sleep(BACKFILL_POLL_PAUSE);
        }
    }

    private void repeat(String title, IORunnable action) throws IOException {
        var _ =
                retry(
                        title,
                        () -> {
                            action.run();
                            return true;
                        });
    }

    /** A restore may take hours, so it outlasts overload and the restart of a node. */
    private <T> T retry(String title, Retries.Step<T, IOException> step) throws IOException {
        String subject = " (" + title + ")";
        try {
            return retries.run(step, subject, failure -> !failure.isNonRetryable());
        } catch (RequestException e) {
            throw e.withSuffix(subject + Retries.RESUME_ADVICE);
        }
    }
}
