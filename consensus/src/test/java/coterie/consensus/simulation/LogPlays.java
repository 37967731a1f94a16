package coterie.consensus.simulation;

import coterie.consensus.raft.RaftMessage;

/** The same troubles for each protocol of the log. */
record LogPlays(LogProtocol protocol) {
    private Transcript cluster(int joiners, long seed) {
        return new Transcript(protocol, 3, joiners, seed, Fault.NONE);
    }

    Play quietDecision(long seed) {
        Transcript cluster = cluster(0, seed);
        cluster.record();

        cluster.propose(2, "x");
        cluster.pass(100);

        return cluster.play(
                switch (protocol) {
                    case PAXOS ->
                            """
                            n1 leads: it has asked for promises once, and each entry takes one question. n2 has
                            it propose x. Two of three have it on disk, and it is chosen.
                            """;
                    case RAFT ->
                            """
                            n1 leads, and appends x for n2. Two of three have it on disk, and it is committed. The
                            followers learn that from the next AppendEntries. An item is named term:index.
                            """;
                    case ZAB ->
                            """
                            n1 leads, and proposes x for n2. Two of three have it on disk, and n1 sends the
                            commit. A transaction is named epoch:counter.
                            """;
                });
    }

    Play failedAcceptor(long seed) {
        Transcript cluster = cluster(0, seed);
        cluster.host(3).crash();
        cluster.record();

        cluster.propose(1, "x");
        cluster.pass(100);
        cluster.host(3).start();
        cluster.pass(600);

        return cluster.play(
                switch (protocol) {
                    case PAXOS ->
                            """
                            n3 is down. n1 and n2 are a majority without it. When it is back the leader's next
                            heartbeat shows it that it has missed something.
                            """;
                    case RAFT ->
                            """
                            n3 is down, and the others commit without it. When it is back it lacks the item that
                            the next heartbeat names, so the leader goes back.
                            """;
                    case ZAB ->
                            """
                            n3 is down, and the others commit without it. When it is back the next ping shows it a
                            gap, and it is synchronised again.
                            """;
                });
    }

    Play failedProposer(long seed) {
        Transcript cluster = cluster(0, seed);
        cluster.record();

        cluster.propose(1, "x");
        cluster.pass(4);
        cluster.host(1).crash();
        cluster.pass(2_500);

        return cluster.play(
                switch (protocol) {
                    case PAXOS ->
                            """
                            n1 has asked the others to accept x and is gone before it hears from them. The one
                            that follows it finds x accepted. It cannot know whether n1 had it chosen, so it
                            proposes x and nothing else.
                            """;
                    case RAFT ->
                            """
                            n1 has sent x and dies. A follower times out, wins a pre-vote and then a vote. The
                            no-op of its own term commits x with it.
                            """;
                    case ZAB ->
                            """
                            n1 has proposed x and dies. Discovery gives a follower a new epoch, and
                            synchronisation commits its whole history, x included.
                            """;
                });
    }

    Play duel(long seed) {
        Transcript cluster = cluster(0, seed);
        cluster.host(1).crash();
        cluster.record();

        cluster.slow(30);
        cluster.propose(2, "x");
        cluster.propose(3, "y");
        cluster.pass(3_500);

        return cluster.play(
                switch (protocol) {
                    case PAXOS ->
                            """
                            n1 is gone, and n2 and n3 both try to lead before they hear of each other. The higher
                            ballot is in the way of the lower one. Whoever has lost waits, and so one wins.
                            """;
                    case RAFT ->
                            """
                            n1 is gone. Where n2 and n3 time out together, each votes for itself and the term has
                            no leader. Random time-outs part them in the next one.
                            """;
                    case ZAB ->
                            """
                            n1 is gone. Where n2 and n3 time out together, each promises the epoch to itself and
                            it has no leader. Random time-outs part them in the next one.
                            """;
                });
    }

    Play voterChange(long seed) {
        Transcript cluster = cluster(1, seed);
        cluster.record();

        cluster.replaceVoter(1, 3, 4);
        cluster.propose(1, "x");
        cluster.pass(100);

        return cluster.play(
                switch (protocol) {
                    case PAXOS ->
                            """
                            n4 takes the place of n3. The old voters choose that. From the next slot on the new
                            ones vote, of whom n1 needs promises before it proposes x there.
                            """;
                    case RAFT, ZAB ->
                            """
                            n4 takes the place of n3, one server at a time: it is sent the history, then it is
                            added, and then n3 is removed.
                            """;
                });
    }

    Play catchUpBySnapshot(long seed) {
        Transcript cluster = cluster(0, seed);
        cluster.host(3).crash();
        for (int i = 1; i <= 9; i++) {
            cluster.propose(1, "c" + i);
        }
        cluster.pass(1_000);
        cluster.record();

        cluster.host(3).start();
        cluster.pass(600);

        return cluster.play(
                switch (protocol) {
                    case PAXOS ->
                            """
                            While n3 was down so much was chosen that the others have truncated the log. It gets
                            a snapshot, and the entries since.
                            """;
                    case RAFT, ZAB ->
                            """
                            While n3 was down so much was committed that the leader has dropped the items which n3
                            lacks. It gets a snapshot.
                            """;
                });
    }

    Play wipedVoter(long seed) {
        Transcript cluster = cluster(0, seed);
        cluster.host(3).crash();
        cluster.host(3).wipe();
        cluster.record();

        cluster.host(3).start();
        cluster.pass(1_000);

        return cluster.play(
                switch (protocol) {
                    case PAXOS ->
                            """
                            n3 comes back without its disk, and with it without its promises. It learns the log,
                            and is asked to confirm what its old acceptor promised: it says that it may not. The
                            log admits its new acceptor, which is asked for a promise as any other voter.
                            """;
                    case RAFT, ZAB ->
                            """
                            n3 comes back without its disk, and so is another server. It is sent the history; the
                            old one is removed, and the new one added.
                            """;
                });
    }

    Play cutOffFollower(long seed) {
        Transcript cluster = cluster(0, seed);
        cluster.record();
        cluster.cutOff(3);
        cluster.pass(2_000);
        cluster.heal();
        cluster.pass(1_000);
        return cluster.play(
                protocol == LogProtocol.PAXOS
                        ? """
                        n3 is cut off, and promises itself a higher ballot. Once it is back, that unseats a
                        leader which was doing well.
                        """
                        : """
                        n3 is cut off and tries to lead. It asks before it changes anything, so it unseats
                        nobody once it is back.
                        """);
    }

    Play figure8(long seed) {
        return figure8(cluster(0, seed));
    }

    static Play figure8(Transcript cluster) {
        cluster.record();
        cluster.drop(RaftMessage.AppendEntries.class::isInstance);
        // It fills a batch, so that it travels without the no-op behind it.
        cluster.propose(1, "x" + " ".repeat(Scenario.SETTINGS.batchBytes()));
        cluster.pass(10);
        cluster.host(1).crash();
        int second = cluster.awaitLead(2, 3);
        cluster.pass(20);
        cluster.host(second).crash();
        cluster.drop(message ->
                message instanceof RaftMessage.AppendEntries append
                        && append.items().stream().anyMatch(item -> item.entry() == null));
        cluster.host(1).start();
        cluster.awaitLead(1);
        cluster.pass(280);
        cluster.host(1).crash();
        cluster.drop(_ -> false);
        cluster.host(second).start();
        cluster.awaitLead(second);
        cluster.propose(second, "y");
        cluster.pass(100);
        return cluster.play(
                """
                n1 appends x in term 1 and dies. The next leader appends its no-op and dies. n1 leads
                again and brings x to a majority, but does not commit it, and rightly: the other one
                comes back with the later term, wins, and overwrites x.
                """);
    }
}
