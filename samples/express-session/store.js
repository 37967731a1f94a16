import session from "express-session";

/** @import { Bucket, Expiry, StrongBucket } from "coterie-client" */
/** @import { SessionData } from "express-session" */
/** @typedef {{ savedAt: number, data: SessionData }} Saved */
/** @typedef {(error?: unknown) => void} Callback */

/** Aborts the save of a session that was destroyed or has expired. */
const ENDED = new Error("the session has ended");

/** Stores the sessions of express-session in a strong bucket, or in an ordinary one that merges with `newer`. */
export class CoterieStore extends session.Store {
  #bucket;
  /** The session objects that were loaded or saved. If their key is missing, the session has ended. */
  #stored = new WeakSet();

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
      callback(null, value?.data);
    }, callback);
  }

  /** @override @type {session.Store["createSession"]} */
  createSession(request, data) {
    const loaded = super.createSession(request, data);
    this.#stored.add(loaded);
    return loaded;
  }

  /** @override @type {session.Store["set"]} */
  set(id, data, callback) {
    report(this.#save(id, data), callback);
  }

  /** @override @type {(id: string, data: SessionData, callback?: Callback) => void} */
  touch(id, data, callback) {
    report(this.#bucket.touch(id, expiry(data)), callback);
  }

  /** @override @type {session.Store["destroy"]} */
  destroy(id, callback) {
    report(this.#bucket.delete(id), callback);
  }

  /** @param {string} id @param {SessionData} data */
  async #save(id, data) {
    const saved = { savedAt: Date.now(), data: JSON.parse(JSON.stringify(data)) };
    /** A request that began before a logout must not undo it. @param {Saved} [current] */
    const unlessEnded = (current) => {
      if (!current && this.#stored.has(data)) throw ENDED;
      return saved;
    };
    try {
      await this.#bucket.update(id, unlessEnded, expiry(data));
      this.#stored.add(data);
    } catch (error) {
      if (error !== ENDED) throw error;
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

/** @param {Promise<unknown>} write @param {Callback} [callback] */
function report(write, callback = () => {}) {
  write.then(() => callback(), callback);
}
