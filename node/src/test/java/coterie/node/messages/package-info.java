/** Tests of the peer messages of all protocols, which only this module sees together. */
@NullMarked
package coterie.node.messages;

import org.jspecify.annotations.NullMarked;
