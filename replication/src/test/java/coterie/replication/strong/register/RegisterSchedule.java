package coterie.replication.strong.register;

import coterie.replication.strong.register.Letter.Kind;
import coterie.replication.strong.register.Linearizability.Wanted;
import coterie.replication.strong.register.RegisterFault.Profile;
import coterie.replication.strong.register.Weights.Happening;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One random schedule: requests, lost and late letters, and whatever trouble its profile has. The
 * same seed makes the same one.
 */
final class RegisterSchedule {

    static final Set<Kind> NOTHING = EnumSet.noneOf(Kind.class);
    static final Set<Kind> FETCHING = EnumSet.of(Kind.FETCH, Kind.FETCHED);
    static final Set<Kind> COLLECTING = EnumSet.of(Kind.HOLD, Kind.HOLDS, Kind.DROP);
    static final Set<Kind> VOTING = EnumSet.of(Kind.PROMISE, Kind.ACCEPT, Kind.VOTED);

    final SplittableRandom random;
    final Weights weights;
    final RegisterCluster cluster;
    final List<Integer> proposers;
    private final Profile profile;
    private final List<String> keys;
    private final List<Letter> onTime = new ArrayList<>();
    private final List<Letter> late = new ArrayList<>();
    private final double lateShare;
    private final double lossShare;
    private final double doubledShare;
    private final double timeout;
    private final int requests;
    private long names;

    RegisterSchedule(long seed, int copies, Profile profile, @Nullable RegisterFault fault) {
        random = new SplittableRandom(seed);
        this.profile = profile;
        weights = new Weights(profile);
        int spare = weights.has(Happening.BEGIN) ? 1 : 0;
        boolean more = copies > 3 && chance(.5);
        int nodes = copies + (spare > 0 ? spare + (more ? 1 : 0) : (chance(.5) ? 1 : 0));
        int first = profile == Profile.SIZES ? random.nextInt(1, copies + 1) : copies;
        keys = chance(.25) ? List.of("x", "y") : List.of("x");
        int[] rounds = IntStream.range(0, nodes).map(_ -> oneOf(0, 0, 8, 30)).toArray();
        int[] jumps = IntStream.range(0, nodes).map(_ -> oneOf(1, 1, 6)).toArray();
        cluster = new RegisterCluster(upTo(first), rounds, jumps, fault);
        cluster.hasVolatilePromises = fault == null ? seed % 2 == 1 : fault.isOfVolatilePromises();
        cluster.clients.drawTokens(seed);
        proposers = shuffled(upTo(nodes)).subList(0, Math.min(nodes, oneOf(2, 2, 3, 4)));
        lateShare = random.nextInt(3) == 0 ? .05 : chance(.5) ? .15 : .3;
        doubledShare = chance(.5) ? .05 : 0;
        lossShare = random.nextInt(3) == 0 ? 0 : chance(.5) ? .05 : .15;
        timeout = random.nextInt(3) == 0 ? .3 : chance(.5) ? .6 : .9;
        requests = oneOf(6, 9, 13) + (profile == Profile.BUSY ? 8 : 0);
    }

    private static List<Integer> upTo(int end) {
        return IntStream.range(0, end).boxed().toList();
    }

    boolean chance(double share) {
        return random.nextDouble() < share;
    }

    int oneOf(int... choices) {
        return choices[random.nextInt(choices.length)];
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    <T> List<T> shuffled(List<T> list) {
        List<T> result = new ArrayList<>(list);
        for (int i = result.size() - 1; i > 0; i--) {
            Collections.swap(result, i, random.nextInt(i + 1));
        }
        return result;
    }

    /** Runs it, and returns the keys whose history no order explains. */
    List<String> run() {
        int steps = oneOf(60, 120, 220);
        for (int i = 0; i < steps; i++) {
            happen(weights.choose(random));
        }
        comeToAnEnd();
        return keys.stream()
                .filter(key -> !Linearizability.holds(cluster.clients.history(key)))
                .toList();
    }

    private void happen(Happening happening) {
        int node = random.nextInt(cluster.nodes.size());
        String key = oneOf(keys);
        switch (happening) {
            case LETTER -> deliverOne();
            case REQUEST -> {
                if (names < requests) {
                    Ask ask = newAsk(false);
                    does(() -> cluster.ask(ask.name(), ask.at(), ask.key(), ask.wanted()));
                }
            }
            case REQUEST_AT_ONCE -> {
                if (names < requests) {
                    atOnce(newAsk(false), among());
                }
            }
            case REQUEST_BY_HALF -> {
                if (names < requests) {
                    new RegisterNemesis(this).strike();
                }
            }
            case TIME_OUT -> does(() -> cluster.nodes.get(oneOf(proposers)).proposers.timeOut(key));
            case SLOW_READ -> does(() -> cluster.nodes.get(node).proposers.settleOldest());
            case COPY ->
                    run(
                            () ->
                                    cluster.nodes
                                            .get(node)
                                            .copy(random.nextInt(cluster.nodes.size()), key),
                            NOTHING);
            case CRASH -> {
                long down = cluster.nodes.stream().filter(one -> !one.isUp).count();
                int copies = cluster.ring(1).lists().getFirst().size();
                if (down < copies - copies / 2 - 1) {
                    does(() -> cluster.crash(node));
                }
            }
            case RESTART -> run(() -> cluster.restart(node), NOTHING);
            case SNAPSHOT ->
                    cluster.nodes.get(node).snapshot =
                            new TreeMap<>(cluster.nodes.get(node).registers);
            case BEGIN -> {
                List<Integer> list = otherList();
                if (does(() -> cluster.begin(list)) && chance(.5)) {
                    changeRing();
                }
            }
            case STEP -> does(cluster::step);
            case CANCEL -> does(cluster::cancel);
            case LEARN -> does(() -> cluster.learn(node));
            case FETCH -> fetchOnce();
            case LOSE_DISK -> does(() -> cluster.loseDisk(node));
            case RENEW_DISK ->
                    run(() -> upTo(cluster.nodes.size()).forEach(cluster::renewDisk), NOTHING);
            case ROT -> run(() -> cluster.rot(node, key), NOTHING);
            case COLLECT ->
                    run(
                            () -> cluster.nodes.get(node).collect(key),
                            chance(.6) ? COLLECTING : NOTHING);
            case EMPTY -> run(() -> cluster.nodes.get(node).empty(key), NOTHING);
        }
    }

    private void deliverOne() {
        if (!late.isEmpty() && chance(.04)) {
            Letter letter = late.remove(random.nextInt(late.size()));
            deliver(letter, NOTHING);
        } else if (!onTime.isEmpty()) {
            int which = chance(timeout) ? 0 : random.nextInt(onTime.size());
            Letter letter = onTime.remove(which);
            if (chance(doubledShare)) {
                late.add(letter);
            }
            deliver(letter, NOTHING);
        }
    }

    /** Delivers a letter, and at once the answers of some kinds. */
    void deliver(Letter letter, Set<Kind> atOnce) {
        run(() -> cluster.deliver(letter), atOnce);
    }

    void run(Runnable action, Set<Kind> atOnce) {
        action.run();
        collect(lateShare, atOnce);
    }

    boolean does(BooleanSupplier action) {
        boolean done = action.getAsBoolean();
        collect(lateShare, NOTHING);
        return done;
    }

    private void collect(double slow, Set<Kind> atOnce) {
        for (Letter letter : cluster.outgoing()) {
            if (atOnce.contains(letter.kind())) {
                deliver(letter, atOnce);
            } else if (!chance(lossShare)) {
                (chance(slow) ? late : onTime).add(letter);
            }
        }
    }

    /** The letters that are on their way, of one kind and one sender. */
    List<Letter> inProgress(Kind kind, int from) {
        List<Letter> found = new ArrayList<>();
        for (List<Letter> letters : List.of(onTime, late)) {
            letters.stream()
                    .filter(one -> one.kind() == kind && one.from() == from)
                    .forEach(found::add);
        }
        return found;
    }

    /** A request that somebody is about to make. */
    record Ask(long name, int at, String key, Wanted wanted) {
        Ask by(int node) {
            return new Ask(name, node, key, wanted);
        }
    }

    long newName() {
        return ++names;
    }

    Ask newAsk(boolean isRead) {
        long name = newName();
        String key = oneOf(keys);
        int at = oneOf(proposers);
        if (isRead || chance(profile == Profile.READS ? .7 : .3)) {
            return new Ask(name, at, key, Wanted.Read.READ);
        }
        boolean deletes = weights.has(Happening.COLLECT);
        int choice = random.nextInt(7);
        Wanted wanted =
                switch (choice) {
                    case 0 -> Wanted.Put.PUT;
                    case 1 -> Wanted.Delete.DELETE;
                    case 2 -> Wanted.PutIfAbsent.PUT_IF_ABSENT;
                    case 3 -> deletes ? Wanted.PutIfAbsent.PUT_IF_ABSENT : Wanted.Put.PUT;
                    case 4 -> deletes ? Wanted.Delete.DELETE : unchanged(key);
                    default -> unchanged(key);
                };
        return new Ask(name, at, key, wanted);
    }

    private Wanted unchanged(String key) {
        List<Long> known =
                cluster.clients.history(key).stream()
                        .filter(one -> one.write() != 0 && !(one.wanted() instanceof Wanted.Delete))
                        .map(Linearizability.Request::write)
                        .toList();
        if (known.isEmpty()) {
            return Wanted.PutIfAbsent.PUT_IF_ABSENT;
        }
        return new Wanted.PutIfUnchanged(chance(.6) ? known.getLast() : oneOf(known));
    }

    /** A request whose condition holds at the moment, as far as one can see. */
    Wanted wantedNow(String key) {
        Long latest = cluster.latestWrite(key);
        return latest == null
                ? Wanted.PutIfAbsent.PUT_IF_ABSENT
                : new Wanted.PutIfUnchanged(latest);
    }

    void atOnce(Ask ask, Set<Integer> among) {
        does(() -> cluster.askAmong(ask.name(), ask.at(), ask.key(), ask.wanted(), among, false));
    }

    boolean byHalf(Ask ask, Set<Integer> among) {
        boolean done = cluster.askAmong(ask.name(), ask.at(), ask.key(), ask.wanted(), among, true);
        collect(.7, NOTHING);
        return done;
    }

    /** Just enough of each list in force, or one more. */
    Set<Integer> among() {
        Set<Integer> some = new TreeSet<>();
        for (List<Integer> list : cluster.latest().lists()) {
            int wanted = list.size() / 2 + 1 + (chance(.3) ? 1 : 0);
            some.addAll(shuffled(list).subList(0, Math.min(list.size(), wanted)));
        }
        return some;
    }

    List<Integer> otherList() {
        List<Integer> list = new ArrayList<>(cluster.latest().lists().getFirst());
        List<Integer> out =
                new ArrayList<>(
                        shuffled(
                                upTo(cluster.nodes.size()).stream()
                                        .filter(node -> !list.contains(node))
                                        .toList()));
        if (profile == Profile.SIZES) {
            int by = oneOf(1, 1, 2);
            if (list.size() > by && (out.isEmpty() || chance(.5))) {
                for (int i = 0; i < by; i++) {
                    Integer left = oneOf(list);
                    list.removeIf(left::equals);
                }
            } else {
                list.addAll(out.subList(0, Math.min(by, out.size())));
            }
        } else {
            int by = 1 + (chance(.3) ? 1 : 0);
            for (int node : out.subList(0, Math.min(by, out.size()))) {
                list.set(random.nextInt(list.size()), node);
            }
        }
        return list.stream().distinct().sorted().toList();
    }

    private void fetchOnce() {
        List<RegisterNode> lacking =
                cluster.nodes.stream().filter(RegisterNode::hasToLearn).toList();
        if (!lacking.isEmpty()) {
            RegisterNode node = oneOf(lacking);
            int from = oneOf(cluster.ring(node.epoch).lists().getFirst());
            run(() -> cluster.fetch(node.number, from), chance(.6) ? FETCHING : NOTHING);
        }
    }

    void fetchAll(int node) {
        for (int from : shuffled(cluster.latest().lists().getFirst())) {
            run(() -> cluster.fetch(node, from), FETCHING);
            if (!cluster.nodes.get(node).hasToLearn()) {
                return;
            }
        }
    }

    void learnAll(int node) {
        while (does(() -> cluster.learn(node))) {
            // One epoch after the other.
        }
    }

    /** A whole change of the ring in one go, or most of it. */
    void changeRing() {
        List<Integer> next = cluster.latest().lists().getLast();
        int left = chance(.5) && next.size() > 2 ? 1 : 0;
        for (int node : shuffled(next).subList(left, next.size())) {
            learnAll(node);
            fetchAll(node);
        }
        if (weights.has(Happening.CRASH) && chance(.5)) {
            crashOneBehind();
        }
        if (does(cluster::step) && chance(.8)) {
            does(cluster::step);
            for (int node = 0; node < cluster.nodes.size(); node++) {
                if (chance(.5)) {
                    learnAll(node);
                }
            }
        }
    }

    /** One of the old list crashes, and is asked by who is behind. */
    private void crashOneBehind() {
        List<Integer> old = cluster.latest().lists().getFirst();
        int crashed = oneOf(old);
        does(() -> cluster.crash(crashed));
        run(() -> cluster.restart(crashed), NOTHING);
        List<Integer> behind =
                old.stream()
                        .sorted((one, other) ->
                                Integer.compare(
                                        cluster.nodes.get(one).epoch,
                                        cluster.nodes.get(other).epoch))
                        .toList();
        Set<Integer> among = new TreeSet<>(behind.subList(0, behind.size() / 2));
        among.add(crashed);
        atOnce(newAsk(false).by(behind.getFirst()), among);
    }

    /** All come back, and reads by various majorities, between them what was late. */
    private void comeToAnEnd() {
        for (int node = 0; node < cluster.nodes.size(); node++) {
            int each = node;
            run(() -> cluster.restart(each), NOTHING);
            run(() -> cluster.renewDisk(each), NOTHING);
        }
        for (int i = 0; i < 5; i++) {
            int letters = oneOf(0, 0, 2, 6);
            for (int j = 0; j < letters; j++) {
                List<Letter> rest = late.isEmpty() ? onTime : late;
                if (!rest.isEmpty()) {
                    deliver(rest.remove(random.nextInt(rest.size())), NOTHING);
                }
            }
            atOnce(newAsk(chance(.7)), among());
        }
    }
}
