package coterie.simulator.cluster;

import static coterie.simulator.cluster.PlainSender.NO_RESPONSE;

import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.simulator.cluster.PlainSender.Response;
import coterie.simulator.cluster.PlainWrite.Kind;
import coterie.storage.version.Attempt;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Sends a write until an attempt succeeds. The oracle learns only the last outcome, so it expects
 * the same as of a write that was sent once.
 */
final class PlainResends {

    private static final int MAX_ATTEMPTS = 3;

    /** Well below the age at which tombstones are purged. */
    private static final long MAX_DELAY_MILLIS = 3_000;

    private final PlainSender sender;
    private final PlainTimeline timeline;
    private final PlainOracle oracle;
    private final SplittableRandom random;
    private final boolean isEnabled;
    private final boolean omitsAttempt;
    private final boolean reusesId;

    /** The last two parameters plant faults. */
    PlainResends(
            PlainDraw draw,
            PlainSender sender,
            PlainOracle oracle,
            boolean omitsAttempt,
            boolean reusesId) {
        this.sender = sender;
        this.timeline = sender.timeline();
        this.oracle = oracle;
        this.random = new SplittableRandom(draw.scenario().seed() ^ 0x4E5E);
        // Last-write-wins allows neither maps nor resends.
        this.isEnabled = draw.allowsMaps();
        this.omitsAttempt = omitsAttempt;
        this.reusesId = reusesId;
    }

    boolean takes(Kind kind) {
        return isEnabled
                && (kind == Kind.PUT || kind == Kind.OVERWRITE || kind == Kind.ADD)
                && random.nextInt(3) == 0;
    }

    Response write(SimulatedProcess first, PutRequest put) {
        long id = reusesId ? 1 : random.nextLong();
        SimulatedProcess process = first;
        for (int number = 1; ; number++) {
            Attempt attempt = new Attempt(id, number);
            boolean isLast = number == MAX_ATTEMPTS;
            Response response =
                    send(
                            process,
                            omitsAttempt
                                    ? put
                                    : put.withOptions(put.options().withAttempt(attempt)),
                            !isLast && random.nextBoolean());
            sender.log(put.key(), "attempt " + attempt, response);
            if (response.outcome() instanceof WriteOutcome.Written
                    || response.outcome() instanceof WriteOutcome.Rejected) {
                if (number > 1) {
                    oracle.countResend();
                }
                return response;
            }
            List<SimulatedProcess> others = timeline.cluster.servingProcesses();
            if (isLast || others.isEmpty()) {
                return new Response(response.request(), NO_RESPONSE);
            }
            process = PlainDraw.pick(random, others);
        }
    }

    /** An abandoned attempt may reach its node long after the resend. */
    private Response send(SimulatedProcess process, PutRequest put, boolean isAbandoned) {
        return sender.send(
                        process,
                        put.key().bucket(),
                        null,
                        (store, listener) -> {
                            if (!isAbandoned) {
                                store.put(put, listener::accept);
                                return;
                            }
                            timeline.after(
                                    random.nextLong(
                                            PlainDraw.pick(
                                                    random, List.of(1L, 30L, MAX_DELAY_MILLIS))),
                                    () -> {
                                        if (process.isServing()) {
                                            store.put(put, _ -> {});
                                        }
                                    });
                            timeline.after(random.nextLong(20), () -> listener.accept(NO_RESPONSE));
                        })
                .get();
    }
}
