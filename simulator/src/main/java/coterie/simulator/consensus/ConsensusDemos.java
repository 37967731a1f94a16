package coterie.simulator.consensus;

import coterie.simulator.consensus.raft.RaftMessage;

/** The scripted scenarios that are run for every consensus protocol. */
record ConsensusDemos(LogProtocol protocol) {
    private ConsensusTranscript cluster(int joiners, long seed) {
        return new ConsensusTranscript(protocol, 3, joiners, seed, ConsensusFault.NONE);
    }

    ProtocolTrace failureFreeDecision(long seed) {
        ConsensusTranscript cluster = cluster(0, seed);
        cluster.startRecording();

        cluster.propose(2, "x");
        cluster.advanceMillis(100);

        return cluster.toTrace(
                switch (protocol) {
                    case PAXOS ->
                            """
                            n1 is the leader and has collected promises once, so each entry takes one round trip.
                            It proposes x for n2. x is chosen when two of three nodes have stored it.
                            """;
                    case RAFT ->
                            """
                            The leader n1 appends x for n2. x is committed when two of three nodes have stored it.
                            The next AppendEntries informs the followers. Entries are named term:index.
                            """;
                    case ZAB ->
                            """
                            The leader n1 proposes x for n2. When two of three nodes have stored it, n1 sends the
                            commit. Transactions are named epoch:counter.
                            """;
                });
    }

    ProtocolTrace failedAcceptor(long seed) {
        ConsensusTranscript cluster = cluster(0, seed);
        cluster.host(3).crash();
        cluster.startRecording();

        cluster.propose(1, "x");
        cluster.advanceMillis(100);
        cluster.host(3).start();
        cluster.advanceMillis(600);

        return cluster.toTrace(
                switch (protocol) {
                    case PAXOS ->
                            """
                            n3 is down, but n1 and n2 are a majority. When n3 returns, the leader's next heartbeat
                            shows that it has missed an entry.
                            """;
                    case RAFT ->
                            """
                            The others commit while n3 is down. When n3 returns, it lacks the entry that the next
                            heartbeat names, so the leader backtracks.
                            """;
                    case ZAB ->
                            """
                            The others commit while n3 is down. When n3 returns, the next ping reveals a gap, and
                            n3 is synchronised again.
                            """;
                });
    }

    ProtocolTrace failedProposer(long seed) {
        ConsensusTranscript cluster = cluster(0, seed);
        cluster.startRecording();

        cluster.propose(1, "x");
        cluster.advanceMillis(4);
        cluster.host(1).crash();
        cluster.advanceMillis(2_500);

        return cluster.toTrace(
                switch (protocol) {
                    case PAXOS ->
                            """
                            n1 asks the others to accept x, and crashes before they respond. The next leader finds
                            x accepted. It cannot know whether x was chosen, so it must propose x.
                            """;
                    case RAFT ->
                            """
                            n1 sends x and crashes. A follower times out, and wins a pre-vote and then a vote.
                            Committing the no-op of its own term also commits x.
                            """;
                    case ZAB ->
                            """
                            n1 proposes x and crashes. Discovery gives a follower a new epoch, and synchronisation
                            commits its whole history, including x.
                            """;
                });
    }

    ProtocolTrace competingCandidates(long seed) {
        ConsensusTranscript cluster = cluster(0, seed);
        cluster.host(1).crash();
        cluster.startRecording();

        cluster.setMessageDelay(30);
        cluster.propose(2, "x");
        cluster.propose(3, "y");
        cluster.advanceMillis(3_500);

        return cluster.toTrace(
                switch (protocol) {
                    case PAXOS ->
                            """
                            n1 has crashed, and n2 and n3 both try to lead. The higher ballot preempts the lower
                            one. The loser backs off, so the other wins.
                            """;
                    case RAFT ->
                            """
                            n1 has crashed. If n2 and n3 time out together, each votes for itself, and the term
                            has no leader. Random timeouts separate them in the next term.
                            """;
                    case ZAB ->
                            """
                            n1 has crashed. If n2 and n3 time out together, each promises the epoch to itself, and
                            the epoch has no leader. Random timeouts separate them in the next epoch.
                            """;
                });
    }

    ProtocolTrace voterChange(long seed) {
        ConsensusTranscript cluster = cluster(1, seed);
        cluster.startRecording();

        cluster.replaceVoter(1, 3, 4);
        cluster.propose(1, "x");
        cluster.advanceMillis(100);

        return cluster.toTrace(
                switch (protocol) {
                    case PAXOS ->
                            """
                            n4 replaces n3, which the old voters decide. The new voters take over from the next
                            slot, so n1 needs their promises before it proposes x.
                            """;
                    case RAFT, ZAB ->
                            """
                            n4 replaces n3, one server at a time: n4 receives the log and is added, and then n3 is
                            removed.
                            """;
                });
    }

    ProtocolTrace catchUpBySnapshot(long seed) {
        ConsensusTranscript cluster = cluster(0, seed);
        cluster.host(3).crash();
        for (int i = 1; i <= 9; i++) {
            cluster.propose(1, "c" + i);
        }
        cluster.advanceMillis(1_000);
        cluster.startRecording();

        cluster.host(3).start();
        cluster.advanceMillis(600);

        return cluster.toTrace(
                switch (protocol) {
                    case PAXOS ->
                            """
                            The others truncated the log while n3 was down. n3 receives a snapshot and the later
                            entries.
                            """;
                    case RAFT, ZAB ->
                            """
                            While n3 was down, the leader truncated the entries that n3 lacks. n3 receives a
                            snapshot.
                            """;
                });
    }

    ProtocolTrace wipedVoter(long seed) {
        ConsensusTranscript cluster = cluster(0, seed);
        cluster.host(3).crash();
        cluster.host(3).wipe();
        cluster.startRecording();

        cluster.host(3).start();
        cluster.advanceMillis(1_000);

        return cluster.toTrace(
                switch (protocol) {
                    case PAXOS ->
                            """
                            n3 returns without its disk, and so without its promises. It learns the log, but
                            declines to vote as its old acceptor. The log admits its new acceptor, which then
                            promises like any other voter.
                            """;
                    case RAFT, ZAB ->
                            """
                            n3 returns without its disk, and so counts as a new server. It receives the log. The
                            old server is removed, and the new one is added.
                            """;
                });
    }

    ProtocolTrace isolatedFollower(long seed) {
        ConsensusTranscript cluster = cluster(0, seed);
        cluster.startRecording();
        cluster.isolate(3);
        cluster.advanceMillis(2_000);
        cluster.heal();
        cluster.advanceMillis(1_000);
        return cluster.toTrace(
                """
                n3 is isolated and tries to lead. Its pre-vote fails and changes nothing, so it does
                not depose the leader when it returns.
                """);
    }

    /** The scenario in figure 8 of the Raft paper. */
    ProtocolTrace figure8(long seed) {
        return figure8(cluster(0, seed));
    }

    static ProtocolTrace figure8(ConsensusTranscript cluster) {
        cluster.startRecording();
        cluster.setDropFilter(RaftMessage.AppendEntries.class::isInstance);
        // The entry fills a batch, so that it is sent without the no-op that follows it.
        cluster.propose(1, "x" + " ".repeat(ConsensusScenario.SETTINGS.batchBytes()));
        cluster.advanceMillis(10);
        cluster.host(1).crash();
        int secondLeader = cluster.awaitLeader(2, 3);
        cluster.advanceMillis(20);
        cluster.host(secondLeader).crash();
        cluster.setDropFilter(message ->
                message instanceof RaftMessage.AppendEntries append
                        && append.items().stream().anyMatch(item -> item.entry() == null));
        cluster.host(1).start();
        cluster.awaitLeader(1);
        cluster.advanceMillis(280);
        cluster.host(1).crash();
        cluster.setDropFilter(_ -> false);
        cluster.host(secondLeader).start();
        cluster.awaitLeader(secondLeader);
        cluster.propose(secondLeader, "y");
        cluster.advanceMillis(100);
        return cluster.toTrace(
                """
                n1 appends x in term 1 and crashes. The next leader appends its no-op and crashes. n1
                leads again and replicates x to a majority, but must not commit it: the other node
                returns with the later term, wins, and overwrites x.
                """);
    }
}
