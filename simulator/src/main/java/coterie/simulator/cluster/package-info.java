/**
 * The deterministic cluster simulation: whole clusters in one thread, generated from a seed, with a
 * virtual clock and a faulty network and disks.
 *
 * <p>Read {@link coterie.simulator.run.Simulation}, then {@link coterie.simulator.cluster.Scenario}
 * for the parameters. {@link coterie.simulator.cluster.SimulatedCluster}, {@link
 * coterie.simulator.cluster.Machine} and {@link coterie.simulator.cluster.SimulatedProcess} model
 * the cluster. {@link coterie.simulator.run.SimulatedClient} and {@link
 * coterie.simulator.run.Nemesis} generate requests and failures. {@link
 * coterie.simulator.check.KeyHistory}, {@link coterie.simulator.check.KeyGuarantees} and {@link
 * coterie.simulator.run.ResponseChecker} record the true history and check responses. {@link
 * coterie.simulator.check.Rule} lists the checked properties.
 *
 * <p>This package obeys the same bans on clocks, threads and randomness as the node's code. It uses
 * no test library, because {@code ./coterie simulate} also runs it.
 *
 * <p>{@code AvailabilityCheck} runs after healing, and again after purges, folds and expiry, and
 * after a step of all clocks and a restart.
 *
 * <p>{@code SickNodeCheck} sends 480 requests a second, of every kind. The leader or a follower
 * then gets a slow, hung, failed or full disk, freezes, stutters, crashes, restarts or leaves, or a
 * fifth node joins. Every node must know of a disk fault within 3 s. From then on, the sick node
 * must serve its own clients within the latency limit. It must give up the leadership, and get
 * writes again once it has recovered. If all disks are slow, no node may count as sick.
 *
 * <p>{@code SicknessMatrix} makes one or two of three or eight nodes sick. No write may get two
 * dots, a dot after its timeout, or a dot despite a {@code not-applied} response. Once the fault is
 * detected, a request with a healthy quorum must succeed, unless the node that receives it is
 * overloaded, starting, cut off or frozen. A cut-off node must store nothing if W is impossible,
 * and still accept W = 1. A write may fail with 507 only if too few replicas have room, and deletes
 * must reach a full node.
 *
 * <p>{@code MigrationCheck} requires that the version does not rise during the hold, and that no
 * command but {@code Upgrade} is chosen before the migration. Until the migration is on a node's
 * disk, the node must write no record or hint, and send no request, no ring report, and no reply
 * but a rejection. After healing, every member must serve, any ring change must have ended, and the
 * upgrade must be final.
 *
 * <p>Each seed of {@code PlainWorkload} draws the bucket's properties, the numbers of nodes, zones
 * and shards, the cluster version, and a subset of {@code PlainOperator.Action}. A new fault is one
 * more entry there. {@code PlainOracle.Check} lists the expectations, and {@code Exemption} their
 * exceptions. A range of seeds prints one line for each failure, and a single seed also prints its
 * settings, its actions, and the requests and copies of the key. {@code -Dactions=SALVAGE}, a
 * regular expression, restricts {@code -Dseeds} to those that draw such an action.
 *
 * <p>Some seeds of {@code PlainWorkload} corrupt or destroy replicas of a key, and {@code
 * PlainLosses} decides which losses must be reported. Each {@code Excuse} has a share of the seeds
 * that may need it, and the standard runs fail if one exceeds its share.
 *
 * <p>{@code SteadyStateTest} runs a constant load for three periods of 40 virtual minutes, in one
 * region and in two. No size that {@code SizeCensus} measures may keep growing, and all must
 * recover after a member has been down for a period.
 *
 * <p>{@code RegionSimulationTest} checks a {@code local} quorum only against the earlier ones of
 * its region. Random failures seldom expose a step that ignores another region, because hints and
 * repair make up for it. Each rule of regions therefore also has a scripted test, and a fault in
 * {@code planted-faults.txt}.
 *
 * <p>{@code RequestOutcomeTest} generates {@code request-outcomes.txt}, in which {@code +++} marks
 * a long wait. Accept a better outcome with {@code -Dgolden.rewrite=true}. In the transcripts of
 * {@code ClusterTranscriptTest}, times are in milliseconds, {@code #1} pairs a request with its
 * reply, and {@code ⇥} marks a lost message.
 */
@NullMarked
package coterie.simulator.cluster;

import org.jspecify.annotations.NullMarked;
