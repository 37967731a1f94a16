package coterie.simulator.cluster;

import coterie.replication.testkit.FakeEnvironment;
import java.util.SplittableRandom;

/**
 * A shard's environment in the cluster simulation, with its machine's clocks and planted faults.
 */
final class SimulatedEnvironment extends FakeEnvironment {

    private final TracedScheduler schedule;
    private final SimulatedProcess process;
    private final SimulatedMailbox mailbox;

    private final String timerName;

    SimulatedEnvironment(
            TracedScheduler schedule,
            SimulatedProcess process,
            SimulatedMailbox mailbox,
            SplittableRandom random,
            String name) {
        super(schedule.time(), random, process::send);
        this.schedule = schedule;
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
    protected void schedule(long delayNanos, OneShot timer) {
        if (process.sabotage().losesTimer(delayNanos)) {
            return;
        }
        schedule.after(
                process.machine().clock().realNanos(process.sabotage().timerNanos(delayNanos)),
                timerName,
                () -> {
                    if (timer.isPending() && process.isAlive()) {
                        mailbox.post(timer);
                    }
                });
    }
}
