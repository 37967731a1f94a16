package coterie.dynamodb.operation;

import static coterie.dynamodb.value.DynamoException.invalidParameter;
import static coterie.dynamodb.value.DynamoException.validation;
import static java.util.Objects.requireNonNull;

import coterie.cluster.metadata.Grant.Role;
import coterie.dynamodb.expression.Expression.DocumentPath;
import coterie.dynamodb.expression.Expressions;
import coterie.dynamodb.request.Parameters;
import coterie.dynamodb.store.PageReader;
import coterie.dynamodb.store.PageRequest;
import coterie.dynamodb.table.Index;
import coterie.dynamodb.table.ItemRules;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.Item;
import coterie.ring.Key;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code Query} and {@code Scan}. */
final class PageOperation {
    private static final String INVALID_START = "The provided starting key is invalid";

    private final Invocation call;
    private final JsonNode request;
    private final boolean isQuery;
    private final @Nullable Item startKey;
    private final Expressions expressions;
    private final String select;

    private PageOperation(Invocation call, Expressions.RequestKind requestKind) {
        this.call = call;
        this.request = call.request();
        this.isQuery = requestKind == Expressions.RequestKind.QUERY;
        Expressions.checkParameterCombination(request, requestKind);
        try {
            this.startKey =
                    request.has("ExclusiveStartKey")
                            ? Parameters.item(request.get("ExclusiveStartKey"))
                            : null;
        } catch (DynamoException e) {
            throw invalidStartKey(e);
        }
        checkSegment(request);
        this.expressions = Expressions.parse(request, requestKind);
        this.select = request.path("Select").asString();
        checkSelect();
    }

    static CompletableFuture<ObjectNode> run(Invocation call, Expressions.RequestKind requestKind) {
        PageOperation operation = new PageOperation(call, requestKind);
        return call.authorizeAndLoadTable(Role.READ).thenCompose(operation::read);
    }

    private static void checkSegment(JsonNode request) {
        if (request.has("Segment") != request.has("TotalSegments")) {
            throw validation(
                    request.has("Segment")
                            ? "The TotalSegments parameter is required but was not present in the"
                                    + " request when Segment parameter is present"
                            : "The Segment parameter is required but was not present in the request"
                                    + " when parameter TotalSegments is present");
        }
        if (request.path("Segment").asInt() >= request.path("TotalSegments").asInt(1)) {
            throw validation(
                    "The Segment parameter is zero-based and must be less than parameter"
                            + " TotalSegments: Segment: {} is not less than TotalSegments: {}",
                    request.get("Segment"),
                    request.get("TotalSegments"));
        }
    }

    private void checkSelect() {
        boolean isSpecific = select.equals("SPECIFIC_ATTRIBUTES");
        if (isSpecific && expressions.projection() == null) {
            throw validation(
                    "Must specify the AttributesToGet or ProjectionExpression when choosing"
                            + " to get SPECIFIC_ATTRIBUTES");
        }
        if (!isSpecific && !select.isEmpty() && expressions.projection() != null) {
            throw validation(
                    "Cannot specify the {} when choosing to get {}",
                    request.has("AttributesToGet") ? "AttributesToGet" : "ProjectionExpression",
                    select.equals("COUNT") ? "only the Count" : select);
        }
        if (select.equals("ALL_PROJECTED_ATTRIBUTES") && !request.has("IndexName")) {
            throw validation(
                    "ALL_PROJECTED_ATTRIBUTES can be used only when {} using an IndexName",
                    isQuery ? "Querying" : "Scanning");
        }
    }

    private CompletableFuture<ObjectNode> read(Table table) {
        Index index =
                request.has("IndexName") ? index(table, request.get("IndexName").asString()) : null;
        PageRequest pageRequest =
                new PageRequest(
                        table,
                        index,
                        startKey,
                        request.path("Limit").asInt(Integer.MAX_VALUE),
                        index != null && !index.isGlobal() && needsUnprojectedAttributes(index));
        if (startKey != null) {
            checkStartKey(pageRequest, startKey);
        }
        QueryKeys keys =
                isQuery ? QueryKeys.of(pageRequest, expressions, request.has("QueryFilter")) : null;
        ItemRules.checkPaths(table, expressions.projectionPaths());
        ItemRules.checkPaths(table, expressions.conditionPaths());
        if (index != null && index.isGlobal()) {
            checkProjected(index);
        }
        call.onUse().accept(use(pageRequest, keys));
        PageReader reader = call.store().reader(call.scope(), pageRequest);
        CompletableFuture<PageReader.Page> page =
                keys == null
                        ? reader.scan(
                                request.path("Segment").asInt(),
                                request.path("TotalSegments").asInt(1))
                        : reader.query(
                                keys.partitionKey(),
                                keys.sortKeys(),
                                !request.path("ScanIndexForward").asBoolean(true));
        return page.thenApply(result -> response(pageRequest, result));
    }

    private TableUse use(PageRequest page, @Nullable QueryKeys keys) {
        Index index = page.index();
        // A global index has partition keys of its own.
        String prefix = (index != null && index.isGlobal()) ? index.name() + ": " : "";
        return new TableUse(
                page.table().name(),
                TableUse.Kind.PAGE,
                keys == null
                        ? null
                        : Key.of(page.bucket(), StorageKeys.prefix(keys.partitionKey())),
                () ->
                        prefix
                                + TableUse.describe(
                                        page.keyAttributes(),
                                        name ->
                                                requireNonNull(
                                                                expressions
                                                                        .keyConditions()
                                                                        .get(name))
                                                        .values()
                                                        .getFirst()),
                0);
    }

    private Index index(Table table, String name) {
        Index index = table.index(name);
        if (index == null) {
            throw validation("The table does not have the specified index: {}", name);
        }
        if (index.isGlobal() && request.path("ConsistentRead").asBoolean()) {
            throw validation("Consistent reads are not supported on global secondary indexes");
        }
        if (table.isRebuilding()) {
            throw index.rebuildingError();
        }
        if (!index.isActive()) {
            throw validation("Cannot read from backfilling global secondary index: {}", name);
        }
        return index;
    }

    private boolean needsUnprojectedAttributes(Index index) {
        return index.projectedAttributes() != null
                && (select.equals("ALL_ATTRIBUTES")
                        || !unprojected(index, expressions.projectionPaths()).isEmpty()
                        || !unprojected(index, expressions.conditionPaths()).isEmpty());
    }

    private static List<String> unprojected(Index index, List<DocumentPath> paths) {
        return paths.stream()
                .map(DocumentPath::attribute)
                .filter(name -> !index.projects(name))
                .distinct()
                .toList();
    }

    private void checkProjected(Index index) {
        if (index.projectedAttributes() != null && select.equals("ALL_ATTRIBUTES")) {
            throw invalidParameter(
                    "Select type ALL_ATTRIBUTES is not supported for global secondary index"
                            + " {} because its projection type is not ALL",
                    index.name());
        }
        List<String> missing = unprojected(index, expressions.projectionPaths());
        if (!missing.isEmpty()) {
            throw invalidParameter(
                    "Global secondary index {} does not project {}", index.name(), missing);
        }
        List<String> unprojectedFilterAttributes = unprojected(index, expressions.conditionPaths());
        if (isQuery && !unprojectedFilterAttributes.isEmpty()) {
            throw invalidParameter(
                    "Secondary index {} does not project one or more filter attributes: {}",
                    index.name(),
                    unprojectedFilterAttributes);
        }
    }

    private void checkStartKey(PageRequest pageRequest, Item key) {
        Table table = pageRequest.table();
        if (isQuery || pageRequest.index() != null) {
            if (!key.attributes()
                    .keySet()
                    .equals(table.tableAndIndexKeyNames(pageRequest.keyAttributes()))) {
                throw validation(INVALID_START);
            }
            pageRequest
                    .keyAttributes()
                    .forEach(attribute -> attribute.check(key.get(attribute.name())));
        }
        try {
            ItemRules.checkKey(
                    table,
                    pageRequest.index() == null
                            ? key
                            : key.select(table.tableAndIndexKeyNames(List.of())));
        } catch (DynamoException e) {
            throw invalidStartKey(e);
        }
    }

    private static DynamoException invalidStartKey(DynamoException reason) {
        return validation("{}: {}", INVALID_START, reason.getMessage());
    }

    private ObjectNode response(PageRequest pageRequest, PageReader.Page page) {
        Index index = pageRequest.index();
        boolean isConsistent = request.path("ConsistentRead").asBoolean();
        boolean usesDefaultProjection =
                expressions.projection() == null && !select.equals("ALL_ATTRIBUTES");
        CapacityUsage usage = new CapacityUsage(request);
        ArrayNode items = DynamoJson.array();
        long bytes = 0;
        for (Item item : page.items()) {
            Item projected = item;
            if (index != null && pageRequest.needsFullItems()) {
                projected = index.project(item);
                usage.recordRead(call.tableName(), null, item.sizeBytes(), isConsistent);
            }
            bytes += projected.sizeBytes();
            if (expressions.matches(item)) {
                items.addPOJO(usesDefaultProjection ? projected : expressions.project(item));
            }
        }
        usage.recordRead(call.tableName(), index, bytes, isConsistent);
        ObjectNode response =
                DynamoJson.object()
                        .put("Count", items.size())
                        .put("ScannedCount", page.items().size());
        if (!select.equals("COUNT")) {
            response.set("Items", items);
        }
        Item lastEvaluated = page.lastEvaluated();
        if (lastEvaluated != null) {
            response.putPOJO(
                    "LastEvaluatedKey",
                    lastEvaluated.select(
                            pageRequest
                                    .table()
                                    .tableAndIndexKeyNames(pageRequest.keyAttributes())));
        }
        return usage.addTo(response);
    }
}
