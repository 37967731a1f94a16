/**
 * The values of strong keys, each of which is a linearizable register. They are here because the
 * requests and outcomes in {@code cluster.api} name them. The protocol is in {@code
 * features.strong.register}.
 *
 * <p>Start with {@link coterie.cluster.register.RegisterState}, the content of a register.
 */
@NullMarked
package coterie.cluster.register;

import org.jspecify.annotations.NullMarked;
