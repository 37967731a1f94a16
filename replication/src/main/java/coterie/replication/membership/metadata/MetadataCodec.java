package coterie.replication.membership.metadata;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.ReplicationFactors;
import coterie.ring.ClusterId;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes {@link ClusterMetadata} and {@link Command}, for storage and for messages.
 * Equal states have equal encodings. Each of the two has its own format version.
 */
@SuppressWarnings("EnumOrdinal") // the enums promise to be appended to only
public final class MetadataCodec {

    /** The version of the layout of a state without an id of the cluster's own. */
    public static final int STATE_FORMAT = 1;

    /** The id follows the buckets. */
    private static final int STATE_FORMAT_WITH_ID = 2;

    /**
     * Each bucket ends with its earlier n, and the terms of strong keys follow the id, which is
     * empty where there is none.
     */
    private static final int STATE_FORMAT_WITH_STRONG = 3;

    /** The credentials follow. */
    private static final int STATE_FORMAT_WITH_CREDENTIALS = 4;

    /**
     * The lease follows, buckets have more properties, and a ring change may name several members.
     */
    private static final int STATE_FORMAT_WITH_LEASE = 5;

    /** A bucket with a feed ends with the time of its oldest valid cursor. */
    private static final int STATE_FORMAT_WITH_OLDEST_CURSOR = 6;

    /** The version of a command's layout. */
    public static final int COMMAND_FORMAT = 1;

    private static final int BEGIN = 1;
    private static final int ADVANCE = 2;
    private static final int CANCEL = 3;
    private static final int SET_BUCKET = 4;
    private static final int DROPPED = 5;
    private static final int RELOCATE = 6;
    private static final int GO_ON = 7;
    private static final int SET_MEMBER = 8;
    private static final int IDENTIFY = 9;
    private static final int SET_DISK = 10;
    private static final int SET_STRONG_COPIES = 11;
    private static final int ACCEPT_LOSS = 12;
    private static final int SET_BUCKET_ANEW = 13;
    private static final int ADD_CREDENTIAL = 14;
    private static final int REVOKE_CREDENTIAL = 15;
    private static final int SET_MEMBERS = 16;
    private static final int SET_LEASE = 17;
    private static final int REMOVE_BUCKET = 18;
    private static final int REMOVE_BUCKET_AND_EARLIER_N = 19;
    private static final int SET_BUCKET_EXTENDED = 20;
    private static final int UPGRADE = 21;
    private static final int SET_BUCKET_AT = 22;

    /** A word in place of a number of replicas is told from {@link #FIRST_WORD} on. */
    private static final List<ReplicaCount.Word> WORDS = List.of(ReplicaCount.Word.values());

    private static final int FIRST_WORD = 128;

    private MetadataCodec() {}

    /** The oldest version in which the state can be told, so that older members read it, too. */
    public static int formatOf(ClusterMetadata state) {
        if (state.supports(ClusterVersion.V0_3)) {
            return state.version().metadataFormat();
        }
        if (!state.credentials().isEmpty()) {
            return STATE_FORMAT_WITH_CREDENTIALS;
        }
        if (state.strong().hasCopies()) {
            return STATE_FORMAT_WITH_STRONG;
        }
        return state.id() == null ? STATE_FORMAT : STATE_FORMAT_WITH_ID;
    }

    /** The bytes of a state. */
    public static byte[] encode(ClusterMetadata state) {
        Output out = new Output();
        int format = formatOf(state);
        out.u8(format);
        MembershipCodec.put(out, state.membership());
        out.varint(state.addresses().size());
        state.addresses()
                .forEach((member, address) -> {
                    out.text(member.value());
                    put(out, address);
                });
        out.varint(state.buckets().size());
        state.buckets()
                .forEach((bucket, properties) -> {
                    out.text(bucket);
                    put(out, properties);
                    if (format >= STATE_FORMAT_WITH_STRONG) {
                        out.u16(properties.earlierN().bits());
                    }
                    if (format >= STATE_FORMAT_WITH_LEASE) {
                        putExtended(out, properties);
                    }
                    if (format >= STATE_FORMAT_WITH_OLDEST_CURSOR && properties.feedId() != 0) {
                        out.varint(properties.oldestCursorMillis());
                    }
                });
        if (format >= STATE_FORMAT_WITH_ID) {
            ClusterId id = state.id();
            out.text(id == null ? "" : id.value());
        }
        if (format >= STATE_FORMAT_WITH_STRONG) {
            StrongKeyMetadataCodec.put(out, state.strong());
        }
        if (format >= STATE_FORMAT_WITH_CREDENTIALS) {
            out.varint(state.credentials().size());
            state.credentials().values().forEach(one -> one.encode(out));
        }
        if (format >= STATE_FORMAT_WITH_LEASE) {
            out.u64(state.lease().heldNanos());
            out.u64(state.lease().awaitedNanos());
        }
        return out.toBytes();
    }

    /**
     * The state of these bytes.
     *
     * @throws MalformedException where they are none, or of a newer version
     */
    public static ClusterMetadata decodeState(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        int newest = ClusterVersion.LATEST.metadataFormat();
        if (format < STATE_FORMAT || format > newest) {
            throw unknownFormat("state", format, newest);
        }
        try {
            ClusterMetadata state =
                    new ClusterMetadata(
                            MembershipCodec.membership(in),
                            addresses(in),
                            buckets(in, format),
                            format < STATE_FORMAT_WITH_ID ? null : id(in),
                            format < STATE_FORMAT_WITH_STRONG
                                    ? StrongKeyMetadata.NONE
                                    : StrongKeyMetadataCodec.terms(in),
                            credentials(in, format),
                            format < STATE_FORMAT_WITH_LEASE
                                    ? LeaseMetadata.DEFAULT
                                    : new LeaseMetadata(in.u64(), in.u64()),
                            ClusterVersion.ofMetadataFormat(format));
            checkEnd(in);
            return state;
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static SortedMap<NodeId, MemberAddress> addresses(Input in) throws MalformedException {
        Map<NodeId, MemberAddress> addresses = new TreeMap<>();
        for (int left = in.count(2); left > 0; left--) {
            addresses.put(new NodeId(in.text()), address(in));
        }
        return new TreeMap<>(addresses);
    }

    private static SortedMap<String, BucketProperties> buckets(Input in, int format)
            throws MalformedException {
        SortedMap<String, BucketProperties> buckets = new TreeMap<>();
        for (int left = in.count(2); left > 0; left--) {
            String name = bucket(in);
            BucketProperties properties =
                    properties(in)
                            .after(
                                    new ReplicationFactors(
                                            format < STATE_FORMAT_WITH_STRONG ? 0 : in.u16()));
            if (format >= STATE_FORMAT_WITH_LEASE) {
                properties = extended(in, properties);
            }
            if (format >= STATE_FORMAT_WITH_OLDEST_CURSOR && properties.feedId() != 0) {
                properties = properties.withOldestCursor(in.varint());
            }
            buckets.put(name, properties);
        }
        return buckets;
    }

    private static SortedMap<String, Credential> credentials(Input in, int format)
            throws MalformedException {
        SortedMap<String, Credential> all = new TreeMap<>();
        for (int left = format < STATE_FORMAT_WITH_CREDENTIALS ? 0 : in.count(2);
                left > 0;
                left--) {
            Credential one = Credential.decode(in);
            all.put(one.name(), one);
        }
        return all;
    }

    private static @Nullable ClusterId id(Input in) throws MalformedException {
        String id = in.text();
        return id.isEmpty() ? null : new ClusterId(id);
    }

    /** The bytes of a command. */
    public static byte[] encode(Command command) {
        Output out = new Output();
        out.u8(COMMAND_FORMAT);
        switch (command) {
            case Command.Begin begin -> {
                out.u8(BEGIN);
                put(out, begin);
            }
            case Command.SetMember set -> {
                out.u8(SET_MEMBER);
                put(out, set);
            }
            case Command.SetMembers set -> put(out, set);
            case Command.SetLease set -> put(out, set);
            case Command.Upgrade upgrade -> put(out, upgrade);
            case Command.RemoveBucket remove -> put(out, remove);
            case Command.Advance advance -> {
                out.u8(ADVANCE);
                MembershipCodec.put(out, advance.from());
            }
            case Command.Cancel _ -> out.u8(CANCEL);
            case Command.SetBucket set -> put(out, set);
            case Command.Dropped dropped -> {
                out.u8(DROPPED);
                out.text(dropped.member().value());
                MembershipCodec.put(out, dropped.since());
            }
            case Command.Relocate relocate -> {
                out.u8(RELOCATE);
                out.text(relocate.member().value());
                put(out, relocate.address());
            }
            case Command.NewGeneration on -> {
                out.u8(GO_ON);
                MembershipCodec.put(out, on.epoch());
            }
            case Command.Identify identify -> {
                out.u8(IDENTIFY);
                out.text(identify.id().value());
            }
            case Command.SetDisk set -> {
                out.u8(SET_DISK);
                out.text(set.member().value());
                out.u64(set.disk());
            }
            case Command.SetStrongCopies set -> {
                out.u8(SET_STRONG_COPIES);
                out.u8(set.copies());
            }
            case Command.AcceptLoss accept -> {
                out.u8(ACCEPT_LOSS);
                MembershipCodec.put(out, accept.at());
            }
            case Command.AddCredential add -> {
                out.u8(ADD_CREDENTIAL);
                add.credential().encode(out);
            }
            case Command.RevokeCredential revoke -> {
                out.u8(REVOKE_CREDENTIAL);
                out.text(revoke.name());
            }
        }
        return out.toBytes();
    }

    /**
     * The command of these bytes.
     *
     * @throws MalformedException where they are none, or of a newer version
     */
    public static Command decodeCommand(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        if (format != COMMAND_FORMAT) {
            throw unknownFormat("command", format, COMMAND_FORMAT);
        }
        try {
            Command command = command(in);
            checkEnd(in);
            return command;
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static Command command(Input in) throws MalformedException {
        int kind = in.u8();
        return switch (kind) {
            case BEGIN ->
                    new Command.Begin(
                            MembershipCodec.change(in), in.u8() == 0 ? null : address(in));
            case ADVANCE -> new Command.Advance(MembershipCodec.epoch(in));
            case CANCEL -> new Command.Cancel();
            case SET_BUCKET, SET_BUCKET_ANEW ->
                    new Command.SetBucket(bucket(in), properties(in), kind == SET_BUCKET_ANEW);
            case SET_BUCKET_EXTENDED, SET_BUCKET_AT ->
                    new Command.SetBucket(
                            bucket(in),
                            extended(in, properties(in)),
                            in.u8() != 0,
                            kind == SET_BUCKET_AT ? in.u64() : 0);
            case DROPPED -> new Command.Dropped(new NodeId(in.text()), MembershipCodec.epoch(in));
            case RELOCATE -> new Command.Relocate(new NodeId(in.text()), address(in));
            case GO_ON -> new Command.NewGeneration(MembershipCodec.epoch(in));
            case SET_MEMBER -> setMember(in);
            case SET_MEMBERS -> setMembers(in);
            case REMOVE_BUCKET -> new Command.RemoveBucket(bucket(in), false);
            case REMOVE_BUCKET_AND_EARLIER_N -> new Command.RemoveBucket(bucket(in), true);
            case SET_LEASE -> new Command.SetLease(in.u64(), MembershipCodec.epoch(in));
            case UPGRADE ->
                    new Command.Upgrade(
                            ClusterVersion.ofMetadataFormat(in.u8()), MembershipCodec.epoch(in));
            case IDENTIFY -> new Command.Identify(new ClusterId(in.text()));
            case SET_DISK -> new Command.SetDisk(new NodeId(in.text()), in.u64());
            case SET_STRONG_COPIES -> new Command.SetStrongCopies(in.u8());
            case ACCEPT_LOSS -> new Command.AcceptLoss(MembershipCodec.epoch(in));
            case ADD_CREDENTIAL -> new Command.AddCredential(Credential.decode(in));
            case REVOKE_CREDENTIAL -> new Command.RevokeCredential(in.text());
            default -> throw new MalformedException("command " + kind + " is unknown");
        };
    }

    private static void put(Output out, Command.Begin begin) {
        MembershipCodec.put(out, begin.change());
        MemberAddress address = begin.address();
        out.u8(address == null ? 0 : 1);
        if (address != null) {
            put(out, address);
        }
    }

    /** What is not named is told by a 0. */
    private static void put(Output out, Command.SetMember set) {
        Integer weight = set.weight();
        String zone = set.zone();
        out.text(set.member().value());
        out.u8(weight == null ? 0 : 1);
        if (weight != null) {
            out.varint(weight);
        }
        out.u8(zone == null ? 0 : 1);
        if (zone != null) {
            out.text(zone);
        }
    }

    private static void put(Output out, Command.SetMembers set) {
        out.u8(SET_MEMBERS);
        out.varint(set.each().size());
        set.each().forEach(one -> put(out, one));
    }

    private static void put(Output out, Command.RemoveBucket remove) {
        out.u8(remove.forgets() ? REMOVE_BUCKET_AND_EARLIER_N : REMOVE_BUCKET);
        out.text(remove.bucket());
    }

    private static void put(Output out, Command.SetBucket set) {
        boolean hasTime = set.atMillis() != 0;
        boolean isExtended = hasTime || set.properties().isExtended();
        if (isExtended) {
            out.u8(hasTime ? SET_BUCKET_AT : SET_BUCKET_EXTENDED);
        } else {
            out.u8(set.forgets() ? SET_BUCKET_ANEW : SET_BUCKET);
        }
        out.text(set.bucket());
        put(out, set.properties());
        if (isExtended) {
            putExtended(out, set.properties());
            out.u8(set.forgets() ? 1 : 0);
        }
        if (hasTime) {
            out.u64(set.atMillis());
        }
    }

    /** The properties that version 0.2.0 does not have. */
    private static void putExtended(Output out, BucketProperties properties) {
        out.varint(properties.ttlMillis());
        out.varint(properties.changesMillis());
        if (properties.changesMillis() != 0) {
            out.u64(properties.feedId());
        }
    }

    private static BucketProperties extended(Input in, BucketProperties properties)
            throws MalformedException {
        long ttlMillis = in.varint();
        long changesMillis = in.varint();
        return properties
                .withTtl(ttlMillis)
                .withFeed(changesMillis, changesMillis == 0 ? 0 : in.u64());
    }

    private static void put(Output out, Command.SetLease set) {
        out.u8(SET_LEASE);
        out.u64(set.nanos());
        MembershipCodec.put(out, set.at());
    }

    private static void put(Output out, Command.Upgrade upgrade) {
        out.u8(UPGRADE);
        out.u8(upgrade.version().metadataFormat());
        MembershipCodec.put(out, upgrade.at());
    }

    private static Command setMembers(Input in) throws MalformedException {
        List<Command.SetMember> each = new ArrayList<>();
        for (int left = in.count(2); left > 0; left--) {
            each.add(setMember(in));
        }
        return new Command.SetMembers(each);
    }

    private static Command.SetMember setMember(Input in) throws MalformedException {
        return new Command.SetMember(
                new NodeId(in.text()),
                in.u8() == 0 ? null : Integer.valueOf((int) in.varint()),
                in.u8() == 0 ? null : in.text());
    }

    private static MalformedException unknownFormat(String what, int found, int known) {
        return new MalformedException(
                "a " + what + " of format " + found + "; this version supports " + known);
    }

    private static void checkEnd(Input in) throws MalformedException {
        if (in.remaining() > 0) {
            throw new MalformedException(in.remaining() + " bytes are left over");
        }
    }

    private static void put(Output out, MemberAddress address) {
        HostPort http = address.http();
        out.text(address.peer().toString());
        out.text(http == null ? "" : http.toString());
    }

    private static MemberAddress address(Input in) throws MalformedException {
        HostPort peer = HostPort.parse(in.text());
        String http = in.text();
        return new MemberAddress(peer, http.isEmpty() ? null : HostPort.parse(http));
    }

    private static String bucket(Input in) throws MalformedException {
        String bucket = in.text();
        if (!Key.isBucket(bucket)) {
            throw new MalformedException("'" + bucket + "' is not a valid bucket name");
        }
        return bucket;
    }

    private static void put(Output out, BucketProperties properties) {
        out.u8(properties.n());
        put(out, properties.r());
        put(out, properties.w());
        out.u8(properties.kind().ordinal());
        out.u8(properties.conflict().ordinal());
    }

    private static BucketProperties properties(Input in) throws MalformedException {
        return new BucketProperties(
                in.u8(),
                count(in),
                count(in),
                nth(List.of(Quorum.Kind.values()), in.u8()),
                nth(List.of(BucketProperties.Conflict.values()), in.u8()));
    }

    private static void put(Output out, ReplicaCount count) {
        switch (count) {
            case ReplicaCount.Exactly exactly -> out.u8(exactly.value());
            case ReplicaCount.Word word -> out.u8(FIRST_WORD + word.ordinal());
        }
    }

    private static ReplicaCount count(Input in) throws MalformedException {
        int value = in.u8();
        return value < FIRST_WORD
                ? new ReplicaCount.Exactly(value)
                : nth(WORDS, value - FIRST_WORD);
    }

    static <T> T nth(List<T> values, int index) throws MalformedException {
        if (index >= values.size()) {
            throw new MalformedException(
                    "choice " + index + " of " + values.size() + " is unknown");
        }
        return values.get(index);
    }
}
