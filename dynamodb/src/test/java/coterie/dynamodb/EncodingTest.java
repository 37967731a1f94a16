package coterie.dynamodb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.dynamodb.expression.Expressions;
import coterie.dynamodb.request.Parameters;
import coterie.dynamodb.request.RequestParser;
import coterie.dynamodb.request.Shapes;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.table.TableChanges;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.Item;
import coterie.dynamodb.value.ItemCodec;
import coterie.dynamodb.value.Scalar;
import coterie.ring.Key;
import coterie.ring.property.Fuzz;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.math.BigDecimal;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.POJONode;

/** Tests the stored formats of keys and items, and the parsers with corrupt input. */
@Tag("fuzzing")
class EncodingTest {
    private static final String ALL_TYPES =
            "{id:{S:'é'}, sk:{N:'-1.50'}, a:{L:[{B:'AP8='}, {BOOL:true},"
                    + " {NULL:true}, {M:{s:{SS:['a']}, n:{NS:['0']}, b:{BS:['']}}}]}}";

    private static Item item(Object json) {
        return Parameters.item(
                RequestParser.parse(
                                DynamoJson.bytes(Requests.json("{TableName:'tbl', Item:$}", json)),
                                Shapes.PUT_ITEM)
                        .parameters()
                        .get("Item"));
    }

    private static byte[] encode(Item item) {
        Output out = new Output();
        ItemCodec.encode(out, item);
        return out.toBytes();
    }

    @Test
    void numbersKeepTheirValuesAndTheirOrder() {
        Gen<BigDecimal> numbers =
                random ->
                        new BigDecimal(
                                        (random.nextBoolean() ? "-1." : "1.")
                                                + Long.toBinaryString(
                                                        random.nextLong(1L << random.nextInt(37)))
                                                + "E"
                                                + List.of(-130, -1, 0, 1, 125)
                                                        .get(random.nextInt(5)))
                                .multiply(BigDecimal.valueOf(random.nextInt(9)));
        Property.forAll(
                5_000,
                Gen.lists(numbers, 2, 2),
                pair -> {
                    Scalar first = Scalar.number(pair.getFirst().toString());
                    Scalar second = Scalar.number(pair.getLast().toPlainString());
                    assertThat(first.text())
                            .isEqualTo(pair.getFirst().stripTrailingZeros().toPlainString());
                    assertThat(Integer.signum(first.compareTo(second)))
                            .isEqualTo(pair.getFirst().compareTo(pair.getLast()));
                });
    }

    @Test
    void storedFormsNeverChange() {
        Table table = TableChanges.create("tbl", Requests.sortedTable("tbl", "N"), 0, () -> 0xABCL);
        Key key = Table.decode(table.encode()).storageKey(item(ALL_TYPES));
        assertThat(key.bucket()).isEqualTo("~0000000000000abc@");
        assertThat(new String(key.bytes(), 0, 23, US_ASCII)).isEqualTo("SplVfkAzw1Od4utlRyAXyt/");
        assertThat(HexFormat.of().formatHex(key.bytes(), 23, key.bytes().length))
                .isEqualTo("00ff7dcecaff00007fe1bb4b21f54a4266ca01a2892c387c");
        assertThat(HexFormat.of().formatHex(encode(item(ALL_TYPES))))
                .isEqualTo(
                        "0301610904030200ff04010105000a030162080100016e07010101017306010161"
                                + "0269640102c3a902736b0205007dcecaff");
    }

    @Test
    void itemsRoundTripThroughBinaryAndJsonCodecs() {
        Property.forAll(
                500,
                random -> item(new RandomRequests(random).item()),
                item -> {
                    assertThat(ItemCodec.decode(new Input(encode(item)))).isEqualTo(item);
                    assertThat(item(new String(DynamoJson.bytes(new POJONode(item)), UTF_8)))
                            .isEqualTo(item);
                });
    }

    @Test
    void corruptItemsAreDecodedOrRejected() {
        byte[] intact = encode(item(ALL_TYPES));
        Fuzz.bytes(
                _ -> intact,
                bytes -> DynamoJson.bytes(new POJONode(ItemCodec.decode(new Input(bytes)))),
                MalformedException.class);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ConditionExpression|NOT (size(a[3].s) BETWEEN :v AND sk OR #n IN (:v,"
                        + " sk)) AND contains(a, id)",
                "UpdateExpression|SET b = if_not_exists(c, sk) - :v, #n = list_append(a,"
                        + " a) REMOVE a[3].s ADD d :v"
            })
    void corruptExpressionsAreEvaluatedOrRejected(String parameter, String intact) {
        Item item = item(ALL_TYPES);
        ObjectNode request = Requests.json("{ExpressionAttributeNames:{'#n':'n'}}");
        request.putObject("ExpressionAttributeValues").putPOJO(":v", Scalar.number("1"));
        Fuzz.texts(
                List.of(intact),
                text -> {
                    Expressions parsed =
                            Expressions.parse(
                                    request.put(parameter, text), Expressions.RequestKind.UPDATE);
                    boolean _ = parsed.matches(parsed.update().apply(item, item));
                },
                DynamoException.class);
    }

    @Test
    void corruptRequestNeverCausesInternalError() {
        FakeDynamoCluster cluster = new FakeDynamoCluster();
        cluster.callSuccessfully("CreateTable", RandomRequests.table("tbl"));
        Fuzz.bytes(
                random -> {
                    RandomRequests.Request request = new RandomRequests(random).next();
                    return (request.operation() + " " + request.body()).getBytes(UTF_8);
                },
                bytes -> {
                    String[] parts = (new String(bytes, ISO_8859_1) + " ").split(" ", 2);
                    assertThat(
                                    Requests.errorName(
                                            cluster.sendAsync(
                                                            0,
                                                            parts[0],
                                                            parts[1].getBytes(ISO_8859_1))
                                                    .get()))
                            .isNotEqualTo("InternalServerError");
                });
    }
}
