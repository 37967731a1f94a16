package coterie.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.version.Value;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClockSurveyTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final long SECOND_NANOS = 1_000_000_000L;

    private static SortedMap<NodeId, MemberState> members(int active) {
        return members(active, 0);
    }

    private static SortedMap<NodeId, MemberState> members(int active, int standbys) {
        SortedMap<NodeId, MemberState> members = new TreeMap<>();
        for (int i = 0; i < active + standbys; i++) {
            members.put(new NodeId("n" + i), i < active ? MemberState.ACTIVE : MemberState.STANDBY);
        }
        return members;
    }

    @Test
    void standbysNeitherBlockNorOutvoteTheMembersThatStoreData() {
        ClockSurvey survey = new ClockSurvey();
        IntStream.range(0, 2).forEach(i -> survey.recordClock(new NodeId("n" + i), NOW, 0));
        assertThat(survey.clusterMillis(members(3, 4), SECOND_NANOS, 0)).isEqualTo(NOW);

        IntStream.range(3, 7).forEach(i -> survey.recordClock(new NodeId("n" + i), 2 * NOW, 0));
        assertThat(survey.clusterMillis(members(3, 4), SECOND_NANOS, 0)).isEqualTo(NOW);
    }

    @Test
    void oneWrongClockDoesNotDecideForARegionOfStandbys() {
        ClockSurvey survey = new ClockSurvey();
        survey.recordClock(new NodeId("n0"), 2 * NOW, 0);
        survey.recordClock(new NodeId("n1"), NOW, 0);
        assertThat(survey.clusterMillis(members(0, 3), SECOND_NANOS, 0)).isEqualTo(Value.NO_TIME);

        survey.recordClock(new NodeId("n2"), NOW, 0);
        assertThat(survey.clusterMillis(members(0, 3), SECOND_NANOS, 0)).isEqualTo(NOW);
    }

    @Test
    void aStandbyBreaksATie() {
        ClockSurvey survey = new ClockSurvey();
        survey.recordClock(new NodeId("n0"), NOW, 0);
        assertThat(survey.clusterMillis(members(2, 1), SECOND_NANOS, 0)).isEqualTo(Value.NO_TIME);

        survey.recordClock(new NodeId("n2"), NOW, 0);
        assertThat(survey.clusterMillis(members(2, 1), SECOND_NANOS, 0)).isEqualTo(NOW);
    }

    @Test
    void minorityOfWrongClocksCannotMoveTimeEvenWithMissingReports() {
        Property.forAll(
                2_000,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    int count = random.nextInt(1, 10);
                    long wrongMillis =
                            NOW
                                    + random.nextLong(
                                            -1L << random.nextInt(40), 1L << random.nextInt(40));
                    ClockSurvey survey = new ClockSurvey();
                    int correctClocks = 0;
                    for (int i = 0; i < count; i++) {
                        if (i < (count - 1) / 2) {
                            survey.recordClock(new NodeId("n" + i), wrongMillis, 0);
                        } else if (random.nextInt(4) > 0) {
                            survey.recordClock(new NodeId("n" + i), NOW, 0);
                            correctClocks++;
                        }
                    }
                    long time = survey.clusterMillis(members(count), SECOND_NANOS, 0);
                    if (time != Value.NO_TIME || correctClocks > count / 2) {
                        assertThat(time)
                                .isBetween(
                                        NOW - ClockSurvey.MAX_SPREAD_MILLIS,
                                        NOW + ClockSurvey.MAX_SPREAD_MILLIS);
                    }
                });
    }

    @Test
    void clockReadingIsExtrapolatedUntilItExpiresOrIsRemoved() {
        ClockSurvey survey = new ClockSurvey();
        NodeId member = new NodeId("n0");
        survey.recordClock(member, NOW, 0);
        assertThat(survey.clusterMillis(members(1), SECOND_NANOS, SECOND_NANOS))
                .isEqualTo(NOW + 1_000);
        assertThat(survey.clusterMillis(members(1), SECOND_NANOS, SECOND_NANOS + 1))
                .isEqualTo(Value.NO_TIME);
        survey.recordClock(member, NOW, 0);
        survey.recordClock(member, Value.NO_TIME, 0);
        assertThat(survey.clusterMillis(members(1), SECOND_NANOS, 0)).isEqualTo(Value.NO_TIME);
    }
}
