package coterie.cluster.metadata;

import coterie.cluster.bucket.BucketProperties;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange.PostponedChange;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes {@link ClusterMetadata} and {@link Command}, for storage and for messages.
 * Equal states have equal encodings. Each of the two has its own format version.
 */
@SuppressWarnings("EnumOrdinal") // the encoded enums are append-only
public final class MetadataCodec {

    /** The first format of the metadata. Every release names it when it joins a cluster. */
    public static final int STATE_FORMAT = 1;

    public static final int COMMAND_FORMAT = 1;

    private static final int BEGIN = 1;
    private static final int ADVANCE = 2;
    private static final int CANCEL = 3;
    private static final int SET_BUCKET = 4;
    private static final int DROPPED = 5;
    private static final int RELOCATE = 6;
    private static final int NEW_GENERATION = 7;
    private static final int SET_MEMBER = 8;
    private static final int IDENTIFY = 9;
    private static final int SET_DISK = 10;
    private static final int SET_STRONG_REPLICA_COUNT = 11;
    private static final int ACCEPT_LOSS = 12;
    private static final int SET_BUCKET_CLEARING_EARLIER_N = 13;
    private static final int ADD_CREDENTIAL = 14;
    private static final int REVOKE_CREDENTIAL = 15;
    private static final int SET_MEMBERS = 16;
    private static final int SET_LEASE = 17;
    private static final int REMOVE_BUCKET = 18;
    private static final int REMOVE_BUCKET_AND_EARLIER_N = 19;
    private static final int SET_BUCKET_EXTENDED = 20;
    private static final int UPGRADE = 21;
    private static final int SET_BUCKET_WITH_TIME = 22;
    private static final int PATCH_BUCKET = 23;
    private static final int BEGIN_EMPTINESS_CHECK = 24;
    private static final int CLEAR_EARLIER_N = 25;
    private static final int RAISE_FENCING_FLOOR = 26;
    private static final int BEGIN_EPOCH = 27;
    private static final int SET_DIRECTORY = 28;
    private static final int HINTS_DRAINED = 35;
    private static final int POSTPONE = 36;
    private static final int STEP_BACK = 37;

    private static final int SLOPPY_FLAG = 1;
    private static final int POSTPONED_FLAG = 2;

    private MetadataCodec() {}

    /** Only for metadata that needs no migration. The format stores the cluster version. */
    public static byte[] encode(ClusterMetadata state) {
        Output out = new Output();
        out.u8(state.version().metadataFormat());
        MembershipCodec.put(out, state.membership());
        putAddresses(out, state.addresses());
        BucketCodec.putAll(out, state.buckets(), bucket -> BucketCodec.putWithState(out, bucket));
        putClusterId(out, state.id());
        StrongKeyMetadataCodec.put(out, state.strong());
        out.varint(state.strong().fencingFloor());
        putCredentials(out, state.credentials());
        out.u64(state.lease().durationNanos());
        out.u64(state.lease().leaderWaitNanos());
        state.directories().encode(out);
        RangeLossesCodec.put(out, state.losses());
        MissedChangesCodec.put(out, state.membership().missedChanges());
        PostponedChange postponed = state.membership().postponedChange();
        out.u8(
                (state.isSloppyByDefault() ? SLOPPY_FLAG : 0)
                        | (postponed == null ? 0 : POSTPONED_FLAG));
        if (postponed != null) {
            MembershipCodec.put(out, postponed);
        }
        return out.toBytes();
    }

    /**
     * Decodes metadata that needs no migration.
     *
     * @throws MalformedException if the bytes are invalid or in another format
     */
    public static ClusterMetadata decodeState(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        int newest = ClusterVersion.LATEST.metadataFormat();
        if (format < ClusterVersion.PREVIOUS.metadataFormat() || format > newest) {
            throw unknownFormat("state", format, newest);
        }
        try {
            ClusterMetadata state =
                    new ClusterMetadata(
                            MembershipCodec.readMembership(in),
                            readAddresses(in),
                            BucketCodec.readAll(in, BucketCodec::readWithState),
                            readClusterId(in),
                            StrongKeyMetadataCodec.read(in).withFencingFloorAtLeast(in.varint()),
                            readCredentials(in),
                            new LeaseMetadata(in.u64(), in.u64()),
                            MemberDirectories.decode(in),
                            RangeLossesCodec.read(in),
                            ClusterVersion.ofMetadataFormat(format),
                            false);
            state = state.with(state.membership().with(MissedChangesCodec.read(in)));
            int flags = in.u8();
            if ((flags & SLOPPY_FLAG) != 0) {
                state = state.changed(copy -> copy.isSloppyByDefault = true);
            }
            if ((flags & POSTPONED_FLAG) != 0) {
                Membership members = state.membership();
                state =
                        state.with(
                                members.with(
                                        members.ring(), MembershipCodec.readPostponedChange(in)));
            }
            checkEnd(in);
            return state;
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    public static void putAddresses(Output out, SortedMap<NodeId, MemberAddress> addresses) {
        out.varint(addresses.size());
        addresses.forEach((member, address) -> {
            out.text(member.value());
            put(out, address);
        });
    }

    public static SortedMap<NodeId, MemberAddress> readAddresses(Input in)
            throws MalformedException {
        Map<NodeId, MemberAddress> addresses = new TreeMap<>();
        for (int remaining = in.count(2); remaining > 0; remaining--) {
            addresses.put(new NodeId(in.text()), readAddress(in));
        }
        return new TreeMap<>(addresses);
    }

    public static void putCredentials(Output out, SortedMap<String, Credential> credentials) {
        out.varint(credentials.size());
        credentials.values().forEach(credential -> credential.encode(out));
    }

    public static SortedMap<String, Credential> readCredentials(Input in)
            throws MalformedException {
        SortedMap<String, Credential> credentials = new TreeMap<>();
        for (int remaining = in.count(2); remaining > 0; remaining--) {
            Credential credential = Credential.decode(in);
            credentials.put(credential.name(), credential);
        }
        return credentials;
    }

    public static void putClusterId(Output out, @Nullable ClusterId id) {
        out.text(id == null ? "" : id.value());
    }

    public static @Nullable ClusterId readClusterId(Input in) throws MalformedException {
        String id = in.text();
        return id.isEmpty() ? null : new ClusterId(id);
    }

    public static byte[] encode(Command command) {
        Output out = new Output();
        out.u8(COMMAND_FORMAT);
        switch (command) {
            case Command.ChangeRing change -> put(out, change);
            case Command.Postpone(Command.ChangeRing change) -> {
                out.u8(POSTPONE);
                put(out, change);
            }
            case Command.StepBack stepBack -> put(out, STEP_BACK, stepBack.from());
            case Command.SetLease set -> put(out, set);
            case Command.Upgrade upgrade -> put(out, upgrade);
            case Command.HintsDrained drained -> put(out, HINTS_DRAINED, drained.at());
            case Command.Advance advance -> put(out, ADVANCE, advance.from());
            case Command.Cancel _ -> out.u8(CANCEL);
            case Command.OnBucket onBucket -> putBucketCommand(out, onBucket);
            case Command.Dropped dropped -> put(out, dropped);
            case Command.Relocate relocate -> {
                out.u8(RELOCATE);
                out.text(relocate.member().value());
                put(out, relocate.address());
            }
            case Command.NewGeneration generation -> put(out, NEW_GENERATION, generation.epoch());
            case Command.Identify identify -> {
                out.u8(IDENTIFY);
                out.text(identify.id().value());
            }
            case Command.SetDisk set -> {
                out.u8(SET_DISK);
                out.text(set.member().value());
                out.u64(set.disk());
            }
            case Command.SetDirectory set -> put(out, set);
            case Command.SetStrongCopies set -> {
                out.u8(SET_STRONG_REPLICA_COUNT);
                out.u8(set.copies());
            }
            case Command.OnRanges onRanges -> RangeLossesCodec.put(out, onRanges);
            case Command.OnMissedChanges missed -> MissedChangesCodec.put(out, missed);
            case Command.BeginEpoch _ -> out.u8(BEGIN_EPOCH);
            case Command.AcceptLoss accept -> put(out, ACCEPT_LOSS, accept.at());
            case Command.RaiseFencingFloor raise -> {
                out.u8(RAISE_FENCING_FLOOR);
                out.varint(raise.floor());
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
     * Decodes a command.
     *
     * @throws MalformedException if the bytes are invalid or in a newer format
     */
    public static Command decodeCommand(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        if (format != COMMAND_FORMAT) {
            throw unknownFormat("command", format, COMMAND_FORMAT);
        }
        try {
            Command command = readCommand(in);
            checkEnd(in);
            return command;
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static Command readCommand(Input in) throws MalformedException {
        int kind = in.u8();
        return switch (kind) {
            case BEGIN, SET_MEMBER, SET_MEMBERS -> readRingChange(kind, in);
            case POSTPONE -> new Command.Postpone(readRingChange(in.u8(), in));
            case STEP_BACK -> new Command.StepBack(MembershipCodec.readEpoch(in));
            case ADVANCE -> new Command.Advance(MembershipCodec.readEpoch(in));
            case CANCEL -> new Command.Cancel();
            case SET_BUCKET, SET_BUCKET_CLEARING_EARLIER_N ->
                    new Command.SetBucket(
                            readBucketName(in),
                            BucketCodec.readProperties(in),
                            kind == SET_BUCKET_CLEARING_EARLIER_N);
            case SET_BUCKET_EXTENDED, SET_BUCKET_WITH_TIME ->
                    readExtendedSetBucket(in, kind == SET_BUCKET_WITH_TIME);
            case PATCH_BUCKET ->
                    new Command.PatchBucket(readNames(in), readExtendedSetBucket(in, true));
            case BEGIN_EMPTINESS_CHECK ->
                    new Command.BeginQuorumCheck(readBucketName(in), in.u64());
            case CLEAR_EARLIER_N ->
                    new Command.EndQuorumChange(
                            readBucketName(in), in.u64(), MembershipCodec.readEpoch(in));
            case DROPPED ->
                    new Command.Dropped(new NodeId(in.text()), MembershipCodec.readEpoch(in));
            case RELOCATE -> new Command.Relocate(new NodeId(in.text()), readAddress(in));
            case NEW_GENERATION -> new Command.NewGeneration(MembershipCodec.readEpoch(in));
            case REMOVE_BUCKET -> new Command.RemoveBucket(readBucketName(in), false);
            case REMOVE_BUCKET_AND_EARLIER_N -> new Command.RemoveBucket(readBucketName(in), true);
            case SET_LEASE -> new Command.SetLease(in.u64(), MembershipCodec.readEpoch(in));
            case UPGRADE ->
                    new Command.Upgrade(
                            ClusterVersion.ofMetadataFormat(in.u8()),
                            MembershipCodec.readEpoch(in));
            case HINTS_DRAINED -> new Command.HintsDrained(MembershipCodec.readEpoch(in));
            case IDENTIFY -> new Command.Identify(new ClusterId(in.text()));
            case SET_DISK -> new Command.SetDisk(new NodeId(in.text()), in.u64());
            case SET_DIRECTORY ->
                    new Command.SetDirectory(new NodeId(in.text()), in.u64(), in.u64(), in.u64());
            case SET_STRONG_REPLICA_COUNT -> new Command.SetStrongCopies(in.u8());
            case RangeLossesCodec.DAMAGED -> RangeLossesCodec.readDamaged(in);
            case RangeLossesCodec.COMPARED -> RangeLossesCodec.readCompared(in);
            case RangeLossesCodec.LOST -> RangeLossesCodec.readLost(in);
            case RangeLossesCodec.ACCEPT_LOST_RANGES -> RangeLossesCodec.readAcceptance(in);
            case MissedChangesCodec.CONTINUE_WITHOUT -> MissedChangesCodec.readContinueWithout(in);
            case MissedChangesCodec.CAUGHT_UP -> MissedChangesCodec.readCaughtUp(in);
            case BEGIN_EPOCH -> new Command.BeginEpoch();
            case ACCEPT_LOSS -> new Command.AcceptLoss(MembershipCodec.readEpoch(in));
            case RAISE_FENCING_FLOOR -> new Command.RaiseFencingFloor(in.varint());
            case ADD_CREDENTIAL -> new Command.AddCredential(Credential.decode(in));
            case REVOKE_CREDENTIAL -> new Command.RevokeCredential(in.text());
            default -> throw new MalformedException("command " + kind + " is unknown");
        };
    }

    private static Command.ChangeRing readRingChange(int kind, Input in) throws MalformedException {
        return switch (kind) {
            case BEGIN ->
                    new Command.Begin(
                            MembershipCodec.readChange(in), in.u8() == 0 ? null : readAddress(in));
            case SET_MEMBER -> readSetMember(in);
            case SET_MEMBERS -> readSetMembers(in);
            default -> throw new MalformedException("command " + kind + " is no ring change");
        };
    }

    private static void put(Output out, Command.ChangeRing change) {
        switch (change) {
            case Command.Begin begin -> put(out, begin);
            case Command.SetMember set -> {
                out.u8(SET_MEMBER);
                put(out, set);
            }
            case Command.SetMembers set -> put(out, set);
        }
    }

    private static void put(Output out, Command.Begin begin) {
        out.u8(BEGIN);
        MembershipCodec.put(out, begin.change());
        MemberAddress address = begin.address();
        out.u8(address == null ? 0 : 1);
        if (address != null) {
            put(out, address);
        }
    }

    /** Each optional attribute starts with a presence byte. */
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
        set.each().forEach(update -> put(out, update));
    }

    private static void putBucketCommand(Output out, Command.OnBucket command) {
        switch (command) {
            case Command.SetBucket set -> put(out, set);
            case Command.RemoveBucket remove -> {
                out.u8(remove.forgets() ? REMOVE_BUCKET_AND_EARLIER_N : REMOVE_BUCKET);
                out.text(remove.bucket());
            }
            case Command.PatchBucket patch -> {
                out.u8(PATCH_BUCKET);
                // All eight bits are in use. A ninth property fails here, and needs a new command.
                out.u8(patch.names().stream().mapToInt(name -> 1 << name.ordinal()).sum());
                putFields(out, patch.values(), true, true);
            }
            case Command.BeginQuorumCheck check -> {
                out.u8(BEGIN_EMPTINESS_CHECK);
                out.text(check.bucket());
                out.u64(check.id());
            }
            case Command.EndQuorumChange clear -> {
                out.u8(CLEAR_EARLIER_N);
                out.text(clear.bucket());
                out.u64(clear.checkId());
                MembershipCodec.put(out, clear.at());
            }
        }
    }

    private static Set<BucketProperties.Name> readNames(Input in) throws MalformedException {
        int bits = in.u8();
        Set<BucketProperties.Name> names = EnumSet.allOf(BucketProperties.Name.class);
        names.removeIf(name -> (bits & (1 << name.ordinal())) == 0);
        return names;
    }

    private static Command.SetBucket readExtendedSetBucket(Input in, boolean hasTime)
            throws MalformedException {
        return new Command.SetBucket(
                readBucketName(in),
                BucketCodec.readTtlAndFeed(in, BucketCodec.readProperties(in)),
                in.u8() != 0,
                hasTime ? in.u64() : 0);
    }

    private static void put(Output out, Command.SetBucket set) {
        boolean hasTime = set.atMillis() != 0;
        boolean isExtended = hasTime || set.properties().hasTtlOrFeed();
        if (isExtended) {
            out.u8(hasTime ? SET_BUCKET_WITH_TIME : SET_BUCKET_EXTENDED);
        } else {
            out.u8(set.forgets() ? SET_BUCKET_CLEARING_EARLIER_N : SET_BUCKET);
        }
        putFields(out, set, isExtended, hasTime);
    }

    private static void putFields(
            Output out, Command.SetBucket set, boolean isExtended, boolean hasTime) {
        out.text(set.bucket());
        BucketCodec.put(out, set.properties());
        if (isExtended) {
            BucketCodec.putTtlAndFeed(out, set.properties());
            out.u8(set.forgets() ? 1 : 0);
        }
        if (hasTime) {
            out.u64(set.atMillis());
        }
    }

    private static void put(Output out, Command.SetDirectory set) {
        out.u8(SET_DIRECTORY);
        out.text(set.member().value());
        out.u64(set.directory());
        out.u64(set.replaces());
        out.u64(set.atMillis());
    }

    private static void put(Output out, Command.Dropped dropped) {
        out.u8(DROPPED);
        out.text(dropped.member().value());
        MembershipCodec.put(out, dropped.since());
    }

    private static void put(Output out, Command.SetLease set) {
        out.u8(SET_LEASE);
        out.u64(set.nanos());
        MembershipCodec.put(out, set.at());
    }

    private static void put(Output out, int kind, Epoch epoch) {
        out.u8(kind);
        MembershipCodec.put(out, epoch);
    }

    private static void put(Output out, Command.Upgrade upgrade) {
        out.u8(UPGRADE);
        out.u8(upgrade.version().metadataFormat());
        MembershipCodec.put(out, upgrade.at());
    }

    private static Command.SetMembers readSetMembers(Input in) throws MalformedException {
        List<Command.SetMember> updates = new ArrayList<>();
        for (int remaining = in.count(2); remaining > 0; remaining--) {
            updates.add(readSetMember(in));
        }
        return new Command.SetMembers(updates);
    }

    private static Command.SetMember readSetMember(Input in) throws MalformedException {
        return new Command.SetMember(
                new NodeId(in.text()),
                in.u8() == 0 ? null : Integer.valueOf((int) in.varint()),
                in.u8() == 0 ? null : in.text());
    }

    private static MalformedException unknownFormat(String typeName, int found, int supported) {
        return new MalformedException(
                "unsupported "
                        + typeName
                        + " format "
                        + found
                        + "; this version supports "
                        + supported);
    }

    public static void checkEnd(Input in) throws MalformedException {
        if (in.remaining() > 0) {
            throw new MalformedException(in.remaining() + " bytes are left over");
        }
    }

    private static void put(Output out, MemberAddress address) {
        HostPort http = address.http();
        out.text(address.peer().toString());
        out.text(http == null ? "" : http.toString());
    }

    private static MemberAddress readAddress(Input in) throws MalformedException {
        HostPort peer = HostPort.parse(in.text());
        String http = in.text();
        return new MemberAddress(peer, http.isEmpty() ? null : HostPort.parse(http));
    }

    static String readBucketName(Input in) throws MalformedException {
        String bucket = in.text();
        if (!Key.isClientBucket(bucket)) {
            throw new MalformedException("'" + bucket + "' is not a valid bucket name");
        }
        return bucket;
    }

    static <T> T byOrdinal(List<T> values, int index) throws MalformedException {
        if (index >= values.size()) {
            throw new MalformedException(
                    "ordinal " + index + " is out of range for " + values.size() + " values");
        }
        return values.get(index);
    }
}
