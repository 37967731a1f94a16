package coterie.dynamodb;

import static coterie.dynamodb.Requests.json;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import coterie.dynamodb.table.Table;
import coterie.dynamodb.table.TableChanges;
import coterie.dynamodb.value.DynamoJson;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Global indexes whose partition key or sort key has several attributes. */
class MultiAttributeIndexTest {
    /**
     * Sorted values that are hard to encode: some are prefixes of others, contain the terminator
     * byte, or get truncated.
     */
    private static final List<String> VALUES = List.of("\0", "a", "a\0", "a".repeat(400), "b");

    private final FakeDynamoCluster cluster = new FakeDynamoCluster();

    MultiAttributeIndexTest() {
        cluster.callSuccessfully("CreateTable", Requests.table("tbl"));
    }

    /** Each letter is an attribute, and capitals belong to the partition key. */
    private ObjectNode addIndex(String letters) {
        ObjectNode request = Requests.addIndex("tbl", "all");
        ArrayNode definitions = request.putArray("AttributeDefinitions");
        ArrayNode schema =
                request.withObject("/GlobalSecondaryIndexUpdates/0/Create").putArray("KeySchema");
        for (int i = 0; i < letters.length(); i++) {
            char letter = letters.charAt(i);
            definitions.add(Requests.attributeDefinition(String.valueOf(letter), "S"));
            schema.add(
                    json(
                            "{AttributeName:'$', KeyType:'$'}",
                            letter,
                            Character.isUpperCase(letter) ? "HASH" : "RANGE"));
        }
        return cluster.call("UpdateTable", request);
    }

    private JsonNode put(String... values) {
        ObjectNode item = DynamoJson.object();
        item.putObject("id").put("S", String.join("/", values));
        for (int i = 0; i < values.length; i++) {
            item.putObject("ABxyz".substring(i, i + 1)).put("S", values[i]);
        }
        cluster.callSuccessfully("PutItem", json("{TableName:'tbl', Item:$}", item));
        return item;
    }

    private static ObjectNode query(String condition, String value) {
        ObjectNode query =
                json(
                        "{TableName:'tbl', IndexName:'by-all', Limit:7, KeyConditionExpression:'$'}",
                        condition);
        ObjectNode values = query.putObject("ExpressionAttributeValues");
        values.putObject(":p").put("S", "pp");
        if (condition.contains(":v")) {
            values.putObject(":v").put("S", value);
        }
        return query;
    }

    private void assertFinds(String condition, String value, List<JsonNode> expected) {
        ObjectNode query = query(condition, value);
        assertThat(cluster.readAllPages("Query", query)).as(condition).isEqualTo(expected);
        assertThat(cluster.readAllPages("Query", query.put("ScanIndexForward", false)))
                .isEqualTo(expected.reversed());
    }

    @Test
    void everyConditionSelectsItsItemsInOrder() {
        List<JsonNode> items = new ArrayList<>();
        for (String x : VALUES) {
            for (String y : VALUES) {
                VALUES.forEach(z -> items.add(put("pp", "pp", x, y, z)));
            }
        }
        assertThat(Requests.errorName(addIndex("ABxyz"))).isEmpty();
        put("p", "ppp", "a", "a", "a");
        put("pp", "pp", "a");
        cluster.time.advanceMillis(60_000);
        Map<String, BiPredicate<String, String>> operators =
                Map.of(
                        "# = :v",
                        String::equals,
                        "begins_with(#, :v)",
                        String::startsWith,
                        "# BETWEEN :v AND :p",
                        (a, b) -> a.compareTo(b) >= 0,
                        "# < :v",
                        (a, b) -> a.compareTo(b) < 0,
                        "# <= :v",
                        (a, b) -> a.compareTo(b) <= 0,
                        "# > :v",
                        (a, b) -> a.compareTo(b) > 0,
                        "# >= :v",
                        (a, b) -> a.compareTo(b) >= 0);
        assertFinds("A = :p AND B = :p", "", items);
        for (String value : VALUES) {
            StringBuilder equalities = new StringBuilder("B = :p AND A = :p AND ");
            List<JsonNode> remaining = new ArrayList<>(items);
            for (String name : List.of("x", "y", "z")) {
                Function<JsonNode, String> text = item -> item.path(name).path("S").asString();
                operators.forEach((term, predicate) ->
                        assertFinds(
                                equalities + term.replace("#", name),
                                value,
                                remaining.stream()
                                        .filter(item -> predicate.test(text.apply(item), value))
                                        .toList()));
                equalities.append(name).append(" = :v AND ");
                remaining.removeIf(item -> !text.apply(item).equals(value));
            }
        }
    }

    @Test
    void anItemNeedsEveryKeyAttributeToBeIndexed() {
        addIndex("ABx");
        cluster.time.advanceMillis(20_000);
        assertFinds("A = :p AND B = :p", "", List.of(put("pp", "pp", "a")));
        cluster.callSuccessfully(
                "UpdateItem",
                json("{TableName:'tbl', Key:{id:{S:'pp/pp/a'}}, UpdateExpression:'REMOVE B'}"));
        assertFinds("A = :p AND B = :p", "", List.of());
    }

    @ParameterizedTest
    @CsvSource({
        "A = :p, element: B",
        "A = :p AND B > :p, not supported",
        "A = :p AND B = :p AND y = :p, element: x",
        "A = :p AND B = :p AND x > :p AND y = :p, x needs an equality",
        "A = :p AND B = :p AND id = :p, element: x"
    })
    void conditionsMustFollowTheOrderOfTheKey(String condition, String message) {
        addIndex("ABxyz");
        cluster.time.advanceMillis(20_000);
        assertThat(cluster.call("Query", query(condition, "")).toString())
                .contains("ValidationException", message);
    }

    @ParameterizedTest
    @CsvSource({
        "ABCDwxyz, CREATING",
        "AB, CREATING",
        "ABCDE, at most 4 HASH",
        "Avwxyz, at most 4 RANGE",
        "AxB, must precede",
        "ABA, same name"
    })
    void aKeyHasUpToFourAttributes(String letters, String response) {
        assertThat(addIndex(letters).toString()).contains(response);
    }

    @Test
    void anIndexIsFilledOnlyWhileTheNodeServes() {
        assertThat(Requests.errorName(addIndex("AB"))).isEmpty();
        cluster.isServing = false;
        cluster.time.advanceMillis(60_000);
        assertThat(describeTable().findValuesAsString("IndexStatus")).contains("CREATING");

        cluster.isServing = true;
        cluster.time.advanceMillis(60_000);
        assertThat(describeTable().findValuesAsString("IndexStatus")).containsOnly("ACTIVE");
    }

    private JsonNode describeTable() {
        return cluster.callSuccessfully("DescribeTable", Requests.json("{TableName:'tbl'}"));
    }

    @Test
    void descriptionsOfFormats1And2AreReadAndOthersRejected() {
        Table table =
                TableChanges.create("tbl", Requests.table("tbl", "g"), 0, new SplittableRandom(1));
        ObjectNode stored = DynamoJson.parse(table.encode());
        IntFunction<Table> decode =
                format -> Table.decode(DynamoJson.bytes(stored.put("Format", format)));

        assertThat(stored.path("Format").asInt()).isEqualTo(2);
        assertThat(decode.apply(1).indexes()).hasSize(1).isEqualTo(table.indexes());
        assertThat(decode.apply(2).indexes()).isEqualTo(table.indexes());
        assertThatIllegalStateException().isThrownBy(() -> decode.apply(3));
    }
}
