package coterie.replication.membership;

import coterie.consensus.LogState;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.shard.ClusterClock;
import coterie.replication.shard.RingSettings;
import coterie.replication.testkit.Clock;
import coterie.replication.testkit.FakeEnvironment;
import coterie.replication.transport.message.TransferStatus;
import coterie.ring.Epoch;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.Topology;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** One life of a node in a {@link Rehearsal}; its shards are but timers. */
final class Understudy implements MetadataLogListener, RingPort {

    final NodeId self;
    final MetadataLog metadataLog;
    final RingController duties;
    final DiskRegistration registration;
    final FakeEnvironment environment;

    /** How often the duties have asked whether a member can be reached; they do at each tick. */
    int looks;

    private final Rehearsal rehearsal;
    private final ClusterClock clock;
    private final RandomGenerator chance;
    private @Nullable ClusterMetadata adopted;
    private @Nullable Epoch fetching;
    private @Nullable Epoch fetched;
    private @Nullable Epoch cleared;

    Understudy(Rehearsal rehearsal, NodeId self, LogState found) {
        this.rehearsal = rehearsal;
        this.self = self;
        this.chance = rehearsal.random().split();
        this.environment =
                new FakeEnvironment(
                        rehearsal.time, chance, (to, message) -> rehearsal.send(self, to, message));
        environment.setClock(chance.nextLong(), new Clock(chance.nextInt(-10_000, 10_000)));
        this.clock = new ClusterClock(environment);
        this.metadataLog = new MetadataLog(self, found, this::save, environment, this);
        this.duties =
                new RingController(
                        self,
                        metadataLog,
                        this,
                        environment,
                        new RingSettings(
                                rehearsal.leaseNanos.getOrDefault(
                                        self, Rehearsal.SETTINGS.leaseNanos()),
                                Rehearsal.SETTINGS.voters()));
        this.registration =
                new DiskRegistration(
                        self, metadataLog, environment, 3, () -> rehearsal.allUnderstand);
        this.adopted = metadataLog.state();
    }

    void start() {
        metadataLog.start();
        duties.start();
        Long disk = rehearsal.diskIds.get(self);
        if (disk != null) {
            registration.diskIs(disk);
        }
        if (adopted != null) {
            clear(epoch());
        }
    }

    boolean servesStrict() {
        long usual = Rehearsal.SETTINGS.leaseNanos();
        long extra =
                rehearsal.leasesFollowOwnSetting
                        ? rehearsal.leaseNanos.getOrDefault(self, usual) - usual
                        : 0;
        return adopted != null && duties.mayServeStrict(environment.nanos() - extra);
    }

    private Membership membership() {
        if (adopted == null) {
            throw new IllegalStateException(self + " knows nothing yet");
        }
        return adopted.membership();
    }

    Epoch epoch() {
        return adopted == null ? Epoch.FIRST : membership().epoch();
    }

    Topology topology() {
        return membership().topology();
    }

    private void save(byte[] state, Runnable durable) {
        environment.later(
                chance.nextLong(10 * Rehearsal.MILLIS),
                () -> {
                    rehearsal.store(self, state);
                    durable.run();
                });
    }

    @Override
    public void agreed(ClusterMetadata state) {
        environment.later(chance.nextLong(100 * Rehearsal.MILLIS), () -> adopt(state));
    }

    private void adopt(ClusterMetadata state) {
        if (adopted == null || epoch().compareTo(state.membership().epoch()) <= 0) {
            boolean isNew = adopted == null || !epoch().equals(state.membership().epoch());
            adopted = state;
            rehearsal.adopted(state);
            if (isNew) {
                clear(state.membership().epoch());
            }
        }
    }

    /** Hands over, or drops, whatever it is. */
    private void clear(Epoch epoch) {
        environment.later(
                chance.nextLong(3 * Rehearsal.SECOND),
                () -> {
                    if (rehearsal.nobodyHandsOver) {
                        clear(epoch);
                    } else if (epoch.equals(epoch())) {
                        cleared = epoch;
                    }
                });
    }

    @Override
    public @Nullable TransferStatus transfers() {
        if (adopted == null) {
            return null;
        }
        PendingRingChange change = membership().undertaking();
        boolean isBegun =
                change != null
                        && change.step() == PendingRingChange.Step.BEGIN
                        && !change.isCancelled();
        boolean fetches =
                isBegun
                        && Rehearsal.arriving(membership()).contains(self)
                        && !epoch().equals(fetched);
        boolean isCleared = epoch().equals(cleared);
        boolean leaves = membership().states().get(self) == MemberState.LEAVING;
        boolean drops = membership().dropping().containsKey(self);
        return new TransferStatus(
                epoch(),
                fetches ? 1 : 0,
                leaves && !isCleared ? 1 : 0,
                drops && !isCleared ? 1 : 0,
                0,
                0,
                List.of());
    }

    @Override
    public void mayFetch(Epoch begun) {
        PendingRingChange change = adopted == null ? null : membership().undertaking();
        if (change != null
                && begun.equals(epoch())
                && !begun.equals(fetching)
                && Rehearsal.arriving(membership()).contains(self)) {
            fetching = begun;
            rehearsal.begunToFetch(self, begun);
            fetch(begun);
        }
    }

    private void fetch(Epoch begun) {
        environment.later(
                chance.nextLong(3 * Rehearsal.SECOND),
                () -> {
                    if (rehearsal.nobodyFetches) {
                        fetch(begun);
                    } else if (begun.equals(epoch())) {
                        fetched = begun;
                        rehearsal.fetched(self, begun);
                    }
                });
    }

    @Override
    public boolean isReachable(NodeId member) {
        looks++;
        return rehearsal.isReachable(self, member)
                && (!rehearsal.nonVotersSeemUnreachable || metadataLog.voters().contains(member));
    }

    @Override
    public ClusterClock clock() {
        return clock;
    }

    @Override
    public void happened(Enum<?> event) {}

    @Override
    public void notUnderstood(String why) {
        throw new IllegalStateException(why);
    }
}
