package coterie.cluster.paxos;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.MemberMessage;
import coterie.consensus.paxos.AcceptorState;
import coterie.consensus.paxos.Ballot;
import coterie.consensus.paxos.PaxosMessage;
import coterie.consensus.paxos.Vote;
import coterie.ring.NodeId;
import coterie.ring.property.Gen;
import java.util.TreeMap;

/** Generators of random metadata log messages and durable states, for property tests. */
public final class PaxosExamples {

    private static final Gen<NodeId> NODES = Gen.ints(1, 9).map(number -> new NodeId("n" + number));

    private static final Gen<LogSlot> SLOTS = Gen.ints(0, 1 << 20).map(LogSlot::new);

    private static final Gen<Generation> GENERATIONS =
            Gen.ints(0, 3).flatMap(number -> Gen.longs().map(salt -> new Generation(number, salt)));

    private static final Gen<Ballot> BALLOTS =
            Gen.ints(0, 1 << 20).flatMap(round -> NODES.map(node -> new Ballot(round, node)));

    private static final Gen<Bytes> BYTES = Gen.bytes(0, 20).map(Bytes::copyOf);

    private static final Gen<ProposalId> IDS =
            random ->
                    new ProposalId(
                            NODES.generate(random), random.nextLong(), SLOTS.generate(random));

    private static final Gen<Voters> VOTERS =
            random -> {
                TreeMap<NodeId, Long> voters = new TreeMap<>();
                for (int remaining = random.nextInt(Voters.MAX_VOTERS + 1);
                        remaining > 0;
                        remaining--) {
                    voters.put(NODES.generate(random), random.nextLong());
                }
                return new Voters(voters);
            };

    private static final Gen<Entry> ENTRIES =
            random ->
                    random.nextBoolean()
                            ? new Entry.Command(IDS.generate(random), BYTES.generate(random))
                            : new Entry.ChangeVoters(
                                    IDS.generate(random),
                                    VOTERS.generate(random),
                                    VOTERS.generate(random));

    private static final Gen<Vote> VOTES =
            random ->
                    new Vote(
                            SLOTS.generate(random),
                            BALLOTS.generate(random),
                            ENTRIES.generate(random));

    private static final Gen<Snapshot.Chosen> CHOSEN =
            random ->
                    new Snapshot.Chosen(
                            IDS.generate(random), SLOTS.generate(random), random.nextBoolean());

    private static final Gen<Snapshot> SNAPSHOTS =
            random ->
                    new Snapshot(
                            GENERATIONS.generate(random),
                            SLOTS.generate(random),
                            VOTERS.generate(random),
                            Gen.lists(CHOSEN, 0, 4).generate(random),
                            BYTES.generate(random));

    /** Generates every kind of message. */
    public static final Gen<LogMessage> MESSAGES =
            random -> {
                Generation generation = GENERATIONS.generate(random);
                LogSlot slot = SLOTS.generate(random);
                Ballot ballot = BALLOTS.generate(random);
                Entry entry = ENTRIES.generate(random);
                long number = random.nextLong();
                return switch (random.nextInt(16)) {
                    case 0 -> new PaxosMessage.Prepare(generation, slot, ballot);
                    case 1 ->
                            new PaxosMessage.Promise(
                                    generation,
                                    slot,
                                    ballot,
                                    number,
                                    random.nextBoolean() ? VOTES.generate(random) : null);
                    case 2 -> new PaxosMessage.Accept(generation, slot, ballot, entry);
                    case 3 -> new PaxosMessage.Accepted(generation, slot, ballot, number);
                    case 4 -> new PaxosMessage.Confirm(generation, slot, ballot, number);
                    case 5 ->
                            new PaxosMessage.Confirmed(
                                    generation, slot, ballot, number, random.nextLong());
                    case 6 ->
                            new PaxosMessage.Refuse(
                                    generation, slot, ballot, BALLOTS.generate(random));
                    case 7 -> new PaxosMessage.Unadmitted(generation, slot, ballot, number);
                    case 8 -> new PaxosMessage.Chosen(generation, slot, ballot, entry);
                    case 9 -> new MemberMessage.Propose(generation, entry);
                    case 10 -> new MemberMessage.CatchUp(generation, slot, number);
                    case 11 ->
                            new MemberMessage.Entries(
                                    generation,
                                    slot,
                                    Gen.lists(ENTRIES, 0, 3).generate(random),
                                    SLOTS.generate(random),
                                    random.nextBoolean() ? NODES.generate(random) : null);
                    case 12 -> new MemberMessage.Install(SNAPSHOTS.generate(random));
                    case 13 -> new MemberMessage.Enrol(generation, number);
                    case 14 -> new MemberMessage.Enrolled(generation, number, random.nextLong());
                    default -> new MemberMessage.Superseded(generation);
                };
            };

    static final Gen<DurableState> STATES =
            random -> {
                TreeMap<LogSlot, Entry> entries = new TreeMap<>();
                LogSlot slot = SLOTS.generate(random);
                for (int remaining = random.nextInt(4); remaining > 0; remaining--) {
                    entries.put(slot, ENTRIES.generate(random));
                    slot = slot.next();
                }
                return new DurableState(
                        random.nextLong() | 1,
                        random.nextBoolean(),
                        VOTERS.generate(random).incarnations(),
                        new AcceptorState(
                                        BALLOTS.generate(random),
                                        random.nextBoolean() ? VOTES.generate(random) : null)
                                .normalized(),
                        SNAPSHOTS.generate(random),
                        entries);
            };

    private PaxosExamples() {}
}
