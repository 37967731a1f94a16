/**
 * Counts requests by operation, bucket, caller and key.
 *
 * <p>A route describes its request as a {@code Use} before admission, so {@code UsageMeter} also
 * counts the requests that are shed. Its rows are in a Caffeine cache, which keeps the frequently
 * used ones when a client invents buckets. A node reports cumulative counts with serial numbers,
 * and callers compute rates only from counts that continue. An eviction or a restart therefore
 * never gives a negative rate.
 */
@NullMarked
package coterie.http.usage;

import org.jspecify.annotations.NullMarked;
