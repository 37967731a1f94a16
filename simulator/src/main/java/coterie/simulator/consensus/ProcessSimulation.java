package coterie.simulator.consensus;

import coterie.cluster.testkit.Network;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Runs named processes on the simulator's clock and network, for protocols that keep no log. */
final class ProcessSimulation {
    /** Limits the trace of large runs. Further messages are counted but not recorded. */
    private static final int MAX_STEPS = 1_000;

    private final VirtualTime time = new VirtualTime();
    private final Network network;
    private final Set<String> crashedProcesses = new TreeSet<>();
    private final List<ProtocolTrace.Step> steps = new ArrayList<>();
    private long messages;

    ProcessSimulation(long seed, double loss, long minDelayMillis, long maxDelayMillis) {
        network = new Network(time, new SplittableRandom(seed));
        network.setFaults(loss, loss / 2);
        network.setDelay(
                minDelayMillis * ConsensusScenario.MILLIS,
                maxDelayMillis * ConsensusScenario.MILLIS);
    }

    SplittableRandom random() {
        return network.random();
    }

    long millis() {
        return time.nanos() / ConsensusScenario.MILLIS;
    }

    long messages() {
        return messages;
    }

    void advanceMillis(long millis) {
        time.advanceMillis(millis);
    }

    /** Schedules a task for a process. It is skipped if the process is down when it is due. */
    void after(long millis, String process, Runnable task) {
        time.schedule(millis * ConsensusScenario.MILLIS, () -> runIfUp(process, task));
    }

    void send(String from, String to, String text, Runnable onArrival) {
        boolean lost = network.shouldDropNext() || crashedProcesses.contains(to);
        messages++;
        recordStep(from, to, lost, text);
        if (!lost) {
            network.deliver(() -> runIfUp(to, onArrival));
        }
    }

    private void runIfUp(String process, Runnable task) {
        if (!crashedProcesses.contains(process)) {
            task.run();
        }
    }

    void crash(String process) {
        recordAction(process, "crashes");
        crashedProcesses.add(process);
    }

    void restart(String process) {
        recordAction(process, "starts");
        crashedProcesses.remove(process);
    }

    void recordAction(String process, String text) {
        recordStep(process, null, false, text);
    }

    private void recordStep(String from, @Nullable String to, boolean lost, String text) {
        if (steps.size() < MAX_STEPS) {
            steps.add(ProtocolTrace.Step.at(time.nanos(), from, to, lost, text));
        }
    }

    ProtocolTrace toTrace(String title, List<String> lanes, String result) {
        return new ProtocolTrace(
                title, lanes, steps, List.of(ProtocolTrace.Step.untimed("", result)));
    }
}
