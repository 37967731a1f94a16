package coterie.simulator.consensus;

import coterie.replication.testkit.Network;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Runs named processes on the simulator's clock and network, for protocols that keep no log. */
final class ProcessSimulation {
    /** A run of a thousand nodes is counted, and not told. */
    private static final int MAX_STEPS = 1_000;

    private final VirtualTime time = new VirtualTime();
    private final Network network;
    private final Set<String> down = new TreeSet<>();
    private final List<ProtocolTrace.Step> steps = new ArrayList<>();
    private long messages;

    ProcessSimulation(long seed, double loss, long quickestMillis, long slowestMillis) {
        network = new Network(time, new SplittableRandom(seed));
        network.setFaults(loss, loss / 2);
        network.setDelay(
                quickestMillis * ConsensusScenario.MILLIS,
                slowestMillis * ConsensusScenario.MILLIS);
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

    void pass(long millis) {
        time.pass(millis);
    }

    /** A timer of a process, which is void if that is down then. */
    void after(long millis, String who, Runnable task) {
        time.later(millis * ConsensusScenario.MILLIS, () -> ifUp(who, task));
    }

    void send(String from, String to, String text, Runnable arrival) {
        boolean lost = network.drops() || down.contains(to);
        messages++;
        step(from, to, lost, text);
        if (!lost) {
            network.deliver(() -> ifUp(to, arrival));
        }
    }

    private void ifUp(String who, Runnable task) {
        if (!down.contains(who)) {
            task.run();
        }
    }

    void crash(String who) {
        note(who, "crashes");
        down.add(who);
    }

    void restart(String who) {
        note(who, "starts");
        down.remove(who);
    }

    void note(String who, String text) {
        step(who, null, false, text);
    }

    private void step(String from, @Nullable String to, boolean lost, String text) {
        if (steps.size() < MAX_STEPS) {
            steps.add(ProtocolTrace.Step.at(time.nanos(), from, to, lost, text));
        }
    }

    ProtocolTrace play(String title, List<String> lanes, String ending) {
        return new ProtocolTrace(
                title, lanes, steps, List.of(ProtocolTrace.Step.untimed("", ending)));
    }
}
