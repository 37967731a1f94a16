/**
 * Protocol logic that the client shares with Coterie's commands. It is not part of the client's
 * API, and can change in any release.
 */
@NullMarked
package coterie.client.internal;

import org.jspecify.annotations.NullMarked;
