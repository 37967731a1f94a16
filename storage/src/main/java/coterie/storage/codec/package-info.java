/**
 * The binary encodings of values, on disk and on the wire.
 *
 * <p>Start with {@link coterie.storage.codec.VersionCodec}, then {@link
 * coterie.storage.codec.RecordCodec}. Every format is versioned and pinned by golden files. Invalid
 * input causes nothing worse than a {@link coterie.storage.binary.MalformedException}. This package
 * is independent of the code that stores or sends the bytes.
 */
@NullMarked
package coterie.storage.codec;

import org.jspecify.annotations.NullMarked;
