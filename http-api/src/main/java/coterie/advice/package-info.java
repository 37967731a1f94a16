/**
 * What each R and W would cost in this cluster, and how stale its reads would be.
 *
 * <p>Read {@link coterie.advice.Sampler} (what is measured), {@link coterie.advice.Wars} (the
 * model) and {@link coterie.advice.Advice}. Nothing here knows HTTP.
 */
@NullMarked
package coterie.advice;

import org.jspecify.annotations.NullMarked;
