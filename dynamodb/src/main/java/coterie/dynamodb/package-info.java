/**
 * Implements Amazon DynamoDB's API on top of strong keys. Start at {@code DynamoDb}. The module is
 * independent of HTTP and threads, so it can run in the simulator.
 */
@NullMarked
package coterie.dynamodb;

import org.jspecify.annotations.NullMarked;
