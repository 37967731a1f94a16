package coterie.cli.endtoend.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.PartitionableCluster;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Range;
import coterie.client.Versioned;
import coterie.ring.await.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs the sample {@code device-service} in its three languages on one cluster, through kills and a
 * network partition. Every request is sent through two languages, at once or in turn.
 */
@Tag("ci")
class DeviceServiceTest {

    private static final Path SAMPLE = ClientShell.ROOT.resolve("samples/device-service");
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String FAILED = "failed";

    // Each driver runs lines such as "send ID BODY USER", and prints the result as JSON.
    // The result of an invalid request is null.
    private static final String PYTHON_DRIVER =
            """
            import asyncio, json, sys, coterie, devices
            async def main():
                for verb, id, text, user in map(str.split, sys.stdin):
                    call, argument = (devices.send, text) if verb == "send" else (devices.report, json.loads(text))
                    try:
                        print(json.dumps(await call(user, id, argument)), flush=True)
                    except coterie.CoterieError:
                        print("failed", flush=True)
                    except ValueError:
                        print("null", flush=True)
            asyncio.run(main())
            """;
    private static final String TYPESCRIPT_DRIVER =
            """
            import { createInterface } from "node:readline";
            import { report, send } from "./devices.js";
            for await (const line of createInterface({ input: process.stdin })) {
              const [verb, id, text, user] = line.split(" ");
              const call = verb === "send" ? send(user, id, text) : report(user, id, JSON.parse(text));
              console.log(await call.then(JSON.stringify, (error) => (error.code ? "failed" : null)));
            }
            """;
    private static final String JAVA_DRIVER =
            """
            import tools.jackson.databind.*;
            void main() throws Exception {
                Devices devices = new Devices();
                for (String line; (line = IO.readln()) != null; ) {
                    String[] words = line.split(" ");
                    try {
                        IO.println(words[0].equals("send")
                                ? devices.send(words[3], words[1], words[2])
                                : devices.report(words[3], words[1], new ObjectMapper().readTree(words[2]).require()));
                    } catch (coterie.client.CoterieException e) {
                        IO.println("failed");
                    } catch (IllegalArgumentException e) {
                        IO.println("null");
                    }
                }
            }
            """;

    @TempDir private Path directory;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Process> services = new ArrayList<>();
    private final Map<String, JsonNode> results = new LinkedHashMap<>();
    private int rounds;

    @AfterEach
    void stop() {
        services.forEach(Process::destroyForcibly);
        threads.shutdownNow();
    }

    @Test
    void everyRequestTakesEffectOnceThroughKillsAndANetworkPartition() throws Exception {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 3)) {
            String[] urls = {cluster.url(0), cluster.url(1), cluster.url(2)};
            startServices(String.join(",", urls), cluster);
            assertUsersAreKeptApart();
            roundsDuring(() -> cluster.kill(0));
            cluster.start(0);
            roundsDuring(() -> cluster.isolateFirstNodes(1));
            cluster.heal();
            roundsDuring(() -> cluster.kill(1));

            for (String request : results.keySet()) {
                assertThat(call(request.hashCode(), request))
                        .as(request)
                        .isEqualTo(results.get(request));
            }
            try (Coterie client = Coterie.builder(urls).timeout(Duration.ofMinutes(1)).build()) {
                assertEachMessageIsStoredOnce(client);
                assertEachReportHasCountedOnce(client);
            }
        }
    }

    private void startServices(String urls, PartitionableCluster cluster) throws Exception {
        ClientShell shell =
                new ClientShell(
                        directory, Map.of("SAMPLE", SAMPLE.toString(), "COTERIE_URL", urls));
        shell.assumeToolsAreInstalled();
        Future<?> installation =
                threads.submit(() ->
                        shell.assertSucceeds(
                                ClientShell.INSTALL
                                        + "cp \"$SAMPLE\"/*.{java,py,ts} .; tsc --target es2022 devices.ts"));
        cluster.startAll();
        installation.get();
        assertTheManualsSectionRuns(shell);
        assertTheManualsRecipesWork(shell);
        Files.writeString(directory.resolve("serve.py"), PYTHON_DRIVER);
        Files.writeString(directory.resolve("serve.js"), TYPESCRIPT_DRIVER);
        Files.writeString(directory.resolve("Serve.java"), JAVA_DRIVER);
        for (String program :
                List.of(
                        "\"$PYTHON\" serve.py",
                        "node serve.js",
                        "\"$JAVA\" -XX:TieredStopAtLevel=1 -cp \"$COTERIE_CLASSPATH\" Serve.java")) {
            Process service = shell.command("exec " + program).start();
            services.add(service);
            threads.execute(() -> service.errorReader(UTF_8).lines().forEach(System.err::println));
        }
    }

    private void assertTheManualsSectionRuns(ClientShell shell) throws IOException {
        String page = Files.readString(ClientShell.ROOT.resolve("docs/data-modelling.md"));
        List<String> blocks =
                ClientScenariosTest.CODE_BLOCK
                        .matcher(page.substring(page.indexOf("## Idempotency keys")))
                        .results()
                        .map(block -> block.group(2))
                        .toList();
        assertThat(SAMPLE.resolve("devices.py")).hasContent(blocks.get(0));
        Files.writeString(directory.resolve("manual.py"), blocks.get(1));
        shell.assertSucceeds("\"$PYTHON\" manual.py >manual.txt");
        assertThat(directory.resolve("manual.txt")).hasContent(blocks.get(2));
    }

    private void assertTheManualsRecipesWork(ClientShell shell) throws IOException {
        String page = Files.readString(ClientShell.ROOT.resolve("docs/data-modelling.md"));
        String section = page.substring(page.indexOf("## Recipes"), page.indexOf("## Idempotency"));
        Files.write(
                directory.resolve("recipes.py"),
                ClientScenariosTest.CODE_BLOCK
                        .matcher(section)
                        .results()
                        .map(block -> block.group(2))
                        .toList());
        shell.assertSucceeds("\"$PYTHON\" use_recipes.py");
    }

    private void assertUsersAreKeptApart() throws IOException {
        for (int service = 0; service < services.size(); service++) {
            assertThat(call(service, "send 1 hello cy" + service).asInt()).isOne();
            assertThat(call(service, "send 2 hello cy" + service).asInt()).isEqualTo(2);
            assertThat(call(service, "send 2 hello di" + service).asInt()).isOne();
            assertThat(call(service, "send " + service + " hello ann/home").asInt())
                    .isEqualTo(service + 1);
        }
    }

    /** The fault strikes while requests are in flight, and lasts for the following round too. */
    private void roundsDuring(Runnable fault) throws Exception {
        List<Future<JsonNode>> calls = beginRound();
        Await.result(calls.getFirst());
        fault.run();
        endRound(calls);
        round();
    }

    private void round() throws Exception {
        endRound(beginRound());
    }

    /** A message and a report for each service. The two share their id, as one request may. */
    private List<String> requestsOfRound() {
        List<String> requests = new ArrayList<>();
        for (int service = 0; service < services.size(); service++) {
            String id = "r" + rounds + "/" + service;
            requests.add("send " + id + " message-" + id + " ann");
            requests.add("report " + id + " {\"last\":\"" + id + "\",\"" + id + "\":true} ann");
        }
        return requests;
    }

    private List<Future<JsonNode>> beginRound() {
        List<Future<JsonNode>> calls = new ArrayList<>();
        for (String request : requestsOfRound()) {
            for (int copy = 0; copy < 2; copy++) {
                int service = calls.size() + rounds;
                Callable<JsonNode> task = () -> call(service, request);
                calls.add(threads.submit(task));
            }
        }
        return calls;
    }

    private void endRound(List<Future<JsonNode>> calls) {
        List<String> requests = requestsOfRound();
        for (int i = 0; i < requests.size(); i++) {
            JsonNode result = Await.result(calls.get(2 * i));
            assertThat(Await.result(calls.get(2 * i + 1))).as(requests.get(i)).isEqualTo(result);
            results.put(requests.get(i), result);
        }
        rounds++;
    }

    /** Repeats a request that has failed, as a device would. */
    private JsonNode call(int number, String request) throws IOException {
        Process service = services.get(Math.floorMod(number, services.size()));
        String response;
        do {
            synchronized (service) {
                service.outputWriter(UTF_8).append(request + "\n").flush();
                response = service.inputReader(UTF_8).readLine();
            }
        } while (FAILED.equals(response));
        return JSON.readTree(response);
    }

    private void assertEachMessageIsStoredOnce(Coterie client) {
        Map<String, String> expected = new HashMap<>();
        results.forEach((request, number) -> {
            if (request.startsWith("send ")) {
                expected.put(
                        String.format(Locale.ROOT, "ann/%010d", number.asLong()),
                        request.split(" ", -1)[2]);
            }
        });
        Map<String, String> stored = new HashMap<>();
        for (Versioned<String> entry :
                client.strongBucket("inbox@", Codec.json(String.class))
                        .range(Range.prefix("ann/").limit(1_000))
                        .join()
                        .entries()) {
            stored.put(entry.key(), entry.value().orElseThrow());
        }

        assertThat(stored).isEqualTo(expected).hasSize(results.size() / 2);
        assertThat(
                        client.strongBucket("heads", Codec.json(Integer.class))
                                .get("ann")
                                .join()
                                .value())
                .contains(stored.size());
    }

    /** Each report adds a field, so their results have every size once, and the last is stored. */
    private void assertEachReportHasCountedOnce(Coterie client) {
        ObjectNode shadow =
                client.strongBucket("shadows", Codec.json(ObjectNode.class))
                        .get("ann")
                        .join()
                        .value()
                        .orElseThrow();
        List<JsonNode> reported = results.values().stream().filter(JsonNode::isObject).toList();

        assertThat(shadow.size()).isEqualTo(reported.size() + 1);
        assertThat(reported).contains(shadow).extracting(JsonNode::size).doesNotHaveDuplicates();
    }
}
