package coterie.replication.strong.register;

import static coterie.replication.strong.register.RegisterSchedule.COLLECTING;
import static coterie.replication.strong.register.RegisterSchedule.FETCHING;
import static coterie.replication.strong.register.RegisterSchedule.NOTHING;
import static coterie.replication.strong.register.RegisterSchedule.VOTING;

import coterie.replication.strong.register.Letter.Kind;
import coterie.replication.strong.register.Linearizability.Wanted;
import coterie.replication.strong.register.RegisterSchedule.Ask;
import coterie.replication.strong.register.Weights.Happening;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Looks for trouble on purpose: somebody has promised, and forgets it; another proposer goes on
 * with him; then the first one's letters come.
 */
final class RegisterNemesis {

    private static final Set<Kind> COPYING = EnumSet.of(Kind.COPY);
    private static final Set<Kind> VOTED = EnumSet.of(Kind.VOTED);

    private final RegisterSchedule schedule;
    private final RegisterCluster cluster;
    private final Set<Integer> rivals = new TreeSet<>();
    private List<Integer> list = List.of();
    private int proposer;
    private int victim;

    RegisterNemesis(RegisterSchedule schedule) {
        this.schedule = schedule;
        this.cluster = schedule.cluster;
    }

    private boolean chance(double share) {
        return schedule.chance(share);
    }

    private int withMostRounds(int except) {
        return cluster.nodes.stream()
                .filter(node -> node.number != except)
                .max(Comparator.comparingLong(node -> node.proposers.rounds()))
                .orElseThrow()
                .number;
    }

    void strike() {
        Ask ask = schedule.newAsk(false);
        Set<Integer> promised = schedule.among();
        if (chance(.3)) {
            promised = Set.of(promised.iterator().next());
        }
        if (chance(.7)) {
            int highest =
                    schedule.proposers.stream()
                            .max(
                                    Comparator.comparingLong(
                                            node -> cluster.nodes.get(node).proposers.rounds()))
                            .orElseThrow();
            ask = new Ask(ask.name(), highest, ask.key(), schedule.wantedNow(ask.key()));
        }
        if (!schedule.byHalf(ask, promised)) {
            return;
        }
        if (cluster.has(RegisterFault.TWO_PROPOSERS)) {
            long name = ask.name();
            schedule.run(
                    () -> cluster.askAgain(name, schedule.oneOf(schedule.proposers)),
                    EnumSet.of(Kind.PREPARE, Kind.PROMISE, Kind.ACCEPT, Kind.VOTED));
        }
        if (chance(.7)) {
            proceed(ask, promised);
        }
    }

    private void proceed(Ask ask, Set<Integer> promised) {
        proposer = ask.at();
        String key = ask.key();
        list = cluster.latest().lists().getFirst();
        List<Integer> among = new ArrayList<>(promised);
        among.retainAll(list);
        if (among.isEmpty()) {
            among.add(list.getFirst());
        }
        victim = schedule.oneOf(among);
        rivals.add(proposer);
        if (chance(.3)) {
            int other = withMostRounds(proposer);
            schedule.byHalf(
                    new Ask(schedule.newName(), other, key, schedule.wantedNow(key)),
                    allBut(victim));
            rivals.add(other);
        }
        if (chance(.5)) {
            voteOnce(key, among);
        }
        doHarm(key);
        another(key, among);
        if (chance(.6)) {
            for (int rival : rivals) {
                for (Kind kind : List.of(Kind.ACCEPT, Kind.PREPARE)) {
                    for (Letter letter : schedule.inProgress(kind, rival)) {
                        if (chance(.8)) {
                            schedule.deliver(letter, chance(.7) ? VOTING : NOTHING);
                        }
                    }
                }
            }
        }
    }

    private Set<Integer> allBut(int one) {
        Set<Integer> all = new TreeSet<>(list);
        all.remove(one);
        return all;
    }

    /** One vote, which nobody else knows of. */
    private void voteOnce(String key, List<Integer> among) {
        List<Letter> accepts =
                schedule.inProgress(Kind.ACCEPT, proposer).stream()
                        .filter(letter -> among.contains(letter.to()))
                        .toList();
        if (accepts.isEmpty()) {
            return;
        }
        Letter one = schedule.oneOf(accepts);
        schedule.deliver(one, NOTHING);
        if (schedule.weights.has(Happening.COPY) && chance(.7)) {
            for (int other : list) {
                if (other != one.to() && chance(.7)) {
                    schedule.run(() -> cluster.nodes.get(one.to()).copy(other, key), COPYING);
                    victim = other;
                }
            }
            if (chance(.5)) {
                accepts.forEach(letter -> schedule.deliver(letter, VOTED));
            }
        }
    }

    private void doHarm(String key) {
        List<Happening> possible =
                List.of(
                                Happening.CRASH,
                                Happening.LOSE_DISK,
                                Happening.ROT,
                                Happening.COLLECT,
                                Happening.COPY,
                                Happening.BEGIN)
                        .stream()
                        .filter(schedule.weights::has)
                        .toList();
        if (possible.isEmpty()) {
            return;
        }
        int struck = victim;
        switch (schedule.oneOf(possible)) {
            case CRASH -> crash();
            case LOSE_DISK -> {
                if (schedule.does(() -> cluster.loseDisk(struck))) {
                    schedule.run(() -> cluster.renewDisk(struck), NOTHING);
                    for (int other : list) {
                        schedule.run(() -> cluster.fetch(struck, other), FETCHING);
                    }
                }
            }
            case ROT -> schedule.run(() -> cluster.rot(struck, key), NOTHING);
            case COLLECT -> collect(key);
            case COPY ->
                    schedule.run(
                            () -> cluster.nodes.get(struck).copy(schedule.oneOf(list), key),
                            COPYING);
            case BEGIN -> {
                List<Integer> next = schedule.otherList();
                if (schedule.does(() -> cluster.begin(next))) {
                    schedule.changeRing();
                }
            }
            default -> throw new IllegalStateException("no harm");
        }
    }

    private void crash() {
        if (chance(.3)) {
            victim = proposer;
            List<Letter> accepts = schedule.inProgress(Kind.ACCEPT, proposer);
            if (!accepts.isEmpty()) {
                schedule.deliver(schedule.oneOf(accepts), NOTHING);
            }
        }
        int struck = victim;
        schedule.does(() -> cluster.crash(struck));
        schedule.run(() -> cluster.restart(struck), NOTHING);
    }

    private void collect(String key) {
        int struck = victim;
        if (chance(.4)) {
            deleteByHalf(key);
        }
        for (int other : list) {
            if (chance(.5)) {
                schedule.run(() -> cluster.nodes.get(struck).copy(other, key), COPYING);
                schedule.run(() -> cluster.nodes.get(other).copy(struck, key), COPYING);
            }
        }
        schedule.run(() -> cluster.nodes.get(struck).collect(key), COLLECTING);
        if (chance(.3)) {
            schedule.run(() -> cluster.nodes.get(struck).empty(key), NOTHING);
        }
    }

    /** A delete with one vote, while another proposer has promises for more. */
    private void deleteByHalf(String key) {
        Wanted then = schedule.wantedNow(key);
        int deleting = withMostRounds(proposer);
        proposer = withMostRounds(deleting);
        schedule.byHalf(
                new Ask(schedule.newName(), deleting, key, Wanted.Delete.DELETE),
                new TreeSet<>(list));
        schedule.inProgress(Kind.ACCEPT, deleting).stream()
                .filter(letter -> letter.to() == victim)
                .reduce((_, last) -> last)
                .ifPresent(letter -> schedule.deliver(letter, NOTHING));
        schedule.byHalf(new Ask(schedule.newName(), proposer, key, then), allBut(victim));
        rivals.add(proposer);
    }

    /** Goes on with the one that has forgotten, by whoever knows the lowest ballots. */
    private void another(String key, List<Integer> among) {
        List<Integer> rest = new ArrayList<>(list);
        rest.removeAll(among);
        Ask ask = schedule.newAsk(false);
        if (chance(.7)) {
            int lowest =
                    schedule.proposers.stream()
                            .min(
                                    Comparator.comparingLong(
                                            node -> cluster.nodes.get(node).proposers.rounds()))
                            .orElseThrow();
            ask = ask.by(lowest);
        }
        int quorum = list.size() / 2 + 1;
        List<Integer> first = new ArrayList<>();
        if (victim == proposer) {
            ask = ask.by(proposer);
            first.addAll(schedule.shuffled(rest));
            among.stream().filter(node -> node != proposer).forEach(first::add);
            schedule.atOnce(ask, new TreeSet<>(first.subList(0, Math.min(first.size(), quorum))));
        } else {
            first.add(victim);
            first.addAll(schedule.shuffled(rest));
            first.addAll(among);
            boolean isSettled =
                    !cluster.latest().isChanging()
                            && cluster.latest().lists().getFirst().contains(victim);
            schedule.atOnce(
                    ask,
                    isSettled
                            ? new TreeSet<>(first.subList(0, Math.min(first.size(), quorum)))
                            : schedule.among());
        }
        if (chance(.7)) {
            schedule.atOnce(
                    new Ask(schedule.newName(), proposer, key, schedule.wantedNow(key)),
                    new TreeSet<>(among));
        }
    }
}
