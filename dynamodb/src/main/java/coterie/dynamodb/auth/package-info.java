/** Verifies AWS Signature Version 4. The caller supplies the headers, the time and the secrets. */
@NullMarked
package coterie.dynamodb.auth;

import org.jspecify.annotations.NullMarked;
