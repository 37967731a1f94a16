// Computes a key's partition as the nodes do. The hash is part of their disk format, so it never changes.
import { octets } from "./escaping.js";

const KEY = /^\/v1\/(?:kv|strong)\/([^/?]+)\/([^?]+)/;
const PREFIX = /^\/v1\/(?:kv|strong)\/([^/?]+)\?(?:.*&)?prefix=([^&]+)/;

/** Returns nothing unless the request is for one key or one collection. */
export function partitionOf(target: string, partitions: number): number | undefined {
  const keyMatch = KEY.exec(target);
  const [, escapedBucket, escapedKey] = keyMatch ?? PREFIX.exec(target) ?? [];
  if (!escapedBucket || !escapedKey) return undefined;
  const bucket = octets(escapedBucket);
  // A query escapes a prefix that is already escaped.
  const key = octets(keyMatch ? escapedKey : octets(escapedKey));
  const collectionEnd = bucket.endsWith("@") ? key.indexOf("/") : -1;
  if (collectionEnd < 0 && !keyMatch) return undefined;
  const hash = xxh64(Buffer.from(`${bucket}\0${collectionEnd < 0 ? key : key.slice(0, collectionEnd)}`, "latin1"));
  return Number(((hash >> 32n) * BigInt(partitions)) >> 32n);
}

const PRIME_1 = 0x9e3779b185ebca87n;
const PRIME_2 = 0xc2b2ae3d27d4eb4fn;
const PRIME_3 = 0x165667b19e3779f9n;
const PRIME_4 = 0x85ebca77c2b2ae63n;
const PRIME_5 = 0x27d4eb2f165667c5n;

const wrap = (value: bigint) => BigInt.asUintN(64, value);
const rotate = (value: bigint, bits: bigint) => wrap(value << bits) | (wrap(value) >> (64n - bits));
const round = (lane: bigint, input: bigint) => wrap(rotate(lane + input * PRIME_2, 31n) * PRIME_1);

/** XXH64 with seed 0. */
function xxh64(bytes: Buffer): bigint {
  let at = bytes.length - (bytes.length % 32);
  let hash = (at === 0 ? PRIME_5 : hashStripes(bytes.subarray(0, at))) + BigInt(bytes.length);
  for (; at + 8 <= bytes.length; at += 8) {
    hash = rotate(hash ^ round(0n, bytes.readBigUInt64LE(at)), 27n) * PRIME_1 + PRIME_4;
  }
  if (at + 4 <= bytes.length) {
    hash = rotate(hash ^ (BigInt(bytes.readUInt32LE(at)) * PRIME_1), 23n) * PRIME_2 + PRIME_3;
    at += 4;
  }
  for (; at < bytes.length; at++) hash = rotate(hash ^ (BigInt(bytes.readUInt8(at)) * PRIME_5), 11n) * PRIME_1;
  hash = wrap(hash);
  hash = wrap((hash ^ (hash >> 33n)) * PRIME_2);
  hash = wrap((hash ^ (hash >> 29n)) * PRIME_3);
  return hash ^ (hash >> 32n);
}

function hashStripes(stripes: Buffer): bigint {
  const lane = (offset: number, seed: bigint) => {
    let value = seed;
    for (let at = offset; at < stripes.length; at += 32) value = round(value, stripes.readBigUInt64LE(at));
    return value;
  };
  const lanes = [lane(0, PRIME_1 + PRIME_2), lane(8, PRIME_2), lane(16, 0n), lane(24, -PRIME_1)] as const;
  const sum = rotate(lanes[0], 1n) + rotate(lanes[1], 7n) + rotate(lanes[2], 12n) + rotate(lanes[3], 18n);
  return lanes.reduce((hash, value) => wrap((hash ^ round(0n, value)) * PRIME_1 + PRIME_4), sum);
}
