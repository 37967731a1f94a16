package coterie.ring;

import java.util.regex.Pattern;

/**
 * A member of the ring: a node with its zone and weight.
 *
 * @param id the node's id
 * @param zone the failure domain, such as a rack or a site, of 1 to 64 characters; replicas are
 *     spread across zones
 * @param weight the member's relative share of the partitions, 0 to {@value #MAX_WEIGHT}; a member
 *     with weight 0 is a standby, which owns no partition and is in no preference list
 * @param region the data centre, which has replicas of every key; it never changes
 */
public record Member(NodeId id, String zone, int weight, String region)
        implements Comparable<Member> {

    /** The zone of members that have no configured zone. */
    public static final String DEFAULT_ZONE = "default";

    /** The region of a cluster's initial members. */
    public static final String HOME_REGION = "home";

    public static final String REGION_NAME_RULE =
            "1 to 64 letters, digits, dots, underscores and hyphens";

    private static final Pattern REGION_NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");

    public static final int MAX_WEIGHT = 1_000;

    public static final int MAX_ZONE_LENGTH = 64;

    /**
     * @throws IllegalArgumentException if the zone, the weight or the region is invalid
     */
    public Member {
        if (zone.isEmpty() || zone.length() > MAX_ZONE_LENGTH) {
            throw new IllegalArgumentException(
                    "zone '"
                            + zone
                            + "' of "
                            + id
                            + " does not have 1 to "
                            + MAX_ZONE_LENGTH
                            + " characters");
        }
        if (weight < 0 || weight > MAX_WEIGHT) {
            throw new IllegalArgumentException(
                    "weight " + weight + " of " + id + " is not in 0 to " + MAX_WEIGHT);
        }
        if (!isRegionName(region)) {
            throw new IllegalArgumentException(
                    "region '" + region + "' of " + id + " is not " + REGION_NAME_RULE);
        }
    }

    public static boolean isRegionName(String text) {
        return REGION_NAME.matcher(text).matches();
    }

    /** A member of the home region. */
    public Member(NodeId id, String zone, int weight) {
        this(id, zone, weight, HOME_REGION);
    }

    public Member withWeight(int newWeight) {
        return new Member(id, zone, newWeight, region);
    }

    public boolean isInHomeRegion() {
        return region.equals(HOME_REGION);
    }

    /** Omits the home region, because the audit log prints this text. */
    @Override
    public String toString() {
        return "Member[id=%s, zone=%s, weight=%s%s]"
                .formatted(id, zone, weight, isInHomeRegion() ? "" : ", region=" + region);
    }

    /** A member of weight 1 in the default zone. */
    public static Member of(NodeId id) {
        return new Member(id, DEFAULT_ZONE, 1);
    }

    /** Returns false for a standby. */
    public boolean canOwnPartitions() {
        return weight > 0;
    }

    /** Orders by id. */
    @Override
    public int compareTo(Member other) {
        return id.compareTo(other.id);
    }
}
