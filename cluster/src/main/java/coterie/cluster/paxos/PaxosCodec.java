package coterie.cluster.paxos;

import static coterie.cluster.paxos.LogFields.ballot;
import static coterie.cluster.paxos.LogFields.entry;
import static coterie.cluster.paxos.LogFields.generation;
import static coterie.cluster.paxos.LogFields.put;
import static coterie.cluster.paxos.LogFields.slot;

import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.Snapshot;
import coterie.consensus.member.MemberMessage;
import coterie.consensus.paxos.PaxosMessage;
import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;

/**
 * Encodes and decodes a {@link LogMessage}: the format version, the kind, the generation, then the
 * record's components in order.
 */
public final class PaxosCodec {

    /** The format version. A message in any other format cannot be decoded, and is dropped. */
    public static final int FORMAT = 1;

    private static final int PREPARE = 1;
    private static final int PROMISE = 2;
    private static final int ACCEPT = 3;
    private static final int ACCEPTED = 4;
    private static final int CONFIRM = 5;
    private static final int CONFIRMED = 6;
    private static final int REJECT = 7;
    private static final int UNADMITTED = 8;
    private static final int CHOSEN = 9;
    private static final int PROPOSE = 10;
    private static final int CATCH_UP = 11;
    private static final int ENTRIES = 12;
    private static final int INSTALL = 13;
    private static final int ENROL = 14;
    private static final int ENROLLED = 15;
    private static final int SUPERSEDED = 16;

    private PaxosCodec() {}

    public static void encode(LogMessage message, Output out) {
        out.u8(FORMAT);
        if (message instanceof MemberMessage memberMessage) {
            putMemberMessage(out, memberMessage);
        } else {
            putPaxosMessage(out, (PaxosMessage) message);
        }
    }

    private static void putPaxosMessage(Output out, PaxosMessage message) {
        out.u8(kind(message));
        put(out, message.generation());
        switch (message) {
            case PaxosMessage.PaxosRequest request -> putRequest(out, request);
            case PaxosMessage.PaxosResponse response -> putResponse(out, response);
            case PaxosMessage.Chosen chosen -> {
                put(out, chosen.slot());
                put(out, chosen.ballot());
                put(out, chosen.entry());
            }
        }
    }

    private static void putMemberMessage(Output out, MemberMessage message) {
        out.u8(kind(message));
        put(out, message.generation());
        switch (message) {
            case MemberMessage.Propose propose -> put(out, propose.entry());
            case MemberMessage.CatchUp catchUp -> {
                put(out, catchUp.slot());
                out.u64(catchUp.incarnation());
            }
            case MemberMessage.Entries entries -> putEntries(out, entries);
            case MemberMessage.Install install -> put(out, install.snapshot());
            case MemberMessage.Enrol enrol -> out.u64(enrol.incarnation());
            case MemberMessage.Enrolled enrolled -> {
                out.u64(enrolled.incarnation());
                out.u64(enrolled.senderIncarnation());
            }
            case MemberMessage.Superseded _ -> {}
        }
    }

    /** Encodes a snapshot as a {@link MemberMessage.Install} message. */
    public static void encode(Snapshot snapshot, Output out) {
        encode(new MemberMessage.Install(snapshot), out);
    }

    private static int kind(PaxosMessage message) {
        return switch (message) {
            case PaxosMessage.Prepare _ -> PREPARE;
            case PaxosMessage.Promise _ -> PROMISE;
            case PaxosMessage.Accept _ -> ACCEPT;
            case PaxosMessage.Accepted _ -> ACCEPTED;
            case PaxosMessage.Confirm _ -> CONFIRM;
            case PaxosMessage.Confirmed _ -> CONFIRMED;
            case PaxosMessage.Refuse _ -> REJECT;
            case PaxosMessage.Unadmitted _ -> UNADMITTED;
            case PaxosMessage.Chosen _ -> CHOSEN;
        };
    }

    private static int kind(MemberMessage message) {
        return switch (message) {
            case MemberMessage.Propose _ -> PROPOSE;
            case MemberMessage.CatchUp _ -> CATCH_UP;
            case MemberMessage.Entries _ -> ENTRIES;
            case MemberMessage.Install _ -> INSTALL;
            case MemberMessage.Enrol _ -> ENROL;
            case MemberMessage.Enrolled _ -> ENROLLED;
            case MemberMessage.Superseded _ -> SUPERSEDED;
        };
    }

    private static void putRequest(Output out, PaxosMessage.PaxosRequest request) {
        put(out, request.slot());
        put(out, request.ballot());
        switch (request) {
            case PaxosMessage.Prepare _ -> {}
            case PaxosMessage.Accept accept -> put(out, accept.entry());
            case PaxosMessage.Confirm confirm -> out.u64(confirm.round());
        }
    }

    private static void putResponse(Output out, PaxosMessage.PaxosResponse response) {
        put(out, response.slot());
        put(out, response.ballot());
        switch (response) {
            case PaxosMessage.Promise promise -> {
                out.u64(promise.incarnation());
                put(out, promise.accepted());
            }
            case PaxosMessage.Accepted accepted -> out.u64(accepted.incarnation());
            case PaxosMessage.Confirmed confirmed -> {
                out.u64(confirmed.incarnation());
                out.u64(confirmed.round());
            }
            case PaxosMessage.Refuse reject -> put(out, reject.promised());
            case PaxosMessage.Unadmitted unadmitted -> out.u64(unadmitted.incarnation());
        }
    }

    private static void putEntries(Output out, MemberMessage.Entries entries) {
        NodeId leader = entries.leader();
        put(out, entries.slot());
        LogFields.putEntries(out, entries.entries());
        put(out, entries.next());
        put(out, leader != null);
        if (leader != null) {
            put(out, leader);
        }
    }

    /**
     * Decodes a message, and leaves any bytes after its known fields unread.
     *
     * @throws MalformedException if the bytes are invalid or in another format
     */
    public static LogMessage decode(Input in) throws MalformedException {
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException(
                    "unsupported metadata log message format "
                            + format
                            + "; this version supports "
                            + FORMAT);
        }
        try {
            return decode(in.u8(), in);
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static LogMessage decode(int kind, Input in) throws MalformedException {
        Generation generation = generation(in);
        return switch (kind) {
            case PREPARE -> new PaxosMessage.Prepare(generation, slot(in), ballot(in));
            case PROMISE ->
                    new PaxosMessage.Promise(
                            generation, slot(in), ballot(in), in.u64(), LogFields.vote(in));
            case ACCEPT -> new PaxosMessage.Accept(generation, slot(in), ballot(in), entry(in));
            case ACCEPTED -> new PaxosMessage.Accepted(generation, slot(in), ballot(in), in.u64());
            case CONFIRM -> new PaxosMessage.Confirm(generation, slot(in), ballot(in), in.u64());
            case CONFIRMED ->
                    new PaxosMessage.Confirmed(
                            generation, slot(in), ballot(in), in.u64(), in.u64());
            case REJECT -> new PaxosMessage.Refuse(generation, slot(in), ballot(in), ballot(in));
            case UNADMITTED ->
                    new PaxosMessage.Unadmitted(generation, slot(in), ballot(in), in.u64());
            case CHOSEN -> new PaxosMessage.Chosen(generation, slot(in), ballot(in), entry(in));
            case PROPOSE -> new MemberMessage.Propose(generation, entry(in));
            case CATCH_UP -> new MemberMessage.CatchUp(generation, slot(in), in.u64());
            case ENTRIES ->
                    new MemberMessage.Entries(
                            generation,
                            slot(in),
                            LogFields.entries(in),
                            slot(in),
                            LogFields.flag(in) ? LogFields.node(in) : null);
            case INSTALL -> new MemberMessage.Install(LogFields.snapshot(generation, in));
            case ENROL -> new MemberMessage.Enrol(generation, in.u64());
            case ENROLLED -> new MemberMessage.Enrolled(generation, in.u64(), in.u64());
            case SUPERSEDED -> new MemberMessage.Superseded(generation);
            default -> throw new MalformedException("kind " + kind + " is unknown");
        };
    }
}
