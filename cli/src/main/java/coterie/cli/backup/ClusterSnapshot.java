package coterie.cli.backup;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.api.UnreachableException;
import coterie.config.FileProblem;
import coterie.http.admin.PreparedBackup.Status;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One attempt to take the backups of all members at one instant.
 *
 * <p>No member is resumed before all have paused, and each confirms that it was still paused when
 * it was resumed. So there was a moment at which all were paused, and the backups show what a power
 * failure at that moment would have left.
 */
final class ClusterSnapshot implements AutoCloseable {

    /** A node ends its pause long before this, so a later response is useless. */
    private static final Duration PAUSE_TIMEOUT = Duration.ofSeconds(2);

    private final String id = UUID.randomUUID().toString();
    private final SortedMap<String, ApiClient> members;
    private final long epoch;
    private final Map<String, String> headers;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private long rows;
    private boolean isDownloaded;

    /** Thrown for a failure that a new attempt may avoid. */
    static final class FailedAttemptException extends Exception {
        private static final long serialVersionUID = 1L;

        private final transient SortedMap<String, String> failures;
        private final transient SortedMap<String, String> lateMembers;

        /** Both maps have a cause for each member. */
        FailedAttemptException(
                SortedMap<String, String> failures, SortedMap<String, String> lateMembers) {
            super(describe(failures, lateMembers));
            this.failures = failures;
            this.lateMembers = lateMembers;
        }

        /** The members that did not pause in time, each with the cause. */
        SortedMap<String, String> lateMembers() {
            return lateMembers;
        }

        private static String describe(Map<String, String> failures, Map<String, String> late) {
            return Stream.concat(failures.entrySet().stream(), late.entrySet().stream())
                    .map(member -> member.getKey() + ": " + member.getValue())
                    .distinct()
                    .collect(Collectors.joining("; "));
        }
    }

    /**
     * @param members a client for each participant, by its id
     * @param epoch the epoch in which these are the members
     * @param headers the options of the backup
     */
    ClusterSnapshot(SortedMap<String, ApiClient> members, long epoch, Map<String, String> headers) {
        this.members = members;
        this.epoch = epoch;
        this.headers = headers;
    }

    /** Returns about how long writes were paused. */
    Duration take() throws FailedAttemptException {
        SortedMap<String, ApiClient> impatient = new TreeMap<>(members);
        impatient.replaceAll((_, client) -> client.withTimeout(PAUSE_TIMEOUT));
        var _ = step(members, "prepare", (_, _) -> {});
        PauseTimes times = new PauseTimes();
        long startNanos = System.nanoTime();
        try {
            var _ = step(impatient, "pause", times::addPause);
        } catch (FailedAttemptException e) {
            SortedMap<String, String> late = times.beyondLimitWithout(e.failures.keySet());
            late.putAll(e.failures);
            throw new FailedAttemptException(e.failures, late);
        }
        try {
            rows =
                    step(impatient, "resume", times::addResume).stream()
                            .mapToLong(Status::rows)
                            .sum();
        } catch (FailedAttemptException e) {
            throw new FailedAttemptException(e.failures, times.late());
        }
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    private List<Status> step(
            SortedMap<String, ApiClient> clients, String name, BiConsumer<String, Duration> onTime)
            throws FailedAttemptException {
        return onAll(
                clients,
                (member, client) -> {
                    long startNanos = System.nanoTime();
                    ApiClient.ApiResponse response;
                    try {
                        response = client.request("POST", path() + "/" + name, headers, null);
                    } finally {
                        onTime.accept(member, Duration.ofNanos(System.nanoTime() - startNanos));
                    }
                    Status status = response.as(Status.class);
                    if (!member.equals(status.node()) || status.epoch() != epoch) {
                        throw new ProblemException(
                                "expected %s in epoch %s, but %s responded in epoch %s"
                                        .formatted(member, epoch, status.node(), status.epoch()));
                    }
                    return status;
                });
    }

    /**
     * Downloads and verifies the backups.
     *
     * @throws IOException if a file cannot be written
     */
    List<Path> download(Path directory) throws FailedAttemptException, IOException {
        Progress progress = new Progress("downloading " + members.size() + " node backups", rows);
        try {
            List<Path> files =
                    onAll(
                            members,
                            (member, client) -> download(member, client, directory, progress));
            isDownloaded = true;
            return files;
        } catch (UncheckedIOException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private Path download(String member, ApiClient client, Path directory, Progress progress) {
        Path file = directory.resolve(member + ".zip");
        try (OutputStream out = new WorkFileOutput(file);
                BackupDownload download = new BackupDownload(client, path(), headers, out)) {
            var _ = download.copyAndVerify(() -> progress.add(1));
            return file;
        } catch (IOException e) {
            throw new UnreachableException(FileProblem.reason(e), e);
        }
    }

    /** Runs the request for all members at once, and returns when all have ended. */
    private <T> List<T> onAll(
            SortedMap<String, ApiClient> clients, BiFunction<String, ApiClient, T> request)
            throws FailedAttemptException {
        SortedMap<String, CompletableFuture<T>> running = new TreeMap<>();
        clients.forEach((member, client) ->
                running.put(
                        member,
                        CompletableFuture.supplyAsync(
                                () -> request.apply(member, client), threads)));
        List<T> results = new ArrayList<>();
        SortedMap<String, String> failures = new TreeMap<>();
        for (Map.Entry<String, CompletableFuture<T>> member : running.entrySet()) {
            try {
                results.add(member.getValue().get());
            } catch (InterruptedException _) {
                throw new CancellationException("interrupted");
            } catch (ExecutionException e) {
                Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
                switch (cause) {
                    case ProblemException problem when problem.isAccessDenied() -> throw problem;
                    case RequestException _ ->
                            failures.put(member.getKey(), String.valueOf(cause.getMessage()));
                    case RuntimeException other -> throw other;
                    default -> throw new CompletionException(cause);
                }
            }
        }
        if (!failures.isEmpty()) {
            throw new FailedAttemptException(failures, new TreeMap<>());
        }
        return results;
    }

    private String path() {
        return "/v1/node/backups/" + id;
    }

    /** After a failure, resumes the members and releases their snapshots before they time out. */
    @Override
    public void close() {
        try {
            if (!isDownloaded) {
                var _ =
                        onAll(
                                members,
                                (_, client) ->
                                        client.withTimeout(PAUSE_TIMEOUT)
                                                .request("DELETE", path(), Map.of(), null));
            }
        } catch (FailedAttemptException _) {
            // A member that cannot be reached cancels the attempt by itself.
        } finally {
            // Ends the downloads that are still running.
            threads.shutdownNow();
            threads.close();
        }
    }
}
