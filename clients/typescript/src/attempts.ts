import { randomUUID } from "node:crypto";
import { performance } from "node:perf_hooks";

export const ATTEMPT = "coterie-attempt";

function newId(): string {
  // Unlike `randomBytes`, this draws from a cache. The middle of a UUID has fixed bits.
  const uuid = randomUUID();
  return uuid.slice(0, 8) + uuid.slice(-8);
}

/** Names the attempts of one write, so that the nodes let it take effect once. */
export class AttemptTag {
  private readonly id = newId();
  private readonly wallMs = Date.now();
  private readonly monotonicMs = performance.now();
  private number = 1;

  /** The wall clock can be set back, and the monotonic one stops during a suspension. */
  get ageMs(): number {
    return Math.floor(Math.max(Date.now() - this.wallMs, performance.now() - this.monotonicMs));
  }

  /** Other failures keep the number, because a cancellation takes space in the key's context. */
  onUnknownOutcome(): void {
    this.number++;
  }

  header(id = this.id): string {
    return this.number === 1 ? `${id}.1` : `${id}.${this.number};age=${this.ageMs}`;
  }

  /** The next attempt of one write of the batch that had this tag. */
  resend(keepsId: boolean): string {
    this.onUnknownOutcome();
    return this.header(keepsId ? this.id : newId());
  }
}
