package coterie.cli.transfer.lines;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.records.BatchClient;
import coterie.cli.records.ExportLine;
import coterie.cli.transfer.lines.LineWriters.PendingLine;
import coterie.http.protocol.PercentEncoding;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;

/** Stores the imported lines that have one plain value in batches. Thread-safe. */
final class BatchImport {

    /** Each batch has up to 128 requests in flight at its node. */
    private static final int MAX_CONCURRENT = 4;

    /** Notified of each line that needs no further request. */
    interface OutcomeListener {
        void onDone(PendingLine line, boolean wasWritten);

        void onFailure(PendingLine line, RuntimeException cause);
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Write(PendingLine line, String path, byte[] request) {}

    private final ImportTarget target;
    private final BatchClient batches;
    private final OutcomeListener listener;
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT);

    BatchImport(ImportTarget target, OutcomeListener listener) {
        this.target = target;
        this.batches = new BatchClient(target.client());
        this.listener = listener;
    }

    /**
     * Stores lines of different keys.
     *
     * @param writeContexts the contexts of earlier writes, by path
     * @return the lines that must be stored one by one: strong keys, siblings, maps, and all that
     *     were rejected
     */
    List<PendingLine> store(List<PendingLine> group, Map<String, String> writeContexts) {
        List<PendingLine> batchable =
                group.stream()
                        .filter(pending -> !pending.line().isStrong())
                        .filter(pending ->
                                pending.line().siblings().size() == 1
                                        && !OrdinaryImport.isMap(
                                                pending.line().siblings().getFirst()))
                        .toList();
        if (batchable.size() < 2 || target.space() == KeySpacePath.STRONG) {
            return group;
        }
        Set<Long> handled = new HashSet<>();
        permits.acquireUninterruptibly();
        try {
            store(batchable, writeContexts, handled);
        } finally {
            permits.release();
        }
        return group.stream().filter(pending -> !handled.contains(pending.recordIndex())).toList();
    }

    private void store(
            List<PendingLine> lines, Map<String, String> writeContexts, Set<Long> handled) {
        List<Write> writes = new ArrayList<>();
        for (PendingLine line : lines) {
            ExportLine.ImportValue value = line.line().siblings().getFirst();
            String path = path(line);
            String context = writeContexts.get(path);
            writes.add(
                    new Write(
                            line,
                            path,
                            BatchClient.encodeImport(
                                    target.bucket(), key(line), context, value, target.mode())));
        }
        WriteBatch batch = new WriteBatch(writes, writeContexts);
        try {
            var _ =
                    target.client()
                            .resending(
                                    "POST", ApiClient.BATCH_TARGET, target.headers(), batch::send);
        } catch (RequestException e) {
            batch.pending.forEach(write -> handled.add(write.line().recordIndex()));
            listener.onFailure(batch.pending.getFirst().line(), e);
        }
        batch.done.forEach(line -> handled.add(line.recordIndex()));
    }

    /**
     * The writes of one group. A rejected write is left to a single request. But one that may have
     * taken effect is resent in this batch, because only that cancels the earlier attempt.
     */
    private final class WriteBatch {

        private final Map<String, String> writeContexts;
        private final List<PendingLine> done = new ArrayList<>();
        private List<Write> pending;
        private boolean hasBeenSent;

        WriteBatch(List<Write> writes, Map<String, String> writeContexts) {
            this.pending = writes;
            this.writeContexts = writeContexts;
        }

        /** Throws unless no write is pending afterwards. */
        boolean send(Map<String, String> headers) {
            boolean isResend = hasBeenSent;
            hasBeenSent = true;
            List<BatchClient.Result> results =
                    batches.write(pending.stream().map(Write::request).toList(), headers, isResend);
            List<Write> failed = new ArrayList<>();
            ProblemException failure = null;
            for (int i = 0; i < results.size(); i++) {
                BatchClient.Result result = results.get(i);
                PendingLine line = pending.get(i).line();
                target.warnIfPartial(result.isPartial());
                if (result.status() == 201 || result.status() == 204) {
                    if (result.context() != null) {
                        writeContexts.put(pending.get(i).path(), result.context());
                    }
                    done.add(line);
                    listener.onDone(line, result.status() == 201);
                } else if (result.status() == 412) {
                    done.add(line);
                    listener.onFailure(line, new ImportedLine.ValueKeptException());
                } else if (result.status() >= 500 || (isResend && result.status() == 429)) {
                    failed.add(pending.get(i));
                    // An unknown outcome takes precedence, so that the next attempt cancels it.
                    failure = failure == null || failure.isOverload() ? result.problem() : failure;
                }
            }
            pending = failed;
            if (failure != null) {
                throw failure;
            }
            return true;
        }
    }

    private static String key(PendingLine pending) {
        return PercentEncoding.encode(pending.line().key());
    }

    private String path(PendingLine pending) {
        return target.space().path(target.bucket(), pending.line().key());
    }
}
