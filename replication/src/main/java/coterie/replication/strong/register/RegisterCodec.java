package coterie.replication.strong.register;

import coterie.replication.strong.register.PartitionState.Part;
import coterie.replication.strong.register.Register.Knowledge;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes registers, in cells and in messages.
 *
 * <pre>
 * ballot     varint epoch, varint round, u64 life
 * state      u8 flags: 1 it has a version, 2 its value is left out, 4 it has receipts, 8 an intent;
 *            the version as u64 life, varint number; the value; the fence; the memory as a ballot,
 *            varint runs, and each as a ballot, u64 life, varint first and last; the receipts; the
 *            intent
 * intent     the id as a text; the try as a version; u8 1 if a value or a tombstone follows
 * receipts   a ballot, varint count, and each as u8 flags: 1 it has a version, 2 written; the id as
 *            three u64; a ballot; the version
 * fence      the lock as a text, which is empty where there is none; varint token after one
 * register   u8 flags: 1 voted, 2 partial, 4 damaged; varint since; promised; ballot; the state
 * partition  u8 flags: 1 whole, 2 coming, 4 a member; varint epoch; varint since; floor; high
 * </pre>
 *
 * <p>Trailing bytes belong to a newer version, and are ignored.
 */
public final class RegisterCodec {

    private static final int HAS_VERSION = 1;
    private static final int LEFT_OUT = 2;
    private static final int HAS_RECEIPTS = 4;
    private static final int HAS_INTENT = 8;
    private static final int WRITTEN = 2;
    private static final int VOTED = 1;
    private static final int PARTIAL = 2;
    private static final int DAMAGED = 4;
    private static final int WHOLE = 1;
    private static final int COMING = 2;
    private static final int MEMBER = 4;

    private static final int MIN_RUN_BYTES = 2 + Long.BYTES + Long.BYTES + 2;

    private RegisterCodec() {}

    /** Writes a ballot. */
    public static void encode(Output out, Ballot ballot) {
        out.varint(ballot.epoch());
        out.varint(ballot.round());
        out.u64(ballot.life());
    }

    /** Reads one. */
    public static Ballot decodeBallot(Input in) throws MalformedException {
        long epoch = in.varint();
        long round = in.varint();
        long life = in.u64();
        if (epoch < 0 || round < 0 || life < 0) {
            throw new MalformedException("a ballot of " + epoch + ", " + round + ", " + life);
        }
        return new Ballot(epoch, round, life);
    }

    /** Writes what names a write. */
    public static void encode(Output out, Version version) {
        out.u64(version.life());
        out.varint(version.number());
    }

    /** Reads it. */
    public static Version decodeVersion(Input in) throws MalformedException {
        return new Version(in.u64(), in.varint());
    }

    /** Writes a lock's token, or that there is none. */
    public static void encode(Output out, @Nullable FencingToken fence) {
        out.text(fence == null ? "" : fence.lock());
        if (fence != null) {
            out.varint(fence.token());
        }
    }

    /** Reads it. */
    public static @Nullable FencingToken decodeFence(Input in) throws MalformedException {
        String lock = in.text();
        if (lock.isEmpty()) {
            return null;
        }
        long token = in.varint();
        if (token < 0) {
            throw new MalformedException("the token " + token + " of '" + lock + "'");
        }
        return new FencingToken(lock, token);
    }

    /** Writes a state. */
    public static void encode(Output out, RegisterState state) {
        Version version = state.version();
        Intent intent = state.intent();
        boolean isLeftOut = RegisterState.LEFT_OUT.equals(state.content());
        boolean hasReceipts = !state.receipts().equals(Receipts.NONE);
        out.u8(
                (version == null ? 0 : HAS_VERSION)
                        | (isLeftOut ? LEFT_OUT : 0)
                        | (intent == null ? 0 : HAS_INTENT)
                        | (hasReceipts ? HAS_RECEIPTS : 0));
        if (version != null) {
            encode(out, version);
        }
        Content content = state.content();
        if (!isLeftOut) {
            VersionCodec.encode(out, content == null ? Tombstone.TOMBSTONE : content);
        }
        encode(out, state.fence());
        RecentWrites memory = state.memory();
        encode(out, memory.forgotten());
        out.varint(memory.runs().size());
        for (RecentWrites.Run run : memory.runs()) {
            encode(out, run.ballot());
            out.u64(run.life());
            out.varint(run.first());
            out.varint(run.last());
        }
        if (hasReceipts) {
            encode(out, state.receipts());
        }
        if (intent != null) {
            encode(out, intent);
        }
    }

    /** Writes an intent. */
    public static void encode(Output out, Intent intent) {
        Value next = intent.next();
        out.text(intent.id());
        encode(out, intent.attempt());
        out.u8(next == null ? 0 : 1);
        if (next != null) {
            VersionCodec.encode(out, next);
        }
    }

    /** Reads it. */
    public static Intent decodeIntent(Input in) throws MalformedException {
        return new Intent(
                in.text(), decodeVersion(in), in.u8() == 0 ? null : VersionCodec.decodeValue(in));
    }

    private static void encode(Output out, Receipts receipts) {
        encode(out, receipts.archived());
        out.varint(receipts.kept().size());
        for (Receipts.Receipt receipt : receipts.kept()) {
            Version version = receipt.version();
            out.u8((version == null ? 0 : HAS_VERSION) | (receipt.isWritten() ? WRITTEN : 0));
            out.u64(receipt.id().high());
            out.u64(receipt.id().low());
            out.u64(receipt.id().digest());
            encode(out, receipt.ballot());
            if (version != null) {
                encode(out, version);
            }
        }
    }

    private static Receipts decodeReceipts(Input in) throws MalformedException {
        Ballot archived = decodeBallot(in);
        List<Receipts.Receipt> kept = new ArrayList<>();
        for (int left = in.count(3 * Long.BYTES); left > 0; left--) {
            int flags = in.u8();
            RequestId id = new RequestId(in.u64(), in.u64(), in.u64());
            Ballot ballot = decodeBallot(in);
            Version version = (flags & HAS_VERSION) != 0 ? decodeVersion(in) : null;
            kept.add(new Receipts.Receipt(id, ballot, (flags & WRITTEN) != 0, version));
        }
        return new Receipts(kept, archived);
    }

    /** Reads one. */
    public static RegisterState decodeState(Input in) throws MalformedException {
        int flags = in.u8();
        Version version = (flags & HAS_VERSION) != 0 ? decodeVersion(in) : null;
        Value value =
                (flags & LEFT_OUT) != 0 ? RegisterState.LEFT_OUT : VersionCodec.decodeValue(in);
        FencingToken fence = decodeFence(in);
        Ballot forgotten = decodeBallot(in);
        int count = in.count(MIN_RUN_BYTES);
        List<RecentWrites.Run> runs = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            runs.add(new RecentWrites.Run(decodeBallot(in), in.u64(), in.varint(), in.varint()));
        }
        Content content = value instanceof Content there ? there : null;
        Receipts receipts = (flags & HAS_RECEIPTS) != 0 ? decodeReceipts(in) : Receipts.NONE;
        Intent intent = (flags & HAS_INTENT) != 0 ? decodeIntent(in) : null;
        return new RegisterState(
                version, content, fence, new RecentWrites(runs, forgotten), receipts, intent);
    }

    /** Writes a register. */
    public static void encode(Output out, Register register) {
        int knowledge =
                switch (register.knowledge()) {
                    case WHOLE -> 0;
                    case PARTIAL -> PARTIAL;
                    case DAMAGED -> DAMAGED;
                };
        out.u8((register.voted() ? VOTED : 0) | knowledge);
        out.varint(register.since());
        encode(out, register.promised());
        encode(out, register.ballot());
        encode(out, register.state());
    }

    /** Reads it. */
    public static Register decodeRegister(Input in) throws MalformedException {
        int flags = in.u8();
        Knowledge knowledge =
                (flags & DAMAGED) != 0
                        ? Knowledge.DAMAGED
                        : (flags & PARTIAL) != 0 ? Knowledge.PARTIAL : Knowledge.WHOLE;
        long since = in.varint();
        return new Register(
                since,
                decodeBallot(in),
                decodeBallot(in),
                (flags & VOTED) != 0,
                knowledge,
                decodeState(in));
    }

    /** Writes what a replica knows of a partition. */
    public static void encode(Output out, PartitionState partition) {
        int part =
                switch (partition.part()) {
                    case NONE -> 0;
                    case COMING -> COMING;
                    case MEMBER -> MEMBER;
                };
        out.u8((partition.whole() ? WHOLE : 0) | part);
        out.varint(partition.epoch());
        out.varint(partition.since());
        encode(out, partition.floor());
        encode(out, partition.high());
    }

    /** Reads it. */
    public static PartitionState decodePartition(Input in) throws MalformedException {
        int flags = in.u8();
        Part part =
                (flags & MEMBER) != 0
                        ? Part.MEMBER
                        : (flags & COMING) != 0 ? Part.COMING : Part.NONE;
        long epoch = in.varint();
        long since = in.varint();
        return new PartitionState(
                epoch, part, since, (flags & WHOLE) != 0, decodeBallot(in), decodeBallot(in));
    }
}
