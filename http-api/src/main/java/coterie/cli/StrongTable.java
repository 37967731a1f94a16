package coterie.cli;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** What the members say of strong keys; nothing in a cluster that has none. */
final class StrongTable {

    private static final List<String> FIELDS =
            List.of(
                    "rounds",
                    "secondRounds",
                    "refusedBallots",
                    "unknownOutcomes",
                    "waitingKeys",
                    "unrepairedKeys",
                    "learningPartitions");

    private final Table table =
            new Table(
                    "STRONG KEYS",
                    "ROUNDS",
                    "SECOND ROUNDS",
                    "REFUSED",
                    "UNKNOWN",
                    "WAITING",
                    "UNREPAIRED",
                    "PARTITIONS TO LEARN");
    private final List<String> losses = new ArrayList<>();
    private boolean areInUse;

    /**
     * Takes in what a member says of itself.
     *
     * @param strong that member of its answer to {@code /v1/node}
     */
    void add(String id, JsonNode strong) {
        areInUse |= strong.path("inUse").asBoolean();
        Stream<String> figures = FIELDS.stream().map(field -> strong.path(field).asText("-"));
        table.row(Stream.concat(Stream.of(id), figures).toArray(String[]::new));
        int lost = strong.path("lostPartitions").asInt();
        if (lost > 0) {
            losses.add(
                    id
                            + " finds too few replicas of "
                            + lost
                            + " partitions; if they are permanently lost, see './coterie accept-loss --help'");
        }
    }

    List<String> lines() {
        return areInUse
                ? Stream.of(List.of(""), table.lines(), losses).flatMap(List::stream).toList()
                : List.of();
    }
}
