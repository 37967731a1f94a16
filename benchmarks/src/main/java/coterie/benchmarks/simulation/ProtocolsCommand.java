package coterie.benchmarks.simulation;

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
    private static final String BEGIN =
            "<!-- ./coterie bench protocols --into writes from here -->\n";
    private static final String END = "<!-- to here -->\n";
    private static final int DEATHS = 200;
    private static final int AT_ONCE = 16;
    private static final int EPIDEMICS = 20;

    @Spec private @Nullable CommandSpec spec;

    @Option(
            names = "--into",
            paramLabel = "FILE",
            description =
                    "Also replace the tables in this page, which must have the markers of docs/protocols.md."
                            + " With -, read the page from standard input and print the new page"
                            + " instead of the tables.")
    private @Nullable Path page;

    /** Made by the command line. */
    public ProtocolsCommand() {}

    @Override
    public Integer call() {
        CommandLine line = Objects.requireNonNull(spec).commandLine();
        try {
            boolean isFilter = StandardStream.NAME.equals(page);
            String text = read(page);
            int begin = text.indexOf(BEGIN);
            int end = text.indexOf(END);
            if (begin < 0 || end < begin) {
                throw new ParameterException(
                        line,
                        (isFilter ? "standard input" : page)
                                + " lacks the lines "
                                + BEGIN.strip()
                                + " and "
                                + END.strip());
            }
            String tables = logs() + "\n" + gossip();
            String renewed =
                    text.substring(0, begin) + BEGIN + "\n" + tables + "\n" + text.substring(end);
            line.getOut().print(isFilter ? renewed : tables);
            line.getOut().flush();
            if (page != null && !isFilter) {
                Files.writeString(page, renewed);
            }
            return 0;
        } catch (IOException e) {
            throw new ParameterException(
                    line, "cannot use " + page + ": " + FileProblem.reason(e), e);
        }
    }

    private static String read(@Nullable Path page) throws IOException {
        if (page == null) {
            return BEGIN + END;
        }
        return page.equals(StandardStream.NAME)
                ? StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(ByteBuffer.wrap(System.in.readAllBytes()))
                        .toString()
                : Files.readString(page);
    }

    private static String logs() {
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
                                DEATHS,
                                AT_ONCE));
        for (int voters : new int[] {3, 5}) {
            for (LogProtocol protocol : LogProtocol.values()) {
                LongFunction<LogCosts> usual =
                        seed ->
                                new LogCosts(
                                        protocol,
                                        voters,
                                        LogCosts.MESSAGE_MILLIS,
                                        LogCosts.SYNC_MILLIS,
                                        seed);
                LogCosts.Cost one = usual.apply(1).ofDecision(1);
                double[] outages =
                        LongStream.rangeClosed(1, DEATHS)
                                .mapToDouble(seed -> usual.apply(seed).millisWithoutLeader())
                                .sorted()
                                .toArray();
                // Where only messages take time, or only syncs, the latency counts them.
                double roundTrips =
                        new LogCosts(protocol, voters, 1, 0, 1).ofDecision(1).millis() / 2;
                double syncsInARow = new LogCosts(protocol, voters, 0, 1, 1).ofDecision(1).millis();
                table.append(
                        String.format(
                                Locale.ROOT,
                                "| %s | %d | %.1f | %,.0f | %.1f | %.0f, %.0f | %.1f | %.1f | %,.0f, %,.0f |\n",
                                protocol,
                                voters,
                                one.messages(),
                                one.bytes(),
                                one.syncs(),
                                roundTrips,
                                syncsInARow,
                                one.millis(),
                                usual.apply(1).ofDecision(AT_ONCE).millis(),
                                outages[DEATHS / 2],
                                outages[DEATHS - 1]));
            }
        }
        return table.toString();
    }

    private static String gossip() {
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
                                EPIDEMICS));
        for (Epidemic.Kind kind : Epidemic.Kind.values()) {
            for (Epidemic.Way way : Epidemic.Way.values()) {
                for (int percent : new int[] {0, 20}) {
                    table.append("| " + Epidemic.name(kind, way) + " | " + percent + " % |");
                    for (int nodes : new int[] {10, 100, 1_000}) {
                        table.append(
                                cell(
                                        nodes,
                                        seed ->
                                                new Epidemic(
                                                        kind, way, nodes, percent / 100.0, seed)));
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
        double ignorant = 0;
        for (long seed = 1; seed <= EPIDEMICS; seed++) {
            Epidemic.Outcome outcome = epidemic.apply(seed).run();
            rounds += outcome.rounds();
            messages += outcome.messages();
            ignorant += outcome.ignorant();
        }
        return String.format(
                Locale.ROOT,
                " %.1f, %.1f%s |",
                rounds / EPIDEMICS,
                messages / EPIDEMICS / nodes,
                ignorant == 0
                        ? ""
                        : String.format(
                                Locale.ROOT, " (%.2f %%)", 100 * ignorant / EPIDEMICS / nodes));
    }
}
