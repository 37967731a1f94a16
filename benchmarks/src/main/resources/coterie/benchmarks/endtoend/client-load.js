// The TypeScript program of ClientsExperiment. It runs in the repository's root.
const { request } = require("node:http");
const { Coterie } = require("./clients/typescript");

const [url, rounds, count, json] = process.argv.slice(1);
const value = JSON.parse(json);
const coterie = new Coterie([url]);
const bucket = coterie.bucket("typescript", (a) => a);

function bare(method, headers, body) {
  return new Promise((resolve, reject) => {
    request(`${url}/v1/kv/typescript/bare`, { method, headers }, (response) => {
      const chunks = [];
      response.on("data", (chunk) => chunks.push(chunk)).on("end", () => resolve(Buffer.concat(chunks)));
    })
      .on("error", reject)
      .end(body);
  });
}

async function batch() {
  const requests = coterie.batch();
  for (let i = 0; i < 100; i++) requests.get(bucket, "key");
  return (await requests.flush()).map((result) => result.get(bucket).value);
}

function getConcurrently(callsEach) {
  const caller = async () => {
    for (let i = 0; i < callsEach; i++) await bucket.get("key");
  };
  return Promise.all(Array.from({ length: 64 }, caller));
}

async function measure(name, calls, keysPerCall, call) {
  const before = process.cpuUsage();
  for (let i = 0; i < calls; i++) await call();
  const { user, system } = process.cpuUsage(before);
  console.log(`${name},${(user + system) / calls / keysPerCall}`);
}

async function main() {
  let previous = await bucket.overwrite("key", value);
  for (let round = 0; round < rounds; round++) {
    await measure("bare put", count, 1, () => bare("PUT", { "Coterie-Overwrite": "true" }, JSON.stringify(value)));
    await measure("put", count, 1, async () => (previous = await bucket.put(previous, value)));
    await measure("bare get", count, 1, async () => JSON.parse(await bare("GET")));
    await measure("get", count, 1, async () => (await bucket.get("key")).value);
    await measure("each get of a batch", count / 10, 100, batch);
    await measure("each get of 64 callers", 1, 64 * (count >> 3), () => getConcurrently(count >> 3));
  }
}

main();
