package coterie.simulator.cluster;

import coterie.cluster.testkit.FakeEnvironment;
import coterie.simulator.check.TracedScheduler;
import java.util.SplittableRandom;

/**
 * A shard's environment in the cluster simulation, with its machine's clocks and planted faults.
 */
final class SimulatedEnvironment extends FakeEnvironment {

    private final TracedScheduler scheduler;
    private final SimulatedProcess process;
    private final SimulatedMailbox mailbox;

    private final String timerName;

    SimulatedEnvironment(
            TracedScheduler scheduler,
            SimulatedProcess process,
            SimulatedMailbox mailbox,
            SplittableRandom random,
            String name) {
        super(scheduler.time(), random, process::send);
        this.scheduler = scheduler;
        this.process = process;
        this.mailbox = mailbox;
        this.timerName = name + " timer";
    }

    @Override
    public long nanos() {
        return process.clockNanos();
    }

    @Override
    public long wallMillis() {
        return process.machine().wallMillis();
    }

    @Override
    protected void scheduleTimer(long delayNanos, OneShotTimer timer) {
        if (process.faults().shouldDropTimer(delayNanos)) {
            return;
        }
        scheduler.after(
                process.machine()
                        .clock()
                        .toRealNanos(process.faults().alterTimerDelayNanos(delayNanos)),
                timerName,
                () -> {
                    if (timer.isPending() && process.isAlive()) {
                        mailbox.post(timer);
                    }
                });
    }
}
