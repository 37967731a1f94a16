import { randomUUID } from "node:crypto";

export const ATTEMPT = "coterie-attempt";

/** Names the attempts of one write, so that a resend cancels the earlier ones. */
export class AttemptTag {
  private readonly id: string;
  private number = 1;

  constructor() {
    // Unlike `randomBytes`, this draws from a cache. The middle of a UUID has fixed bits.
    const uuid = randomUUID();
    this.id = uuid.slice(0, 8) + uuid.slice(-8);
  }

  /** Other failures keep the number, because a cancellation takes space in the key's context. */
  onUnknownOutcome(): void {
    this.number++;
  }

  get header(): string {
    return `${this.id}.${this.number}`;
  }
}
