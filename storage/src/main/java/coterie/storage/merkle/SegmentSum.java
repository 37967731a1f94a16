package coterie.storage.merkle;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The summed digests of some records, with one immutable part for each replica count. */
public record SegmentSum(List<TreeContribution> parts) {
    static final SegmentSum EMPTY = new SegmentSum(List.of());

    SegmentSum plus(@Nullable TreeContribution record) {
        return record == null ? this : plus(record.replicaCount(), record.digest());
    }

    private SegmentSum plus(int replicaCount, VersionDigest digest) {
        List<TreeContribution> result = new ArrayList<>(parts.size() + 1);
        VersionDigest sum = digest;
        for (TreeContribution part : parts) {
            if (part.replicaCount() == replicaCount) {
                sum = sum.plus(part.digest());
            } else {
                result.add(part);
            }
        }
        result.add(new TreeContribution(replicaCount, sum));
        return new SegmentSum(result);
    }

    SegmentSum minus(@Nullable TreeContribution record) {
        return record == null
                ? this
                : plus(record.replicaCount(), VersionDigest.NONE.minus(record.digest()));
    }

    VersionDigest digest(int minReplicaCount) {
        VersionDigest sum = VersionDigest.NONE;
        for (TreeContribution part : parts) {
            if (part.replicaCount() >= minReplicaCount) {
                sum = sum.plus(part.digest());
            }
        }
        return sum;
    }
}
