package coterie.cli.endtoend.clients;

import coterie.cli.endtoend.clients.LawCluster.Call;
import coterie.cli.endtoend.clients.LawCluster.Exchange;
import coterie.cli.endtoend.clients.LawCluster.Trial;
import coterie.cli.endtoend.clients.LawDriver.Result;
import coterie.cli.endtoend.clients.LawKey.Kind;
import coterie.cli.endtoend.clients.PlainHttp.Message;
import coterie.ring.await.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * An option of a client's call acts, or the call fails before it changes anything. Where the effect
 * needs a failed node, the option only has to reach the node, and {@link RouteOptionsTest} shows
 * the rest.
 *
 * @param place see {@link LawDriver.Order}
 */
record OptionLaw(LawCluster cluster, StaleFence fence, Call call, String option, String place) {

    private static final List<String> OPTIONS =
            List.of("fence", "expiry", "id", "context", "session", "quorum", "timeout");

    private static final String ARGUMENT = "argument";

    /** The node's rejections, and the errors of each language for a wrong argument. */
    private static final String REJECTION =
            "(?s)bad-request|invalid-quorum|http-400|(IllegalArgumentException|ValueError|TypeError): .*";

    /** These calls always use a majority, which includes the guarantee of a session. */
    private static final String FIXED_QUORUM =
            "(?i)(strong|transaction)\\..*|client\\.(transact|snapshot|lock|withLock).*|.*\\.(changes|feed).*";

    /** Two fencing tokens of one lock, as values of {@code Coterie-Fence}. */
    record StaleFence(String stale, String current) {

        static final String HEADER = "Coterie-Fence";

        static StaleFence acquire(Function<Message, PlainHttp.Reply> node) {
            List<String> fences = new ArrayList<>();
            for (int holder = 0; holder < 2; holder++) {
                Message acquire = Message.of("POST", "/v1/locks/fence", "{\"owner\":\"ann\"}");
                String token = node.apply(acquire).requireSuccess().json().path("token").asString();
                node.apply(Message.of("DELETE", "/v1/locks/fence?token=" + token)).requireSuccess();
                fences.add("fence=" + token);
            }
            return new StaleFence(fences.getFirst(), fences.getLast());
        }
    }

    static List<OptionLaw> casesOf(LawCluster cluster, StaleFence fence, Call call) {
        List<OptionLaw> cases = new ArrayList<>();
        for (String option : OPTIONS) {
            for (String place : placesOfHeaders(call)) {
                cases.add(new OptionLaw(cluster, fence, call, option, place));
            }
            if (takesArgument(call, option)) {
                cases.add(new OptionLaw(cluster, fence, call, option, ARGUMENT));
            }
        }
        return cases;
    }

    private static List<String> placesOfHeaders(Call call) {
        List<String> places = new ArrayList<>();
        if (call.matches("(client|batch|transaction)\\..*")) {
            places.add("client");
        }
        if (!call.matches("client\\.(?!transact|snapshot).*")) {
            places.add("bucket");
        }
        if (call.driver().language().equals("typescript")) {
            places.add("call");
        }
        return places;
    }

    private static boolean takesArgument(Call call, String option) {
        boolean isJava = call.driver().language().endsWith("java");
        return switch (option) {
            case "expiry" -> call.storesValue();
            case "id" -> call.has("once");
            case "context" -> call.has("seen");
            case "session", "quorum" ->
                    isJava || (call.kind() != Kind.STRONG && !call.has("client"));
            // Java's timeout limits each attempt, and these calls have any number of attempts.
            case "timeout" ->
                    !isJava
                            || !call.matches(
                                    ".*\\.watch|.*\\.(changes|feed).*|(client|strong).* once.*");
            default -> false;
        };
    }

    /** Returns the violation, if there is one. */
    Optional<String> check() {
        Trial trial = cluster.new Trial(call);
        String version =
                trial.key.create(
                        option.equals("fence") && call.kind() == Kind.STRONG
                                ? Map.of(StaleFence.HEADER, fence.current())
                                : Map.of());
        if (option.equals("expiry") && call.incrementsKey()) {
            // An increment gives only a new key an expiry.
            trial.key.delete();
        }
        String violation =
                switch (place.equals(ARGUMENT) ? option : "") {
                    case "id" -> checkOnce(trial, version);
                    case "context" -> checkSeen(trial, version);
                    case "timeout" -> checkTimeout(trial, version);
                    default -> checkEffect(trial, version);
                };
        return Optional.of(violation)
                .filter(text -> !text.isEmpty())
                .map(text -> "%s | %s | on the %s | %s".formatted(call, option, place, text));
    }

    private String checkOnce(Trial trial, String version) {
        Result first = trial.run(version, trial::forward);
        trial.key.addOther();
        String before = trial.key.state();
        Result second = trial.run(version, trial::forward);
        String after = trial.key.state();
        return first.error() == null
                        && second.toString().equals(first.toString())
                        && after.equals(before)
                ? ""
                : "%s, and again %s, which turns %s into %s"
                        .formatted(first, second, before, after);
    }

    private String checkSeen(Trial trial, String version) {
        trial.key.addOther();
        Result result = trial.run(version, trial::forward);
        String state = trial.key.state();
        boolean isExpected =
                call.kind() == Kind.STRONG
                        ? "precondition-failed".equals(result.error())
                        : result.error() == null;
        return isExpected && state.contains("other") ? "" : result + ", and leaves " + state;
    }

    /** The call's last kind of request gets no response, so only its timeout can end it. */
    private String checkTimeout(Trial trial, String version) {
        CompletableFuture<Optional<PlainHttp.Reply>> ended = new CompletableFuture<>();
        Relay.Rule rule =
                request -> {
                    if (request.target().startsWith("/health/")
                            || request.isWrite() != call.writes()) {
                        return trial.forward(request);
                    }
                    return ended.join();
                };
        try {
            // Java's timeout limits an attempt, and the others limit the call.
            String code = call.driver().language().endsWith("java") ? "unreachable" : "timeout";
            Result result =
                    Await.result(
                            CompletableFuture.supplyAsync(
                                    () -> trial.run(version, rule, place, option, Map.of()),
                                    Thread::startVirtualThread));
            return code.equals(result.error()) ? "" : result.toString();
        } finally {
            ended.complete(Optional.empty());
        }
    }

    private String checkEffect(Trial trial, String version) {
        Map<String, String> headers = headers(trial, version);
        Result result =
                trial.run(
                        version,
                        trial::forward,
                        place,
                        option,
                        place.equals(ARGUMENT) ? Map.of() : headers);
        if (result.error() != null) {
            boolean isRejection =
                    result.error().matches(REJECTION) || result.error().equals("fenced");
            return trial.hasWritten()
                    ? result + " after a write"
                    : isRejection ? "" : result.toString();
        }
        if (acts(trial, headers)) {
            return "";
        }
        List<Message> sent = trial.exchanges().stream().map(Exchange::request).toList();
        return "succeeds without the option, with " + sent;
    }

    /** A call's own argument takes precedence over a header, so the drivers use the same values. */
    private Map<String, String> headers(Trial trial, String version) {
        return switch (option) {
            case "fence" -> Map.of(StaleFence.HEADER, fence.stale());
            case "expiry" -> Map.of(LawKey.TTL, "20d");
            case "id" -> Map.of("Coterie-Request-Id", trial.key.bucket());
            case "context" -> Map.of(LawKey.CONTEXT, version);
            case "session" -> Map.of("Coterie-Consistency", "session");
            case "quorum" -> Map.of("Coterie-R", "all", "Coterie-W", "all");
            case "timeout" -> Map.of("Coterie-Timeout-Ms", "45000");
            default -> throw new IllegalArgumentException(option);
        };
    }

    private boolean acts(Trial trial, Map<String, String> headers) {
        List<Message> sent = trial.exchanges().stream().map(Exchange::request).toList();
        List<Message> decisive =
                sent.stream().filter(request -> request.isWrite() == call.writes()).toList();
        Predicate<Message> hasOption =
                request ->
                        headers.entrySet().stream()
                                .allMatch(header ->
                                        header.getValue()
                                                .equals(request.headers().get(header.getKey())));
        boolean isSent = !decisive.isEmpty() && decisive.stream().allMatch(hasOption);
        // Bucket properties are no keys, so there is nothing to weaken.
        boolean hasNoQuorum = call.matches(FIXED_QUORUM) || call.matches("(?i).*properties");
        return switch (option) {
            case "fence" -> false;
            case "expiry" -> trial.key.state().contains(" for 20d");
            // A call that reads first may replace the context with the later one of that read.
            case "context" -> sent.stream().anyMatch(hasOption);
            case "session" -> isSent || hasNoQuorum || listsWithMajority(decisive);
            case "quorum" -> isSent || hasNoQuorum;
            default -> isSent;
        };
    }

    /** A listing has no session, but a majority has every key that a session wrote. */
    private boolean listsWithMajority(List<Message> requests) {
        return !call.writes()
                && requests.stream()
                        .allMatch(request -> "quorum".equals(request.headers().get("Coterie-R")));
    }
}
