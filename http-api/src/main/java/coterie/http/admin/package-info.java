/**
 * The routes for operators: cluster, buckets, access tokens, repair, backups and the console.
 *
 * <p>Read {@link coterie.http.admin.ClusterRoutes}, {@link coterie.http.admin.MemberRoutes} and
 * {@link coterie.http.admin.MetadataProposer}. Nothing here depends on the routes of keys.
 */
@NullMarked
package coterie.http.admin;

import org.jspecify.annotations.NullMarked;
