package coterie.cluster.environment;

import coterie.storage.Mailbox;
import coterie.storage.StorageEngine;

/**
 * The external dependencies of one shard.
 *
 * @param mailbox runs all of the shard's code
 * @param environment its clock, timers, randomness and network; used on the mailbox only
 * @param engine its storage; it calls back on the mailbox
 * @param events receives its events
 */
public record ShardDependencies(
        Mailbox mailbox, Environment environment, StorageEngine engine, EventListener events) {}
