/**
 * The database node without sockets, files or threads: it coordinates clients' requests and keeps
 * its own replicas.
 *
 * <p>{@link coterie.replication.Node} and {@code Shard} only put the roles together. The packages
 * below hold these, the lower ones first: {@code api} is what a client may ask; {@code message} is
 * what nodes say to each other; {@code shard} is what every role may know; {@code replica} keeps
 * this node's copies; {@code request} coordinates reads and writes; {@code hint}, {@code transfer}
 * and {@code repair} bring replicas what they miss; {@code cluster} agrees on members and settings.
 * {@code register} has the rules of strong keys, {@code strong} serves them, and {@code lock}
 * builds on them. {@code report} carries what members say about themselves.
 *
 * <p>All of it is single-threaded, one instance of each role for each shard, and knows of the world
 * only what the {@link coterie.replication.shard.Environment} and the storage engine tell it.
 */
@NullMarked
package coterie.replication;

import org.jspecify.annotations.NullMarked;
