package coterie.storage.merkle;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class CollectionSegmentsTest {
    private final CollectionSegments segments = new CollectionSegments(true);

    private static Key key(int number) {
        return Key.of("b@", ("c/" + (1_000_000 + number)).getBytes(UTF_8));
    }

    private static TreeContribution version(long digest) {
        return new TreeContribution(3, new VersionDigest(0, digest));
    }

    private void change(int number, long before, long after) {
        segments.apply(
                new RecordChange(
                        PartitionId.of(0), key(number), version(before), version(after), false));
    }

    private @Nullable VersionDigest digest(int after, int upTo) {
        return segments.read(new SegmentQuery.Between(1, List.of(key(after), key(upTo))))
                .digests()
                .getFirst();
    }

    @Test
    void writesDuringAScanCountOnceWhetherOrNotItsPagesIncludeThem() {
        segments.addBoundary(key(0));
        segments.addBoundary(key(4));
        SegmentScan scan = segments.pendingScan();
        change(1, 1, 2);
        change(2, 10, 20);
        change(3, 100, 200);
        segments.addPage(scan, Map.of(key(1), version(1), key(2), version(20)), key(2));
        assertThat(digest(0, 4)).isNull();
        change(2, 20, 30);
        segments.addPage(scan, Map.of(key(3), version(200), key(4), version(1_000)), key(4));
        assertThat(digest(0, 4)).isEqualTo(version(1_232).digest());
        assertThat(digest(4, 0)).isNull();
        assertThat(digest(1, 4)).isNull();
    }

    @Test
    void pageOfASegmentThatWasSplitMeanwhileIsIgnored() {
        segments.addBoundary(key(0));
        segments.addBoundary(key(4));
        SegmentScan scan = segments.pendingScan();
        segments.addBoundary(key(2));
        segments.addPage(scan, Map.of(key(1), version(1)), key(4));
        assertThat(digest(2, 4)).isNull();
    }

    @Test
    @Tag("ci")
    void boundariesAndQueriesAreLimited() {
        for (int i = 0; i <= CollectionSegments.MAX_BOUNDARIES; i++) {
            segments.addBoundary(key(i));
        }
        assertThat(segments.takeAll().size()).isEqualTo(CollectionSegments.MAX_BOUNDARIES);
        assertThat(
                        segments.read(new SegmentQuery.Divide(1, new HashRange(0, -1L), null, null))
                                .boundaries())
                .hasSize(SegmentQuery.MAX_RANGES + 1)
                .endsWith(key(CollectionSegments.MAX_SEGMENTS_PER_QUERY));
    }
}
