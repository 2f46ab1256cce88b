// Deposits into an account of the sample Bank exactly once.
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

const transient = new Set([408, 429, 502, 503, 504]);

/** The request may have taken effect. To find out, send it again with the same key. */
class RequestFailed extends Error {
  constructor(key, reason) {
    super(`The request with the key ${key} failed: ${reason}`);
    this.key = key;
  }
}

/** Sends one request to each instance in turn, until it has a final response. Returns its body. */
async function post(urls, path, key, patienceMs = 60_000) {
  const deadline = performance.now() + patienceMs;
  for (let attempt = 0; ; attempt++) {
    const { status, retryAfter, body } = await send(new URL(path, urls[attempt % urls.length]), key);
    if (status >= 200 && status < 300) return body;
    const isRunning = status === 409 && retryAfter !== null;
    const mayRetry = (status === 0 || isRunning || transient.has(status)) && !body.includes('"ResponseLost"');
    const backoffMs = (0.5 + Math.random() / 2) * Math.min(100 * 2 ** attempt, 2000);
    const delayMs = Math.max(backoffMs, 1000 * (Number(retryAfter) || 0));
    if (!mayRetry || performance.now() + delayMs > deadline) throw new RequestFailed(key, `${status} ${body}`);
    await sleep(delayMs);
  }
}

/** The status is 0 if no complete response has arrived. */
async function send(url, key) {
  try {
    const headers = { "Idempotency-Key": key };
    const signal = AbortSignal.timeout(10_000);
    const response = await fetch(url, { method: "POST", headers, signal, redirect: "manual" });
    return { status: response.status, retryAfter: response.headers.get("Retry-After"), body: await response.text() };
  } catch (error) {
    return { status: 0, retryAfter: null, body: String(error.cause ?? error) };
  }
}

const [account, amount, ...instances] = process.argv.slice(2);
try {
  if (instances.length === 0) throw new Error("usage: node deposit.mjs ACCOUNT AMOUNT URL...");
  const deposit = `/accounts/${encodeURIComponent(account)}/deposit?${new URLSearchParams({ amount })}`;
  // One key for the deposit, however many attempts it takes.
  console.log(await post(instances, deposit, randomUUID()));
} catch (failure) {
  console.error(failure.message);
  process.exitCode = 1;
}
