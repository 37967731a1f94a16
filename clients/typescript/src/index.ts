export type {
  Bucket,
  Expiry,
  KeyPage,
  MapBucket,
  MapChanges,
  MapUpdateOptions,
  MapValue,
  StrongBucket,
  Tracked,
  Versioned,
} from "./buckets.js";
export { type ClientOptions, Coterie, type Options, type Replicas } from "./client.js";
export {
  AccessError,
  ConflictError,
  CoterieError,
  DecodeError,
  PreconditionFailedError,
  UnavailableError,
} from "./errors.js";
export { bytes, type Codec, json, text } from "./values.js";
