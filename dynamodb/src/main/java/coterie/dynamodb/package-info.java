/**
 * Implements Amazon DynamoDB's API on top of strong keys. Start at {@code DynamoDb}. The module is
 * independent of HTTP and threads, so it can run in the simulator.
 *
 * <p>{@code DynamoDb} passes a request through the packages {@code request}, {@code expression},
 * {@code table} and {@code store}, which {@code Operations} connects. The module adds no message
 * between nodes, so repair and ring changes need nothing new.
 */
@NullMarked
package coterie.dynamodb;

import org.jspecify.annotations.NullMarked;
