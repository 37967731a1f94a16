// The bodies of a shared request and its response. A frame is a line with a JSON array, and then the entries' bodies.
import type { HeaderFields, Reply } from "./http.js";

export const MULTIPLEX = "application/vnd.coterie.multiplex";

/** Limits each line and each body of a response. A line can have 64 large contexts. */
const MAX_PART_BYTES = 4 << 20;
const NEWLINE = 0x0a;

export interface RequestEntry {
  /** The JSON object with the method, the path, the headers and the length. */
  readonly description: string;
  readonly body: Uint8Array | undefined;
}

export function encodeFrame(entries: RequestEntry[]): Uint8Array {
  const line = Buffer.from(`[${entries.map(({ description }) => description).join()}]\n`);
  const bodies = entries.map(({ body }) => body).filter((body) => body !== undefined);
  return bodies.length === 0 ? line : Buffer.concat([line, ...bodies]);
}

type ResultEntry = { index?: unknown; status?: unknown; length?: unknown } & Record<string, unknown>;

const isBetween = (value: unknown, min: number, max: number): value is number =>
  Number.isInteger(value) && (value as number) >= min && (value as number) <= max;

/** Reads a response in chunks of any size, and reports each result as soon as its body is complete. */
export class FrameReader {
  private readonly announced = new Set<number>();
  private line: Buffer[] = [];
  private lineBytes = 0;
  /** The entries of the current frame that have not begun, last first. */
  private entries: ResultEntry[] = [];
  private current: { index: number; reply: Reply; filled: number } | undefined;

  constructor(
    private readonly count: number,
    /** The headers of the outer response that apply to each result. */
    private readonly common: HeaderFields,
    private readonly onResult: (index: number, reply: Reply) => void,
  ) {}

  get isComplete(): boolean {
    return this.announced.size === this.count && !this.current;
  }

  /** Throws if the response is malformed. */
  read(chunk: Buffer): void {
    for (let at = 0; ;) {
      if (!this.current && this.entries.length > 0) this.begin(this.entries.pop() ?? {});
      if (this.current) {
        const { index, reply, filled } = this.current;
        const end = Math.min(chunk.length, at + reply.body.length - filled);
        if (end > at) reply.body.set(new Uint8Array(chunk.buffer, chunk.byteOffset + at, end - at), filled);
        this.current.filled += end - at;
        at = end;
        if (this.current.filled < reply.body.length) return;
        this.current = undefined;
        this.onResult(index, reply);
      } else if (at < chunk.length) at = this.readLine(chunk, at);
      else return;
    }
  }

  /** Returns the position after the bytes that it has consumed. */
  private readLine(chunk: Buffer, start: number): number {
    if (this.isComplete) throw new Error("it continues after the last result");
    const newline = chunk.indexOf(NEWLINE, start);
    const end = newline < 0 ? chunk.length : newline + 1;
    this.lineBytes += end - start;
    if (this.lineBytes > MAX_PART_BYTES) throw new Error("a line is too long");
    const part = chunk.subarray(start, end);
    this.line.push(part);
    if (newline < 0) return end;
    const entries: unknown = JSON.parse((this.line.length === 1 ? part : Buffer.concat(this.line)).toString());
    if (!Array.isArray(entries)) throw new Error("a line is not an array");
    this.entries = entries.reverse();
    this.line = [];
    this.lineBytes = 0;
    return end;
  }

  private begin(entry: ResultEntry): void {
    const { index, status, length = 0 } = entry;
    if (!isBetween(index, 0, this.count - 1) || this.announced.has(index)) throw new Error("an index is wrong");
    if (!isBetween(status, 200, 599)) throw new Error("a status is wrong");
    if (!isBetween(length, 0, MAX_PART_BYTES)) throw new Error("a length is wrong");
    this.announced.add(index);
    const headers = Object.assign({}, this.common);
    for (const name in entry) {
      const value = entry[name];
      if (typeof value === "string") headers[name] = value;
    }
    // Codecs may use the body's `buffer`, so it must not hold the values of other calls.
    this.current = { index, reply: { status, headers, body: new Uint8Array(length) }, filled: 0 };
  }
}
