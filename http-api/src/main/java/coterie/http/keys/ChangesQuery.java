package coterie.http.keys;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.http.edge.HeaderValues;
import coterie.http.edge.KeyPath;
import coterie.http.edge.Numbers;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.http.edge.ServerSentEvents;
import coterie.replication.api.FeedCursor;
import coterie.replication.api.FeedRequest;
import coterie.storage.ChangeFilter;
import coterie.storage.binary.MalformedException;
import io.vertx.core.MultiMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses a request for a page of a change feed. */
final class ChangesQuery {

    private static final Set<String> PARAMETERS =
            Set.of("since", "strong", "prefix", "part", "limit", Watches.WAIT);
    private static final Pattern PART = Pattern.compile("([0-9]{1,4})/([0-9]{1,4})");

    private ChangesQuery() {}

    static FeedRequest parse(MultiMap headers, RequestTarget target, int partitions) {
        RequestHeaders.rejectSingleKeyHeaders(headers, "a change feed");
        for (CharSequence name :
                List.of(
                        RequestHeaders.N,
                        RequestHeaders.R,
                        RequestHeaders.W,
                        RequestHeaders.QUORUM)) {
            if (headers.contains(name)) {
                throw RequestRejectedException.badRequest(
                        name + " does not apply to a change feed, which always reads a majority");
            }
        }
        Map<String, byte[]> parameters = target.parseAllowedParameters(PARAMETERS);
        ChangeFilter filter = filter(KeyPath.bucket(target.path()), parameters, partitions);
        String limitText = text(parameters, "limit", Integer.toString(FeedRequest.MAX_EVENTS));
        int limit = Numbers.parseNonNegative(limitText);
        if (limit < 1 || limit > FeedRequest.MAX_EVENTS) {
            throw HeaderValues.invalidValue(
                    "query parameter limit",
                    limitText,
                    "a number from 1 to " + FeedRequest.MAX_EVENTS);
        }
        String lastEventId = HeaderValues.singleValue(headers, ServerSentEvents.LAST_EVENT_ID);
        String since = lastEventId != null ? lastEventId : text(parameters, "since", "start");
        return new FeedRequest(
                filter,
                since.equals("start") || since.equals("now") ? null : cursor(since, filter),
                since.equals("now"),
                limit,
                Watches.waitNanos(parameters),
                HeaderValues.timeoutNanos(headers));
    }

    private static String text(Map<String, byte[]> parameters, String name, String defaultValue) {
        byte[] value = parameters.get(name);
        return value == null ? defaultValue : new String(value, UTF_8);
    }

    private static ChangeFilter filter(
            String bucket, Map<String, byte[]> parameters, int partitions) {
        String strong = text(parameters, "strong", "false");
        if (!strong.equals("true") && !strong.equals("false")) {
            throw HeaderValues.invalidValue("query parameter strong", strong, "true or false");
        }
        String partText = text(parameters, "part", "1/1");
        Matcher matcher = PART.matcher(partText);
        int part = matcher.matches() ? Integer.parseInt(matcher.group(1)) : 0;
        int parts = part == 0 ? 0 : Integer.parseInt(matcher.group(2));
        if (part < 1 || part > parts || parts > partitions) {
            throw HeaderValues.invalidValue(
                    "query parameter part",
                    partText,
                    "I/K, such as 2/8, with I from 1 to K and K from 1 to " + partitions);
        }
        return new ChangeFilter(
                bucket,
                strong.equals("true"),
                Objects.requireNonNullElse(
                        ListRoute.parseKeyParameter(parameters, "prefix"), new byte[0]),
                (part - 1) * partitions / parts,
                part * partitions / parts);
    }

    private static FeedCursor cursor(String text, ChangeFilter filter) {
        try {
            return FeedCursor.decode(text, filter);
        } catch (MalformedException _) {
            throw RequestRejectedException.badRequest(
                    "the cursor is corrupt, or belongs to another bucket, strong, prefix or part;"
                            + " send start, now or the cursor of a response to the same query");
        }
    }
}
