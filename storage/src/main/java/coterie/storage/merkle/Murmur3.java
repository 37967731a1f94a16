package coterie.storage.merkle;

import coterie.ring.Key;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.DotList;
import coterie.storage.version.PackedEntries;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.List;

/**
 * MurmurHash3 x64-128 with seed 0 (Appleby 2011, github.com/aappleby/smhasher, MurmurHash3.cpp),
 * computed over little-endian 64-bit words instead of bytes.
 *
 * <p>It processes the words as a stream, without allocating. A non-cryptographic hash is
 * sufficient: an attacker cannot choose the random incarnations in the dots, and a collision could
 * only hide a difference, never create one.
 */
final class Murmur3 {

    private static final long C1 = 0x87C37B91114253D5L;
    private static final long C2 = 0x4CF5AD432745937FL;

    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private long h1;
    private long h2;
    private long pendingWord;
    private long wordCount;

    /**
     * Computes the digest of a key's version. The hashed words are, in order: the replica count;
     * the bucket's length and characters; the key's length and bytes (eight per word,
     * little-endian, zero-padded); and three length-prefixed lists of dots: the context's vector,
     * its single dots, and the siblings.
     *
     * <p>A dot is hashed as its actor's incarnation and first counter, and then its own counter. A
     * sibling's dot is followed by 1 for a tombstone, the revision plus 1 for a folded counter
     * total, and 0 otherwise. A touched sibling adds its revision and its expiry. Any finished
     * writes follow.
     */
    static VersionDigest digest(Key key, Siblings siblings, int replicaCount) {
        if (!(siblings.values() instanceof PackedEntries packed)) {
            return compute(key, siblings, replicaCount);
        }
        PackedEntries.CachedDigest cached = packed.cachedDigest(replicaCount);
        if (cached != null
                && cached.replicaCount() == replicaCount
                && cached.key().equals(key)
                && cached.context().equals(siblings.context())
                && cached.finished().equals(siblings.finished())) {
            return new VersionDigest(cached.high(), cached.low());
        }
        VersionDigest digest = compute(key, siblings, replicaCount);
        packed.cache(
                new PackedEntries.CachedDigest(
                        key,
                        siblings.context(),
                        siblings.finished(),
                        replicaCount,
                        digest.high(),
                        digest.low()));
        return digest;
    }

    private static VersionDigest compute(Key key, Siblings siblings, int replicaCount) {
        Murmur3 hash = new Murmur3();
        hash.add(replicaCount);
        hash.add(key.bucket());
        hash.add(key.bytes());
        CausalContext context = siblings.context();
        hash.add(context.vector());
        hash.add(context.singleDots());
        List<Sibling> values = siblings.values();
        hash.add(values.size());
        if (values instanceof PackedEntries packed) {
            packed.forEachVersion(hash::addSibling);
        } else {
            for (int i = 0; i < values.size(); i++) {
                Sibling sibling = values.get(i);
                Dot dot = sibling.dot();
                hash.addSibling(
                        dot.actor(),
                        dot.counter(),
                        sibling.isTombstone(),
                        sibling.value().revision());
                if (sibling.isTouched()) {
                    hash.add(sibling.touchRevision());
                    hash.add(sibling.value().expiresAtMillis());
                }
            }
        }
        if (!siblings.finished().isEmpty()) {
            siblings.finished().forEachWord(hash::add);
        }
        return hash.finish();
    }

    /** Hashes the bucket and the key as above, and then the numbers. */
    static VersionDigest digest(Key key, long[] numbers) {
        Murmur3 hash = new Murmur3();
        hash.add(key.bucket());
        hash.add(key.bytes());
        for (long number : numbers) {
            hash.add(number);
        }
        return hash.finish();
    }

    private void addSibling(Actor actor, long counter, boolean isTombstone, long revision) {
        add(actor.incarnation());
        add(actor.firstCounter());
        add(counter);
        add(isTombstone || revision > 0 ? revision + 1 : 0);
    }

    private void add(DotList dots) {
        add(dots.size());
        for (int i = 0; i < dots.size(); i++) {
            add(dots.incarnation(i));
            add(dots.firstCounter(i));
            add(dots.counter(i));
        }
    }

    private void add(String ascii) {
        int length = ascii.length();
        add(length);
        for (int from = 0; from < length; from += Long.BYTES) {
            long word = 0;
            for (int i = Math.min(length, from + Long.BYTES) - 1; i >= from; i--) {
                word = word << Byte.SIZE | ascii.charAt(i);
            }
            add(word);
        }
    }

    private void add(byte[] bytes) {
        add(bytes.length);
        int from = 0;
        for (; from <= bytes.length - Long.BYTES; from += Long.BYTES) {
            add((long) LONG.get(bytes, from));
        }
        if (from < bytes.length) {
            long word = 0;
            for (int i = bytes.length - 1; i >= from; i--) {
                word = word << Byte.SIZE | (bytes[i] & 0xFF);
            }
            add(word);
        }
    }

    /** Adds the next word. Every second word completes a 128-bit block. */
    void add(long word) {
        if ((wordCount++ & 1) == 0) {
            pendingWord = word;
            return;
        }
        h1 ^= Long.rotateLeft(pendingWord * C1, 31) * C2;
        h1 = (Long.rotateLeft(h1, 27) + h2) * 5 + 0x52DCE729;
        h2 ^= Long.rotateLeft(word * C2, 33) * C1;
        h2 = (Long.rotateLeft(h2, 31) + h1) * 5 + 0x38495AB5;
    }

    /** Returns the hash of all added words. */
    VersionDigest finish() {
        if ((wordCount & 1) == 1) {
            h1 ^= Long.rotateLeft(pendingWord * C1, 31) * C2;
        }
        long bytes = wordCount * Long.BYTES;
        h1 ^= bytes;
        h2 ^= bytes;
        h1 += h2;
        h2 += h1;
        h1 = finalMix(h1);
        h2 = finalMix(h2);
        h1 += h2;
        h2 += h1;
        return new VersionDigest(h1, h2);
    }

    private static long finalMix(long hash) {
        long mixed = hash;
        mixed = (mixed ^ (mixed >>> 33)) * 0xFF51AFD7ED558CCDL;
        mixed = (mixed ^ (mixed >>> 33)) * 0xC4CEB9FE1A85EC53L;
        return mixed ^ (mixed >>> 33);
    }
}
