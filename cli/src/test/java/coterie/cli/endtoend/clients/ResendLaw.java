package coterie.cli.endtoend.clients;

import coterie.cli.endtoend.clients.LawCluster.Call;
import coterie.cli.endtoend.clients.LawCluster.Trial;
import coterie.cli.endtoend.clients.LawDriver.Result;
import coterie.cli.endtoend.clients.LawKey.Kind;
import coterie.cli.endtoend.clients.PlainHttp.Message;
import coterie.cli.endtoend.clients.PlainHttp.Reply;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A resend is invisible: a call whose first attempt meets a fault, and another caller's change of
 * the key, end as they do on a twin key where the call is sent once and the change follows it.
 */
record ResendLaw(LawCluster cluster, Call call, boolean keyExists, String change) {

    /** The writes that docs/resends.md excludes. They fail after an unknown outcome. */
    private static final String NOT_RESENT =
            "(?i).*\\.(delete_?by_?prefix|delete_?all|(with)?lock.*|.*properties)"
                    + "|maps.update increment";

    private enum Fault {
        NONE,
        /** The first attempt is stored, the change follows, and then the resend. */
        LOST_RESPONSE,
        /** The resend is stored, the change follows, and then the first attempt. */
        LATE_REQUEST
    }

    static List<ResendLaw> casesOf(LawCluster cluster, Call call) {
        List<ResendLaw> cases = new ArrayList<>();
        if (call.writes() && !call.matches(NOT_RESENT)) {
            for (String change : LawKey.changes(call.kind()).keySet()) {
                cases.add(new ResendLaw(cluster, call, true, change));
                if (!call.matches(".*(delete|touch|check|remove|disable|clear|expiry).*")) {
                    cases.add(new ResendLaw(cluster, call, false, change));
                }
            }
        }
        return cases;
    }

    /** Returns an entry for each fault, which is empty unless the law is violated. */
    List<Optional<String>> check() {
        String expected = outcome(Fault.NONE, false);
        List<Optional<String>> verdicts = new ArrayList<>();
        for (Fault fault : List.of(Fault.LOST_RESPONSE, Fault.LATE_REQUEST)) {
            verdicts.add(compare(expected, fault, false));
            if (call.has("batch") && !call.matches(".*(?i:or_?fail)")) {
                verdicts.add(compare(expected, fault, true));
            }
        }
        return verdicts;
    }

    private Optional<String> compare(String expected, Fault fault, boolean endsFlush) {
        String actual = outcome(fault, endsFlush);
        if (actual.equals(expected) && actual.startsWith("returns")) {
            return Optional.empty();
        }
        return Optional.of(
                "%s | %s key | %s%s | %s | %s | instead of: %s"
                        .formatted(
                                call,
                                keyExists ? "existing" : "new",
                                fault,
                                endsFlush ? ", second flush" : "",
                                change,
                                actual,
                                expected));
    }

    /**
     * @param endsFlush whether the client gets a proxy's 500, which only another flush repeats,
     *     instead of a closed connection
     */
    private String outcome(Fault fault, boolean endsFlush) {
        Trial trial = cluster.new Trial(call);
        LawKey key = trial.key;
        Runnable other =
                () -> Objects.requireNonNull(LawKey.changes(key.kind()).get(change)).accept(key);
        AtomicReference<Message> first = new AtomicReference<>();
        Relay.Rule rule =
                request -> {
                    if (!request.isWrite()
                            || !first.compareAndSet(null, request)
                            || fault == Fault.NONE) {
                        return trial.forward(request);
                    }
                    if (fault == Fault.LOST_RESPONSE) {
                        trial.forward(request).orElseThrow().requireSuccess();
                        other.run();
                    }
                    return Optional.of(
                                    new Reply(
                                            500,
                                            MultiMap.caseInsensitiveMultiMap(),
                                            Buffer.buffer()))
                            .filter(_ -> endsFlush);
                };
        Result result = trial.run(keyExists ? key.create(Map.of()) : null, rule);
        if (first.get() == null) {
            return "sends no write, and " + result;
        }
        if (endsFlush && result.error() == null && result.flushes() != 2) {
            return "needs no second flush";
        }
        if (fault != Fault.LOST_RESPONSE) {
            other.run();
        }
        if (fault == Fault.LATE_REQUEST) {
            var _ = trial.forward(first.get());
        }
        return result + ", and leaves " + key.state() + afterNextWrite(key, result);
    }

    /** The returned version must not cover the change, which the caller has never seen. */
    private static String afterNextWrite(LawKey key, Result result) {
        if (result.version() == null || key.kind() == Kind.MAP) {
            return "";
        }
        Reply reply = key.replace(result.version(), "next");
        return "; a write with its version returns "
                + reply.status()
                + ", and leaves "
                + key.state();
    }
}
