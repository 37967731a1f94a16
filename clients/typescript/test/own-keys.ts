// The TypeScript version of OwnKeys.java.
import { Coterie, text } from "coterie-client";

const [urls = "", ...workers] = process.argv.slice(2);
const client = new Coterie(urls.split(","), { attempts: 20, timeoutMs: 60_000 });
const bucket = client.bucket<string>("own", (a, b) => [a, b].sort()[0], { codec: text });

async function work(worker: string): Promise<void> {
  for (let n = 0; ; n++) {
    const fate = ["deleted", "replaced", "kept"][n % 3];
    const key = `${worker}/${n}/${fate}`;
    await bucket.add(key, "old");
    const seen = await bucket.get(key);
    if (fate === "deleted") await bucket.delete(seen);
    else if (fate === "replaced") await bucket.put(seen, "new");
    process.stdout.write(`${key}\n`);
  }
}

await Promise.all(workers.map(work));
