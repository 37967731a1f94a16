package coterie.replication.strong.register;

import coterie.replication.strong.register.Linearizability.Wanted;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Replicas and proposers of strong keys with nothing around them: a bag of letters in the place of
 * the network, and one step for each thing that may happen. A replica's state is durable before its
 * answer leaves, so that to serve a letter is one step.
 */
final class RegisterCluster {

    /** After so many attempts a proposer gives its round up. */
    static final int ATTEMPTS = 4;

    final @Nullable RegisterFault fault;
    final int[] jumps;
    boolean hasVolatilePromises;
    final List<RegisterNode> nodes = new ArrayList<>();
    private final List<Ring> rings = new ArrayList<>();
    final RegisterClients clients = new RegisterClients(this);
    private List<Letter> written = new ArrayList<>();
    private long time;

    /**
     * The lists in force from an epoch on.
     *
     * @param lists one, or the old and the new one
     * @param renewed who has a new disk from then on, or -1
     * @param step of the change: 0 for none, 1 for begin, 2 for switch
     */
    record Ring(List<List<Integer>> lists, int renewed, int step) {

        boolean isChanging() {
            return step > 0;
        }

        boolean has(int node) {
            return lists.stream().anyMatch(list -> list.contains(node));
        }
    }

    /**
     * @param rounds that the nodes have used for other keys, one for each node
     * @param jumps by how many a node raises its rounds each time
     */
    RegisterCluster(
            List<Integer> members, int[] rounds, int[] jumps, @Nullable RegisterFault fault) {
        this.fault = fault;
        this.jumps = jumps;
        rings.add(new Ring(List.of(List.of()), -1, 0));
        rings.add(new Ring(List.of(members), -1, 0));
        for (int i = 0; i < rounds.length; i++) {
            nodes.add(new RegisterNode(this, i, members.contains(i), rounds[i]));
        }
    }

    boolean has(RegisterFault one) {
        return fault == one;
    }

    long time() {
        return time;
    }

    Ring ring(int epoch) {
        return rings.get(epoch);
    }

    Ring latest() {
        return rings.getLast();
    }

    AcceptorSet electorate(int epoch) {
        List<List<Integer>> lists = ring(epoch).lists();
        List<List<Integer>> counted =
                has(RegisterFault.NEW_LIST_ALONE) ? List.of(lists.getLast()) : lists;
        return new AcceptorSet(
                counted.stream()
                        .map(list -> list.stream().map(RegisterNode.NAMES::get).toList())
                        .toList());
    }

    Set<Integer> members(int epoch) {
        Set<Integer> members = new TreeSet<>();
        ring(epoch).lists().forEach(members::addAll);
        return members;
    }

    void send(
            int from,
            int to,
            int epoch,
            String key,
            AcceptorRequest request,
            @Nullable Object asker) {
        written.add(new Letter(Letter.kindOf(request), from, to, epoch, key, request, null, asker));
    }

    /** The letters that were written since the last time. */
    List<Letter> outgoing() {
        List<Letter> letters = written;
        written = new ArrayList<>();
        return letters;
    }

    boolean ask(long name, int at, String key, Wanted wanted) {
        time++;
        RegisterNode node = nodes.get(at);
        if (!node.isUp || clients.hasAsked(name)) {
            return false;
        }
        node.proposers.submit(key, clients.ask(name, key, wanted));
        return true;
    }

    void askAgain(long name, int at) {
        RegisterClients.Again again = clients.again(name);
        if (again != null && nodes.get(at).isUp) {
            nodes.get(at).proposers.submit(again.key(), again.proposal());
        }
    }

    void deliver(Letter letter) {
        time++;
        RegisterNode node = nodes.get(letter.to());
        if (!node.isUp) {
            return;
        }
        boolean isFetch = letter.kind() == Letter.Kind.FETCH;
        if (letter.epoch() > node.epoch && !(isFetch && has(RegisterFault.OLD_SOURCE))) {
            node.adopt(letter.epoch());
        }
        if (letter.kind() == Letter.Kind.FETCHED) {
            if (letter.epoch() == node.epoch && letter.asker() instanceof Told told) {
                node.fetched(letter.from(), told.since(), told.registers());
            }
        } else if (letter.answer() != null) {
            node.take(letter);
        } else if (!node.isBlank
                && letter.epoch() >= node.epoch - (has(RegisterFault.DRAFT_RING) ? 1 : 0)
                && members(letter.epoch()).contains(letter.to())) {
            serve(node, letter);
        }
    }

    /** What a replica tells one that has to learn. */
    private record Told(int since, TreeMap<String, Register> registers) {}

    private void serve(RegisterNode node, Letter letter) {
        AcceptorRequest request = letter.request();
        if (request == null) {
            boolean mayTell =
                    node.partition.whole()
                            && !node.lacksAny()
                            && ring(letter.epoch()).lists().getFirst().contains(node.number);
            if (mayTell && letter.asker() instanceof Integer since) {
                Told told = new Told(since, new TreeMap<>(node.registers));
                write(Letter.Kind.FETCHED, letter.to(), letter.from(), letter.epoch(), told);
            }
            return;
        }
        AcceptorReply answer = node.receive(letter.key(), request);
        boolean isAnswered =
                !(request instanceof AcceptorRequest.Copy)
                        && !(request instanceof AcceptorRequest.Drop);
        if (isAnswered) {
            written.add(
                    new Letter(
                            Letter.kindOfAnswerTo(request),
                            letter.to(),
                            letter.from(),
                            letter.epoch(),
                            letter.key(),
                            request,
                            answer,
                            letter.asker()));
        }
    }

    private void write(Letter.Kind kind, int from, int to, int epoch, Object about) {
        written.add(new Letter(kind, from, to, epoch, "", null, null, about));
    }

    /** A request with all its letters among some nodes, at once; or only until votes are asked. */
    boolean askAmong(
            long name, int at, String key, Wanted wanted, Set<Integer> among, boolean isHalf) {
        List<Letter> kept = outgoing();
        if (!ask(name, at, key, wanted)) {
            written = kept;
            return false;
        }
        Predicate<Letter> passes =
                letter ->
                        (among.contains(letter.from()) || letter.from() == at)
                                && (among.contains(letter.to()) || letter.to() == at)
                                && !(isHalf && letter.kind() == Letter.Kind.ACCEPT);
        for (int i = 0; i < 6; i++) {
            Deque<Letter> way = new ArrayDeque<>(outgoing());
            while (!way.isEmpty()) {
                Letter letter = way.remove();
                if (passes.test(letter)) {
                    deliver(letter);
                    way.addAll(outgoing());
                } else {
                    kept.add(letter);
                }
            }
            boolean goesOn =
                    !clients.isAnswered(name)
                            && !isHalf
                            && (nodes.get(at).proposers.timeOut(key)
                                    || nodes.get(at).proposers.settleOldest());
            if (!goesOn) {
                break;
            }
        }
        kept.addAll(outgoing());
        written = kept;
        return true;
    }

    boolean begin(List<Integer> list) {
        Ring now = latest();
        if (now.isChanging()
                || now.lists().getFirst().equals(list)
                || nodes.stream().anyMatch(node -> node.isBlank)) {
            return false;
        }
        rings.add(new Ring(List.of(now.lists().getFirst(), list), -1, 1));
        return true;
    }

    /** The next step, once a majority of the new list knows all that was chosen before. */
    boolean step() {
        Ring now = latest();
        if (!now.isChanging()) {
            return false;
        }
        int began = rings.size() - 1;
        while (rings.get(began - 1).isChanging()) {
            began--;
        }
        List<Integer> next = now.lists().getLast();
        int first = began;
        List<Integer> ready = next.stream().filter(one -> isReady(one, first)).toList();
        boolean awaitsNewcomers =
                has(RegisterFault.NEWCOMERS_ONLY)
                        && next.stream()
                                .anyMatch(one ->
                                        !ready.contains(one)
                                                && !now.lists().getFirst().contains(one));
        boolean isEarly = ready.size() <= next.size() / 2 && !has(RegisterFault.EARLY_FINISH);
        if (awaitsNewcomers || isEarly) {
            return false;
        }
        rings.add(now.step() == 1 ? new Ring(now.lists(), -1, 2) : new Ring(List.of(next), -1, 0));
        return true;
    }

    private boolean isReady(int member, int began) {
        RegisterNode node = nodes.get(member);
        boolean knows = node.isFresh && !node.lacksAny();
        return node.epoch >= began
                && node.partition.whole()
                && (knows || has(RegisterFault.NEWCOMERS_ONLY));
    }

    boolean cancel() {
        if (!latest().isChanging()) {
            return false;
        }
        rings.add(new Ring(List.of(latest().lists().getFirst()), -1, 0));
        return true;
    }

    boolean learn(int at) {
        RegisterNode node = nodes.get(at);
        if (!node.isUp || node.epoch == rings.size() - 1) {
            return false;
        }
        node.adopt(node.epoch + 1);
        return true;
    }

    boolean crash(int at) {
        if (!nodes.get(at).isUp) {
            return false;
        }
        nodes.get(at).crash();
        return true;
    }

    void restart(int at) {
        if (!nodes.get(at).isUp) {
            nodes.get(at).restart();
        }
    }

    boolean loseDisk(int at) {
        RegisterNode node = nodes.get(at);
        if (node.isBlank || !maySpare(node)) {
            return false;
        }
        node.loseDisk();
        return true;
    }

    /** The log says that the node has a new disk, in a new epoch. */
    void renewDisk(int at) {
        if (nodes.get(at).isBlank) {
            rings.add(new Ring(latest().lists(), at, latest().step()));
            nodes.get(at).adopt(rings.size() - 1);
        }
    }

    void fetch(int at, int from) {
        RegisterNode node = nodes.get(at);
        boolean isSource = ring(node.epoch).lists().getFirst().contains(from);
        if (node.isUp && node.hasToLearn() && at != from && isSource) {
            write(Letter.Kind.FETCH, at, from, node.epoch, node.asksSince);
        }
    }

    void rot(int at, String key) {
        RegisterNode node = nodes.get(at);
        Register register = node.registers.get(key);
        if (register != null && !node.lacks(register) && node.partition.whole() && maySpare(node)) {
            node.rot(key);
        }
    }

    /** Whether one more may lose what it knows: never more than a minority of a list at a time. */
    private boolean maySpare(RegisterNode node) {
        int first = nodes.stream().mapToInt(one -> one.epoch).min().orElseThrow();
        for (int epoch = first; epoch < rings.size(); epoch++) {
            List<Integer> list = ring(epoch).lists().getFirst();
            long others =
                    list.stream()
                            .filter(member -> member != node.number)
                            .map(nodes::get)
                            .filter(one -> one.isBlank || !one.partition.whole() || one.lacksAny())
                            .count();
            if (list.contains(node.number) && others + 1 > (list.size() - 1) / 2) {
                return false;
            }
        }
        return node.partition.whole();
    }

    /** The write that left the latest value that anybody holds, or null where there is none. */
    @Nullable Long latestWrite(String key) {
        RegisterState latest = latestState(key);
        return latest == null || !latest.isPresent() ? null : RegisterClients.nameOf(latest);
    }

    @Nullable RegisterState latestState(String key) {
        return nodes.stream()
                .map(node -> node.registers.get(key))
                .filter(register -> register != null)
                .max((one, other) -> one.ballot().compareTo(other.ballot()))
                .map(Register::state)
                .orElse(null);
    }
}
