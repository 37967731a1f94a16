package coterie.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.dynamodb.value.DynamoJson;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs the requests in {@code src/test/resources/examples}, which cover what {@link
 * DifferentialTest} cannot.
 */
class ApiExamplesTest {
    /**
     * Runs one example file. A request line has an operation and its JSON body, and must succeed
     * unless the next line expects an error. {@code = JSON} asserts the whole response, {@code
     * /POINTER JSON} asserts one part of it, and {@code ! NAME TEXT} asserts an error with that
     * text in its message. {@code node N} selects the node for the next requests.
     */
    @ParameterizedTest
    @ValueSource(strings = {"items", "indexes", "transactions", "tables", "options"})
    void responsesAreAsDocumented(String name) throws IOException {
        FakeDynamoCluster cluster = new FakeDynamoCluster();
        List<String> lines =
                Files.readAllLines(Path.of("src/test/resources/examples", name + ".txt"));
        ObjectNode response = DynamoJson.object();
        int node = 0;
        for (int i = 0; i < lines.size(); i++) {
            String[] words = lines.get(i).split(" ", 2);
            String location = name + ".txt:" + (i + 1) + " after " + response;
            switch (words[0].startsWith("/") ? "/" : words[0]) {
                case "", "#" -> {}
                case "node" -> node = Integer.parseInt(words[1]);
                case "wait" -> cluster.time.advanceMillis(1_000 * Long.parseLong(words[1]));
                case "lacks" -> assertThat(response.findValues(words[1])).as(location).isEmpty();
                case "=" -> assertThat(response).as(location).isEqualTo(Requests.json(words[1]));
                case "/" ->
                        assertThat(response.at(words[0]))
                                .as(location)
                                .isEqualTo(Requests.json("{v:$}", words[1]).get("v"));
                case "!" ->
                        assertThat(
                                        Requests.errorName(response)
                                                + " "
                                                + response.path("message").asString())
                                .as(location)
                                .contains(words[1].split(" ", 2));
                default -> {
                    response = cluster.sendAsync(node, words[0], Requests.json(words[1])).get();
                    if (i + 1 == lines.size() || !lines.get(i + 1).startsWith("!")) {
                        assertThat(Requests.errorName(response))
                                .as("%s: %s", lines.get(i), response)
                                .isEmpty();
                    }
                }
            }
        }
    }
}
