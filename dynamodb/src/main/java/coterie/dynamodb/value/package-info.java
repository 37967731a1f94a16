/**
 * DynamoDB's data model and errors. Read {@code AttributeValue} and {@code Item} first. This
 * package knows neither requests nor tables.
 */
@NullMarked
package coterie.dynamodb.value;

import org.jspecify.annotations.NullMarked;
