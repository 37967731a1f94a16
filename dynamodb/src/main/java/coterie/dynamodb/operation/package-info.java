/**
 * DynamoDB's operations, which {@code Operations} lists. Each checks its request's expressions,
 * then the table, and then uses the store.
 */
@NullMarked
package coterie.dynamodb.operation;

import org.jspecify.annotations.NullMarked;
