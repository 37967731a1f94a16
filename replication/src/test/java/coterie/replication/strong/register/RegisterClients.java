package coterie.replication.strong.register;

import coterie.replication.strong.register.Linearizability.Ended;
import coterie.replication.strong.register.Linearizability.Request;
import coterie.replication.strong.register.Linearizability.Wanted;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Whoever asks, and what became of it. */
final class RegisterClients {

    private final RegisterCluster cluster;
    private final TreeMap<Long, Asked> asked = new TreeMap<>();
    private final TreeMap<Long, Version> versions = new TreeMap<>();
    private @Nullable SplittableRandom tokens;

    RegisterClients(RegisterCluster cluster) {
        this.cluster = cluster;
    }

    /** A request of a client, and how it ended. */
    private static final class Asked {
        private final String key;
        private final Wanted wanted;
        private final long name;
        private final long token;
        private final long began;
        private @Nullable Ended ended;
        private boolean isNothingDone;

        Asked(String key, Wanted wanted, long name, long token, long began) {
            this.key = key;
            this.wanted = wanted;
            this.name = name;
            this.token = token;
            this.began = began;
        }
    }

    /** In every fifth seed most requests come with a lock's token, and some with an old one. */
    void drawTokens(long seed) {
        tokens = seed % 5 == 4 ? new SplittableRandom(seed) : null;
    }

    private long newToken(long name) {
        SplittableRandom random = tokens;
        return random == null || random.nextInt(3) == 0 ? 0 : 1 + name / 4 + random.nextInt(2);
    }

    boolean hasAsked(long name) {
        return asked.containsKey(name);
    }

    /** Begins a request. */
    Proposal ask(long name, String key, Wanted wanted) {
        boolean isRead = wanted instanceof Wanted.Read;
        Asked request = new Asked(key, wanted, isRead ? 0 : name, newToken(name), cluster.time());
        asked.put(name, request);
        return proposal(name, request);
    }

    private Proposal proposal(long name, Asked request) {
        return new Proposal(wish(name, request), outcome -> heard(request, outcome));
    }

    /** The same write for another proposer. */
    record Again(String key, Proposal proposal) {}

    /** The write once more, or null where it is answered. */
    @Nullable Again again(long name) {
        Asked request = asked.get(name);
        return request == null || request.ended != null || request.name == 0
                ? null
                : new Again(request.key, proposal(name, request));
    }

    /** What a write leaves bears its name. */
    private static Content content(long name) {
        return new Content("text/plain", new byte[] {(byte) name});
    }

    /** The write that has left the state, or 0 where there is no value. */
    static long nameOf(RegisterState state) {
        Content content = state.content();
        return content == null ? 0 : content.bytes()[0];
    }

    private Version newVersion(long name, String key) {
        if (!cluster.has(RegisterFault.VERSION_COUNTS)) {
            return new Version(1, name);
        }
        RegisterState latest = cluster.latestState(key);
        Version last = latest == null ? null : latest.version();
        return new Version(1, last == null ? 1 : last.number() + 1);
    }

    private Version versionOf(long name) {
        return versions.getOrDefault(name, new Version(1, name));
    }

    private RegisterOperation wish(long name, Asked request) {
        Version version = versions.computeIfAbsent(name, _ -> newVersion(name, request.key));
        FencingToken fence = request.token == 0 ? null : new FencingToken("lock", request.token);
        Condition condition =
                switch (request.wanted) {
                    case Wanted.PutIfAbsent _ -> Condition.Absent.ABSENT;
                    case Wanted.PutIfUnchanged(long since) ->
                            new Condition.Unchanged(versionOf(since));
                    case Wanted.Read _, Wanted.Put _, Wanted.Delete _, Wanted.Touch _ ->
                            Condition.Always.ALWAYS;
                };
        return switch (request.wanted) {
            case Wanted.Read _, Wanted.Touch _ -> new RegisterOperation.Read(fence);
            case Wanted.Delete _ ->
                    new RegisterOperation.Write(version, condition, Tombstone.TOMBSTONE, fence);
            case Wanted.Put _, Wanted.PutIfAbsent _, Wanted.PutIfUnchanged _ ->
                    new RegisterOperation.Write(version, condition, content(name), fence);
        };
    }

    private void heard(Asked request, RegisterResult outcome) {
        if (request.ended != null || request.isNothingDone) {
            return;
        }
        switch (outcome) {
            case RegisterResult.NotDone _, RegisterResult.NoTime _ -> request.isNothingDone = true;
            case RegisterResult.Unknown _ ->
                    request.isNothingDone = cluster.has(RegisterFault.SURE_FAILURE);
            case RegisterResult.Found _,
                    RegisterResult.ConditionFailed _,
                    RegisterResult.Fenced _,
                    RegisterResult.Written _,
                    RegisterResult.IdInUse _,
                    RegisterResult.AskArchive _ ->
                    request.ended = ended(cluster.time(), outcome);
        }
    }

    boolean isAnswered(long name) {
        Asked request = asked.get(name);
        return request != null && request.ended != null;
    }

    /** How many requests were answered. */
    long answered() {
        return asked.values().stream().filter(one -> one.ended != null).count();
    }

    /** The requests to a key that may have had an effect, or were answered. */
    List<Request> history(String key) {
        List<Request> history = new ArrayList<>();
        TreeMap<Long, Long> touches = new TreeMap<>();
        for (Asked one : asked.values()) {
            if (one.key.equals(key) && !one.isNothingDone) {
                history.add(new Request(one.name, one.wanted, one.token, one.began, one.ended));
            }
            if (one.key.equals(key) && one.token != 0) {
                touches.merge(one.token, one.began, Math::min);
            }
        }
        touches.forEach((token, began) ->
                history.add(new Request(0, Wanted.Touch.TOUCH, token, began, null)));
        return history;
    }

    private Ended ended(long at, RegisterResult outcome) {
        return switch (outcome) {
            case RegisterResult.Found(RegisterState state) -> new Ended(at, false, nameOf(state));
            case RegisterResult.ConditionFailed failed ->
                    new Ended(at, false, writerOf(failed.present()));
            case RegisterResult.Fenced _ -> new Ended(at, false, Linearizability.FENCED);
            case RegisterResult.Written _ -> new Ended(at, true, 0);
            case RegisterResult.Unknown _,
                    RegisterResult.NoTime _,
                    RegisterResult.NotDone _,
                    RegisterResult.IdInUse _,
                    RegisterResult.AskArchive _ ->
                    throw new IllegalArgumentException("no answer: " + outcome);
        };
    }

    private long writerOf(@Nullable Version version) {
        return versions.descendingKeySet().stream()
                .filter(name -> versionOf(name).equals(version))
                .findFirst()
                .orElse(0L);
    }
}
