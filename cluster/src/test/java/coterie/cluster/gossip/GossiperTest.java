package coterie.cluster.gossip;

import static coterie.cluster.gossip.GossipFixture.N2;
import static coterie.cluster.gossip.GossipFixture.N3;
import static coterie.cluster.gossip.GossipFixture.SECOND;
import static coterie.cluster.gossip.GossipFixture.SELF;
import static coterie.cluster.gossip.GossipFixture.dead;
import static coterie.cluster.gossip.GossipFixture.ping;
import static coterie.cluster.gossip.GossipFixture.suspect;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.Rumour;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class GossiperTest {

    private final GossipFixture fixture = new GossipFixture();

    @Test
    void suspectedNodePutsRefutationWithHigherIncarnationFirstInItsPong() {
        Gossiper gossiper = fixture.gossiper(5);

        gossiper.onMessage(N2, ping(suspect(SELF, 4, N3)));

        assertThat(fixture.lastSent(Gossip.Pong.class, N2).rumours().getFirst())
                .isEqualTo(Rumour.alive(SELF, 5));
        assertThat(fixture.events).contains(Event.SUSPICION_REFUTED, Event.LOCAL_HEALTH_LOWERED);
        assertThat(gossiper.healthScore()).isEqualTo(1);
    }

    @Test
    void refutesEachIncarnationOnce() {
        Gossiper gossiper = fixture.gossiper(5);

        gossiper.onMessage(N2, ping(suspect(SELF, 0, N3)));
        gossiper.onMessage(N2, ping(dead(SELF, 0, N3)));

        assertThat(gossiper.incarnationOf(SELF)).isEqualTo(1);
        assertThat(fixture.lastSent(Gossip.Pong.class, N2).rumours().getFirst())
                .isEqualTo(Rumour.alive(SELF, 1));
        assertThat(fixture.events).containsOnlyOnce(Event.SUSPICION_REFUTED);
    }

    @Test
    void suspicionAtMaximumIncarnationDoesNotOverflowTheIncarnation() {
        Gossiper gossiper = fixture.gossiper(3);

        gossiper.onMessage(N2, ping(suspect(SELF, Rumour.MAX_INCARNATION, N3)));

        assertThat(gossiper.incarnationOf(SELF)).isLessThanOrEqualTo(Rumour.MAX_INCARNATION);
    }

    @Test
    void everyPingToASuspectStartsWithTheSuspicion() {
        Gossiper gossiper = fixture.gossiper(3);
        gossiper.onMessage(N2, ping(suspect(N3, 2, N2)));

        for (int i = 0; i < 50; i++) {
            gossiper.onConnected(N3);
            assertThat(fixture.lastSent(Gossip.Ping.class, N3).rumours().getFirst())
                    .isEqualTo(suspect(N3, 2, N2));
        }
    }

    @Test
    void deadMemberThatPingsIsAskedForItsRefutationAtOnce() {
        Gossiper gossiper = fixture.gossiper(3);
        gossiper.onMessage(N2, ping(dead(N3, 2, N2)));

        gossiper.onMessage(N3, ping());

        Gossip.Ping request = fixture.lastSent(Gossip.Ping.class, N3);
        assertThat(request.rumours().getFirst()).isEqualTo(dead(N3, 2, N2));
        gossiper.onMessage(N3, fixture.pongTo(request, Rumour.alive(N3, 3)));
        assertThat(gossiper.isReachable(N3)).isTrue();
        gossiper.onMessage(N3, ping());
        assertThat(fixture.lastSent(Gossip.Ping.class, N3)).isSameAs(request);
    }

    @Test
    void disconnectedMemberIsUnreachableUntilItRepliesToALaterPing() {
        Gossiper gossiper = fixture.gossiper(3);
        gossiper.onConnected(N2);
        Gossip.Ping pingBeforeDisconnect = fixture.lastSent(Gossip.Ping.class, N2);
        fixture.advanceTime(1);

        gossiper.onDisconnected(N2);
        assertThat(gossiper.isReachable(N2)).isFalse();
        assertThat(gossiper.stateOf(N2)).isEqualTo(Rumour.State.SUSPECT);
        fixture.advanceTime(1);
        gossiper.onMessage(N2, fixture.pongTo(pingBeforeDisconnect, Rumour.alive(N2, 1)));
        assertThat(gossiper.isReachable(N2))
                .as("after a reply to a ping sent before the disconnect")
                .isFalse();

        gossiper.onConnected(N2);
        gossiper.onMessage(N2, fixture.pongTo(fixture.lastSent(Gossip.Ping.class, N2)));
        assertThat(gossiper.isReachable(N2)).isTrue();
        assertThat(fixture.notifications).contains("n2 lost", "n2 back");
    }

    @Test
    void pongReportsOldestHintOnceWithTheSendTimeOfItsPing() {
        Gossiper gossiper = fixture.gossiper(3);
        gossiper.onConnected(N2);
        fixture.advanceTime(70);

        Gossip.Pong pong = fixture.pongTo(fixture.lastSent(Gossip.Ping.class, N2));
        gossiper.onMessage(N3, pong);
        gossiper.onMessage(N2, pong);
        gossiper.onMessage(N2, pong);

        assertThat(fixture.notifications).containsExactly("n2 hint 1234 asked 70 ns ago");
    }

    @Test
    void listenerIsNotifiedOnlyOfHigherEpochs() {
        Gossiper gossiper = fixture.gossiper(3);

        gossiper.onMessage(N2, new Gossip.Ping(0, new Epoch(4), List.of()));
        gossiper.onMessage(N3, new Gossip.Ping(0, new Epoch(3), List.of()));

        assertThat(fixture.notifications).containsExactly("n2 epoch 4");
    }

    @Test
    void rumoursAndRelayRequestsAboutUnknownNodesAreIgnored() {
        Gossiper gossiper = fixture.gossiper(3);
        NodeId unknownNode = new NodeId("stranger");

        gossiper.onMessage(
                unknownNode, ping(dead(unknownNode, 3, N2), Rumour.alive(unknownNode, 9)));
        gossiper.onMessage(N2, new Gossip.PingRequest(1, Epoch.FIRST, unknownNode, List.of()));

        assertThat(gossiper.stateOf(unknownNode)).isEqualTo(Rumour.State.ALIVE);
        assertThat(fixture.events).containsExactly(Event.RELAY_REFUSED);
        assertThat(fixture.notifications).isEmpty();
    }

    @Test
    void removedMemberIsIgnoredAndItsPendingProbeDoesNotAffectLocalHealth() {
        GossipFixture fixture = new GossipFixture();
        Gossiper gossiper = fixture.gossiper(3);
        gossiper.onDisconnected(N2);
        gossiper.onConnected(N2);
        Gossip.Ping ping = fixture.lastSent(Gossip.Ping.class, N2);
        gossiper.start();
        fixture.advanceTime(SECOND + SECOND / 4); // a probe is now in progress
        gossiper.setMembers(List.of(GossipFixture.SELF));
        fixture.notifications.clear();
        fixture.sent.clear();
        gossiper.onMessage(N2, fixture.pongTo(ping));
        gossiper.onDisconnected(N2);
        gossiper.onConnected(N2);
        fixture.advanceTime(60 * SECOND);
        assertThat(fixture.notifications).isEmpty();
        assertThat(fixture.sent).isEmpty();
        assertThat(gossiper.healthScore()).isZero();
        assertThat(gossiper.isReachable(N2)).isTrue();

        gossiper.setMembers(GossipFixture.nodes(2));
        fixture.advanceTime(2 * SECOND);
        assertThat(fixture.lastSent(Gossip.Ping.class, N2)).isNotNull();
    }

    @Test
    void relayReportsFailureOnTimeoutAndSuccessOnALatePong() {
        Gossiper gossiper = fixture.gossiper(3);

        gossiper.onMessage(N2, new Gossip.PingRequest(77, Epoch.FIRST, N3, List.of()));
        Gossip.Ping ping = fixture.lastSent(Gossip.Ping.class, N3);
        fixture.advanceTime(SECOND * 2 / 5 - 1);
        assertThat(fixture.sent).hasSize(1);
        fixture.advanceTime(1);
        assertThat(fixture.lastSent(Gossip.PingResult.class, N2).reached()).isFalse();
        gossiper.onMessage(N3, fixture.pongTo(ping));

        Gossip.PingResult relayed = fixture.lastSent(Gossip.PingResult.class, N2);
        assertThat(relayed.reached()).isTrue();
        assertThat(relayed.id()).isEqualTo(77);
    }

    @Test
    void memberThatOnlyRelaysReachIsAliveButUnreachableUntilItReplies() {
        Gossiper gossiper = fixture.gossiper(3);
        gossiper.start();
        while (!fixture.events.contains(Event.INDIRECT_PROBE_SUCCEEDED)) {
            replyOnlyAsN2(gossiper, 1);
        }
        replyOnlyAsN2(gossiper, 80);
        assertThat(gossiper.isReachable(N3)).isTrue();

        replyOnlyAsN2(gossiper, 10);
        gossiper.onConnected(N3);
        gossiper.onMessage(N3, ping());
        assertThat(gossiper.isReachable(N3)).isFalse();
        assertThat(gossiper.stateOf(N3)).isEqualTo(Rumour.State.ALIVE);

        gossiper.onMessage(N3, fixture.pongTo(fixture.lastSent(Gossip.Ping.class, N3)));
        replyOnlyAsN2(gossiper, 80);
        assertThat(gossiper.isReachable(N3)).isTrue();
    }

    private void replyOnlyAsN2(Gossiper gossiper, int tenthsOfASecond) {
        for (int step = 0; step < tenthsOfASecond; step++) {
            fixture.sent.clear();
            fixture.advanceTime(SECOND / 10);
            for (GossipFixture.Sent sent : List.copyOf(fixture.sent)) {
                if (sent.to().equals(N2) && sent.message() instanceof Gossip.Ping ping) {
                    gossiper.onMessage(N2, fixture.pongTo(ping));
                } else if (sent.message() instanceof Gossip.PingRequest request) {
                    gossiper.onMessage(
                            N2, new Gossip.PingResult(request.id(), Epoch.FIRST, true, List.of()));
                }
            }
        }
    }

    @Test
    void relayRequestIsRejectedWhileTooManyPingsArePending() {
        Gossiper gossiper = fixture.gossiper(3);
        for (int i = 0; i <= PendingPings.MAX_PENDING; i++) {
            gossiper.onMessage(N2, new Gossip.PingRequest(i, Epoch.FIRST, N3, List.of()));
        }
        assertThat(fixture.events.stream().filter(Event.PROBE_RELAYED::equals))
                .hasSize(PendingPings.MAX_PENDING);
        assertThat(fixture.events).containsOnlyOnce(Event.RELAY_REFUSED);

        fixture.advanceTime(10 * SECOND);
        gossiper.onMessage(N2, new Gossip.PingRequest(1, Epoch.FIRST, N3, List.of()));
        assertThat(fixture.events).containsOnlyOnce(Event.RELAY_REFUSED);
    }

    @Test
    void pushPullSendsDigestFirstAndThenReconcilesBothNodes() {
        Gossiper initiator = fixture.gossiper(4);
        Gossiper responder = fixture.gossiper(4);
        initiator.onMessage(N2, ping(dead(N3, 2, N2)));
        responder.onMessage(N2, ping(Rumour.alive(N2, 5)));

        initiator.start();
        while (fixture.sent.stream().noneMatch(sent -> sent.message() instanceof Gossip.PushPull)) {
            fixture.advanceTime(SECOND / 10);
        }
        Gossip.PushPull first = lastPushPull();
        assertThat(first.states()).isEmpty();
        responder.onMessage(SELF, first);
        initiator.onMessage(N2, lastPushPullReply());
        assertThat(lastPushPull().states()).contains(dead(N3, 2, N2), Rumour.alive(N2, 5));
        responder.onMessage(SELF, lastPushPull());

        assertThat(lastPushPullReply().states()).isEmpty();
        assertThat(responder.stateOf(N3)).isEqualTo(Rumour.State.DEAD);
        assertThat(initiator.incarnationOf(N2)).isEqualTo(5);
    }

    private Gossip.PushPull lastPushPull() {
        return lastSent(Gossip.PushPull.class);
    }

    private Gossip.PushPullReply lastPushPullReply() {
        return lastSent(Gossip.PushPullReply.class);
    }

    private <T extends Gossip> T lastSent(Class<T> kind) {
        List<T> found = new ArrayList<>();
        fixture.sent.stream()
                .map(GossipFixture.Sent::message)
                .filter(kind::isInstance)
                .map(kind::cast)
                .forEach(found::add);
        return found.getLast();
    }

    @Test
    void pingFromADisconnectedMemberIsReturnedUntilItHasReplied() {
        Gossiper gossiper = fixture.gossiper(3);
        Gossip.Ping ping = new Gossip.Ping(7, Epoch.FIRST, List.of(Rumour.alive(N2, 1)));
        gossiper.onDisconnected(N2);
        fixture.advanceTime(1);

        gossiper.onMessage(N2, ping);
        Gossip.Ping returned = fixture.lastSent(Gossip.Ping.class, N2);
        gossiper.onMessage(N2, fixture.pongTo(returned));
        assertThat(gossiper.isReachable(N2)).isTrue();

        gossiper.onMessage(N2, ping);
        assertThat(fixture.lastSent(Gossip.Ping.class, N2)).isSameAs(returned);
    }
}
