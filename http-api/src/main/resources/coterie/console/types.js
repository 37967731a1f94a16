// The types of the API's JSON documents. Only the type checker reads this file; browsers never load it.

/**
 * @typedef {{id: string, http: ?string, peer: ?string, zone: ?string, region: string, weight: ?number,
 *   state: string, voter: boolean, reachable: boolean, partitions: number, health?: string | null}} Member
 * @typedef {{copiesTotal: number, copiesLeft: number, handoversLeft: number, keys: number, bytes: number,
 *   secondsLeft: ?number}} Progress
 * @typedef {{kind: string, member: string, by?: string, dead?: boolean, weight?: number, zone?: string,
 *   parts?: PlannedChange[]}} PlannedChange
 * @typedef {PlannedChange & {step: string, cancelled: boolean, progress: ?Progress,
 *   waitsFor: {member: string, to: string, silentSeconds: number, health?: string, optional?: boolean}[]}} Change
 * @typedef {{cluster: string, epoch: number, partitions: number, leader: ?string, members: Member[],
 *   change: ?Change, self: string, formerMembers: string[]}} Cluster
 * @typedef {{epoch: number, partitions: {id: number, preferenceList: string[], writesAlso?: string[]}[]}} Ring
 * @typedef {{partition: number, primaries: string[], fallbacks: string[]}} PreferenceList
 * @typedef {{epoch: number, change: ?PlannedChange, step: string, cancelled: boolean, estimatedBytes?: ?number,
 *   loss?: {maxN: number, buckets: string[], defaultBuckets: boolean},
 *   risk?: {buckets: string[], defaultBuckets: boolean, strongKeys: boolean},
 *   moves: {partition: number, from: string, to: string}[]}} Plan
 * @typedef {"safe" | "unknown" | "degraded" | "at-risk"} Verdict
 * @typedef {{round: number, running: boolean, exchangesDone: number, exchangesTotal: number,
 *   keysRepaired: number}} RepairRound
 * @typedef {{id: number, replicas: string[], missing: string[], unverified: string[], comparedAt: ?string}} Partition
 * @typedef {{target: string, hints: number, bytes: number, oldestAgeSeconds: number}} Hints
 * @typedef {{name: string, members: number, reachable: number, voters: number, oldestHintSeconds: number,
 *   oldestRepairSeconds: number, neverRepaired: number, oldest: boolean, lagSeconds: number, lagKnown: boolean}} Region
 * @typedef {{verdict: Verdict, text: string, kind?: string, member?: string}} Reason
 * @typedef {{verdict: Verdict, reasons: Reason[], summary?: Reason[], partitions: Partition[], regions: Region[],
 *   nodes: {id: string, state: string, hints: Hints[], antiEntropy: ?RepairRound}[], warnings: number}} Safety
 * @typedef {{uptimeMillis: number, pid: number, processorMillis: number, reads: number, writes: number,
 *   quorumFailures: number, overloaded: number, latency: {millis: number, requests: number}[]}} LoadCounters
 * @typedef {{nodes: {id: string, state: string, load: ?LoadCounters}[]}} Load
 * @typedef {{version: string, keys: number, diskBytes: number, freeBytes: number}} Usage
 * @typedef {{nodes: {id: string, state: string, storage: ?Usage}[]}} Storage
 * @typedef {{n: number, r: number | string, w: number | string, quorum: string, conflict: string,
 *   ttl?: string, changes?: string, overwrite?: boolean}} Properties
 * @typedef {{name: string, strong: boolean, properties?: ?Properties, strongOnly?: boolean}} Bucket
 * @typedef {{atMicros: number, from: string, to: string, step: string, answer?: string, micros?: number}} RequestStep
 * @typedef {{r: number, w: number, overlaps: boolean, stalePercent: number, readP99Millis: number,
 *   writeP99Millis: number, check: ?{predictedPercent: number, sampledPercent: number, samples: number},
 *   measured: ?StalenessRow, survives: {strict: Survived, sloppy: Survived}, passedOver: ?string}} Setting
 * @typedef {{reads: number, writes: number}} Survived
 * @typedef {{bucket: string, w: number, r: number, trial: boolean, checked: number, stale: number, unknown: number,
 *   atMostPercent: number, oldestMissedMillis: ?number, estimate: StalenessEstimate}} StalenessRow
 * @typedef {{silentQuorum: number, silentPrimary: number, weakerWrite: number, readsNeeded: number}} StalenessEstimate
 * @typedef {{minutes: number, checkPercents: number[], rows: StalenessRow[], notReporting: string[], paused: string[],
 *   restarted: string[], regional: boolean}} Staleness
 * @typedef {{node: string, serial: number, requests: number, failures: number, bytes: number,
 *   micros: number}} UsageCount
 * @typedef {{space: string, bucket: ?string, caller: ?string, kind: string, quorum: ?string, required: number,
 *   n: number, lowered: boolean, counts: UsageCount[]}} UsageRow
 * @typedef {{space: string, bucket: ?string, key: string, readsPerSecond: number, writesPerSecond: number,
 *   sharePercent: number, meanBytes: number, siblings: number, replicas: string[]}} HotKey
 * @typedef {{bucket: ?string, caller: ?string, waiting: number, counts: UsageCount[]}} SlowedCaller
 * @typedef {{nodes: {id: string, startedMillis: number, uptimeMillis: number}[], notReporting: string[],
 *   rows: UsageRow[], keys: HotKey[], slowed?: SlowedCaller[]}} ClusterUsage
 * @typedef {{wish: {n: number}, samples: number, samplesNeeded: number, settings: Setting[],
 *   recommended?: ?Setting, cheapest: ?Setting, warning: ?string, command: ?string, comparison: ?Comparison,
 *   notice: ?string}} Advice
 * @typedef {{rows: {label: string, now: string, recommended: string}[], reasons: string[],
 *   applied: boolean}} Comparison
 * @typedef {{millis: string, from: string, to: ?string, lost: boolean, text: string}} ScenarioStep
 * @typedef {{protocol: string, scenario: string, title: string, lanes: string[], steps: ScenarioStep[],
 *   ending: ScenarioStep[]}} Scenario
 */

/**
 * The most recently polled cluster state. `safety` and `storage` are null until they arrive, and while they fail.
 * `noVerdict` says why `safety` is null. If `isCurrent` is false, the node has stopped responding.
 * @typedef {{cluster: Cluster, ring: Ring, safety: ?Safety, storage: ?Storage, noVerdict: string,
 *   isCurrent: boolean}} State
 */

/**
 * A view is created when it is first opened. While it is visible, `update` receives each new state.
 * `hasDraft` says whether it holds edits that are not written yet.
 * @typedef {{element: HTMLElement, update?: (state: State) => void, onOpen?: () => void,
 *   hasDraft?: () => boolean}} View
 */

export {};
