package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.metadata.Command;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.testkit.Seeds;
import coterie.node.Node;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.simulator.check.NamedValues;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every page of an export has the acknowledged writes, in each step of a ring change. */
class ExportSimulationTest {

    private static final int CHANGE_KINDS = 4;

    @Test
    @Tag("ci")
    void pagesAreCompleteDuringEachKindOfChange() {
        for (long seed = 1; seed <= CHANGE_KINDS; seed++) {
            new Run(seed).check();
        }
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void pagesAreCompleteForManySeeds() {
        for (long seed : Seeds.fromPropertyOrFirst(60)) {
            new Run(seed).check();
        }
    }

    /** Has neither hints nor regular repair, so that replicas stay different. */
    private static final class Run extends TwoRegions {

        private static final int KEYS = 60;
        private static final int MEMBERS = 5;
        private static final int MAX_ROUNDS = 2_000;
        private static final long REQUEST_NANOS = 200 * Scenario.MILLIS;
        private static final Member NEW_MEMBER = Member.of(new NodeId("m1"));

        private final long seed;
        private final SplittableRandom random;

        /** The number of the last acknowledged write of each key. */
        private final NavigableMap<String, Integer> acknowledged = new TreeMap<>();

        private final Set<Epoch> checkedEpochs = new HashSet<>();
        private int writeCount;

        Run(long seed) {
            super(
                    Scenario.forScript(seed, 0, 0, PlantedFault.NONE).withSize(MEMBERS, 1),
                    1,
                    new HintSettings(false, 60_000),
                    new RepairSettings(true, Long.MAX_VALUE / Scenario.MILLIS / 4, 15_000));
            this.seed = seed;
            this.random = new SplittableRandom(seed);
        }

        void check() {
            for (int i = 0; i < KEYS; i++) {
                write();
            }
            Epoch before = membership().epoch();
            begin();
            for (int round = 0;
                    membership().epoch().equals(before)
                            || membership().pendingChange() != null
                            || !membership().pendingDrops().isEmpty();
                    round++) {
                assertThat(round)
                        .as("seed %s: the rounds of the change", seed)
                        .isLessThan(MAX_ROUNDS);
                write();
                checkPage();
                checkPage();
                Epoch epoch = membership().epoch();
                for (int millis = random.nextInt(100);
                        millis > 0 && epoch.equals(membership().epoch());
                        millis--) {
                    advanceMillis(1);
                }
            }
            assertThat(checkedEpochs).as("seed %s: epochs with a page", seed).hasSizeGreaterThan(1);
        }

        private void begin() {
            Machine member = home.get(random.nextInt(MEMBERS));
            RingChange change =
                    switch ((int) (seed % CHANGE_KINDS)) {
                        case 0 -> new RingChange.Join(NEW_MEMBER);
                        case 1 -> new RingChange.Replace(member.id(), NEW_MEMBER, false);
                        case 2 -> new RingChange.Leave(member.id(), false);
                        default -> new RingChange.Remove(member.id(), false);
                    };
            if (change.treatsDepartingAsDead()) {
                member.declareDead();
            }
            Machine added =
                    change.subject().equals(NEW_MEMBER.id())
                            ? cluster.addMachine(NEW_MEMBER.id(), 2, random.split())
                            : null;
            if (added != null) {
                added.retire();
            }
            Command begin =
                    new Command.Begin(
                            change, added == null ? null : SimulatedCluster.address(added.id()));
            var _ = await(listener -> anyNode().propose(begin, TIMEOUT_NANOS, listener::accept));
            if (added != null) {
                added.reactivate();
            }
        }

        /** One node, which may be a replica, misses the write. */
        private void write() {
            String name = "k" + random.nextInt(KEYS);
            NodeId missing = home.get(random.nextInt(MEMBERS)).id();
            interceptor.dropFilter =
                    (to, message) -> to.equals(missing) && message instanceof WriteRequest<?>;
            PutRequest put =
                    new PutRequest(
                                    key(name),
                                    NamedValues.create("" + ++writeCount, 0),
                                    null,
                                    null,
                                    null,
                                    null,
                                    REQUEST_NANOS)
                            .withOverwrite(true);
            if (await(listener -> anyNode().ordinaryKeys().put(put, listener::accept))
                    instanceof WriteOutcome.Written) {
                acknowledged.put(name, writeCount);
            }
            interceptor.dropFilter = (_, _) -> false;
        }

        /** A page may fail, but must not lack a write unless it says so. */
        private void checkPage() {
            String after = "k" + random.nextInt(KEYS);
            ListRequest request =
                    new ListRequest(
                                    key(after).bucket(),
                                    new byte[0],
                                    after.getBytes(UTF_8),
                                    random.nextInt(1, 9),
                                    null,
                                    null,
                                    REQUEST_NANOS)
                            .forExport();
            if (!(await(listener -> anyNode().ordinaryKeys().list(request, listener::accept))
                    instanceof ListOutcome.Listed page)) {
                return;
            }
            checkedEpochs.add(membership().epoch());
            List<String> names = page.keys().stream().map(name -> new String(name, UTF_8)).toList();
            byte[] next = page.next();
            NavigableMap<String, Integer> expected =
                    next == null
                            ? acknowledged.tailMap(after, false)
                            : acknowledged.subMap(after, false, new String(next, UTF_8), true);
            if (!page.isPartial()) {
                assertThat(names)
                        .as("seed %s: the keys after %s", seed, after)
                        .containsAll(expected.keySet());
            }
            for (int i = 0; i < names.size(); i++) {
                checkValue(names.get(i), page.values().isEmpty() ? null : page.values().get(i));
            }
        }

        private void checkValue(String name, ReadOutcome.@Nullable Read listed) {
            GetRequest get = new GetRequest(key(name), null, null, null, null, REQUEST_NANOS);
            Object outcome =
                    listed != null
                            ? listed
                            : await(listener ->
                                    anyNode().ordinaryKeys().exportKey(get, listener::accept));
            if (outcome instanceof ReadOutcome.Read read
                    && !read.isPartial()
                    && acknowledged.containsKey(name)) {
                assertThat(read.siblings().values())
                        .map(sibling -> Integer.parseInt(NamedValues.nameOf(sibling.value())))
                        .as(
                                "seed %s: the writes of %s, whose last is %s",
                                seed, name, acknowledged.get(name))
                        .anyMatch(number -> number >= acknowledged.get(name));
            }
        }

        private Node anyNode() {
            List<SimulatedProcess> serving = cluster.servingProcesses();
            return serving.get(random.nextInt(serving.size())).node();
        }

        private Membership membership() {
            return cluster.metadataChecker().latestMetadata().membership();
        }
    }
}
