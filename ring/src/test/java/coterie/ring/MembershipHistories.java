package coterie.ring;

import coterie.ring.property.Gen;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator.SplittableGenerator;

/** Generates random clusters and sequences of membership changes. */
final class MembershipHistories {

    private MembershipHistories() {}

    /**
     * A cluster's membership over time.
     *
     * @param partitions the number of partitions
     * @param steps the members at bootstrap and after each change
     */
    record History(int partitions, List<List<Member>> steps) {}

    /** The parameters for generating a cluster's members. */
    private record ClusterParameters(int maxMembers, int zones, int maxWeight, boolean evenZones) {

        Member member(int number, SplittableGenerator random) {
            int zone = evenZones ? number % zones : random.nextInt(zones);
            return new Member(
                    new NodeId("n" + number), "z" + zone, random.nextInt(1, maxWeight + 1));
        }
    }

    /**
     * Generates clusters of 1 to 200 members and 16 to 1,024 partitions, with joins, leaves, and
     * changes of weight and zone.
     */
    static Gen<History> histories(int changes) {
        return random -> {
            ClusterParameters parameters = randomParameters(random.split());
            int partitions = 16 << random.nextInt(7);
            List<Member> members = new ArrayList<>();
            int number = 0;
            for (int remaining = random.nextInt(1, parameters.maxMembers + 1);
                    remaining > 0;
                    remaining--) {
                members.add(parameters.member(number++, random));
            }
            List<List<Member>> steps = new ArrayList<>(List.of(List.copyOf(members)));
            for (int i = 0; i < changes; i++) {
                int kind = random.nextInt(10);
                int index = random.nextInt(members.size());
                if ((kind < 5 && members.size() < parameters.maxMembers) || members.size() == 1) {
                    members.add(parameters.member(number++, random));
                } else if (kind < 9) {
                    members.remove(index);
                } else {
                    Member changed = parameters.member(number, random);
                    members.set(
                            index,
                            new Member(members.get(index).id(), changed.zone(), changed.weight()));
                }
                steps.add(List.copyOf(members));
            }
            return new History(partitions, List.copyOf(steps));
        };
    }

    /**
     * Generates the members of a small cluster with random zones and weights, including standbys.
     */
    static Gen<List<Member>> members(int maxMembers, int zones, int maxWeight) {
        return random -> {
            List<Member> members = new ArrayList<>();
            int count = random.nextInt(1, maxMembers + 1);
            for (int i = 0; i < count; i++) {
                int weight = i == 0 ? 1 : random.nextInt(0, maxWeight + 1);
                members.add(new Member(new NodeId("n" + i), "z" + random.nextInt(zones), weight));
            }
            return List.copyOf(members);
        };
    }

    private static ClusterParameters randomParameters(SplittableGenerator random) {
        int maxMembers = random.nextBoolean() ? random.nextInt(2, 13) : random.nextInt(13, 201);
        int maxWeight = random.nextInt(3) == 0 ? 4 : 1;
        return new ClusterParameters(
                maxMembers, random.nextInt(1, 10), maxWeight, random.nextBoolean());
    }
}
