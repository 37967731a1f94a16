package coterie.cli.transfer;

import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.api.UnreachableException;
import coterie.cli.records.Batches;
import coterie.cli.records.ObjectLine;
import coterie.cli.transfer.LineWriters.Pending;
import coterie.http.edge.PercentEncoding;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;

/**
 * Stores imported lines with three batches: one reads their keys, one writes the values that
 * differ, and one looks for the duplicates of an overlapping import. Thread-safe.
 */
final class BatchImport {

    /** Each batch has up to 64 requests in flight at its node. */
    private static final int MAX_CONCURRENT = 4;

    /** Hears of each line that needs no further request. */
    interface Progress {
        void done(Pending line, boolean wasWritten);

        void failed(Pending line, RuntimeException cause);
    }

    private final ImportedLine.Target target;
    private final Batches batches;
    private final Progress progress;
    private final Semaphore turns = new Semaphore(MAX_CONCURRENT);

    BatchImport(ImportedLine.Target target, Progress progress) {
        this.target = target;
        this.batches = new Batches(target.client());
        this.progress = progress;
    }

    /**
     * Stores lines of different keys.
     *
     * @param written the contexts of earlier writes, by path
     * @return the lines that must be stored one by one: strong keys, siblings, maps, and all that
     *     were rejected
     */
    List<Pending> store(List<Pending> group, Map<String, String> written) {
        List<Pending> simple =
                group.stream()
                        .filter(pending ->
                                pending.line().wanted().size() == 1 && !pending.line().hasMap())
                        .toList();
        if (simple.size() < 2 || target.space() == KeySpacePath.STRONG || !batches.isAvailable()) {
            return group;
        }
        Set<Long> done = new HashSet<>();
        turns.acquireUninterruptibly();
        try {
            store(simple, written, done);
        } finally {
            turns.release();
        }
        return group.stream().filter(pending -> !done.contains(pending.place())).toList();
    }

    private void store(List<Pending> lines, Map<String, String> written, Set<Long> done) {
        List<Pending> changed = new ArrayList<>();
        List<byte[]> writes = new ArrayList<>();
        Iterator<Pending> read = lines.iterator();
        batches.read(
                lines.stream()
                        .map(line ->
                                Batches.request(
                                        "get",
                                        target.bucket(),
                                        key(line),
                                        written.get(path(line)),
                                        null))
                        .toList(),
                target.readHeaders(),
                held -> {
                    Pending line = read.next();
                    if (!held.isFound() && held.status() != 404) {
                        return true;
                    }
                    if (ImportedLine.isIn(
                            target, held.status(), held.line(), line.line().wanted())) {
                        done.add(line.place());
                        progress.done(line, false);
                    } else {
                        ObjectLine.Restored value = line.line().wanted().getFirst();
                        changed.add(line);
                        writes.add(
                                Batches.request(
                                        value.bytes() == null ? "delete" : "put",
                                        target.bucket(),
                                        key(line),
                                        held.context(),
                                        value));
                    }
                    return true;
                });
        List<Batches.Result> results;
        try {
            results = batches.write(writes, target.writeHeaders());
        } catch (ProblemException | UnreachableException e) {
            progress.failed(changed.getFirst(), e);
            return;
        }
        List<Pending> stored = new ArrayList<>();
        for (int i = 0; i < results.size(); i++) {
            Batches.Result result = results.get(i);
            if (result.status() == 204 && result.context() != null) {
                written.put(path(changed.get(i)), result.context());
                done.add(changed.get(i).place());
                progress.done(changed.get(i), true);
                stored.add(changed.get(i));
            } else if (result.status() >= 500) {
                done.add(changed.get(i).place());
                progress.failed(changed.get(i), result.problem());
            }
        }
        mergeDuplicates(stored, written);
    }

    private void mergeDuplicates(List<Pending> stored, Map<String, String> written) {
        List<Pending> suspects = new ArrayList<>();
        Iterator<Pending> unread = stored.iterator();
        batches.read(
                stored.stream()
                        .map(line -> Batches.request("get", target.bucket(), key(line), null, null))
                        .toList(),
                target.readHeaders(),
                held -> {
                    Pending line = unread.next();
                    if (held.status() != 200 && held.status() != 404) {
                        suspects.add(line);
                    }
                    return true;
                });
        unread.forEachRemaining(suspects::add);
        for (Pending line : suspects) {
            try {
                line.line().mergeDuplicates(target, written);
            } catch (ProblemException | UnreachableException e) {
                progress.failed(line, e);
                return;
            }
        }
    }

    private static String key(Pending pending) {
        return PercentEncoding.encode(pending.line().key());
    }

    private String path(Pending pending) {
        return target.space().path(target.bucket(), pending.line().key());
    }
}
