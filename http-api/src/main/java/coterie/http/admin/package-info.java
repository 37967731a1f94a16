/**
 * The routes for operators: cluster, buckets, access tokens, repair, backups and the console.
 *
 * <p>Read {@link coterie.http.admin.ClusterRoutes}, {@link coterie.http.admin.MemberRoutes} and
 * {@link coterie.http.admin.MetadataProposer}. Nothing here depends on the routes of keys.
 *
 * <p>In a cluster backup, {@code BackupAttempt} reserves the snapshot on {@code prepare}, and
 * cancels an older attempt unless that is being downloaded. A shard's snapshot is an LMDB read
 * transaction and a copy-on-write view of its memtables, so {@code pause} waits for one sync and
 * for no flush.
 */
@NullMarked
package coterie.http.admin;

import org.jspecify.annotations.NullMarked;
