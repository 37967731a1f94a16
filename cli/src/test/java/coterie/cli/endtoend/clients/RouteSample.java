package coterie.cli.endtoend.clients;

import static coterie.cli.endtoend.clients.LawKey.Kind.MAP;
import static coterie.cli.endtoend.clients.LawKey.Kind.STRONG;
import static coterie.cli.endtoend.clients.LawKey.Kind.VALUE;

import coterie.cli.endtoend.clients.LawKey.Kind;
import coterie.cli.endtoend.clients.PlainHttp.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * A valid request to a route that uses keys.
 *
 * @param route the method and path, as in the router
 */
record RouteSample(String route, String query, Kind kind, String body) {

    /** The DynamoDB table that the samples use. */
    static final String TABLE = "items";

    private static final String NEW = "'new'";
    private static final String ENTRY = "'bucket':'{bucket}','key':'{key}'";

    /** Whether it needs a number, and gives only a new key an expiry. */
    boolean incrementsKey() {
        return kind == STRONG && body.contains("increment");
    }

    static List<RouteSample> all() {
        List<RouteSample> samples = new ArrayList<>();
        for (Kind kind : List.of(VALUE, STRONG)) {
            String space = kind == STRONG ? " /v1/strong" : " /v1/kv";
            String key = space + "/{bucket}/{key}";
            for (String read : List.of("GET", "HEAD")) {
                samples.add(new RouteSample(read + key, "", kind, ""));
                samples.add(new RouteSample(read + space + "/{bucket}", "", kind, ""));
            }
            samples.add(new RouteSample("GET" + key, "?wait=1s", kind, ""));
            samples.add(new RouteSample("PUT" + key, "", kind, NEW));
            samples.add(new RouteSample("PUT" + space + "-json/{bucket}/{key}", "", kind, NEW));
            samples.add(new RouteSample("PATCH" + key, "", kind, ""));
            samples.add(new RouteSample("DELETE" + key, "", kind, ""));
            String keys = space + "/{bucket}";
            samples.add(
                    new RouteSample("GET" + keys, "?values=true&partition={partition}", kind, ""));
            samples.add(new RouteSample("DELETE" + keys, "?prefix={key}", kind, ""));
            String feed = "?since=start&strong=" + (kind == STRONG);
            samples.add(new RouteSample("GET /v1/changes/{bucket}", feed, kind, ""));
        }
        samples.addAll(ofOneKind());
        return samples;
    }

    private static List<RouteSample> ofOneKind() {
        String update = "{'increment':{'n':1},'remove':{'s':['old','other']}}";
        String values = "[{'contentType':'application/json','base64':'Im5ldyI='}]";
        String put = ENTRY + ",'json':'new'";
        String item = "{'p':{'N':'1'}}";
        String table = "{'TableName':'" + TABLE + "',";
        return List.of(
                new RouteSample("GET /v1/kv/{bucket}/{key}", "?replica={replica}", VALUE, ""),
                new RouteSample("GET /v1/kv-export/{bucket}", "", VALUE, ""),
                new RouteSample("GET /v1/siblings/{bucket}/{key}", "", VALUE, ""),
                new RouteSample("POST /v1/kv/{bucket}/{key}", "", MAP, update),
                new RouteSample("POST /v1/strong/{bucket}/{key}", "", STRONG, "{'increment':10}"),
                new RouteSample("PUT /v1/kv-restore/{bucket}/{key}", "", VALUE, values),
                new RouteSample("PUT /v1/kv-import/{bucket}/{key}", "", VALUE, values),
                new RouteSample("PUT /v1/strong-restore/{bucket}/{key}", "", STRONG, NEW),
                new RouteSample(
                        "POST /v1/batch", "", VALUE, "{'requests':[{'op':'get'," + ENTRY + "}]}"),
                new RouteSample(
                        "POST /v1/batch", "", VALUE, "{'requests':[{'op':'put'," + put + "}]}"),
                new RouteSample(
                        "PUT /v1/transactions/{id}", "", STRONG, "{'keys':[{" + put + "}]}"),
                new RouteSample("POST /v1/snapshot", "", STRONG, "{'keys':[{" + ENTRY + "}]}"),
                new RouteSample("GET /v1/locks/{name}", "", STRONG, ""),
                new RouteSample("POST /v1/locks/{name}", "", STRONG, "{'owner':'ann'}"),
                new RouteSample("PUT /v1/locks/{name}", "", STRONG, "{'token':{token}}"),
                new RouteSample("DELETE /v1/locks/{name}", "?token={token}", STRONG, ""),
                new RouteSample("POST /", "", STRONG, table + "'Key':" + item + "}"),
                new RouteSample("POST /", "", STRONG, table + "'Item':" + item + "}"));
    }

    /** Acquires the lock first, if the request needs one. */
    Message requestFor(LawKey key, int partition, String replica) {
        String lock = UUID.randomUUID().toString();
        String text = route + query + " " + body;
        if (text.contains("{token}")) {
            Message acquire =
                    Message.of("POST", "/v1/locks/" + lock, "{\"owner\":\"ann\",\"ttl\":\"1h\"}");
            String token =
                    key.node().apply(acquire).requireSuccess().json().path("token").asString();
            text = text.replace("{token}", token);
        }
        String[] parts =
                text.replace("{bucket}", key.bucket())
                        .replace("{key}", key.key())
                        .replace("{partition}", Integer.toString(partition))
                        .replace("{replica}", replica)
                        .replace("{name}", lock)
                        .replace("{id}", UUID.randomUUID().toString())
                        .replace('\'', '"')
                        .split(" ", 3);
        Message request = Message.of(parts[0], parts[1], parts[2]);
        if (route.equals("POST /")) {
            String operation = body.contains("'Item'") ? "PutItem" : "GetItem";
            return request.with("X-Amz-Target", "DynamoDB_20120810." + operation)
                    .with("Content-Type", "application/x-amz-json-1.0");
        }
        return parts[0].equals("PATCH") ? request.with(LawKey.TTL, "15d") : request;
    }

    @Override
    public String toString() {
        return (route + query + " " + body).strip();
    }
}
