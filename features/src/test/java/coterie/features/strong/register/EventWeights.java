package coterie.features.strong.register;

import coterie.features.strong.register.RegisterFault.Profile;
import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;

/** The relative frequency of each event in a profile of the register simulation. */
final class EventWeights {

    /** The possible steps of a schedule. */
    enum ScheduleEvent {
        DELIVER_MESSAGE,
        REQUEST,
        IMMEDIATE_REQUEST,
        INTERRUPTED_REQUEST,
        ROUND_TIMEOUT,
        READ_TIMEOUT,
        SEND_COPY,
        CRASH,
        RESTART,
        SNAPSHOT,
        BEGIN_RING_CHANGE,
        ADVANCE_RING_CHANGE,
        CANCEL_RING_CHANGE,
        ADVANCE_EPOCH,
        FETCH,
        LOSE_DISK,
        REGISTER_NEW_DISK,
        CORRUPT,
        PURGE_TOMBSTONE,
        PURGE_PROMISE
    }

    private final Map<ScheduleEvent, Double> weights = new EnumMap<>(ScheduleEvent.class);

    EventWeights(Profile profile) {
        with(ScheduleEvent.DELIVER_MESSAGE, 60)
                .with(ScheduleEvent.REQUEST, 7)
                .with(ScheduleEvent.IMMEDIATE_REQUEST, 5);
        with(ScheduleEvent.INTERRUPTED_REQUEST, 3)
                .with(ScheduleEvent.ROUND_TIMEOUT, 3)
                .with(ScheduleEvent.READ_TIMEOUT, 1);
        switch (profile) {
            case PLAIN, BUSY, READS -> {}
            case COPIES -> with(ScheduleEvent.SEND_COPY, 6);
            case CRASH ->
                    withCrashes(4, 8)
                            .with(ScheduleEvent.SNAPSHOT, 1)
                            .with(ScheduleEvent.SEND_COPY, 1);
            case RING ->
                    withRingChanges(2, 6, 8)
                            .with(ScheduleEvent.CANCEL_RING_CHANGE, .3)
                            .with(ScheduleEvent.SEND_COPY, 1);
            case RING_CRASH ->
                    withRingChanges(2, 6, 8).withCrashes(4, 8).with(ScheduleEvent.SEND_COPY, 1);
            case RESIZE ->
                    withRingChanges(3, 8, 10)
                            .with(ScheduleEvent.CANCEL_RING_CHANGE, .3)
                            .with(ScheduleEvent.SEND_COPY, 1);
            case REJOIN ->
                    withRingChanges(4, 10, 12)
                            .with(ScheduleEvent.CANCEL_RING_CHANGE, .3)
                            .with(ScheduleEvent.SEND_COPY, 1)
                            .with(ScheduleEvent.PURGE_TOMBSTONE, 4);
            case WIPE ->
                    with(ScheduleEvent.LOSE_DISK, 2)
                            .with(ScheduleEvent.REGISTER_NEW_DISK, 6)
                            .with(ScheduleEvent.FETCH, 8)
                            .with(ScheduleEvent.CORRUPT, 1)
                            .with(ScheduleEvent.SEND_COPY, 1)
                            .with(ScheduleEvent.SNAPSHOT, 1.5)
                            .with(ScheduleEvent.ADVANCE_EPOCH, 1);
            case PURGE ->
                    with(ScheduleEvent.PURGE_TOMBSTONE, 6)
                            .with(ScheduleEvent.SEND_COPY, 2)
                            .with(ScheduleEvent.PURGE_PROMISE, 1);
            case ALL_FAILURES ->
                    withRingChanges(2, 7, 12)
                            .withCrashes(1, 4)
                            .with(ScheduleEvent.CANCEL_RING_CHANGE, .3)
                            .with(ScheduleEvent.SEND_COPY, 2)
                            .with(ScheduleEvent.LOSE_DISK, 1.5)
                            .with(ScheduleEvent.REGISTER_NEW_DISK, 6)
                            .with(ScheduleEvent.CORRUPT, .5)
                            .with(ScheduleEvent.PURGE_TOMBSTONE, 4)
                            .with(ScheduleEvent.PURGE_PROMISE, .5);
        }
    }

    private EventWeights with(ScheduleEvent event, double weight) {
        weights.put(event, weight);
        return this;
    }

    private EventWeights withCrashes(double crash, double restart) {
        return with(ScheduleEvent.CRASH, crash).with(ScheduleEvent.RESTART, restart);
    }

    private EventWeights withRingChanges(double begin, double step, double fetch) {
        return with(ScheduleEvent.BEGIN_RING_CHANGE, begin)
                .with(ScheduleEvent.ADVANCE_RING_CHANGE, step)
                .with(ScheduleEvent.FETCH, fetch)
                .with(ScheduleEvent.ADVANCE_EPOCH, 3);
    }

    boolean has(ScheduleEvent event) {
        return weights.containsKey(event);
    }

    ScheduleEvent choose(SplittableRandom random) {
        double total = weights.values().stream().mapToDouble(weight -> weight).sum();
        double remaining = random.nextDouble(total);
        for (Map.Entry<ScheduleEvent, Double> entry : weights.entrySet()) {
            remaining -= entry.getValue();
            if (remaining < 0) {
                return entry.getKey();
            }
        }
        return ScheduleEvent.DELIVER_MESSAGE;
    }
}
