package coterie.replication.strong.register;

import coterie.replication.strong.register.PartitionState.Part;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A node of the simulation: a replica of all keys, and a proposer for whoever asks it. */
final class RegisterNode {

    /** A list has at most so many members, so that names are cheap to tell apart. */
    static final List<NodeId> NAMES =
            List.of("a", "b", "c", "d", "e", "f", "g").stream().map(NodeId::new).toList();

    private final RegisterCluster cluster;
    final int number;
    final Map<String, Register> registers = new TreeMap<>();
    final Set<Integer> sources = new TreeSet<>();
    final Map<String, Removal> removals = new HashMap<>();
    PartitionState partition;
    boolean isUp = true;
    boolean isBlank;
    boolean isFresh;
    int epoch = 1;
    int asksSince = 1;
    @Nullable Map<String, Register> snapshot;
    NodeProposers proposers;
    private VolatilePromises promises = new VolatilePromises();

    /** Who holds a tombstone that is to be forgotten. */
    record Removal(Ballot ballot, Set<Integer> holders) {}

    RegisterNode(RegisterCluster cluster, int number, boolean isMember, long rounds) {
        this.cluster = cluster;
        this.number = number;
        this.proposers = new NodeProposers(cluster, this, 1, rounds);
        this.partition = PartitionState.initial(1, isMember ? Part.MEMBER : Part.NONE);
    }

    private boolean has(RegisterFault fault) {
        return cluster.fault == fault;
    }

    /** Takes an answer to a request of this node's. */
    void take(Letter letter) {
        AcceptorReply answer = letter.answer();
        AcceptorRequest request = letter.request();
        if (letter.epoch() != epoch || request == null || answer == null) {
            return;
        }
        if (request instanceof AcceptorRequest.Hold(Ballot ballot)) {
            holds(letter.from(), letter.key(), ballot, answer);
        } else {
            proposers.take(letter, request, answer);
        }
    }

    boolean isSettled() {
        return cluster.ring(epoch).lists().size() == 1;
    }

    private Acceptor acceptor(String key) {
        return new Acceptor(partition, registers.get(key), isSettled());
    }

    private AcceptorReply store(String key, Acceptor acceptor, AcceptorRequest request) {
        AcceptorReply answer = acceptor.answer(request);
        partition = acceptor.partition();
        Register after = acceptor.register();
        if (after == null) {
            registers.remove(key);
        } else {
            registers.put(key, after);
        }
        return answer;
    }

    /** Keeps a promise in memory if the schedule and the stored state allow it. */
    AcceptorReply receive(String name, AcceptorRequest request) {
        if (!cluster.hasVolatilePromises) {
            return serve(name, request);
        }
        Key key = Key.of("b", name.getBytes(StandardCharsets.UTF_8));
        PartitionId only = PartitionId.of(0);
        promises.open(only, has(RegisterFault.VOLATILE_NO_BOUND) ? Ballot.NONE : partition.high());
        promises.enter(epoch);
        AcceptorReply refusal = promises.refusal(only, key, request);
        if (refusal != null) {
            return refusal;
        }
        if (request instanceof AcceptorRequest.Prepare(Ballot ballot)
                && (VolatilePromises.isCovered(ballot, partition)
                        || has(RegisterFault.VOLATILE_ABOVE_BOUND))) {
            promises.add(key, ballot);
            return acceptor(name).answer(request);
        }
        promises.stored(key, request);
        return serve(name, request);
    }

    /** Answers as a replica, by the mistakes that are built in. */
    AcceptorReply serve(String key, AcceptorRequest request) {
        Register before = registers.get(key);
        if (has(RegisterFault.REUSE_BALLOT)
                && before != null
                && request instanceof AcceptorRequest.Prepare(Ballot asked)
                && asked.equals(before.promised())) {
            registers.put(key, Forgetful.promised(before, Ballot.startOf(asked.epoch())));
        }
        if (has(RegisterFault.COPY_REFUSED)
                && before != null
                && request instanceof AcceptorRequest.Copy(Ballot copied, var _)
                && before.promised().isAbove(copied)) {
            return new AcceptorReply.Holds(false);
        }
        boolean mayRemove =
                request instanceof AcceptorRequest.Hold || request instanceof AcceptorRequest.Drop;
        if (mayRemove && before != null && has(RegisterFault.GC_TOKENS)) {
            registers.put(key, Forgetful.unguarded(before));
        }
        PartitionState was = partition;
        if (request instanceof AcceptorRequest.Copy && has(RegisterFault.COPY_BELOW_FLOOR)) {
            partition = Forgetful.floorless(was);
        }
        AcceptorReply answer = store(key, acceptor(key), request);
        Register after = registers.get(key);
        if (request instanceof AcceptorRequest.Copy) {
            if (has(RegisterFault.COPY_BELOW_FLOOR)) {
                partition = was;
            }
            if (after != null && has(RegisterFault.COPY_VOTES)) {
                registers.put(key, Forgetful.voted(after));
            }
        }
        if (request instanceof AcceptorRequest.Drop && has(RegisterFault.GC_NO_FLOOR)) {
            partition = was;
        }
        if (request instanceof AcceptorRequest.Hold(Ballot ballot)
                && after != null
                && has(RegisterFault.GC_COPIES)) {
            return new AcceptorReply.Holds(partition.whole() && after.ballot().equals(ballot));
        }
        if (request instanceof AcceptorRequest.Accept(Ballot ballot, var _, var _)
                && before != null
                && before.ballot().equals(ballot)
                && has(RegisterFault.ACK_AS_NEXT)) {
            return new AcceptorReply.Voted(true);
        }
        return Forgetful.answer(answer, cluster.fault);
    }

    boolean lacks(Register register) {
        return switch (register.knowledge()) {
            case WHOLE -> false;
            case PARTIAL -> !partition.whole();
            case DAMAGED -> true;
        };
    }

    boolean lacksAny() {
        return registers.values().stream().anyMatch(this::lacks);
    }

    /** Whether it has yet to learn: with a new disk, as a newcomer, or for the new list. */
    boolean hasToLearn() {
        RegisterCluster.Ring ring = cluster.ring(epoch);
        boolean isNext = ring.lists().getLast().contains(number);
        boolean isAsked =
                ring.lists().size() == 2 && !isFresh && !has(RegisterFault.NEWCOMERS_ONLY);
        return !isBlank && isNext && (!partition.whole() || isAsked);
    }

    void fetched(int from, int since, Map<String, Register> told) {
        List<Integer> old = cluster.ring(epoch).lists().getFirst();
        if (!hasToLearn() || since != asksSince || !old.contains(from)) {
            return;
        }
        told.forEach((key, register) -> {
            if (!register.ballot().equals(Ballot.NONE)) {
                AcceptorReply _ =
                        serve(key, new AcceptorRequest.Copy(register.ballot(), register.state()));
            }
            Register here = registers.get(key);
            if (here != null
                    && has(RegisterFault.AMNESIAC_EPOCH)
                    && register.promised().isAbove(here.promised())) {
                registers.put(key, Forgetful.promised(here, register.promised()));
            }
        });
        sources.add(from);
        boolean isOld = old.contains(number);
        boolean oneFewer = has(isOld ? RegisterFault.AMNESIAC_FEWER : RegisterFault.NEWCOMER_FEWER);
        int wanted = cluster.electorate(epoch).sources() - (oneFewer ? 1 : 0);
        if (sources.size() >= Math.max(1, wanted)) {
            isFresh = true;
            partition = partition.completed();
        }
    }

    /**
     * Comes to a later epoch: one after the other, or at once, where it has slept and learns of the
     * last one alone.
     */
    void adopt(int until) {
        boolean hasSlept = cluster.jumps[number] > 1;
        while (epoch < until) {
            comeTo(hasSlept ? until : epoch + 1);
        }
        removals.clear();
        proposers.ringChanged();
    }

    private void comeTo(int next) {
        RegisterCluster.Ring old = cluster.ring(epoch);
        RegisterCluster.Ring now = cluster.ring(next);
        boolean hasNewDisk =
                IntStream.rangeClosed(epoch + 1, next)
                        .anyMatch(each -> cluster.ring(each).renewed() == number);
        boolean hasSlept = next > epoch + 1;
        boolean wasInLists =
                IntStream.range(epoch, next).allMatch(each -> cluster.ring(each).has(number));
        PartitionState before = partition;
        epoch = next;
        partition = before.comeTo(next, part(now), wasInLists && !hasNewDisk);
        isBlank &= !hasNewDisk;
        boolean begins = now.isChanging() && !old.isChanging();
        if (partition.since() != before.since() || begins || hasSlept) {
            learnAnew();
        } else if (!now.lists().getFirst().equals(old.lists().getFirst())) {
            sources.clear();
        }
        if (begins && partition.whole() && partition.part() == Part.MEMBER) {
            sources.add(number);
        }
        if (partition.since() != before.since()) {
            if (has(RegisterFault.STALE_RETURN) && !hasNewDisk) {
                partition = Forgetful.since(partition, before);
            } else {
                registers.clear();
            }
        }
        if (has(RegisterFault.EARLY_FINISH) && now.has(number) && !now.isChanging()) {
            partition = partition.completed();
        }
    }

    private Part part(RegisterCluster.Ring ring) {
        if (ring.lists().getFirst().contains(number)) {
            return Part.MEMBER;
        }
        return ring.has(number) ? Part.COMING : Part.NONE;
    }

    private void learnAnew() {
        isFresh = false;
        asksSince = epoch;
        sources.clear();
    }

    void crash() {
        isUp = false;
        if (has(RegisterFault.FORGET_PROMISE)) {
            registers.replaceAll((_, register) -> Forgetful.promised(register, register.ballot()));
        }
        Map<String, Register> old = snapshot;
        if (has(RegisterFault.FORGET_VOTE) && old != null) {
            registers.clear();
            registers.putAll(old);
        }
    }

    void restart() {
        isUp = true;
        beginLife();
        if (has(RegisterFault.FORGET_EPOCH) && epoch > 1) {
            epoch--;
            partition = Forgetful.epochBefore(partition, part(cluster.ring(epoch)));
        }
    }

    private void beginLife() {
        promises = new VolatilePromises();
        proposers = new NodeProposers(cluster, this, proposers.life() + 1, 0);
        removals.clear();
    }

    void loseDisk() {
        isUp = true;
        beginLife();
        Map<String, Register> old = snapshot;
        registers.clear();
        if (has(RegisterFault.ROLLBACK)) {
            registers.putAll(old == null ? Map.of() : old);
            return;
        }
        sources.clear();
        isFresh = false;
        boolean votes = has(RegisterFault.AMNESIAC_VOTES);
        partition =
                votes
                        ? PartitionState.initial(epoch, partition.part())
                        : Forgetful.unsure(partition);
        isBlank = !votes && !has(RegisterFault.AMNESIAC_EPOCH);
    }

    void rot(String key) {
        if (has(RegisterFault.ROT_ABSENT)) {
            registers.remove(key);
            return;
        }
        Register lost = Acceptor.damaged(partition, isSettled()).register();
        if (lost != null) {
            boolean forgets = has(RegisterFault.ROT_PROMISE);
            registers.put(key, forgets ? Forgetful.promised(lost, partition.floor()) : lost);
        }
    }

    /** Repairs another replica with what this one holds. */
    void copy(int to, String key) {
        Register register = registers.get(key);
        boolean isMember =
                cluster.members(epoch).contains(number) || has(RegisterFault.DEPARTED_SOURCE);
        if (isUp
                && register != null
                && !register.ballot().equals(Ballot.NONE)
                && !isBlank
                && isMember) {
            AcceptorRequest copy = new AcceptorRequest.Copy(register.ballot(), register.state());
            cluster.send(number, to, epoch, key, copy, null);
        }
    }

    void collect(String key) {
        Register register = registers.get(key);
        boolean mayRemove = isSettled() || has(RegisterFault.GC_IN_CHANGE);
        if (!isUp
                || register == null
                || register.ballot().equals(Ballot.NONE)
                || register.state().isPresent()
                || !mayRemove
                || !cluster.ring(epoch).lists().getFirst().contains(number)) {
            return;
        }
        if (has(RegisterFault.GC_ALONE)) {
            AcceptorReply _ = serve(key, new AcceptorRequest.Drop(register.ballot()));
        } else {
            proveRemoval(key, register);
        }
    }

    /** Forgets a register that holds nothing but a promise. */
    void empty(String key) {
        Register register = registers.get(key);
        if (register != null
                && register.ballot().equals(Ballot.NONE)
                && !lacks(register)
                && partition.whole()) {
            AcceptorReply _ = serve(key, new AcceptorRequest.Drop(Ballot.NONE));
        }
    }

    private void proveRemoval(String key, Register register) {
        removals.put(key, new Removal(register.ballot(), new TreeSet<>()));
        for (int member : cluster.ring(epoch).lists().getFirst()) {
            AcceptorRequest hold = new AcceptorRequest.Hold(register.ballot());
            cluster.send(number, member, epoch, key, hold, null);
        }
    }

    private void holds(int from, String key, Ballot ballot, AcceptorReply answer) {
        Removal removal = removals.get(key);
        if (removal == null || !removal.ballot().equals(ballot)) {
            return;
        }
        if (answer instanceof AcceptorReply.Holds(boolean isSo) && isSo) {
            removal.holders().add(from);
        }
        List<Integer> all = cluster.ring(epoch).lists().getFirst();
        int wanted = has(RegisterFault.GC_MAJORITY) ? all.size() / 2 + 1 : all.size();
        if (removal.holders().size() == wanted) {
            removals.remove(key);
            for (int member : all) {
                cluster.send(number, member, epoch, key, new AcceptorRequest.Drop(ballot), null);
            }
        }
    }
}
