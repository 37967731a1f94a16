package coterie.simulator.consensus;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.LogSlot;
import coterie.consensus.Voters;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.LogNode;
import coterie.ring.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Injects one failure after another into a consensus run for a limited time, while it keeps
 * proposing entries.
 */
final class ConsensusNemesis {

    private static final long TIMEOUT_NANOS = 1_500 * ConsensusScenario.MILLIS;

    private final ConsensusScenario scenario;
    private final ConsensusCluster cluster;
    private final ConsensusChecker checker;
    private final SplittableRandom random;
    private int commandCount;
    private int wipesLeft;
    private long lastWipeNanos;

    ConsensusNemesis(
            ConsensusScenario scenario,
            ConsensusCluster cluster,
            ConsensusChecker checker,
            SplittableRandom random) {
        this.scenario = scenario;
        this.cluster = cluster;
        this.checker = checker;
        this.random = random;
        this.wipesLeft = scenario.wipes();
        this.lastWipeNanos = -scenario.failurePhaseNanos();
    }

    void begin() {
        for (ConsensusHost host : cluster.hosts()) {
            host.setSyncTime(scenario.syncNanos(), false);
            boolean startsLate = random.nextInt(5) == 0;
            cluster.time.schedule(
                    startsLate ? random.nextLong(3_000 * ConsensusScenario.MILLIS) : 0,
                    host::start);
        }
        scheduleNextAction();
    }

    private void scheduleNextAction() {
        cluster.time.schedule(
                1 + random.nextLong(scenario.maxFailureIntervalNanos()),
                () -> {
                    if (cluster.time.nanos() < scenario.failurePhaseNanos()) {
                        ConsensusHost host = anyHost();
                        maybeTakeOver(host);
                        performRandomAction(host);
                        scheduleNextAction();
                    }
                });
    }

    private ConsensusHost anyHost() {
        List<ConsensusHost> hosts = cluster.hosts();
        return hosts.get(random.nextInt(hosts.size()));
    }

    /**
     * A takeover from a sick leader skips the pre-vote in Paxos. Without takeovers, the competing
     * leaders that put safety to the test would be rare.
     */
    private void maybeTakeOver(ConsensusHost host) {
        LogNode node = host.node();
        if (node != null && scenario.protocol() == LogProtocol.PAXOS && random.nextInt(4) == 0) {
            node.expireElectionTimeout(cluster.time.nanos());
        }
    }

    private void performRandomAction(ConsensusHost host) {
        switch (random.nextInt(16)) {
            case 0, 1 -> crash(host);
            case 2 -> host.pause(random.nextLong(2_500 * ConsensusScenario.MILLIS));
            case 3, 4 -> partitionRandomly();
            case 5, 6 -> cluster.partition(Set.of());
            case 7, 8 -> wipe(host);
            case 9, 10 -> host.propose(this::randomVoterChange, TIMEOUT_NANOS);
            case 11 -> host.confirmLeadership();
            default -> {
                for (int i = random.nextInt(4); i >= 0; i--) {
                    propose(host, TIMEOUT_NANOS);
                }
            }
        }
    }

    Entry.@Nullable Command propose(ConsensusHost host, long timeoutNanos) {
        LogNode node = host.node();
        if (node == null) {
            return null;
        }
        Entry.Command command =
                new Entry.Command(node.newProposalId(), Bytes.ofText("c" + commandCount++));
        checker.recordProposal(command);
        host.propose(_ -> command, timeoutNanos);
        return command;
    }

    private void crash(ConsensusHost host) {
        if (host.isUp()) {
            host.crash();
            long maxDowntimeMillis = random.nextBoolean() ? 20 : 2_000;
            cluster.time.schedule(
                    random.nextLong(maxDowntimeMillis * ConsensusScenario.MILLIS),
                    () -> {
                        host.start();
                        maybeTakeOver(host);
                    });
        }
    }

    private void partitionRandomly() {
        Set<NodeId> isolated = new TreeSet<>();
        for (NodeId member : cluster.members) {
            if (random.nextBoolean()) {
                isolated.add(member);
            }
        }
        cluster.partition(isolated);
    }

    /**
     * Wipes only one disk at a time, because a majority must remember its votes. An earlier wipe is
     * over once another host knows of the readmission. Never wipes in a cluster with a single
     * initial member, which would bootstrap a second log.
     */
    private void wipe(ConsensusHost host) {
        boolean cooldownElapsed = cluster.time.nanos() - lastWipeNanos > 2 * TIMEOUT_NANOS;
        boolean onlyInitialMember = scenario.initialMembers() == 1;
        Voters voters = voters(cluster.hosts().stream());
        if (wipesLeft > 0
                && !onlyInitialMember
                && cooldownElapsed
                && areDisksIntact(voters)
                && areDisksIntact(
                        voters(cluster.hosts().stream().filter(other -> !other.equals(host))))
                && voters.size() >= 3) {
            wipesLeft--;
            lastWipeNanos = cluster.time.nanos();
            host.crash();
            host.wipe();
            cluster.time.schedule(random.nextLong(1_000 * ConsensusScenario.MILLIS), host::start);
        }
    }

    /**
     * Whether every voter still has the disk that was admitted or, during bootstrap, no disk has
     * been wiped.
     */
    private boolean areDisksIntact(Voters voters) {
        return voters.isBootstrapping()
                ? lastWipeNanos < 0
                : voters.nodes().stream()
                        .allMatch(node -> {
                            DurableState disk = cluster.host(node).disk();
                            return disk != null && disk.incarnation() == voters.incarnationOf(node);
                        });
    }

    /** The voters according to the running node with the longest log. */
    private static Voters voters(Stream<ConsensusHost> hosts) {
        return hosts.filter(ConsensusHost::isUp)
                .map(ConsensusHost::node)
                .filter(node -> node != null && !node.isJoining())
                .max(Comparator.comparing(LogNode::nextSlot))
                .map(LogNode::voters)
                .orElse(Voters.EMPTY);
    }

    /**
     * Draws a different voter set from the members that the node knows, of the same size or with
     * two more or fewer. Returns null if the result is not valid.
     */
    private @Nullable Entry randomVoterChange(LogNode node) {
        if (node.isJoining() || !LogSlot.FIRST.isBefore(node.nextSlot())) {
            return null;
        }
        Voters before = node.voters();
        Voters after = before;
        int size = before.size() + 2 * (random.nextInt(3) - 1);
        if (random.nextBoolean()) {
            after = after.without(before.nodes().get(random.nextInt(before.size())));
        }
        for (NodeId member : cluster.members) {
            long incarnation = node.incarnationOf(member);
            if (!before.contains(member)
                    && incarnation != Voters.UNKNOWN_INCARNATION
                    && after.size() < size) {
                after = after.with(member, incarnation);
            }
        }
        boolean hasValidSize =
                after.size() == size && size >= Math.min(3, scenario.initialMembers());
        return hasValidSize && !after.equals(before)
                ? new Entry.ChangeVoters(node.newProposalId(), before, after)
                : null;
    }
}
