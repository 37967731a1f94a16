package coterie.cli.endtoend.clients;

import static coterie.cli.endtoend.clients.LawCluster.assertNoViolations;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.endtoend.clients.LawCluster.Call;
import coterie.cli.endtoend.clients.LawCluster.Trial;
import coterie.cli.endtoend.clients.LawDriver.Result;
import coterie.cli.endtoend.clients.OptionLaw.StaleFence;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import coterie.ring.property.Property;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks two laws for every call of the three clients, on real nodes. A call that can share its
 * requests also runs with multiplexed ones. The long part {@code properties} runs all cases. {@code
 * -Dcalls=REGEX} selects calls such as {@code python: bucket.add, shared}.
 */
@Tag("ci")
@Tag("properties")
class ClientLawsTest {

    private static final String SELECTED = ".*(" + System.getProperty("calls", "") + ").*";

    @TempDir private static Path directory;

    private static final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private static final List<LawDriver> drivers = new ArrayList<>();
    private static final List<Call> calls = new ArrayList<>();
    private static LawCluster cluster;

    @BeforeAll
    static void installClientsAndStartNodes() throws Exception {
        ClientShell shell = new ClientShell(directory, Map.of());
        shell.assumeToolsAreInstalled();
        CompletableFuture<Void> installation =
                CompletableFuture.runAsync(
                        () -> shell.assertSucceeds(ClientShell.INSTALL + "tsc laws.ts"));
        EmbeddedCluster nodes =
                new EmbeddedCluster(directory.resolve("data"), 3, new SettingSources());
        resources.push(nodes);
        cluster = new LawCluster(nodes.awaitClusterId().localCluster().urls());
        resources.push(cluster);
        installation.join();
        drivers.add(new JavaLawDriver(false));
        drivers.add(new JavaLawDriver(true));
        drivers.add(new LawDriver.External("python", shell.command("exec \"$PYTHON\" laws.py")));
        drivers.add(new LawDriver.External("typescript", shell.command("exec node laws.js")));
        drivers.forEach(resources::push);
        drivers.forEach(driver -> calls.addAll(cluster.profile(driver)));
        calls.addAll(calls.stream().filter(Call::canShare).map(Call::sharing).toList());
        calls.removeIf(call -> !call.toString().matches(SELECTED));
    }

    @AfterAll
    static void stop() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @Test
    void everyPublicMethodIsCalledOrKnownToSendNothing() {
        assertThat(drivers)
                .allSatisfy(driver ->
                        assertThat(driver.unusedMethods()).as(driver.language()).isEmpty());
    }

    @Test
    void exactlyTheSharingCallsMultiplexTheirRequests() {
        assertNoViolations(
                LawCluster.concurrently(
                        calls.stream().filter(Call::canShare).toList(),
                        ClientLawsTest::checkSharing));
    }

    private static Optional<String> checkSharing(Call call) {
        Trial trial = cluster.new Trial(call);
        Result result = trial.run(trial.key.create(Map.of()), trial::forward);
        List<Boolean> areMultiplexed =
                trial.exchanges().stream().map(each -> each.reply().envelope() != null).toList();
        return result.error() == null && !areMultiplexed.contains(!call.shares())
                ? Optional.empty()
                : Optional.of(call + " | " + result + " | multiplexed: " + areMultiplexed);
    }

    @Test
    void aResendIsInvisible() {
        List<ResendLaw> cases = new ArrayList<>();
        Random random = new Random(1);
        calls.forEach(call -> cases.addAll(share(ResendLaw.casesOf(cluster, call), random)));

        assertNoViolations(
                LawCluster.concurrently(cases, ResendLaw::check).stream()
                        .flatMap(List::stream)
                        .toList());
    }

    @Test
    void everyOptionActsOrIsRejected() {
        StaleFence fence = StaleFence.acquire(request -> cluster.send(0, request));
        List<OptionLaw> cases = new ArrayList<>();
        Random random = new Random(1);
        calls.forEach(call -> cases.addAll(share(OptionLaw.casesOf(cluster, fence, call), random)));

        assertNoViolations(LawCluster.concurrently(cases, OptionLaw::check));
    }

    /** Every call keeps at least one of its cases. */
    private static <T> List<T> share(List<T> cases, Random random) {
        List<T> shuffled = new ArrayList<>(cases);
        Collections.shuffle(shuffled, random);
        return shuffled.subList(0, Math.min(cases.size(), Property.share(cases.size())));
    }
}
