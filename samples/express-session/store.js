import { PreconditionFailedError } from "coterie-client";
import session from "express-session";

/** @import { Bucket, Expiry, StrongBucket } from "coterie-client" */
/** @import { SessionData } from "express-session" */
/** @typedef {{ savedAt: number, data: SessionData }} Saved */
/** @typedef {(error?: unknown) => void} Callback */

/** Aborts the save of a session that was destroyed or has expired. */
const ENDED = new Error("the session has ended");
const DAY_MS = 86_400_000;
/** The most by which a session may expire before its cookie, because a touch was skipped. */
const MAX_SKIPPED_MS = 60_000;

/** Stores the sessions of express-session in a strong bucket, or in an ordinary one that merges with `newer`. */
export class CoterieStore extends session.Store {
  #bucket;
  /** The session objects that were loaded or saved. If their key is missing, the session has ended. */
  #stored = new WeakSet();
  /** The expiry with which a session was loaded. @type {WeakMap<SessionData, Date | undefined>} */
  #expiries = new WeakMap();

  /** @param {StrongBucket<Saved> | Bucket<Saved>} bucket */
  constructor(bucket) {
    super();
    this.#bucket = bucket;
  }

  /** @override @type {session.Store["get"]} */
  get(id, callback) {
    this.#bucket.get(id).then(({ value, expiresAt }) => {
      // A touch leaves the stored cookie unchanged, and a save with its old date would end the session early.
      if (value?.data.cookie.expires) value.data.cookie.expires = expiresAt;
      if (value) this.#expiries.set(value.data, expiresAt);
      callback(null, value?.data);
    }, callback);
  }

  /** @override @type {session.Store["createSession"]} */
  createSession(request, data) {
    const loaded = super.createSession(request, data);
    this.#stored.add(loaded);
    this.#expiries.set(loaded, this.#expiries.get(data));
    return loaded;
  }

  /** @override @type {session.Store["set"]} */
  set(id, data, callback) {
    report(this.#save(id, data), callback);
  }

  /** @override @type {(id: string, data: SessionData, callback?: Callback) => void} */
  touch(id, data, callback) {
    const isNeeded = !isCloseEnough(this.#expiries.get(data), data);
    report(isNeeded ? this.#bucket.touch(id, expiry(data)) : Promise.resolve(), callback);
  }

  /** @override @type {session.Store["destroy"]} */
  destroy(id, callback) {
    report(this.#bucket.delete(id), callback);
  }

  /** @param {string} id @param {SessionData} data */
  async #save(id, data) {
    const saved = { savedAt: Date.now(), data: JSON.parse(JSON.stringify(data)) };
    // A request that began before a logout must not undo it.
    const mustExist = this.#stored.has(data);
    /** @param {Saved} [current] */
    const unlessEnded = (current) => {
      if (!current && mustExist) throw ENDED;
      return saved;
    };
    this.#expiries.delete(data);
    try {
      if ("add" in this.#bucket) {
        await this.#bucket.update(id, unlessEnded, expiry(data));
      } else {
        // Each touch of a strong key creates a version, so a compare-and-set could lose against touches forever.
        await this.#bucket.overwrite(id, saved, { ...expiry(data), headers: mustExist ? { "If-Match": "*" } : {} });
      }
      this.#stored.add(data);
    } catch (error) {
      if (error !== ENDED && !(error instanceof PreconditionFailedError)) throw error;
    }
  }
}

/** Merges parallel saves: the later one wins, and ties do not depend on the order. @param {Saved} a @param {Saved} b */
export function newer(a, b) {
  if (a.savedAt !== b.savedAt) return a.savedAt > b.savedAt ? a : b;
  return JSON.stringify(a) > JSON.stringify(b) ? a : b;
}

/** @param {SessionData} data @returns {Expiry} */
function expiry({ cookie }) {
  return cookie.expires ? { expiresAt: new Date(cookie.expires) } : { ttl: "1d" };
}

/**
 * Whether a touch would extend the session by less than a minute and less than 1% of its lifetime.
 *
 * @param {Date | undefined} stored
 * @param {SessionData} data
 */
function isCloseEnough(stored, { cookie }) {
  const now = Date.now();
  const wanted = cookie.expires ? new Date(cookie.expires).getTime() : now + DAY_MS;
  const extension = wanted - (stored?.getTime() ?? 0);
  return extension >= 0 && extension < Math.min(MAX_SKIPPED_MS, (wanted - now) / 100);
}

/** @param {Promise<unknown>} write @param {Callback} [callback] */
function report(write, callback = () => {}) {
  write.then(() => callback(), callback);
}
