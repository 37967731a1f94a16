package coterie.simulator.cluster;

import coterie.replication.api.Failure;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.QuorumReceipt;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.WriteOutcome;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import coterie.ring.Topology;
import coterie.storage.Change;
import coterie.storage.StoredRecord;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Checks every response that a client receives against the true history of its key. */
final class ResponseChecker {

    private final SimulatedCluster cluster;
    private final Violations findings;

    ResponseChecker(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.findings = cluster.findings();
    }

    /** A read that begins now. */
    Reading reading(
            SimulatedProcess process,
            Key key,
            RequestedQuorum ask,
            @Nullable CausalContext atLeast,
            long timeoutNanos,
            String client) {
        String what =
                client
                        + " reads "
                        + key
                        + " from "
                        + ask
                        + (atLeast == null ? "" : ", at least " + atLeast);
        return new Reading(
                new ClientRequest(cluster, process, what, timeoutNanos),
                key,
                ask,
                atLeast,
                cluster.promises(key).due(ask.settledN(), ask.promised()),
                cluster.history(key).gone());
    }

    /** A read in flight. */
    final class Reading {
        private final ClientRequest request;
        private final Key key;
        private final RequestedQuorum ask;
        private final @Nullable CausalContext atLeast;
        private final KeyGuarantees.Due due;
        private final BitSet gone;

        Reading(
                ClientRequest request,
                Key key,
                RequestedQuorum ask,
                @Nullable CausalContext atLeast,
                KeyGuarantees.Due due,
                BitSet gone) {
            this.request = request;
            this.key = key;
            this.ask = ask;
            this.atLeast = atLeast;
            this.due = due;
            this.gone = gone;
        }

        /**
         * Checks the answer and returns the context that the client now has, if it was told one.
         */
        @Nullable CausalContext check(ReadOutcome outcome) {
            if (!(outcome instanceof ReadOutcome.Read read)) {
                return null;
            }
            KeyHistory history = cluster.history(key);
            String reader = "'" + request + "'";
            CausalContext context = read.siblings().context();
            BitSet known = history.examine(read.siblings(), reader);
            history.requireNothingBack(read.siblings(), gone, reader);
            if (!wasPutBack(read.evidence(), request)) {
                cluster.promises(key).check(due, known, reader);
            }
            boolean lasts = ask.lasts(read.evidence(), cluster.topology());
            if (lasts && !wasWiped(read.evidence(), request)) {
                cluster.promises(key).shown(ask.settledN(), ask.promised(), known);
            }
            history.given(context, known, reader);
            if (atLeast != null) {
                BitSet missing = history.stillDue(history.extension(atLeast));
                missing.andNot(history.extension(context));
                findings.require(
                        missing.isEmpty(),
                        Rule.CONTEXT_IS_HONOURED,
                        reader + " shows less than it was to show: " + context);
            }
            checkEvidence(key, ask, read.evidence(), request, true);
            return context;
        }

        ClientRequest request() {
            return request;
        }
    }

    /** A write that begins now. */
    Writing writing(
            SimulatedProcess process,
            Key key,
            RequestedQuorum ask,
            @Nullable CausalContext seen,
            Value value,
            long timeoutNanos,
            String client) {
        String what =
                client
                        + " writes "
                        + NamedValues.name(value)
                        + " to "
                        + ask
                        + " of "
                        + key
                        + " after "
                        + seen;
        return new Writing(
                new ClientRequest(cluster, process, what, timeoutNanos), key, ask, seen, value);
    }

    /** A write in flight. */
    final class Writing {
        private final ClientRequest request;
        private final Key key;
        private final RequestedQuorum ask;
        private final @Nullable CausalContext seen;
        private final Value value;

        Writing(
                ClientRequest request,
                Key key,
                RequestedQuorum ask,
                @Nullable CausalContext seen,
                Value value) {
            this.request = request;
            this.key = key;
            this.ask = ask;
            this.seen = seen;
            this.value = value;
        }

        /**
         * Checks the answer and returns the context that the client now has, if it was told one.
         */
        @Nullable CausalContext check(WriteOutcome outcome) {
            switch (outcome) {
                case WriteOutcome.Written written -> {
                    return acknowledged(written.context(), written.evidence());
                }
                case WriteOutcome.Refused rejected -> {
                    findings.require(
                            !(rejected.reason() instanceof Change.UnknownDots),
                            Rule.DOTS_ARE_UNIQUE,
                            "'" + request + "' was refused: " + rejected.reason());
                    nothingDone(outcome);
                }
                case Failure.QuorumNotMet notMet -> {
                    if (notMet.outcome() == Failure.Outcome.NOTHING_DONE) {
                        nothingDone(outcome);
                    }
                }
                case Failure.InvalidQuorum _,
                        Failure.Overloaded _,
                        Failure.StorageFull _,
                        Failure.NotReady _,
                        Failure.NoLease _,
                        Failure.UnknownMember _,
                        Failure.Contended _ ->
                        nothingDone(outcome);
            }
            return null;
        }

        private void nothingDone(WriteOutcome outcome) {
            if (!(value instanceof Tombstone)) {
                cluster.history(key).undone(NamedValues.name(value), outcome.toString());
            }
        }

        private CausalContext acknowledged(CausalContext context, QuorumReceipt evidence) {
            KeyHistory history = cluster.history(key);
            String writer = "'" + request + "'";
            List<Write> own = own(history, evidence);
            findings.require(
                    !own.isEmpty(),
                    Rule.NO_WRITE_LOST,
                    writer + " was acknowledged and never made");
            BitSet known = history.legitimate(seen);
            own.forEach(write -> KeyHistory.add(known, write));
            history.given(context, known, writer);
            if (own.size() == 1) {
                Write write = own.getFirst();
                findings.require(
                        context.covers(write.dot()),
                        Rule.CONTEXT_IS_HONOURED,
                        writer + " got a context without it: " + context);
                if (!wasWiped(evidence, request)) {
                    cluster.promises(key).acknowledged(write, ask.settledN(), ask.promised());
                    evidence.replicas().forEach(replica -> checkDurable(write, replica));
                }
            }
            if (seen != null) {
                BitSet missing = history.stillDue(history.extension(seen));
                missing.andNot(history.extension(context));
                findings.require(
                        missing.isEmpty(),
                        Rule.CONTEXT_IS_HONOURED,
                        writer + " got a context that covers less: " + context);
            }
            checkEvidence(key, ask, evidence, request, false);
            return context;
        }

        /**
         * This write; deletions are not told apart, so there may be more than one that it might be.
         */
        private List<Write> own(KeyHistory history, QuorumReceipt evidence) {
            if (value instanceof Tombstone) {
                return history.deletions(evidence.coordinator(), seen, request.sinceNanos());
            }
            Write write = history.named(NamedValues.name(value));
            return write == null ? List.of() : List.of(write);
        }

        private void checkDurable(Write write, Target replica) {
            findings.require(
                    hasDurably(write, replica)
                            || cluster.isHandedOver(
                                    key, replica.node(), write.dot(), ask.settledN())
                            || cluster.history(key).isForgotten(write),
                    Rule.ACKNOWLEDGED_IS_DURABLE,
                    replica
                            + " acknowledged "
                            + write
                            + " of "
                            + key
                            + " and has it, or its N, not on its disk");
        }

        /**
         * What a fallback had kept it may have brought to its primary, or to another one of those
         * by the largest N that any write of the key asked for; which may have lost its disk since.
         */
        private boolean hasDurably(Write write, Target replica) {
            Disks disks = cluster.machine(replica.node()).disks();
            NodeId primary = replica.standsInFor();
            int copies = ask.settledN();
            return primary == null
                    ? disks.owns(key, write.dot(), copies)
                    : disks.keeps(primary, key, write.dot(), copies)
                            || cluster.primaries(key, StoredRecord.MAX_COPIES).stream()
                                    .map(cluster::machine)
                                    .anyMatch(other ->
                                            other.hasLostSince(request.sinceNanos())
                                                    || other.disks()
                                                            .owns(key, write.dot(), copies));
        }

        ClientRequest request() {
            return request;
        }
    }

    /** Whether one of those on whom an answer rests has lost its disk since it was asked. */
    private boolean wasWiped(QuorumReceipt evidence, ClientRequest request) {
        return evidence.replicas().stream()
                .anyMatch(replica ->
                        cluster.machine(replica.node()).hasLostSince(request.sinceNanos()));
    }

    /** Whether one of them has forgotten what it held since it was asked, and does not know it. */
    private boolean wasPutBack(QuorumReceipt evidence, ClientRequest request) {
        return evidence.replicas().stream()
                .anyMatch(replica ->
                        cluster.machine(replica.node()).putBackAtNanos() >= request.sinceNanos());
    }

    /**
     * By the rings of the epoch at which it was given; a write needs its W in each of two. Reads
     * that begin later must meet it, and a read the writes from before it began.
     */
    private void checkEvidence(
            Key key,
            RequestedQuorum ask,
            QuorumReceipt evidence,
            ClientRequest request,
            boolean isRead) {
        String what = "'" + request + "'";
        Topology readSince = isRead ? request.rings() : null;
        Topology topology = cluster.chronicle().topology(evidence.epoch());
        if (topology == null) {
            findings.broken(Rule.EVIDENCE_COUNTS, what + " rests on no epoch: " + evidence);
            return;
        }
        PartitionId partition = cluster.partitioner().of(key);
        int n = ask.settledN();
        List<PreferenceList> all = topology.writeLists(partition, n);
        List<PreferenceList> lists =
                readSince == null
                        ? all
                        : List.of(topology.reads().preferenceList(partition, ask.settledN()));
        List<NodeId> places = evidence.replicas().stream().map(Target::place).toList();
        boolean counts =
                evidence.required() == ask.requiredOf(lists.getFirst().primaries().size())
                        && new TreeSet<>(places).size() == places.size()
                        && lists.stream().allMatch(list -> hasQuorum(list, ask, evidence))
                        && evidence.replicas().stream()
                                .allMatch(target -> mayCount(target, ask, lists));
        findings.require(
                counts, Rule.EVIDENCE_COUNTS, what + " rests on " + evidence + " of " + lists);
        if (!ask.isSloppy()) {
            Topology newest = cluster.chronicle().newestWhenAnswered(evidence, request.node());
            boolean meets =
                    readSince == null
                            ? MetadataLogChecker.meets(newest, topology, partition, n)
                            : topology.epoch().compareTo(readSince.epoch()) >= 0
                                    || MetadataLogChecker.meets(topology, readSince, partition, n);
            findings.require(
                    meets, Rule.EPOCHS_MEET, what + " was answered by epoch " + topology.epoch());
        }
    }

    /** Enough of a list's places, each taken by a node of its own. */
    private static boolean hasQuorum(
            PreferenceList list, RequestedQuorum ask, QuorumReceipt evidence) {
        List<NodeId> counted =
                evidence.replicas().stream()
                        .filter(target -> list.isPrimary(target.place()))
                        .map(Target::node)
                        .toList();
        return counted.size() >= ask.requiredOf(list.primaries().size())
                && new TreeSet<>(counted).size() == counted.size();
    }

    /** A fallback takes a place of a list in which it has none itself. */
    private static boolean mayCount(
            Target target, RequestedQuorum ask, List<PreferenceList> lists) {
        return lists.stream()
                .filter(list -> list.isPrimary(target.place()))
                .anyMatch(list ->
                        target.isPrimary() || (ask.isSloppy() && !list.isPrimary(target.node())));
    }

    void checkHeld(Key key, NodeId member, ReadOutcome outcome) {
        if (outcome instanceof ReadOutcome.Read read) {
            cluster.history(key).examine(read.siblings(), "what " + member + " holds");
        }
    }

    /**
     * Checks that a listing shows no key but what somebody wrote, in order and within its bounds.
     */
    void checkListed(ListRequest request, ListOutcome outcome) {
        if (outcome instanceof ListOutcome.Listed listed) {
            byte[] before = request.after();
            for (byte[] bytes : listed.keys()) {
                Key key = Key.of(request.bucket(), bytes);
                boolean inside = startsWith(bytes, request.prefix());
                boolean rises = before == null || Arrays.compareUnsigned(before, bytes) < 0;
                boolean known =
                        cluster.scenario().keys().contains(key) && cluster.history(key).size() > 0;
                findings.require(
                        rises && known && inside,
                        Rule.LISTING_IS_TRUE,
                        request.bucket() + " lists " + key);
                before = bytes;
            }
            findings.require(
                    listed.keys().size() <= request.limit(),
                    Rule.LISTING_IS_TRUE,
                    listed.keys().size() + " keys are more than " + request.limit());
        }
    }

    private static boolean startsWith(byte[] bytes, byte[] prefix) {
        return bytes.length >= prefix.length
                && Arrays.equals(bytes, 0, prefix.length, prefix, 0, prefix.length);
    }
}
