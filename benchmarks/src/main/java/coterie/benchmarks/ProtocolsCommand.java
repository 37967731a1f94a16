package coterie.benchmarks;

import coterie.cli.command.StandardStream;
import coterie.config.FileProblem;
import coterie.simulator.consensus.Epidemic;
import coterie.simulator.consensus.LogCosts;
import coterie.simulator.consensus.LogProtocol;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The {@code ./coterie bench protocols} command, which compares Paxos, Raft, ZAB and gossip
 * variants in virtual time.
 */
@Command(
        name = "protocols",
        mixinStandardHelpOptions = true,
        description = {
            "Compares Paxos, Raft, ZAB and the gossip variants under the same load on the same network.",
            "It runs in virtual time, so every machine prints the same tables."
        },
        footer = "coterie bench protocols")
public final class ProtocolsCommand implements Callable<Integer> {
    private static final String BEGIN_MARKER =
            "<!-- ./coterie bench protocols --into writes from here -->\n";
    private static final String END_MARKER = "<!-- to here -->\n";
    private static final int LEADER_FAILURES = 200;
    private static final int CONCURRENT_PROPOSALS = 16;
    private static final int GOSSIP_RUNS = 20;

    @Spec private @Nullable CommandSpec spec;

    @Option(
            names = "--into",
            paramLabel = "FILE",
            description =
                    "Also replace the tables in this page, which must have the markers of docs/protocols.md."
                            + " With -, read the page from standard input and print the new page"
                            + " instead of the tables.")
    private @Nullable Path page;

    /** Called by picocli. */
    public ProtocolsCommand() {}

    @Override
    public Integer call() {
        CommandLine commandLine = Objects.requireNonNull(spec).commandLine();
        try {
            boolean usesStandardStreams = StandardStream.DASH.equals(page);
            String text = read(page);
            int begin = text.indexOf(BEGIN_MARKER);
            int end = text.indexOf(END_MARKER);
            if (begin < 0 || end < begin) {
                throw new ParameterException(
                        commandLine,
                        (usesStandardStreams ? "standard input" : page)
                                + " lacks the lines "
                                + BEGIN_MARKER.strip()
                                + " and "
                                + END_MARKER.strip());
            }
            String tables = consensusTable() + "\n" + gossipTable();
            String updatedPage =
                    text.substring(0, begin)
                            + BEGIN_MARKER
                            + "\n"
                            + tables
                            + "\n"
                            + text.substring(end);
            commandLine.getOut().print(usesStandardStreams ? updatedPage : tables);
            commandLine.getOut().flush();
            if (page != null && !usesStandardStreams) {
                Files.writeString(page, updatedPage);
            }
            return 0;
        } catch (IOException e) {
            throw new ParameterException(
                    commandLine, "cannot use " + page + ": " + FileProblem.reason(e), e);
        }
    }

    private static String read(@Nullable Path page) throws IOException {
        if (page == null) {
            return BEGIN_MARKER + END_MARKER;
        }
        return page.equals(StandardStream.DASH)
                ? StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(ByteBuffer.wrap(System.in.readAllBytes()))
                        .toString()
                : Files.readString(page);
    }

    private static String consensusTable() {
        StringBuilder table =
                new StringBuilder(
                        String.format(
                                Locale.ROOT,
                                """
                                One decision of %d bytes, proposed at the leader; a message takes \
                                %d ms and a sync %d ms. Messages,
                                bytes and syncs are those of all nodes, heartbeats included. \
                                The last column is from %d leader failures.

                                | log | voters | messages | bytes | syncs | \
                                round trips, syncs in a row | ms | ms each, %d at once \
                                | ms without a leader: median, most |
                                | --- | --- | --- | --- | --- | --- | --- | --- | --- |
                                """,
                                LogCosts.COMMAND_BYTES,
                                LogCosts.MESSAGE_MILLIS,
                                LogCosts.SYNC_MILLIS,
                                LEADER_FAILURES,
                                CONCURRENT_PROPOSALS));
        for (int voters : new int[] {3, 5}) {
            for (LogProtocol protocol : LogProtocol.values()) {
                LongFunction<LogCosts> costsForSeed =
                        seed ->
                                new LogCosts(
                                        protocol,
                                        voters,
                                        LogCosts.MESSAGE_MILLIS,
                                        LogCosts.SYNC_MILLIS,
                                        seed);
                LogCosts.Cost decisionCost = costsForSeed.apply(1).costPerDecision(1);
                double[] failoverMillis =
                        LongStream.rangeClosed(1, LEADER_FAILURES)
                                .mapToDouble(seed -> costsForSeed.apply(seed).failoverMillis())
                                .sorted()
                                .toArray();
                // If only messages (or only syncs) take time, 1 ms each, the latency equals their
                // number on the critical path.
                double roundTrips =
                        new LogCosts(protocol, voters, 1, 0, 1).costPerDecision(1).millis() / 2;
                double syncsInARow =
                        new LogCosts(protocol, voters, 0, 1, 1).costPerDecision(1).millis();
                table.append(
                        String.format(
                                Locale.ROOT,
                                "| %s | %d | %.1f | %,.0f | %.1f | %.0f, %.0f | %.1f | %.1f | %,.0f, %,.0f |\n",
                                protocol,
                                voters,
                                decisionCost.messages(),
                                decisionCost.bytes(),
                                decisionCost.syncs(),
                                roundTrips,
                                syncsInARow,
                                decisionCost.millis(),
                                costsForSeed
                                        .apply(1)
                                        .costPerDecision(CONCURRENT_PROPOSALS)
                                        .millis(),
                                failoverMillis[LEADER_FAILURES / 2],
                                failoverMillis[LEADER_FAILURES - 1]));
            }
        }
        return table.toString();
    }

    private static String gossipTable() {
        StringBuilder table =
                new StringBuilder(
                        String.format(
                                Locale.ROOT,
                                """
                                Rounds and messages per node until the update stops spreading, \
                                with the share of nodes that
                                missed it in brackets. Means of %d runs.

                                | gossip | loss | 10 nodes | 100 nodes | 1,000 nodes |
                                | --- | --- | --- | --- | --- |
                                """,
                                GOSSIP_RUNS));
        for (Epidemic.Kind kind : Epidemic.Kind.values()) {
            for (Epidemic.Direction direction : Epidemic.Direction.values()) {
                for (int percent : new int[] {0, 20}) {
                    table.append("| " + Epidemic.name(kind, direction) + " | " + percent + " % |");
                    for (int nodes : new int[] {10, 100, 1_000}) {
                        table.append(
                                cell(
                                        nodes,
                                        seed ->
                                                new Epidemic(
                                                        kind,
                                                        direction,
                                                        nodes,
                                                        percent / 100.0,
                                                        seed)));
                    }
                    table.append('\n');
                }
            }
        }
        return table.toString();
    }

    private static String cell(int nodes, LongFunction<Epidemic> epidemic) {
        double rounds = 0;
        double messages = 0;
        double uninformed = 0;
        for (long seed = 1; seed <= GOSSIP_RUNS; seed++) {
            Epidemic.Outcome outcome = epidemic.apply(seed).run();
            rounds += outcome.rounds();
            messages += outcome.messages();
            uninformed += outcome.uninformedNodes();
        }
        return String.format(
                Locale.ROOT,
                " %.1f, %.1f%s |",
                rounds / GOSSIP_RUNS,
                messages / GOSSIP_RUNS / nodes,
                uninformed == 0
                        ? ""
                        : String.format(
                                Locale.ROOT, " (%.2f %%)", 100 * uninformed / GOSSIP_RUNS / nodes));
    }
}
