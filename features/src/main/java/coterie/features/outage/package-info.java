/**
 * Predicts which requests would still succeed if some members were down. Start with {@code Outage}.
 */
@NullMarked
package coterie.features.outage;

import org.jspecify.annotations.NullMarked;
