package coterie.dynamodb;

import static coterie.dynamodb.Requests.json;

import coterie.dynamodb.value.Scalar;
import java.util.List;
import java.util.Locale;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Generates random requests for one table. About half of them are invalid.
 *
 * <p>It avoids the cases that dynalite gets wrong, which {@link ApiExamplesTest} covers instead:
 * equality of documents, comparison of two missing attributes, empty and false operands, names that
 * start with an underscore, several removals from one list, {@code ConditionalOperator} OR, and
 * legacy removals from an absent item.
 */
final class RandomRequests {
    record Request(String operation, ObjectNode body) {}

    private final RandomGenerator random;
    private final ObjectNode body = json("{TableName:'tbl'}");
    private boolean hasMistake;

    RandomRequests(RandomGenerator random) {
        this.random = random;
    }

    static ObjectNode table(String name) {
        ObjectNode table = Requests.sortedTable(name, "N");
        table.withArrayProperty("AttributeDefinitions")
                .add(Requests.attributeDefinition("g", "S"))
                .add(Requests.attributeDefinition("k", "B"));
        String index =
                "{IndexName:'$', KeySchema:[{AttributeName:'$', KeyType:'HASH'},"
                        + " {AttributeName:'$', KeyType:'RANGE'}], Projection:$}";
        table.putArray("GlobalSecondaryIndexes")
                .add(
                        json(
                                index,
                                "global",
                                "g",
                                "sk",
                                "{ProjectionType:'INCLUDE', NonKeyAttributes:['n', 's']}"));
        table.putArray("LocalSecondaryIndexes")
                .add(json(index, "local", "id", "k", "{ProjectionType:'ALL'}"));
        return table;
    }

    private String pick(String choices) {
        String[] options = choices.split("\\|", -1);
        return options[random.nextInt(options.length)];
    }

    private boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    /** A request has at most one deliberate mistake, besides those that arise by chance. */
    private boolean tryInjectMistake(int oneIn) {
        boolean injects = !hasMistake && oneIn(oneIn);
        hasMistake |= injects;
        return injects;
    }

    private String number() {
        return pick("0|1|1.0|2|-1|-0.50|10|1e2|007|.25|123456.789|-1E-3");
    }

    private ObjectNode value(String type) {
        return switch (type) {
            case "S" -> json("{S:'$'}", pick("a|ab|b|abab|ba|N|SS"));
            case "N" -> json("{N:'$'}", number());
            case "B" -> json("{B:'$'}", pick("AA==|AAA=|AAE=|AQ==|fw=="));
            case "SS" -> json("{SS:[$]}", pick("'a'|'b','a'|'ab','b'"));
            case "NS" -> json("{NS:[$]}", pick("'1'|'2','1.0'|'10','-1'"));
            case "BS" -> json("{BS:[$]}", pick("'AA=='|'AQ==','AA=='"));
            case "L" -> json("{L:[$, $]}", value(pick("S|N")), value(pick("S|B|M")));
            case "M" -> json("{M:{n:$, s:$}}", value("N"), value(pick("S|SS|NULL")));
            default -> json("{$:true}", type);
        };
    }

    private ObjectNode valueOrMistake(String types) {
        return tryInjectMistake(60)
                ? json(
                        pick(
                                "{}|{N:''}|{N:'1x'}|{N:'1e126'}|{N:'1e-131'}|{NULL:false}|{SS:[]}|{NS:[]}|{BS:[]}|{S:1}"
                                        + "|{SS:['a','a']}|{NS:['1','1.0']}"
                                        + "|{BS:['AA==','AA==']}|{S:'a',N:'1'}|{B:'A'}"))
                : value(pick(types));
    }

    private ObjectNode validKey() {
        return json("{id:{S:'$'}, sk:{N:'$'}}", pick("a|b"), number());
    }

    private ObjectNode key() {
        return tryInjectMistake(25)
                ? json(
                        pick(
                                "{}|{id:{S:'a'}}|{id:{N:'1'},sk:{N:'1'}}|{id:{S:'a'},"
                                        + "x:{N:'3'}}|{id:{S:'a'},sk:{S:'1'}}"))
                : validKey();
    }

    /** A valid item. Most attributes are named after their types. */
    ObjectNode item() {
        ObjectNode item = validKey();
        for (String type : List.of("S", "N", "B", "SS", "NS", "BS", "L", "M")) {
            if (!oneIn(5)) {
                item.set(type.toLowerCase(Locale.ROOT), value(type));
            }
        }
        if (!oneIn(3)) {
            item.set("g", item.get("id"));
            item.set("k", value("B"));
        }
        // Item sizes close to a capacity unit boundary expose
        // off-by-one errors in the size calculation.
        return item.set(
                "x",
                oneIn(2)
                        ? json("{S:'$'}", "x".repeat(random.nextInt(930, 990)))
                        : value(pick("S|N|BOOL|NULL")));
    }

    private String addValuePlaceholder(String types) {
        if (tryInjectMistake(80)) {
            return ":undefined";
        }
        ObjectNode values = body.withObjectProperty("ExpressionAttributeValues");
        String name = ":v" + values.size();
        values.set(name, valueOrMistake(types));
        return name;
    }

    private String path(String choices) {
        if (tryInjectMistake(40)) {
            return pick("#undefined|name|m.Status|a b|1a|l[-1]|m.");
        }
        String path = pick(oneIn(8) ? "s|n|ss|x|y|y.z|m.y|m[0]|l[7]" : choices);
        if (path.length() > 2 || !oneIn(4)) {
            return path;
        }
        body.withObjectProperty("ExpressionAttributeNames").put("#" + path, path);
        return "#" + path;
    }

    private String condition(int depth) {
        if (tryInjectMistake(30)) {
            return pick(
                    "size(s)|nope(s)|contains(s)|s = s|((s <> n))|s|s == n|contains(s, x) ="
                            + " n|begins_with(size(s), x)");
        }
        String type = pick("S|N|B");
        String paths = type.toLowerCase(Locale.ROOT) + "|" + pick("s|n|l[0]|m.n|m.s|l[1].n");
        return switch (random.nextInt(depth == 0 ? 9 : 13)) {
            case 0, 1 -> path(paths) + pick(" = |<>| < |<=| > | >= ") + addValuePlaceholder(type);
            case 2 ->
                    path(paths)
                            + " between "
                            + addValuePlaceholder(type)
                            + " AND "
                            + addValuePlaceholder(tryInjectMistake(10) ? "S" : type);
            case 3 ->
                    path(paths + "|ss")
                            + " IN ("
                            + addValuePlaceholder(type)
                            + ","
                            + addValuePlaceholder("S|N|SS")
                            + ")";
            case 4 -> pick("attribute_exists(|attribute_not_exists (") + path(paths) + ")";
            case 5 ->
                    "begins_with("
                            + path("s|b")
                            + ", "
                            + addValuePlaceholder(tryInjectMistake(5) ? "N|L" : "S|B")
                            + ")";
            case 6 -> "contains(" + path("s|b|ss|ns|bs|l") + ", " + addValuePlaceholder(type) + ")";
            case 7 -> "size(" + path("s|b|ss|l|m") + ")" + pick("=|<|>") + addValuePlaceholder("N");
            case 8 ->
                    "attribute_type(" + path("n|ss") + ", " + addValuePlaceholder("S|S|S|N") + ")";
            case 9 -> "NOT " + condition(0);
            case 10 -> "(" + condition(depth - 1) + " OR " + condition(0) + ")";
            default -> condition(depth - 1) + pick(" AND | or ") + condition(depth - 1);
        };
    }

    private String assignment() {
        if (tryInjectMistake(15)) {
            return pick("id|g|g.a") + " = " + addValuePlaceholder("N");
        }
        return switch (random.nextInt(5)) {
            case 0 ->
                    path("n|m.n")
                            + " = "
                            + path("n|m.n")
                            + pick("+| - ")
                            + addValuePlaceholder(tryInjectMistake(9) ? "S" : "N");
            case 1 ->
                    "l = list_append("
                            + path("l")
                            + ", "
                            + addValuePlaceholder(tryInjectMistake(9) ? "S" : "L")
                            + ")";
            // A map that is copied into itself crashes dynalite.
            case 2 ->
                    pick("x|y")
                            + " = if_not_exists("
                            + path("x|y")
                            + ", "
                            + addValuePlaceholder("N|M")
                            + ")";
            case 3 -> pick("g = id|s = x|k = b");
            default -> path("s|x|m.s|m|l[0]|l[9]") + "=" + addValuePlaceholder("S|N|M|NS|BOOL");
        };
    }

    private String updateClause(int kind) {
        String type = pick("SS|NS|BS");
        return switch (kind) {
            case 0 -> "SET " + assignment() + (oneIn(3) ? ", " + assignment() : "");
            case 1 ->
                    "ADD "
                            + (oneIn(2)
                                    ? path("n")
                                            + " "
                                            + addValuePlaceholder(tryInjectMistake(9) ? "S|L" : "N")
                                    : path(type.toLowerCase(Locale.ROOT))
                                            + " "
                                            + addValuePlaceholder(type));
            case 2 ->
                    "delete "
                            + path(type.toLowerCase(Locale.ROOT))
                            + " "
                            + addValuePlaceholder(tryInjectMistake(9) ? "N|M" : type);
            default -> "REMOVE " + path("s|g|k|m.s|l[1].n");
        };
    }

    private ObjectNode comparison(String type, String operators) {
        String operator = pick(operators);
        int count =
                tryInjectMistake(20)
                        ? 3
                        : operator.endsWith("NULL") ? 0 : operator.equals("BETWEEN") ? 2 : 1;
        return json(
                "{ComparisonOperator:'$', AttributeValueList:$}",
                operator,
                Stream.generate(() -> canonical(value(type))).limit(count).toList());
    }

    /** dynalite compares the numbers of {@code Expected} as text. */
    private static ObjectNode canonical(ObjectNode value) {
        return value.has("N")
                ? value.put("N", Scalar.number(value.get("N").asString()).text())
                : value;
    }

    private void addCondition(boolean isLegacy, String expression, String legacy) {
        if (oneIn(2)) {
            return;
        }
        if (isLegacy == tryInjectMistake(30)) {
            body.put(expression, condition(2));
        } else if (legacy.equals("Expected") && oneIn(3)) {
            body.set(
                    legacy,
                    json(
                            "{s:$}",
                            pick(
                                    "{Exists:false}|{Value:{S:'a'}}|{Exists:true}|{}|{Exists:false,Value:{S:'a'}}"
                                            + "|{ComparisonOperator:'EQ'}|{AttributeValueList:[]}")));
        } else {
            String operators = "EQ|NE|LT|LE|GT|GE|BETWEEN|IN|NULL|NOT_NULL|CONTAINS|NOT_CONTAINS";
            body.set(
                    legacy,
                    json(
                            "{$:$, n:$}",
                            pick("s|ss"),
                            comparison("S", operators + "|BEGINS_WITH"),
                            comparison("N", operators)));
        }
    }

    private void addProjection(boolean isLegacy) {
        if (isLegacy) {
            body.putArray("AttributesToGet").add(pick("s|n|m.n")).add(pick("id|l|y|s"));
        } else {
            body.put(
                    "ProjectionExpression",
                    path("s|m.n|l[1]|l[1].s") + ", " + path("id|m|m.s|l[0]|n"));
        }
    }

    private void addUpdate(boolean isLegacy) {
        int first = random.nextInt(6) % 4;
        if (isLegacy) {
            String type = pick("N|SS|L|S");
            body.set(
                    "AttributeUpdates",
                    json(
                            "{y:{Value:{S:'a'}}, $:{Action:'$', Value:$}}",
                            oneIn(5) ? "x" : type.toLowerCase(Locale.ROOT),
                            pick("PUT|ADD|DELETE"),
                            oneIn(5) ? "null" : valueOrMistake(type)));
        } else {
            body.put(
                    "UpdateExpression",
                    updateClause(first)
                            + (oneIn(2)
                                    ? " "
                                            + updateClause(
                                                    tryInjectMistake(10)
                                                            ? first
                                                            : (first + random.nextInt(1, 4)) % 4)
                                    : ""));
        }
    }

    private void addQueryOrScanParameters(boolean isQuery, boolean isLegacy) {
        String index = tryInjectMistake(40) ? "absent" : pick("||global|local");
        if (!index.isEmpty()) {
            body.put("IndexName", index);
        }
        // dynalite lets a query filter on attributes that a global index does not project.
        if (!isQuery || !index.equals("global")) {
            addCondition(isLegacy, "FilterExpression", isQuery ? "QueryFilter" : "ScanFilter");
        }
        if (oneIn(3) && !index.equals("global")) {
            addProjection(isLegacy);
        } else if (oneIn(4)) {
            body.put("Select", pick("COUNT|ALL_ATTRIBUTES"));
        }
        if (!isQuery) {
            return;
        }
        boolean isLocal = index.equals("local");
        String partition = index.equals("global") ? "g" : "id";
        String sort = tryInjectMistake(30) ? "n" : isLocal ? "k" : "sk";
        String type = tryInjectMistake(30) ? "S" : isLocal ? "B" : "N";
        if (isLegacy) {
            body.set(
                    "KeyConditions",
                    json(
                            "{$:$, $:$}",
                            partition,
                            comparison("S", tryInjectMistake(20) ? "GT|NE" : "EQ"),
                            sort,
                            comparison(type, "EQ|LT|LE|GT|GE|BETWEEN|BEGINS_WITH")));
        } else {
            body.withObjectProperty("ExpressionAttributeValues").set(":p", validKey().get("id"));
            body.put(
                    "KeyConditionExpression",
                    partition
                            + " = :p"
                            + (oneIn(3)
                                    ? ""
                                    : (tryInjectMistake(20) ? " OR " : " AND ")
                                            + sortCondition(sort, type)));
        }
        body.put("ScanIndexForward", oneIn(2)).put("ConsistentRead", oneIn(5));
        // The order of equal index keys is unspecified, and only the local index has equal keys.
        if (!isLocal && oneIn(2)) {
            body.put("Limit", random.nextInt(1, 6));
        }
        if (index.isEmpty() && oneIn(3)) {
            body.set("ExclusiveStartKey", key());
        }
    }

    private String sortCondition(String sort, String type) {
        return switch (random.nextInt(5)) {
            case 0 ->
                    sort
                            + " BETWEEN "
                            + addValuePlaceholder(type)
                            + " AND "
                            + addValuePlaceholder(type);
            case 1 -> "begins_with(" + sort + ", " + addValuePlaceholder(type) + ")";
            case 2 -> "(" + addValuePlaceholder(type) + pick("<|>=") + sort + ")";
            default -> sort + pick("=|<|<=|>|>=|<>") + addValuePlaceholder(type);
        };
    }

    Request next() {
        String operation =
                pick(
                        "PutItem|PutItem|UpdateItem|UpdateItem|UpdateItem|DeleteItem|GetItem|Query|Query|Scan"
                                + "|BatchGetItem|BatchWriteItem");
        boolean isLegacy = oneIn(4);
        if (oneIn(40)) {
            return new Request("CreateTable", mutatedTableDefinition());
        }
        switch (operation) {
            case "Query", "Scan" -> addQueryOrScanParameters(operation.equals("Query"), isLegacy);
            case "GetItem" -> {
                body.put("ConsistentRead", oneIn(2)).set("Key", key());
                if (oneIn(2)) {
                    addProjection(isLegacy);
                }
            }
            case "BatchGetItem" -> {
                addProjection(isLegacy);
                body.putArray("Keys").add(key()).add(key()).add(key());
                return new Request(
                        operation,
                        json(
                                "{ReturnConsumedCapacity:'TOTAL', RequestItems:{tbl:$}}",
                                body.without("TableName")));
            }
            case "BatchWriteItem" -> {
                return new Request(
                        operation,
                        json(
                                "{RequestItems:{tbl:[{PutRequest:{Item:$}}, {PutRequest:{Item:$}},"
                                        + " {DeleteRequest:{Key:$}}]}}",
                                oneIn(5) ? key() : item(),
                                item(),
                                validKey()));
            }
            default -> addWrite(operation, isLegacy);
        }
        body.put("ReturnConsumedCapacity", pick("NONE|INDEXES"));
        if (tryInjectMistake(20)) {
            body.setAll(
                    json(
                            pick(
                                    "{TableName:null}|{TableName:'a!'}|{TableName:'absent'}|{TableName:1}"
                                            + "|{ReturnConsumedCapacity:'x',TableName:''}|{ExpressionAttributeNames:{}}"
                                            + "|{ExpressionAttributeNames:{a:'a'}}"
                                            + "|{ExpressionAttributeNames:{'#u':'u'}}")));
        }
        return new Request(operation, body);
    }

    private void addWrite(String operation, boolean isLegacy) {
        boolean isUpdate = operation.equals("UpdateItem");
        if (operation.equals("PutItem")) {
            body.set(
                    "Item",
                    oneIn(8)
                            ? key()
                            : item().set(tryInjectMistake(20) ? "k" : "y", valueOrMistake("S|M")));
        } else {
            body.set("Key", key());
        }
        if (isUpdate) {
            addUpdate(isLegacy);
        }
        addCondition(isLegacy, "ConditionExpression", "Expected");
        body.put(
                "ReturnValues",
                pick(isUpdate ? "NONE|ALL_OLD|ALL_NEW|UPDATED_OLD|UPDATED_NEW" : "NONE|ALL_OLD"));
    }

    private ObjectNode mutatedTableDefinition() {
        ObjectNode table = table("t" + random.nextLong());
        String field =
                pick(
                        "KeyType|AttributeType|ProjectionType|IndexName|BillingMode|AttributeName|KeySchema");
        List<JsonNode> parents = table.findParents(field);
        String replacement =
                switch (field) {
                    case "KeyType" -> pick("HASH|RANGE");
                    case "KeySchema" -> "";
                    default -> pick("|KEYS_ONLY|local|S");
                };
        ((ObjectNode) parents.get(random.nextInt(parents.size())))
                .put(field, replacement.isEmpty() ? null : replacement);
        return table;
    }
}
