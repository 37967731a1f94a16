package coterie.http.admin;

import static coterie.http.protocol.RequestRejectedException.conflict;

import coterie.http.admin.BackupAttempt.Step;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.telemetry.Meters;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles {@code /v1/node/backup} and related endpoints. Requests that read storage run one at a
 * time, each on its own thread. The steps of a cluster backup count as one such request.
 */
public final class BackupRoutes {

    /** Asks that the backup continues when writes need its disk space. */
    public static final String PREFER_HEADER = "Coterie-Prefer-Backup";

    /** Names a download, so that its client can ask why it was cut off. */
    public static final String ID_HEADER = "Coterie-Backup-Id";

    private static final Logger LOG = LoggerFactory.getLogger(BackupRoutes.class);
    private static final String ATTEMPTS_PATH = "/v1/node/backups/";
    private static final Pattern ATTEMPT_ID = Pattern.compile("[A-Za-z0-9-]{1,64}");

    /** How long a new attempt waits for a cancelled one to release its snapshot. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(5);

    private final BackupSource source;
    private final Semaphore storagePermit = new Semaphore(1);
    private volatile @Nullable BackupAttempt latestAttempt;
    private volatile @Nullable Failure latestFailure;

    /** Why a backup has failed. */
    public record Failure(String id, String reason) {}

    public BackupRoutes(BackupSource source, Meters meters) {
        this.source = source;
        meters.gauge(
                "coterie.backup.last.timestamp.seconds",
                "When the last backup with this node's data completed; 0 if none",
                source::lastCompletionSeconds);
    }

    public void restoreConstraints(HttpExchange exchange) {
        exchange.sendJson(200, source.restoreConstraints());
    }

    public void buckets(HttpExchange exchange) {
        runExclusively(
                exchange,
                () -> {
                    BackupSource.Buckets buckets = source.buckets();
                    return () -> exchange.sendJson(200, buckets);
                });
    }

    public void backup(HttpExchange exchange) {
        boolean isPreferred = isPreferred(exchange);
        String id = UUID.randomUUID().toString();
        runExclusively(
                exchange,
                () -> {
                    try {
                        source.backUp(targetOf(exchange, id), isPreferred);
                    } catch (IOException e) {
                        recordFailure(id, e);
                        throw e;
                    }
                    source.recordCompletion();
                    return () -> finishDownload(exchange);
                });
    }

    private static boolean isPreferred(HttpExchange exchange) {
        return Objects.equals(HeaderValues.parseBoolean(exchange.headers(), PREFER_HEADER), true);
    }

    private void recordFailure(String id, IOException e) {
        latestFailure = new Failure(id, String.valueOf(e.getMessage()));
        if (e instanceof BackupAbortedException) {
            LOG.warn("{}", e.getMessage());
        }
    }

    /** A download that has begun can only be cut off, so its client asks here for the cause. */
    public void failure(HttpExchange exchange, RequestTarget target) {
        String id = attemptId(target);
        Failure failure = latestFailure;
        if (failure == null || !failure.id().equals(id)) {
            throw new RequestRejectedException(
                    Problem.of(
                            ProblemCode.NOT_FOUND,
                            "the backup " + id + " is not the latest that failed on this node"));
        }
        exchange.sendJson(200, failure);
    }

    /** Only its command knows whether a cluster backup was merged and stored. */
    public void complete(HttpExchange exchange) {
        exchange.runBlocking(Executors.callable(source::recordCompletion, 204), exchange::end);
    }

    private static BackupSource.Target targetOf(HttpExchange exchange, String id) {
        return abortCause ->
                new BufferedOutputStream(
                        new BackupResponseStream(exchange, id, abortCause),
                        HttpExchange.CHUNK_BYTES);
    }

    private static void finishDownload(HttpExchange exchange) {
        var _ = exchange.request().response().end();
        exchange.markFinished(200);
    }

    private void runExclusively(HttpExchange exchange, Callable<Runnable> work) {
        if (!storagePermit.tryAcquire()) {
            throw inProgress();
        }
        startThread(() -> {
            Runnable respond;
            try {
                respond = work.call();
            } catch (Exception e) {
                respond = () -> onFailure(exchange, e, Problem::notReady);
            } finally {
                storagePermit.release();
            }
            exchange.runOnEventLoop(respond);
        });
    }

    /** Starts an attempt. It replaces an earlier one, whose command may have died. */
    public synchronized void prepare(HttpExchange exchange, RequestTarget target) {
        String id = attemptId(target);
        boolean isPreferred = isPreferred(exchange);
        BackupAttempt previous = latestAttempt;
        if (previous != null && previous.id().equals(id)) {
            throw conflict("the backup " + id + " has already been prepared");
        }
        if (previous != null && !previous.cancel()) {
            throw inProgress();
        }
        BackupAttempt attempt = new BackupAttempt(id, exchange, BackupAttempt.IDLE_TIMEOUT);
        latestAttempt = attempt;
        startThread(() -> run(attempt, isPreferred));
    }

    private void run(BackupAttempt attempt, boolean isPreferred) {
        Consumer<HttpExchange> respond = BackupRoutes::finishDownload;
        try {
            if (!storagePermit.tryAcquire(RELEASE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
                throw inProgress();
            }
            try (PreparedBackup backup = source.prepare(attempt.id(), isPreferred)) {
                backup.write(targetOf(attempt.takeSnapshot(backup), attempt.id()));
            } catch (IOException e) {
                recordFailure(attempt.id(), e);
                throw e;
            } finally {
                storagePermit.release();
            }
        } catch (Exception e) {
            respond = exchange -> onFailure(exchange, e, reason -> conflict(reason).problem());
        }
        HttpExchange last = attempt.end();
        if (last != null) {
            Consumer<HttpExchange> response = respond;
            last.runOnEventLoop(() -> response.accept(last));
        }
    }

    public void pause(HttpExchange exchange, RequestTarget target) {
        offer(Step.PAUSE, exchange, target);
    }

    public void resume(HttpExchange exchange, RequestTarget target) {
        offer(Step.RESUME, exchange, target);
    }

    public void download(HttpExchange exchange, RequestTarget target) {
        offer(Step.DOWNLOAD, exchange, target);
    }

    private void offer(Step step, HttpExchange exchange, RequestTarget target) {
        String id = attemptId(target);
        BackupAttempt attempt = latestAttempt;
        if (attempt == null || !attempt.id().equals(id) || !attempt.offer(step, exchange)) {
            Failure failure = latestFailure;
            if (failure != null && failure.id().equals(id)) {
                throw conflict(failure.reason());
            }
            throw conflict(
                    "the backup %s is unknown, was cancelled, or does not expect a %s now"
                            .formatted(id, step.name().toLowerCase(Locale.ROOT)));
        }
    }

    public void cancel(HttpExchange exchange, RequestTarget target) {
        String id = attemptId(target);
        BackupAttempt attempt = latestAttempt;
        if (attempt != null && attempt.id().equals(id) && !attempt.cancel()) {
            throw inProgress();
        }
        exchange.end(204);
    }

    private static String attemptId(RequestTarget target) {
        var _ = target.parseAllowedParameters(Set.of());
        String id = target.path().substring(ATTEMPTS_PATH.length()).split("/", -1)[0];
        if (!ATTEMPT_ID.matcher(id).matches()) {
            throw RequestRejectedException.badRequest(
                    "the backup id '" + id + "' must be 1 to 64 letters, digits and hyphens");
        }
        return id;
    }

    private static void startThread(Runnable work) {
        Thread.ofPlatform().daemon().name("backup").start(work);
    }

    private static RequestRejectedException inProgress() {
        return conflict("a backup of this node is in progress");
    }

    /**
     * @param problem describes an {@link IOException}
     */
    private static void onFailure(
            HttpExchange exchange, Exception e, Function<String, Problem> problem) {
        if (e instanceof BackupAbortedException
                || (e instanceof IOException
                        && (exchange.isDone() || !exchange.request().response().headWritten()))) {
            exchange.sendProblem(problem.apply(String.valueOf(e.getMessage())));
        } else {
            exchange.handleFailure(e);
        }
    }
}
